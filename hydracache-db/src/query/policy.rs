//! Descriptions of cached queries, independent of a cache.

use std::borrow::Cow;

use hydracache_runtime::db_support::tags_of_id;
use hydracache_runtime::{CacheEntity, CacheKeyBuilder, KeySegment, Tag};

use super::options::{QueryOptions, only_method, preset_methods, query_options_methods};

/// How one query result is cached: key, tags, times.
///
/// A policy is not bound to a cache, so a repository can store it or pass it on.
/// [`query_cache_policy!`](crate::query_cache_policy) builds one from a list of settings, and
/// [`DbCache::cached_with`](crate::DbCache::cached_with) runs a query with it.
///
/// ```
/// use std::time::Duration;
/// use hydracache_db::{DbCache, QueryCachePolicy};
/// use hydracache::HydraCache;
///
/// # async fn example() -> hydracache_db::Result<()> {
/// let queries = DbCache::new(HydraCache::local().build(), "db");
/// let policy = QueryCachePolicy::read_mostly()
///     .entity("user", 42)
///     .with_name("load-user")
///     .ttl(Duration::from_secs(60));
/// let name = queries
///     .cached_with::<String>(policy)
///     .load(|| async { Ok::<_, std::io::Error>("Ada".to_owned()) })
///     .await?;
/// assert_eq!(name, "Ada");
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone, Default)]
#[must_use = "a policy does nothing until a query uses it"]
pub struct QueryCachePolicy {
    /// Boxed, because each hit moves a policy several times.
    pub(crate) query_options: Box<QueryOptions>,
    pub(crate) key: Option<String>,
    pub(super) key_kind: KeyKind,
    /// The name of the entity or collection, for errors.
    pub(crate) subject: Option<Cow<'static, str>>,
}

/// Where the key of a query comes from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum KeyKind {
    /// The program has chosen it.
    #[default]
    Given,
    /// The name and the id of an entity.
    OfRow,
    /// The name of a collection, which says nothing of the values that the query binds.
    OfCollection,
    /// A digest of the statement and its values.
    #[cfg_attr(not(feature = "sea-orm"), allow(dead_code, reason = "only SeaORM has such keys"))]
    OfStatement,
}

impl QueryCachePolicy {
    preset_methods!();
    query_options_methods!();
    only_method!();

    pub(super) fn with_options(options: QueryOptions) -> Self {
        Self { query_options: Box::new(options), key: None, key_kind: KeyKind::Given, subject: None }
    }

    fn query_options_mut(&mut self) -> &mut QueryOptions {
        &mut self.query_options
    }

    /// Caches the result as one entity: its key and one of its tags are `name:id`. That promises a lookup by
    /// id, which the other rows of this entity do not change.
    pub fn entity(mut self, name: &str, id: impl KeySegment) -> Self {
        self.query_options.tags.lookup.get_or_insert_with(|| name.to_owned().into());
        let key = CacheKeyBuilder::new().entity(name, &id).build_string();
        self.about(name.to_owned()).keyed(key, KeyKind::OfRow).tags(Tag::all_of_entity(name, id))
    }

    /// Caches the result as one entity of type `E`, which defines the key and the tags, including the tag of
    /// its collection. Values of this type add the tags that they declare themselves, such as the tag of
    /// their tenant.
    pub fn for_cache_entity<E: CacheEntity + 'static>(mut self, id: E::Id) -> Self
    where
        E::Id: Sized,
    {
        self.look_up::<E>(&id);
        self
    }

    /// [`for_cache_entity`](Self::for_cache_entity) in place.
    pub(super) fn look_up<E: CacheEntity + 'static>(&mut self, id: &E::Id) {
        let tags = &mut self.query_options.tags;
        tags.add_entity::<E>();
        tags.lookup = Some(E::ENTITY.into());
        tags_of_id::<E>(id).for_each(|tag| tags.tags.push(tag));
        self.subject = Some(E::ENTITY.into());
        self.key = Some(E::entity_key(id).as_str().to_owned());
        self.key_kind = KeyKind::OfRow;
    }

    /// Caches the result as a whole collection: its key and one of its tags are `name`. Writes of an entity
    /// of the collection invalidate it.
    pub fn collection(mut self, name: &str) -> Self {
        self.query_options.tags.lookup = None;
        // A name such as `orders:42` has the id that the query binds.
        let kind = if name.contains(':') { KeyKind::Given } else { KeyKind::OfCollection };
        self.about(name.to_owned()).keyed(name, kind).collection_tag(name)
    }

    /// Sets the cache key, which is unique in the namespace.
    pub fn key(self, key: impl Into<String>) -> Self {
        self.keyed(key, KeyKind::Given)
    }

    pub(crate) fn keyed(self, key: impl Into<String>, key_kind: KeyKind) -> Self {
        Self { key: Some(key.into()), key_kind, ..self }
    }

    /// Adds the tags that a loaded value of type `E` declares itself. The write of any `E` still invalidates
    /// the result. For a row that is found by a unique column, add [`only([])`](Self::only). A missing row
    /// has no tags, so any tag invalidates it, and it stays out of a second tier.
    ///
    /// ```
    /// use hydracache_db::{CacheEntity, QueryCachePolicy};
    ///
    /// #[derive(Clone)]
    /// struct User {
    ///     id: i64,
    /// }
    ///
    /// impl CacheEntity for User {
    ///     type Id = i64;
    ///     const ENTITY: &'static str = "user";
    ///
    ///     fn cache_id(&self) -> Option<&i64> {
    ///         Some(&self.id)
    ///     }
    /// }
    ///
    /// let by_name = QueryCachePolicy::new().key("user-by-name:ada").tagged_by::<User>().only([]);
    /// # let _ = by_name;
    /// ```
    pub fn tagged_by<E: CacheEntity + 'static>(mut self) -> Self {
        self.query_options.tags.add_entity::<E>();
        self.query_options.tags.is_found_by_column = true;
        self
    }

    fn about(mut self, subject: impl Into<Cow<'static, str>>) -> Self {
        self.subject = Some(subject.into());
        self
    }
}

/// How the results of a prepared query are cached: everything except the id.
///
/// [`prepared_query_policy!`](crate::prepared_query_policy) builds one from a list of settings, and
/// [`DbCache::prepare`](crate::DbCache::prepare) binds it to a cache.
///
/// ```
/// use hydracache_db::PreparedQueryPolicy;
///
/// let policy = PreparedQueryPolicy::per_entity().entity("user").collection_tag("users").with_name("load-user");
/// # let _ = policy;
/// ```
#[derive(Debug, Clone, Default)]
#[must_use = "a policy does nothing until a query is prepared with it"]
pub struct PreparedQueryPolicy {
    pub(super) query_options: QueryOptions,
    pub(super) entity: Option<Cow<'static, str>>,
    /// See [`CacheEntity::IGNORE_CASE`].
    pub(super) ignore_case: bool,
}

impl PreparedQueryPolicy {
    preset_methods!();
    query_options_methods!();
    only_method!();

    fn query_options_mut(&mut self) -> &mut QueryOptions {
        &mut self.query_options
    }

    /// Caches each result as one entity: its key and one of its tags are `name:id`.
    pub fn entity(self, name: impl Into<String>) -> Self {
        self.about(name.into())
    }

    fn about(mut self, entity: impl Into<Cow<'static, str>>) -> Self {
        self.entity = Some(entity.into());
        self.query_options.tags.lookup.clone_from(&self.entity);
        self
    }

    /// Caches each result as one entity of type `E`, which defines the key and the tags, including the tag of
    /// its collection.
    pub fn cache_entity<E: CacheEntity + 'static>(mut self) -> Self {
        self.query_options.tags.add_entity::<E>();
        self.ignore_case = E::IGNORE_CASE;
        self.about(E::ENTITY)
    }
}
