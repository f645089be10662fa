//! Names of earlier releases.

#[cfg(feature = "diesel-async")]
use ::diesel_async::methods::LoadQuery;

#[cfg(feature = "diesel-async")]
use super::async_source::DieselAsyncSource;
use crate::boxed::BoxError;
#[cfg(feature = "diesel-async")]
use crate::boxed::BoxFuture;
use crate::cache::DbCache;
use crate::error::Result;
use crate::query::former_trait;

former_trait!(DieselQueryExt {
    fn diesel_one[E, F](load: F) -> [impl Future<Output = Result<T>> + Send]
    use[Self, T, E, F]
    where [E: Into<BoxError> + 'static, F: FnOnce() -> std::result::Result<T, E> + Send + 'static];

    fn diesel_optional[E, F](load: F) -> [impl Future<Output = Result<Option<T>>> + Send]
    use[Self, T, E, F]
    where [E: Into<BoxError> + 'static, F: FnOnce() -> std::result::Result<Option<T>, E> + Send + 'static];

    fn diesel_all[E, F](load: F) -> [impl Future<Output = Result<Vec<T>>> + Send]
    use[Self, T, E, F]
    where [E: Into<BoxError> + 'static, F: FnOnce() -> std::result::Result<Vec<T>, E> + Send + 'static];
});

#[cfg(feature = "diesel-async")]
former_trait!(DieselAsyncQueryExt {
    fn diesel_load_one['a, 'q, S, Q](on: S, query: Q) -> [BoxFuture<'a, Result<T>>]
    where ['q: 'a, S: DieselAsyncSource<'q> + 'a, Q: LoadQuery<'q, S::Connection, T> + Send + 'q];

    fn diesel_load_optional['a, 'q, S, Q](on: S, query: Q) -> [BoxFuture<'a, Result<Option<T>>>]
    where ['q: 'a, S: DieselAsyncSource<'q> + 'a, Q: LoadQuery<'q, S::Connection, T> + Send + 'q];

    fn diesel_load_all['a, 'q, S, Q](on: S, query: Q) -> [BoxFuture<'a, Result<Vec<T>>>]
    where ['q: 'a, S: DieselAsyncSource<'q> + 'a, Q: LoadQuery<'q, S::Connection, T> + Send + 'q];
});

/// Another name of [`DbCache`]. It works without a warning.
pub type DieselCache = DbCache;
