//! The error type of the crate.

mod context;
mod driver;
mod kind;
#[cfg(any(feature = "sqlx", feature = "sea-orm", feature = "diesel"))]
mod outbox_cure;

use std::error::Error as StdError;
use std::fmt;
use std::sync::Arc;

use hydracache_runtime::{Error as CacheError, LoadError};

use crate::boxed::BoxError;

pub(crate) use context::Context;
#[cfg(any(feature = "sqlx", feature = "sea-orm", feature = "diesel"))]
pub(crate) use driver::DriverError;
pub use kind::DbErrorKind;

/// The result of an operation of this crate.
pub type Result<T> = std::result::Result<T, DbError>;

/// The error of a cached read or of a transaction that invalidates.
///
/// It names the operation, the entity and the cache key. The driver's error is its
/// [`source`](StdError::source). Cloning is cheap and shares the source: all callers that waited for the same
/// load get the same error.
///
/// ```
/// use hydracache_db::{DbCache, DbErrorKind};
/// use hydracache::HydraCache;
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() {
/// let queries = DbCache::new(HydraCache::local().build(), "db");
/// let error = queries
///     .entity::<String>("user", 42)
///     .with_name("load-user")
///     .load(|| async { Err::<String, _>(std::io::Error::other("no such disk")) })
///     .await
///     .unwrap_err();
/// assert_eq!(error.kind(), DbErrorKind::Load);
/// assert_eq!((error.operation(), error.entity(), error.key()), ("load-user", Some("user"), Some("db:user:42")));
/// assert!(error.downcast_ref::<std::io::Error>().is_some());
/// assert_eq!(error.to_string(), "`load-user` failed for `user` (key `db:user:42`): no such disk");
/// # }
/// ```
#[derive(Clone)]
pub struct DbError(Arc<Inner>);

struct Inner {
    kind: DbErrorKind,
    context: Context,
    message: String,
    cause: Option<Cause>,
}

/// The error behind a [`DbError`].
#[derive(Clone)]
enum Cause {
    Cache(CacheError),
    Other(Arc<dyn StdError + Send + Sync>),
}

impl DbError {
    /// An error that this crate detected itself.
    pub(crate) fn new(kind: DbErrorKind, context: Context, message: impl Into<String>) -> Self {
        Self(Arc::new(Inner { kind, context, message: message.into(), cause: None }))
    }

    /// An error with another error as its source.
    pub(crate) fn caused_by(kind: DbErrorKind, context: Context, cause: impl Into<BoxError>) -> Self {
        let cause: Arc<dyn StdError + Send + Sync> = cause.into().into();
        Self(Arc::new(Inner { kind, context, message: cause.to_string(), cause: Some(Cause::Other(cause)) }))
    }

    /// The error of a statement that this crate or the program ran with a driver.
    #[cfg(any(feature = "sqlx", feature = "sea-orm", feature = "diesel"))]
    pub(crate) fn from_statement(operation: &'static str, error: impl DriverError) -> Self {
        Self::caused_by(error.statement_kind(), Context::of(operation), error)
    }

    /// The error of a commit.
    #[cfg(any(feature = "sqlx", feature = "sea-orm", feature = "diesel"))]
    pub(crate) fn from_commit(error: impl DriverError) -> Self {
        Self::caused_by(error.commit_kind(), Context::of("commit"), error)
    }

    /// The error of a statement on the outbox tables. The message names the likely cure.
    #[cfg(any(feature = "sqlx", feature = "sea-orm", feature = "diesel"))]
    pub(crate) fn from_outbox(operation: &'static str, cause: impl Into<BoxError>) -> Self {
        let cause: Arc<dyn StdError + Send + Sync> = cause.into().into();
        let message = format!("{cause} ({})", outbox_cure::of(&cause.to_string()));
        let (kind, context) = (DbErrorKind::Outbox, Context::of(operation));
        Self(Arc::new(Inner { kind, context, message, cause: Some(Cause::Other(cause)) }))
    }

    /// The error of a cache operation. It may be the error of a load that the cache ran.
    pub(crate) fn from_cache(context: Context, error: CacheError) -> Self {
        if let Some(inner) = error.downcast_ref::<Self>() {
            return inner.clone();
        }
        let (kind, message) = match error.load_error() {
            Some(load) => (driver::kind_of_load(load), load.to_string()),
            None => (DbErrorKind::Cache, error.to_string()),
        };
        Self(Arc::new(Inner { kind, context, message, cause: Some(Cause::Cache(error)) }))
    }

    /// The kind of the error.
    pub fn kind(&self) -> DbErrorKind {
        self.0.kind
    }

    /// The name of the query (see [`DbQuery::with_name`](crate::DbQuery::with_name)), or of the method that
    /// failed.
    pub fn operation(&self) -> &str {
        &self.0.context.operation
    }

    /// The name of the entity, collection or table, if the operation was about one.
    pub fn entity(&self) -> Option<&str> {
        self.0.context.entity.as_deref()
    }

    /// The full cache key including the namespace, if the operation had one.
    pub fn key(&self) -> Option<&str> {
        self.0.context.key.as_deref()
    }

    /// The error of the cache, if the cache rejected the operation or ran the load that failed.
    pub fn cache_error(&self) -> Option<&CacheError> {
        match &self.0.cause {
            Some(Cause::Cache(error)) => Some(error),
            _ => None,
        }
    }

    /// The error of the driver or of the loader, if it has the type `E`.
    pub fn downcast_ref<E: StdError + 'static>(&self) -> Option<&E> {
        match self.0.cause.as_ref()? {
            Cause::Cache(error) => error.downcast_ref(),
            Cause::Other(error) => error.downcast_ref(),
        }
    }

    /// The source, if it has this type and no clone or other caller shares it.
    #[cfg(feature = "diesel")]
    pub(crate) fn unshared_source<E: StdError + 'static>(&mut self) -> Option<&mut E> {
        match Arc::get_mut(&mut self.0)?.cause.as_mut()? {
            Cause::Cache(_) => None,
            Cause::Other(error) => Arc::get_mut(error)?.downcast_mut(),
        }
    }
}

impl fmt::Display for DbError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.0.context, self.0.message)
    }
}

impl fmt::Debug for DbError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Inner { kind, context, message, .. } = &*self.0;
        let mut debug = f.debug_struct("DbError");
        debug.field("kind", kind).field("context", context).field("message", message);
        if let Some(source) = self.source() {
            debug.field("source", &source);
        }
        debug.finish()
    }
}

impl StdError for DbError {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        match self.0.cause.as_ref()? {
            // A load error only wraps the error of the loader, which is the source.
            Cause::Cache(error) if error.load_error().is_some() => error.source(),
            Cause::Cache(error) => Some(error),
            Cause::Other(error) => Some(&**error),
        }
    }
}

impl From<CacheError> for DbError {
    fn from(error: CacheError) -> Self {
        Self::from_cache(Context::of("cache operation"), error)
    }
}

impl From<DbError> for CacheError {
    /// Keeps the message. The database error becomes the [`source`](StdError::source).
    fn from(error: DbError) -> Self {
        Self::caused_by(error.to_string(), error)
    }
}

impl From<LoadError> for DbError {
    /// Lets annotated functions return a `DbError`: callers that waited for a failed load get it too.
    fn from(error: LoadError) -> Self {
        match error.downcast_ref::<Self>() {
            Some(inner) => inner.clone(),
            None => Self::caused_by(DbErrorKind::Load, Context::of("cache load"), error),
        }
    }
}
