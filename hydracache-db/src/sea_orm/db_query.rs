//! Cached reads with any code that uses SeaORM.

use hydracache_runtime::CacheValue;

use crate::boxed::BoxError;
use crate::error::Result;
use crate::query::DbQuery;

/// Cached reads with any async code, for reads that are not a single query of SeaORM. For single queries, use
/// [`SeaOrmSelect`](super::SeaOrmSelect).
///
/// The closure runs only on a miss. Its future must own its data, because a refresh or `adopt` moves it to
/// the background. So clone the `DatabaseConnection` into it, which is cheap. Await queries with
/// [`queue_for_query`](super::queue_for_query), so that abandoned loads do not keep a busy pool busy.
///
/// ```
/// use hydracache_db::sea_orm::{DbCache, sea_orm};
/// use hydracache::HydraCache;
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> hydracache_db::sea_orm::Result<()> {
/// let queries = DbCache::new(HydraCache::local().build(), "seaorm");
/// let user_name = queries
///     .entity::<String>("user", 42)
///     .collection_tag("users")
///     .sea_one(|| async { Ok::<_, sea_orm::DbErr>("Ada".to_owned()) })
///     .await?;
/// assert_eq!(user_name, "Ada");
/// # Ok(())
/// # }
/// ```
impl<T: CacheValue> DbQuery<T> {
    /// Returns the cached row, or the row that `load` returns.
    ///
    /// # Errors
    ///
    /// The error of `load` is the source. [`NotFound`](crate::DbErrorKind::NotFound) for
    /// `DbErr::RecordNotFound`, which is not cached. [`NoKey`](crate::DbErrorKind::NoKey) if the query has no
    /// key.
    pub fn sea_one<E, F, Fut>(self, load: F) -> impl Future<Output = Result<T>> + Send
    where
        E: Into<BoxError>,
        F: FnOnce() -> Fut + Send,
        Fut: Future<Output = std::result::Result<T, E>> + Send + 'static,
    {
        self.load_row("sea_one", |_| load())
    }

    /// Like [`sea_one`](Self::sea_one), for a row that may not exist. That it does not exist is cached too.
    ///
    /// # Errors
    ///
    /// The errors of [`sea_one`](Self::sea_one), except `NotFound`.
    pub fn sea_optional<E, F, Fut>(self, load: F) -> impl Future<Output = Result<Option<T>>> + Send
    where
        E: Into<BoxError>,
        F: FnOnce() -> Fut + Send,
        Fut: Future<Output = std::result::Result<Option<T>, E>> + Send + 'static,
    {
        self.load_optional_row("sea_optional", |_| load())
    }

    /// Like [`sea_one`](Self::sea_one), for a list of rows. Empty lists are cached too.
    ///
    /// # Errors
    ///
    /// The errors of [`sea_one`](Self::sea_one), except `NotFound`.
    pub fn sea_all<E, F, Fut>(self, load: F) -> impl Future<Output = Result<Vec<T>>> + Send
    where
        E: Into<BoxError>,
        F: FnOnce() -> Fut + Send,
        Fut: Future<Output = std::result::Result<Vec<T>, E>> + Send + 'static,
    {
        self.load_list("sea_all", |_| load())
    }
}
