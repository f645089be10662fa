//! One read through the cache. All drivers read with it.

use hydracache_runtime::db_support::{
    Accepts, AnyValue, ReadStamp, ReadThrough, Request, ValueHook, begin, value_as,
};
use hydracache_runtime::{CacheOptions, CacheResult, CacheValue, RefreshOptions, TypedCache};

use super::origin::Origin;
use super::policy::KeyKind;
use crate::boxed::BoxError;
use crate::cache::DbCache;
use crate::error::{Context, DbError, DbErrorKind, Result};

/// A read through the cache with its final key and options.
pub(crate) struct CacheRead<V> {
    pub(super) view: TypedCache<V>,
    pub(super) db: DbCache,
    pub(super) key: String,
    pub(super) key_kind: KeyKind,
    /// `None` for a closure.
    pub(super) origin: Option<Origin>,
    pub(super) options: CacheOptions,
    pub(super) refresh: Option<Box<RefreshOptions>>,
    pub(super) value_hook: Option<ValueHook>,
    /// Whether a value satisfies the read. A cached value that does not is loaded again.
    pub(super) accepts: Accepts,
    /// Whether to use the cache inside a transaction.
    #[cfg_attr(
        not(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm")),
        allow(dead_code, reason = "without these drivers, there are no reads on a connection")
    )]
    pub(super) cached_in_transaction: bool,
    /// Whether the read neither uses nor fills the cache.
    #[cfg_attr(
        not(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm")),
        allow(dead_code, reason = "only the reads of these drivers bypass the cache")
    )]
    pub(super) is_bypassed: bool,
    pub(super) context: Context,
}

impl<V> CacheRead<V> {
    /// Whether the key is the id of a row.
    pub(crate) fn is_lookup(&self) -> bool {
        self.key_kind == KeyKind::OfRow
    }

    /// The read of a driver's query.
    #[cfg(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm"))]
    pub(crate) fn of(self, origin: Origin) -> Self {
        Self { origin: Some(origin), ..self }
    }

    /// Gives the key its mark. Call it only for a read that uses the cache, because no other should count as
    /// the first.
    pub(super) fn mark_key(&mut self) {
        // A closure shows nothing. Only as a lookup by id does it share the entry of a statement.
        let Some(origin) = self.origin.or(self.is_lookup().then(Origin::default)) else { return };
        let mark = self.db.mark_of(&self.key, self.key_kind, origin);
        self.key.extend(mark);
    }
}

impl<V: CacheValue> CacheRead<V> {
    /// Returns the cached value, or runs `load` and caches its result.
    ///
    /// The load owns its data, so a refresh or `adopt` can move it to the background.
    pub(crate) async fn load_owned<E, F, Fut>(mut self, load: F) -> Result<V>
    where
        E: Into<BoxError>,
        F: FnOnce(&Context) -> Fut,
        Fut: Future<Output = std::result::Result<V, E>> + Send + 'static,
    {
        self.mark_key();
        let loaded = match self.begin(false) {
            Ok(started) => started.or_load(|| load(&self.context)).await,
            Err(error) => Err(error),
        };
        self.finish(loaded)
    }

    pub(super) fn request(&self, in_place: bool) -> Request<'_> {
        Request {
            options: &self.options,
            refresh: self.refresh.as_deref(),
            tags: None,
            value_hook: self.value_hook.as_ref(),
            accepts: self.accepts,
            in_place,
        }
    }

    pub(super) fn begin(&self, in_place: bool) -> CacheResult<ReadThrough<V>> {
        begin(&self.view, &self.key, &self.request(in_place))
    }

    pub(super) fn finish(self, loaded: CacheResult<V>) -> Result<V> {
        finish(loaded, self.accepts, self.context)
    }
}

/// Accepts only a row that exists.
pub(super) fn exists<T: 'static>(row: &AnyValue) -> bool {
    value_as::<Option<T>>(row).is_some()
}

/// Converts the result of a load. A value that the read does not accept is a row that does not exist.
pub(super) fn finish<V: CacheValue>(loaded: CacheResult<V>, accepts: Accepts, context: Context) -> Result<V> {
    match loaded {
        Ok(value) if accepts(&value) => Ok(value),
        // The load was that of another caller, who accepts that the row does not exist.
        Ok(_) => Err(DbError::new(DbErrorKind::NotFound, context, "the row does not exist")),
        Err(error) => Err(DbError::from_cache(context, error)),
    }
}

/// Stores a value that a tracked transaction has read.
///
/// It runs after the commit, with the stamp taken before the transaction began: the snapshot of the
/// transaction is never older than that. So the cache rejects the value if something it depends on was
/// invalidated in the meantime.
pub(crate) type Fill = Box<dyn FnOnce(ReadStamp) + Send>;

/// The values that a transaction has read, to be cached after its commit.
#[allow(unreachable_pub, missing_debug_implementations, reason = "only sealed traits of the drivers name it")]
pub struct Fills {
    pub(crate) cache: hydracache_runtime::HydraCache,
    /// The start of the transaction. It means nothing to another cache.
    pub(crate) since: ReadStamp,
    pub(crate) list: Vec<Fill>,
}
