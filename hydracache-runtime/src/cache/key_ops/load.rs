//! `get_or_load` of the manual API and of `hydracache-db`: builds the request, and converts the result.

use std::error::Error as StdError;

use futures_util::future::{Either, FutureExt as _, TryFuture};

use super::KeyOps;
use crate::engine::LoadMode;
use crate::entry::Entry;
use crate::entry::load_policy::LoadPolicy;
use crate::entry::options::{CacheOptions, RefreshOptions};
use crate::entry::value::{MemoryValue, ValueFormat};
use crate::error::{CacheResult, Error};
use crate::key::{KeyRoom, StoreKey};
use crate::load::error_sharing::ErrorCloner;
use crate::load::value_hook::ValueHook;
use crate::load::{self, Answer, Call, Failure, Miss, ReadAction, Request, decide, look_up};
use crate::sync::{Arc, Handle};
use crate::tag::Tag;

/// The parameters of a read that may load, except the key.
#[allow(missing_debug_implementations, reason = "it consists of closures")]
pub struct LoadRequest<'a, T> {
    /// Tags, time to live and other settings that are known before the load.
    pub options: &'a CacheOptions,
    /// Refresh-ahead, stale windows and timeouts.
    pub refresh: Option<&'a RefreshOptions>,
    /// Settings derived from the loaded value.
    pub value_hook: Option<&'a ValueHook<T>>,
    /// Additional tags. Only computed if the value is loaded.
    pub tags: Option<&'a dyn Fn() -> Vec<Tag>>,
    /// Which cached values the caller accepts. A value that is not accepted is loaded again.
    pub accepts: fn(&T) -> bool,
    /// The load runs in the task of the caller, on its database connection. So there is no background
    /// refresh, and the caller never waits for the load of another one, which may need this connection.
    pub in_place: bool,
}

impl<'a, T> LoadRequest<'a, T> {
    pub(crate) fn new(options: &'a CacheOptions) -> Self {
        Self { options, refresh: None, value_hook: None, tags: None, accepts: |_| true, in_place: false }
    }

    pub(crate) fn with_refresh(options: &'a CacheOptions, refresh: &'a RefreshOptions) -> Self {
        Self { refresh: Some(refresh), ..Self::new(options) }
    }
}

impl<'a, T> LoadRequest<'a, Option<T>> {
    /// For an `Option`, so that `none_ttl` and `skip_none` apply.
    pub(crate) fn optional(options: &'a CacheOptions) -> Self {
        Self {
            value_hook: Some(&ValueHook::Function(|value, overrides| overrides.none(value.is_none()))),
            ..Self::new(options)
        }
    }
}

/// A read that has looked up its key. It does not borrow the key, so the future of the caller keeps no key
/// buffer.
#[allow(missing_debug_implementations, reason = "the value need not implement it")]
pub struct ReadThrough<T>(pub(crate) Started<T>);

/// A refresh that is about to start, and the entry that it replaces.
type Refresh<T> = (Call<T, Error>, Arc<Entry>);

#[allow(clippy::large_enum_variant, reason = "a box would cost each miss an allocation")]
pub(crate) enum Started<T> {
    Hit(T, Option<Box<Refresh<T>>>),
    Miss(Call<T, Error>),
}

impl KeyOps<'_> {
    /// Looks up a key for a caller that will load it on a miss.
    ///
    /// If the cached value has another type, it is counted as a type mismatch and the load replaces it.
    pub(crate) fn start<T: MemoryValue>(
        &self,
        text: &str,
        format: ValueFormat<T>,
        request: &LoadRequest<'_, T>,
    ) -> CacheResult<ReadThrough<T>> {
        let mut room = KeyRoom::new();
        let key = self.key(text, &mut room)?;
        let policy = match request.refresh {
            None => LoadPolicy::NONE,
            Some(refresh) => LoadPolicy::new(refresh, self.engine.resolve_ttl(request.options.ttl)?)
                .map_err(|error| error.about(text))?,
        };
        let lookup = look_up(self, key, Some(&policy));
        let background = || !request.in_place && Handle::try_current().is_ok();
        let miss = || Miss::new(self, key, self.namespace_version(), lookup.absent_since());
        let call = |miss| self.call(miss, format, request, &policy);
        Ok(ReadThrough(
            match decide(self, key, &lookup, &format, Some(&policy), request.accepts, background) {
                ReadAction::Value { value, entry, refreshes: false, .. } => {
                    self.offer(key, entry);
                    Started::Hit(value.clone(), None)
                }
                ReadAction::Value { value, entry, .. } => {
                    Started::Hit(value.clone(), Some(Box::new((call(miss())?, Arc::clone(entry)))))
                }
                ReadAction::Error(shared, entry) => match (ErrorCloner::OWN.clone_out)(&shared) {
                    Some(error) => {
                        self.hit(key, entry);
                        return Err(error);
                    }
                    None => Started::Miss(call(miss())?),
                },
                ReadAction::Rejected(entry) => Started::Miss(call(miss())?.rejecting(entry)),
                ReadAction::Check(entry) => Started::Miss(call(miss().checking(entry))?),
                ReadAction::Load => Started::Miss(call(miss())?),
            },
        ))
    }

    fn call<T: MemoryValue>(
        &self,
        miss: Miss,
        format: ValueFormat<T>,
        given: &LoadRequest<'_, T>,
        policy: &LoadPolicy,
    ) -> CacheResult<Call<T, Error>> {
        let stale_if = given.refresh.and_then(|refresh| refresh.stale_if).map(|allows| allows.0);
        let request = Request {
            function: None,
            version: self.version,
            format,
            value_hook: given.value_hook.cloned(),
            compare: None,
            error_cloner: ErrorCloner {
                stale_if,
                expected: given.options.expected_error,
                ..ErrorCloner::OWN
            },
            mode: if given.in_place { LoadMode::WithoutWaiting } else { LoadMode::Shared },
        };
        let tags = given.tags.map(|tags| tags()).unwrap_or_default();
        Call::new(miss, (given.options, &tags), policy, request)
            .map_err(|invalid| invalid.1.about(invalid.0.key.as_str()))
    }
}

impl<T: MemoryValue> ReadThrough<T> {
    /// Returns the cached value, or loads it. If the caller is dropped, the load continues in the background.
    ///
    /// # Errors
    ///
    /// The error of the loader or of the cache.
    pub fn or_load<E, F, Fut>(self, loader: F) -> impl Future<Output = CacheResult<T>>
    where
        E: Into<Box<dyn StdError + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T, E>> + Send + 'static,
    {
        value_of(match self.0 {
            Started::Hit(value, refresh) => {
                if let Some(refresh) = refresh {
                    refresh.0.refresh(refresh.1, loader, with_key::<T, Fut>);
                }
                Err(value)
            }
            Started::Miss(call) => {
                Ok(load::run(call, (loader, None), with_key::<T, Fut>, |leader, loading| {
                    leader.run_adoptable(loading, with_key::<T, Fut>)
                }))
            }
        })
    }

    /// As [`or_load`](Self::or_load), but the load runs in the task of the caller. If the caller is dropped,
    /// so is the load, and one of the waiters loads instead.
    ///
    /// # Errors
    ///
    /// The error of the loader or of the cache.
    pub fn or_load_in_place<E, F, Fut>(self, loader: F) -> impl Future<Output = CacheResult<T>>
    where
        E: Into<Box<dyn StdError + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T, E>>,
    {
        value_of(match self.0 {
            Started::Hit(value, _) => Err(value),
            Started::Miss(call) => {
                Ok(load::run(call, (loader, None), with_key::<T, Fut>, |leader, loading| {
                    Box::pin(leader.run(loading, with_key::<T, Fut>))
                }))
            }
        })
    }
}

/// The value of a load, or of a hit.
#[inline]
fn value_of<T: MemoryValue>(
    loading: Result<impl Future<Output = Answer<T, Error>>, T>,
) -> impl Future<Output = CacheResult<T>> {
    match loading {
        Ok(loading) => Either::Left(loading.map(|loaded| match loaded {
            Ok(loaded) => Ok(loaded.into_value()),
            Err(Failure::Loader(error) | Failure::Cache(error)) => Err(error),
        })),
        Err(hit) => Either::Right(std::future::ready(Ok(hit))),
    }
}

/// Adds the key to an error of the loader. Generic over the future, because the error type need not be
/// `'static`.
fn with_key<T, Fut>(key: &StoreKey, result: Result<T, Fut::Error>) -> CacheResult<T>
where
    Fut: TryFuture<Error: Into<Box<dyn StdError + Send + Sync>>>,
{
    result.map_err(|error| Error::load(key.as_str(), error.into()))
}
