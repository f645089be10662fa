//! Prepared queries: everything that does not depend on the id is computed once.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;

use hydracache_runtime::db_support::{
    Accepts, EntityId, KeyBuf, ReadThrough, Request, ValueHook, begin, hit,
};
use hydracache_runtime::{CacheKey, CacheOptions, CacheResult, CacheValue, KeySegment, Tag, TypedCache};

use super::db_query::{DbQuery, existing};
use super::origin::Origin;
use super::policy::{KeyKind, PreparedQueryPolicy, QueryCachePolicy};
use super::read::{exists, finish};
use super::tags::{LoadedType, Rows};
use crate::boxed::BoxError;
use crate::cache::DbCache;
use crate::error::{Context, DbError, DbErrorKind, Result};

/// A query that only needs an id, for reads on a hot path.
///
/// A hit of [`load_id`](Self::load_id) allocates nothing, except what cloning the value allocates. Cloning
/// the prepared query is cheap.
///
/// ```
/// use hydracache_db::{DbCache, PreparedQueryPolicy};
/// use hydracache::HydraCache;
///
/// # async fn example() -> hydracache_db::Result<()> {
/// let queries = DbCache::new(HydraCache::local().build(), "db");
/// let load_user = queries.prepare::<String>(PreparedQueryPolicy::per_entity().entity("user"));
/// let name = load_user.load_id(42, || async { Ok::<_, std::io::Error>("Ada".to_owned()) }).await?;
/// assert_eq!(name, "Ada");
/// queries.invalidate_entity_named("user", 42).await?;
/// # Ok(())
/// # }
/// ```
pub struct PreparedQuery<T>(Arc<Prepared<T>>);

/// What the reads of all ids have in common.
struct Prepared<T> {
    db: DbCache,
    policy: PreparedQueryPolicy,
    view: TypedCache<Option<T>>,
    /// The key in the namespace, up to the id.
    key_prefix: String,
    /// The key as the cache stores it, up to the id.
    full_prefix: String,
    options: CacheOptions,
    value_hook: ValueHook,
}

impl<T> Clone for PreparedQuery<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T> fmt::Debug for PreparedQuery<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PreparedQuery")
            .field("db", &self.0.db)
            .field("policy", &self.0.policy)
            .finish_non_exhaustive()
    }
}

impl DbCache {
    /// Prepares a query, so that a read only needs an id.
    pub fn prepare<T: CacheValue>(&self, policy: PreparedQueryPolicy) -> PreparedQuery<T> {
        let mut key = KeyBuf::new();
        if let Some(entity) = &policy.entity {
            key.push_segment(&**entity);
            key.push_raw(":");
        }
        let key_prefix = key.as_str().to_owned();
        PreparedQuery(Arc::new(Prepared {
            view: self.view(policy.query_options.name.as_deref(), policy.entity.as_deref()),
            options: policy.query_options.options_in(self, LoadedType::of::<T>(), Rows::One),
            value_hook: policy.query_options.tags.row_hook::<T>(self),
            db: self.clone(),
            policy,
            full_prefix: self.full_key(&key_prefix),
            key_prefix,
        }))
    }
}

impl<T: CacheValue> PreparedQuery<T> {
    /// Returns an ordinary query for one id, for the methods of the drivers:
    /// `find.id(42).sqlx_optional(&pool, query)`. Unlike [`load_id`](Self::load_id), it allocates on a hit.
    pub fn id(&self, id: impl KeySegment) -> DbQuery<T> {
        let Prepared { db, policy: PreparedQueryPolicy { query_options, entity, ignore_case }, .. } =
            &*self.0;
        let policy = QueryCachePolicy::with_options(query_options.clone());
        db.cached_with(match entity {
            Some(entity) if *ignore_case => policy.entity(entity, EntityId(id)),
            Some(entity) => policy.entity(entity, id),
            // Without a key, the query returns an error when it is loaded.
            None => policy,
        })
    }

    /// Returns the cached row with this id, or runs `load`, caches the row and returns it. See
    /// [`DbQuery::load`].
    ///
    /// # Errors
    ///
    /// The errors of [`DbQuery::load`], and [`NoKey`](DbErrorKind::NoKey) if the policy names no entity.
    pub fn load_id<I, E, F, Fut>(
        &self,
        id: I,
        load: F,
    ) -> impl Future<Output = Result<T>> + Send + use<'_, T, I, E, F, Fut>
    where
        I: KeySegment + Sync,
        E: Into<BoxError>,
        F: FnOnce() -> Fut + Send,
        Fut: Future<Output = std::result::Result<T, E>> + Send + 'static,
    {
        let load = || {
            let loading = load();
            async move { loading.await.map(Some) }
        };
        let row = self.read("load_id", &id, exists::<T>, load);
        async move {
            match row {
                Ok(row) => Ok(existing(row)),
                Err(loading) => loading.await.map(existing),
            }
        }
    }

    /// Like [`load_id`](Self::load_id), for a row that may not exist. See [`DbQuery::load_optional`].
    ///
    /// # Errors
    ///
    /// The errors of [`DbQuery::load_optional`], and [`NoKey`](DbErrorKind::NoKey) if the policy names no
    /// entity.
    pub fn load_id_optional<I, E, F, Fut>(
        &self,
        id: I,
        load: F,
    ) -> impl Future<Output = Result<Option<T>>> + Send + use<'_, T, I, E, F, Fut>
    where
        I: KeySegment + Sync,
        E: Into<BoxError>,
        F: FnOnce() -> Fut + Send,
        Fut: Future<Output = std::result::Result<Option<T>, E>> + Send + 'static,
    {
        let row = self.read("load_id_optional", &id, |_| true, load);
        async move {
            match row {
                Ok(row) => Ok(row),
                Err(loading) => loading.await,
            }
        }
    }

    /// The row on a hit, otherwise the future that loads it. That is boxed, so that the future of a hit stays
    /// small.
    #[inline]
    #[allow(clippy::type_complexity, reason = "the type of the future has no name")]
    fn read<I, E, F, Fut>(
        &self,
        operation: &'static str,
        id: &I,
        accepts: Accepts,
        load: F,
    ) -> std::result::Result<
        Option<T>,
        Pin<Box<impl Future<Output = Result<Option<T>>> + Send + use<T, I, E, F, Fut>>>,
    >
    where
        I: KeySegment + Sync,
        E: Into<BoxError>,
        F: FnOnce() -> Fut + Send,
        Fut: Future<Output = std::result::Result<Option<T>, E>> + Send + 'static,
    {
        let prepared = &*self.0;
        let tags = || prepared.tags(id);
        let request = Request {
            options: &prepared.options,
            refresh: prepared.policy.query_options.refresh.as_deref(),
            tags: Some(&tags),
            value_hook: Some(&prepared.value_hook),
            accepts,
            in_place: false,
        };
        let mark = self.mark(Origin::default());
        let write_key = |key: &mut KeyBuf| {
            key.push_raw(&prepared.full_prefix);
            prepared.push_id(key, id);
            if let Some(mark) = &mark {
                key.push_raw(mark);
            }
        };
        if let Some(row) = hit(&prepared.view, write_key, &request) {
            return Ok(row);
        }
        let started = prepared.begin(id, mark.as_deref(), &request);
        let context = prepared.context(operation, id);
        let checked = self.check_entity(operation);
        Err(Box::pin(async move {
            checked?;
            let loaded = match started {
                Ok(started) => started.or_load(load).await,
                Err(error) => Err(error),
            };
            finish(loaded, accepts, context)
        }))
    }

    /// Returns an error if the policy names no entity: the ids of two such queries would share their entries.
    pub(super) fn check_entity(&self, operation: &'static str) -> Result<()> {
        if self.0.policy.entity.is_some() {
            return Ok(());
        }
        let message =
            "the prepared query has no entity: set one with `entity(\"user\")` or `cache_entity::<User>()`";
        Err(DbError::new(DbErrorKind::NoKey, self.bulk_context(operation), message))
    }

    /// What follows the id in the keys of a read with this origin.
    #[inline]
    pub(super) fn mark(&self, origin: Origin) -> Option<String> {
        self.0.db.mark_of(&self.0.key_prefix, KeyKind::OfRow, origin)
    }

    pub(super) fn options(&self) -> &CacheOptions {
        &self.0.options
    }

    pub(super) fn value_hook(&self) -> &ValueHook {
        &self.0.value_hook
    }

    pub(super) fn view(&self) -> &TypedCache<Option<T>> {
        &self.0.view
    }

    /// The key of an id in the namespace. Without time zones, because the id of a row may come back in
    /// another one.
    pub(super) fn key(&self, id: &impl KeySegment) -> CacheKey {
        self.0.key(id).to_key_in_utc()
    }

    /// The tags of all case variants of an id in the cache. Empty if the policy names no entity.
    pub(super) fn tags(&self, id: &impl KeySegment) -> Vec<Tag> {
        self.0.tags(id)
    }

    /// Whether an id may have case variants, with other keys.
    pub(super) fn ignores_case(&self, id: &impl KeySegment) -> bool {
        self.0.key(id).has_case_variants()
    }

    /// The context of an operation on many ids.
    pub(super) fn bulk_context(&self, operation: &'static str) -> Context {
        Context { key: None, ..self.0.context(operation, &"") }
    }
}

impl<T: CacheValue> Prepared<T> {
    fn push_id(&self, key: &mut KeyBuf, id: &impl KeySegment) {
        if self.policy.ignore_case {
            key.push_segment(&EntityId(id));
        } else {
            key.push_segment(id);
        }
    }

    fn key(&self, id: &impl KeySegment) -> KeyBuf {
        let mut key = KeyBuf::new();
        key.push_raw(&self.key_prefix);
        self.push_id(&mut key, id);
        key
    }

    fn tags(&self, id: &impl KeySegment) -> Vec<Tag> {
        let Some(entity) = &self.policy.entity else { return Vec::new() };
        let tags = if self.policy.ignore_case {
            Tag::all_of_entity(entity, EntityId(id))
        } else {
            Tag::all_of_entity(entity, id)
        };
        tags.iter().flat_map(|tag| self.db.entry_tags(tag)).collect()
    }

    /// Starts a read after a miss. Not inlined, to keep the code of a hit small.
    #[cold]
    fn begin(
        &self,
        id: &impl KeySegment,
        mark: Option<&str>,
        request: &Request<'_>,
    ) -> CacheResult<Box<ReadThrough<Option<T>>>> {
        let mut key = self.key(id);
        key.push_raw(mark.unwrap_or_default());
        begin(&self.view, key.as_str(), request).map(Box::new)
    }

    fn context(&self, operation: &'static str, id: &impl KeySegment) -> Context {
        Context {
            operation: self.policy.query_options.name_or(operation),
            entity: self.policy.entity.clone(),
            key: Some(self.db.full_key(self.key(id).as_str())),
        }
    }
}
