//! One read through the cache. All drivers read with it.

use std::borrow::Cow;

use hydracache_runtime::db_support::{
    Accepts, AnyValue, KeyBuf, ReadStamp, ReadThrough, Request, ValueHook, begin, hit, value_as,
};
use hydracache_runtime::{CacheOptions, CacheResult, CacheValue, TypedCache};

use super::options::QueryOptions;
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
    /// The length of the key without its marks.
    pub(super) given_length: usize,
    pub(super) key_kind: KeyKind,
    /// `None` for a closure.
    pub(super) origin: Option<Origin>,
    pub(super) query_options: Box<QueryOptions>,
    /// A hit does not call it, and so computes no tags.
    pub(super) for_entry: fn(&QueryOptions, &DbCache) -> ForEntry,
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
    /// The method that the program has called.
    pub(super) operation: &'static str,
    /// The name of the entity or collection.
    pub(super) subject: Option<Cow<'static, str>>,
}

/// What only a read that may store a value needs.
pub(super) struct ForEntry {
    pub(super) options: CacheOptions,
    pub(super) value_hook: Option<ValueHook>,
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
        if let Some(value) = self.hit() {
            return Ok(value);
        }
        let loaded = match self.begin(false) {
            Ok(started) => started.or_load(|| load(&self.context())).await,
            Err(error) => Err(error),
        };
        self.finish(loaded)
    }

    /// The value, if it is fresh and accepted. Otherwise nothing is counted, and the read must `begin`.
    pub(super) fn hit(&self) -> Option<V> {
        let write_key = |key: &mut KeyBuf| self.db.write_full_key(&self.key, key);
        hit(&self.view, write_key, &self.request_with(&self.query_options.options, None, false))
    }

    pub(super) fn for_entry(&self) -> ForEntry {
        (self.for_entry)(&self.query_options, &self.db)
    }

    pub(super) fn request<'a>(&'a self, for_entry: &'a ForEntry, in_place: bool) -> Request<'a> {
        self.request_with(&for_entry.options, for_entry.value_hook.as_ref(), in_place)
    }

    fn request_with<'a>(
        &'a self,
        options: &'a CacheOptions,
        value_hook: Option<&'a ValueHook>,
        in_place: bool,
    ) -> Request<'a> {
        let refresh = self.query_options.refresh.as_deref();
        Request { options, refresh, tags: None, value_hook, accepts: self.accepts, in_place }
    }

    pub(super) fn begin(&self, in_place: bool) -> CacheResult<ReadThrough<V>> {
        begin(&self.view, &self.key, &self.request(&self.for_entry(), in_place))
    }

    pub(super) fn finish(&self, loaded: CacheResult<V>) -> Result<V> {
        finish(loaded, self.accepts, self.context())
    }

    fn context(&self) -> Context {
        Context {
            operation: self.query_options.name_or(self.operation),
            entity: self.subject.clone(),
            key: Some(self.db.full_key(&self.key[..self.given_length])),
        }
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
