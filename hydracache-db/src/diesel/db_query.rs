//! Cached reads with blocking closures.

use std::panic::resume_unwind;

use hydracache_runtime::CacheValue;
use tokio::runtime::Handle;

use crate::boxed::BoxError;
use crate::error::{Context, DbError, DbErrorKind, Result};
use crate::query::DbQuery;

/// Cached reads with blocking closures, for queries on Diesel's own connections.
///
/// The closure runs only on a miss, on tokio's blocking thread pool. It must own its data, so it should take
/// a connection from a pool itself. It can return a `Box<dyn Error + Send + Sync>`, or an error type of
/// yours, for the errors of both the pool and the query.
///
/// # Cancellation
///
/// A running closure cannot be stopped. If the caller is dropped, the closure runs to its end, but its
/// result is cached only with [`adopt`](DbQuery::adopt).
///
/// # Panics
///
/// If the closure panics, the panic continues in the caller whose read has run it.
impl<T: CacheValue> DbQuery<T> {
    /// Returns the cached row, or the row that the closure returns.
    ///
    /// # Errors
    ///
    /// - The error of the closure is the source. [`NotFound`](DbErrorKind::NotFound) for that of Diesel,
    ///   which is not cached.
    /// - [`NoRuntime`](DbErrorKind::NoRuntime) on a miss outside a tokio runtime.
    pub fn diesel_one<E, F>(self, load: F) -> impl Future<Output = Result<T>> + Send
    where
        E: Into<BoxError> + 'static,
        F: FnOnce() -> std::result::Result<T, E> + Send + 'static,
    {
        self.load_row("diesel_one", |context| run_blocking(context.clone(), load))
    }

    /// Like [`diesel_one`](Self::diesel_one), for a row that may not exist. That it does not exist is cached
    /// too. Use `optional()` of Diesel in the closure.
    ///
    /// # Errors
    ///
    /// The errors of [`diesel_one`](Self::diesel_one).
    ///
    /// ```
    /// use hydracache_db::diesel::{DbCache, diesel};
    /// use diesel::OptionalExtension;
    ///
    /// # async fn example(queries: DbCache) -> hydracache_db::diesel::Result<()> {
    /// let nobody = queries
    ///     .entity::<String>("user", 7)
    ///     .diesel_optional(|| Err::<String, _>(diesel::NotFound).optional())
    ///     .await?;
    /// assert_eq!(nobody, None);
    /// # Ok(())
    /// # }
    /// ```
    pub fn diesel_optional<E, F>(self, load: F) -> impl Future<Output = Result<Option<T>>> + Send
    where
        E: Into<BoxError> + 'static,
        F: FnOnce() -> std::result::Result<Option<T>, E> + Send + 'static,
    {
        self.load_optional_row("diesel_optional", |context| run_blocking(context.clone(), load))
    }

    /// Like [`diesel_one`](Self::diesel_one), for a list of rows. Empty lists are cached too.
    ///
    /// # Errors
    ///
    /// The errors of [`diesel_one`](Self::diesel_one).
    pub fn diesel_all<E, F>(self, load: F) -> impl Future<Output = Result<Vec<T>>> + Send
    where
        E: Into<BoxError> + 'static,
        F: FnOnce() -> std::result::Result<Vec<T>, E> + Send + 'static,
    {
        self.load_list("diesel_all", |context| run_blocking(context.clone(), load))
    }
}

/// Runs a closure on tokio's blocking thread pool.
async fn run_blocking<V, E, F>(context: Context, load: F) -> std::result::Result<V, BoxError>
where
    V: Send + 'static,
    E: Into<BoxError> + 'static,
    F: FnOnce() -> std::result::Result<V, E> + Send + 'static,
{
    if Handle::try_current().is_err() {
        let message = "a blocking closure needs a tokio runtime: await the read inside one";
        return Err(DbError::new(DbErrorKind::NoRuntime, context, message).into());
    }
    // The error is converted on the blocking thread, because `E` may not be `Send`.
    match hydracache_runtime::spawn_blocking(move || load().map_err(Into::into)).await {
        Ok(loaded) => loaded,
        Err(error) => match error.try_into_panic() {
            Ok(panic) => resume_unwind(panic),
            Err(shutdown) => Err(DbError::caused_by(DbErrorKind::NoRuntime, context, shutdown).into()),
        },
    }
}
