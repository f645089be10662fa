//! A namespace of a cache for query results.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use hydracache_runtime::db_support::{
    KeyBuf, add_namespace, collection_of_any_row, count_as, erase_cleared, functions_with_tags,
    in_any_namespace, instead_of_long, invalidate_exactly, is_in_memory, is_key_of_function,
    list_for_other_writers, or_found, publish_too, start_of_wildcard, state_of,
};
use hydracache_runtime::{
    CacheEntity, CacheInvalidation, CacheKeyBuilder, CacheResult, CacheValue, CommitList, HydraCache,
    KeySegment, Tag, TypedCache, WriteReceipt,
};

use crate::boxed::BoxFuture;
use crate::entity_tags::{Written, lists_of_row};
use crate::first_origins::FirstOrigins;
use crate::notifier::Notifier;

/// A namespace of a [`HydraCache`] for the query results of one database or repository.
///
/// All keys and tags belong to the namespace. So two `DbCache`s on one cache never invalidate each other by
/// accident; [`global_tag`](crate::DbQuery::global_tag) does it on purpose. Cloning is cheap and returns a
/// handle to the same namespace.
///
/// [`HydraCache::invalidate_tag`] and `#[invalidates]` invalidate the queries with that tag in all
/// namespaces.
///
/// Its invalidations also apply to the annotated functions on the same cache, in a transaction or outside:
///
/// | target | functions |
/// |---|---|
/// | a tag, an entity, a collection | the entries with that tag, and so also queries with that `global_tag` |
/// | a key | the entry, if the key is that of a function, such as `get_user::key(42)` |
/// | the whole namespace | all functions that have tags |
#[derive(Clone)]
pub struct DbCache(Arc<Namespace>);

#[derive(Clone)]
struct Namespace {
    view: TypedCache<()>,
    /// The start of every tag.
    tag_prefix: Box<str>,
    /// The escaped name.
    escaped: Box<str>,
    /// Set if transactions write the outbox.
    notifier: Option<Arc<Notifier>>,
    /// Set if invalidations outside of transactions write the outbox, too.
    publish: Option<Publish>,
    /// The default of its queries.
    lag: Option<Duration>,
    /// All its databases have the same data.
    has_replicas: bool,
    /// Of the whole cache, because other handles may have the same namespace.
    first_origins: Arc<FirstOrigins>,
}

/// Writes invalidations to the outbox.
pub(crate) type Publish = Arc<dyn Fn(CommitList) -> BoxFuture<'static, CacheResult<()>> + Send + Sync>;

impl fmt::Debug for DbCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DbCache")
            .field("view", &self.0.view)
            .field("notifier", &self.0.notifier)
            .finish_non_exhaustive()
    }
}

impl DbCache {
    /// Creates a handle to the namespace `namespace` of `cache`. It is the name of one database: two
    /// databases need two names.
    pub fn new(cache: HydraCache, namespace: impl AsRef<str>) -> Self {
        let namespace = namespace.as_ref();
        Self(Arc::new(Namespace {
            view: cache.typed(namespace),
            tag_prefix: add_namespace(&cache, namespace).into(),
            escaped: CacheKeyBuilder::new().segment(namespace).build_string().into(),
            notifier: None,
            publish: None,
            lag: None,
            has_replicas: false,
            first_origins: state_of(&cache, || FirstOrigins::new(&cache)),
        }))
    }

    /// Makes transactions that are started with this handle write their invalidations to the outbox table
    /// `hydracache_outbox` before they commit, so that other processes receive them. See
    /// [`outbox`](crate::outbox). Invalidations outside of transactions reach them with
    /// [`with_outbox_on`](Self::with_outbox_on) only.
    #[must_use = "only the returned handle writes the outbox"]
    pub fn with_outbox(mut self) -> Self {
        Arc::make_mut(&mut self.0).notifier = Some(Arc::default());
        self
    }

    /// Says that the queries of this handle read replicas, which show a write at most `lag` after its
    /// invalidation. A stale row is then cached for about that long. It includes
    /// [`with_replicas`](Self::with_replicas).
    ///
    /// A loader that calls `hydracache::choose_source` reads no stale row at all. A lag of more than 24
    /// hours fails each query that must load.
    ///
    /// ```
    /// # use std::time::Duration;
    /// let cache = hydracache::HydraCache::local().build();
    /// let db = hydracache_db::DbCache::new(cache, "shop").with_replica_lag(Duration::from_secs(2));
    /// ```
    #[must_use = "only the returned handle has the lag"]
    pub fn with_replica_lag(mut self, lag: Duration) -> Self {
        Arc::make_mut(&mut self.0).lag = Some(lag);
        self.with_replicas()
    }

    /// Lets the reads of this handle share their entries, whatever their server and role are. That is for a
    /// primary and its replicas.
    ///
    /// Without it, each database and role of sqlx or SeaORM has its own entries.
    #[must_use = "only the returned handle shares its entries"]
    pub fn with_replicas(mut self) -> Self {
        Arc::make_mut(&mut self.0).has_replicas = true;
        self
    }

    pub(crate) fn has_replicas(&self) -> bool {
        self.0.has_replicas
    }

    #[inline]
    pub(crate) fn first_origins(&self) -> &FirstOrigins {
        &self.0.first_origins
    }

    pub(crate) fn lag(&self) -> Option<Duration> {
        self.0.lag
    }

    /// The name of the namespace.
    pub fn namespace(&self) -> &str {
        self.0.view.namespace()
    }

    /// The cache that contains the namespace.
    pub fn cache(&self) -> &HydraCache {
        self.0.view.cache()
    }

    /// Removes the results with this key, of all statements and databases.
    ///
    /// Returns `true` if a read would have found one in memory. Only the first statement and database count
    /// for that.
    #[track_caller]
    pub fn invalidate_key(&self, key: impl AsRef<str>) -> WriteReceipt<bool> {
        let key = key.as_ref();
        let is_stored = |mark: String| is_in_memory(self.cache(), &(self.full_key(key) + &mark));
        let had_marked = self.first_marks(key).into_iter().any(is_stored);
        let removed = if is_key_of_function(key) {
            self.0.view.invalidate_key(key).fire();
            self.cache().invalidate_key(key)
        } else {
            self.0.view.invalidate_key(key)
        };
        self.published(or_found(removed, had_marked), || self.key_invalidations(key))
    }

    /// Invalidates all results with this tag, in constant time.
    ///
    /// `user:*` invalidates each tag that begins with `user:`, in every namespace of the cache. That does not
    /// take constant time.
    #[track_caller]
    pub fn invalidate_tag(&self, tag: impl AsRef<str>) -> WriteReceipt {
        self.invalidate_tags([tag])
    }

    /// Invalidates all results with any of these tags, in constant time for each tag.
    #[track_caller]
    pub fn invalidate_tags<I>(&self, tags: I) -> WriteReceipt
    where
        I: IntoIterator,
        I::Item: AsRef<str>,
    {
        self.invalidate_in_cache(tags.into_iter().flat_map(|tag| self.meanings_of(tag.as_ref())).collect())
    }

    #[track_caller]
    pub(crate) fn invalidate_written(&self, written: &Written) -> WriteReceipt {
        self.invalidate_in_cache(self.tags_of(written).collect())
    }

    /// The tags in the cache that a write invalidates.
    pub(crate) fn tags_of(&self, written: &Written) -> impl Iterator<Item = Tag> {
        let all = written.in_namespace().map(|tag| self.tag(tag.as_str())).chain(written.of_functions());
        all.flat_map(|tag| instead_of_long(tag.as_str()).into_iter().chain([tag]))
    }

    #[track_caller]
    fn invalidate_in_cache(&self, tags: Vec<Tag>) -> WriteReceipt {
        let invalidated = invalidate_exactly(self.cache(), &tags);
        self.published(invalidated, || {
            tags.iter().map(|tag| CacheInvalidation::Tag(tag.to_string())).collect()
        })
    }

    /// Invalidates one entity and the lists of its collection, in constant time. Other entities stay cached.
    #[track_caller]
    pub fn invalidate_entity<E: CacheEntity>(&self, id: E::Id) -> WriteReceipt
    where
        E::Id: Sized,
    {
        self.invalidate_written(&Written::entity::<E>(&id))
    }

    /// Invalidates all results with the tag `name:id`, for entities without a [`CacheEntity`] type.
    ///
    /// The lists of its collection are invalidated only if the program derives an entity with that name.
    #[track_caller]
    pub fn invalidate_entity_named(&self, name: &str, id: impl KeySegment) -> WriteReceipt {
        self.invalidate_written(&Written::entity_named(name, id))
    }

    /// Invalidates a whole collection, in constant time: its lists and its entities.
    #[track_caller]
    pub fn invalidate_collection(&self, name: &str) -> WriteReceipt {
        self.invalidate_written(&Written::collection(name))
    }

    /// Invalidates the whole namespace, in constant time, and the annotated functions with tags on the same
    /// cache.
    #[track_caller]
    pub fn clear(&self) -> WriteReceipt {
        let list = CommitList::without_transaction();
        let cleared = self.namespace_invalidations();
        for what in &cleared {
            list.add_exactly(self.cache(), what);
        }
        let receipt = list.commit();
        erase_cleared(self.cache(), &cleared);
        self.published(receipt, || cleared)
    }

    /// Makes invalidations outside of transactions call `publish`.
    pub(crate) fn publishing(mut self, publish: Publish) -> Self {
        Arc::make_mut(&mut self.0).publish = Some(publish);
        self
    }

    /// Also publishes an invalidation that was applied here, if the program wants that.
    fn published<T>(
        &self,
        applied: WriteReceipt<T>,
        what: impl FnOnce() -> Vec<CacheInvalidation>,
    ) -> WriteReceipt<T> {
        let Some(publish) = &self.0.publish else { return applied };
        let list = CommitList::without_transaction();
        for one in what() {
            list.add_exactly(self.cache(), &one);
        }
        publish_too(self.cache(), applied, publish(list))
    }

    /// Set if transactions write their invalidations to the outbox.
    pub(crate) fn notifier(&self) -> Option<&Notifier> {
        self.0.notifier.as_deref()
    }

    pub(crate) fn shared_notifier(&self) -> Option<Arc<Notifier>> {
        self.0.notifier.clone()
    }

    /// A tag of the namespace, as the cache stores it.
    pub(crate) fn tag(&self, tag: &str) -> Tag {
        let mut text = KeyBuf::new();
        text.push_raw(&self.0.tag_prefix);
        text.push_raw(tag);
        Tag::from(text.as_str())
    }

    /// The forms in which an entry has a tag.
    pub(crate) fn entry_tags(&self, tag: &Tag) -> impl Iterator<Item = Tag> + use<> {
        // Without a tier, this process gets the tag of the row, and derives that of the list by itself.
        let for_others =
            if self.first_origins().has_tier { list_for_other_writers(tag.as_str()) } else { Vec::new() };
        [self.tag(tag.as_str()), in_any_namespace(tag.as_str())].into_iter().chain(for_others)
    }

    /// A key of the namespace, as the cache stores it.
    pub(crate) fn full_key(&self, key: &str) -> String {
        [&*self.0.escaped, ":", key].concat()
    }

    /// As [`full_key`](Self::full_key), without an allocation.
    pub(crate) fn write_full_key(&self, key: &str, out: &mut KeyBuf) {
        out.push_raw(&self.0.escaped);
        out.push_raw(":");
        out.push_raw(key);
    }

    /// The namespace as a cache of values of one type.
    ///
    /// Reads are counted under the name of the query, or else under its entity or collection.
    pub(crate) fn view<V: CacheValue>(&self, name: Option<&str>, subject: Option<&str>) -> TypedCache<V> {
        let mut view = self.0.view.retyped();
        // What follows a colon, as in `orders:42`, is an id.
        if let Some(query) = name.or_else(|| subject?.split(':').next()) {
            count_as(&mut view, query);
        }
        view
    }

    /// A tag in the namespace, and that of annotated functions. The tag of a row also means the lists of its
    /// entity.
    fn meanings_of(&self, tag: &str) -> Vec<Tag> {
        let mut all: Vec<_> = self.tags_of(&Written::collection(tag)).collect();
        all.extend(lists_of_row(tag).iter().map(|list| self.tag(list.as_str())));
        if let Some(collection) = collection_of_any_row(tag) {
            all.extend(self.tags_of(&Written::collection(collection)));
        }
        all.extend(start_of_wildcard(tag));
        all
    }

    /// What the invalidation of a tag means in the cache.
    pub(crate) fn tag_invalidations(&self, tag: &str) -> Vec<CacheInvalidation> {
        self.meanings_of(tag).iter().map(|tag| CacheInvalidation::Tag(tag.to_string())).collect()
    }

    /// What the invalidation of a key means in the cache.
    pub(crate) fn key_invalidations(&self, key: &str) -> Vec<CacheInvalidation> {
        let of_function = is_key_of_function(key).then(|| key.to_owned());
        [self.full_key(key)].into_iter().chain(of_function).map(CacheInvalidation::Key).collect()
    }

    /// What the invalidation of the namespace means in the cache. A function with tags may depend on any row.
    pub(crate) fn namespace_invalidations(&self) -> Vec<CacheInvalidation> {
        let own = CacheInvalidation::Namespace(self.0.escaped.to_string());
        std::iter::once(own).chain(functions_with_tags()).collect()
    }
}
