//! [`ReadThrough`], the result of a look-up: a hit, or a load that is about to start.

use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind};

use futures_util::future::{Either, FutureExt as _, TryFuture};

use crate::entry::Entry;
use crate::error::{CacheResult, Error};
use crate::key::StoreKey;
use crate::load::detached::Adoptable;
use crate::load::task_scope::{InScope, TaskScope};
use crate::load::{Call, Failure, Loaded};
use crate::sync::{Arc, Handle};

/// The result of the look-up. It does not borrow the key, so no key buffer is kept in the future of the
/// caller.
pub(crate) enum ReadThrough<T> {
    Hit(T),
    HitAndRefresh(T, Box<BackgroundRefresh<T>>),
    Miss(Call<T, Error>),
}

/// A background refresh that is about to start.
pub(crate) struct BackgroundRefresh<T> {
    pub(super) call: Call<T, Error>,
    pub(super) entry: Arc<Entry>,
}

impl<T: Clone + Send + Sync + 'static> BackgroundRefresh<T> {
    fn begin<E, F, Fut>(self, loader: F)
    where
        E: Into<Box<dyn std::error::Error + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T, E>> + Send + 'static,
    {
        let Ok(runtime) = Handle::try_current() else { return };
        let Some(leader) = self.call.begin_refresh(self.entry) else { return };
        // The caller already has its value, so a panic of the loader must not reach it. The refresh counts as
        // failed.
        let begin = || {
            let loading = leader.begin_loader(loader);
            leader.run(loading, with_key::<T, Fut>)
        };
        let Ok(load) = catch_unwind(AssertUnwindSafe(begin)) else { return };
        runtime.spawn(InScope::new(TaskScope::current(), async move { drop(load.await) }));
    }
}

impl<T: Clone + Send + Sync + 'static> ReadThrough<T> {
    /// Returns the cached value, or loads it. If the caller is dropped, the load continues in the background.
    pub(crate) fn or_load<E, F, Fut>(self, loader: F) -> impl Future<Output = CacheResult<T>>
    where
        E: Into<Box<dyn std::error::Error + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T, E>> + Send + 'static,
    {
        let loading = match self {
            Self::Hit(loaded) => Err(loaded),
            Self::HitAndRefresh(loaded, refresh) => {
                refresh.begin(loader);
                Err(loaded)
            }
            Self::Miss(call) => Ok(call.drive((loader, None), with_key::<T, Fut>, |leader, loading| {
                let claims = leader.claims();
                Adoptable::new(leader.run(loading, with_key::<T, Fut>), claims)
            })),
        };
        value_of(loading)
    }

    /// As [`or_load`](Self::or_load), but the load runs in the task of the caller. If the caller is dropped,
    /// so is the load, and one of the waiters loads instead.
    pub(crate) fn or_load_in_place<E, F, Fut>(self, loader: F) -> impl Future<Output = CacheResult<T>>
    where
        E: Into<Box<dyn std::error::Error + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T, E>>,
    {
        value_of(match self {
            Self::Hit(loaded) | Self::HitAndRefresh(loaded, _) => Err(loaded),
            Self::Miss(call) => Ok(call.drive((loader, None), with_key::<T, Fut>, |leader, loading| {
                Box::pin(leader.run(loading, with_key::<T, Fut>))
            })),
        })
    }
}

/// The value of a load, or of a hit.
#[inline]
fn value_of<T: Clone + Send + Sync + 'static>(
    loading: Result<impl Future<Output = Result<Loaded<T>, Failure<Error>>>, T>,
) -> impl Future<Output = CacheResult<T>> {
    match loading {
        Ok(loading) => Either::Left(loading.map(|loaded| match loaded {
            Ok(loaded) => Ok(loaded.into_value()),
            Err(Failure::Loader(error) | Failure::Cache(error)) => Err(error),
        })),
        Err(hit) => Either::Right(std::future::ready(Ok(hit))),
    }
}

/// Adds the key to an error of the loader. It names the future and not the error, of which nobody has said
/// that it is `'static`.
fn with_key<T, Fut>(key: &StoreKey, result: Result<T, Fut::Error>) -> CacheResult<T>
where
    Fut: TryFuture<Error: Into<Box<dyn std::error::Error + Send + Sync>>>,
{
    result.map_err(|error| Error::load(key.as_str(), error.into()))
}
