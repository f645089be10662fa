//! The caches to which outbox rows are applied.

use std::collections::{BTreeSet, HashSet};

use hydracache_runtime::db_support::{
    apply_all_from_elsewhere, apply_from_elsewhere, apply_to_memory, as_one, cache_id, collection_of_any_row,
    in_any_namespace, is_same_cache, lists_of_row, masked, request, start_of_wildcard,
};
use hydracache_runtime::{CacheInvalidation, CacheResult, HydraCache, Tag, WriteReceipt};

use super::origin::is_already_applied;
use super::reader::Row;
use super::reported_tag::case_variants_by_segment;
use super::table_flushes::{Cause, Flush};
use super::{OutboxKind, OutboxRecord};
use crate::cache::DbCache;
use crate::entity_tags::{Written, entity_of_table};

/// What has become of a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Applied {
    /// It concerns no cache of the follower.
    ToNothing,
    /// The commit that wrote it has applied it.
    Before,
    /// At least one cache was invalidated.
    Now,
}

/// Where a follower applies a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Reach {
    Memory,
    /// Another follower has applied it to the second tier.
    TierHasIt,
    /// The memory and the second tier.
    Tier,
}

impl Reach {
    pub(super) fn apply(self, cache: &HydraCache, what: &CacheInvalidation, publisher: &str) {
        let applied = match (self, what) {
            // A changed table invalidates the functions of this program, and the other one may have fewer.
            (Self::Tier, _) | (Self::TierHasIt, CacheInvalidation::Namespace(_)) => {
                apply_from_elsewhere(cache, what, publisher)
            }
            (Self::Memory | Self::TierHasIt, _) => apply_to_memory(cache, what, publisher),
        };
        log_refusal(applied);
    }
}

fn log_refusal(applied: CacheResult<()>) {
    if let Err(error) = applied {
        // No entry can have such a key or tag.
        tracing::debug!(error = %masked(&error), "an outbox row has a key or tag that is too long");
    }
}

/// The invalidations of one pass over the outbox that go to second tiers, each with its publisher. They may
/// be of one transaction, so they must act as one there.
#[derive(Debug, Default)]
pub(super) struct TierWrites {
    all: Vec<(HydraCache, CacheInvalidation, String)>,
    /// The rows of a page were all committed before the first is applied, so the tag of their collection is
    /// needed only once.
    in_page: HashSet<(u64, CacheInvalidation)>,
    pages: usize,
}

impl TierWrites {
    fn add(&mut self, cache: HydraCache, what: CacheInvalidation, publisher: &str) {
        if self.in_page.insert((cache_id(&cache), what.clone())) {
            self.all.push((cache, what, publisher.to_owned()));
        }
    }

    /// Applies the invalidations of a page. Call it before the checkpoint moves.
    pub(super) fn end_page(&mut self) {
        if !self.in_page.is_empty() {
            log_refusal(apply_all_from_elsewhere(&self.all[self.all.len() - self.in_page.len()..]));
            self.in_page.clear();
            self.pages += 1;
        }
    }
}

/// Between two pages, another process may have rebuilt a total of the first from stale rows of the second. So
/// all are applied again, also if the pass has failed.
impl Drop for TierWrites {
    fn drop(&mut self) {
        if self.pages > 1 {
            log_refusal(apply_all_from_elsewhere(&self.all));
        }
    }
}

/// Namespaces and the caches that contain them.
#[derive(Debug, Clone, Default)]
pub(super) struct Targets {
    namespaces: Vec<DbCache>,
    /// All caches, including those of the namespaces.
    caches: Vec<HydraCache>,
    /// The caches with results of annotated functions, which belong to no namespace.
    of_functions: Vec<HydraCache>,
}

impl Targets {
    /// Adds a namespace and its cache.
    pub(super) fn add(&mut self, db: &DbCache) {
        self.follow(db.cache());
        self.namespaces.push(db.clone());
    }

    /// Adds a whole cache: its annotated functions, and the queries of all its namespaces.
    pub(super) fn add_cache(&mut self, cache: &HydraCache) {
        self.follow(cache);
        self.of_functions.push(cache.clone());
    }

    fn follow(&mut self, cache: &HydraCache) {
        if !self.caches.iter().any(|known| is_same_cache(known, cache)) {
            self.caches.push(cache.clone());
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.caches.is_empty()
    }

    pub(super) fn caches(&self) -> &[HydraCache] {
        &self.caches
    }

    /// Followers with the same description make the same invalidations of a row in this cache.
    pub(super) fn description(&self, cache: &HydraCache) -> String {
        let namespaces = self.namespaces.iter().filter(|db| is_same_cache(db.cache(), cache));
        let namespaces: BTreeSet<_> = namespaces.map(DbCache::namespace).collect();
        let has_functions = self.of_functions.iter().any(|known| is_same_cache(known, cache));
        let names: BTreeSet<_> = self.caches.iter().map(HydraCache::name).collect();
        format!("{namespaces:?} {has_functions} {names:?}")
    }

    /// The invalidations of a row, each with its cache.
    pub(super) fn invalidations(&self, record: &OutboxRecord) -> Vec<(HydraCache, CacheInvalidation)> {
        if let Some(invalidation) = record.invalidation() {
            let has_name = |cache: &&HydraCache| record.cache.as_deref() == Some(cache.name());
            let named: Vec<_> = self.caches.iter().filter(has_name).collect();
            // If no cache here has the name that the writer uses, all are invalidated, so that nothing is
            // lost.
            let caches = if named.is_empty() { self.caches.iter().collect() } else { named };
            return caches.into_iter().map(|cache| (cache.clone(), invalidation.clone())).collect();
        }
        let changed = Changed::of(record);
        let of_namespace = |db: &DbCache| {
            let cache = db.cache().clone();
            let invalidations = match &changed {
                Some(changed) => changed.invalidations(|row| db.tags_of(row).collect()),
                None => db.namespace_invalidations(),
            };
            invalidations.into_iter().map(move |invalidation| (cache.clone(), invalidation))
        };
        let of_functions = |cache: &HydraCache| {
            let invalidations = match &changed {
                Some(changed) => changed.invalidations(tags_in_whole_cache),
                None => vec![CacheInvalidation::Flush],
            };
            let cache = cache.clone();
            invalidations.into_iter().map(move |invalidation| (cache.clone(), invalidation))
        };
        let of_namespaces = self.namespaces.iter().flat_map(of_namespace);
        of_namespaces.chain(self.of_functions.iter().flat_map(of_functions)).collect()
    }

    /// Applies a row in this process, as far as `reach` says for each cache. The memory of the cache whose
    /// commit wrote it is left out, unless `own_rows_too` is set.
    pub(super) fn apply(
        &self,
        record: &OutboxRecord,
        own_rows_too: bool,
        reach: impl Fn(&HydraCache) -> Option<Reach>,
        for_tiers: &mut TierWrites,
    ) -> Applied {
        // In the row of a whole table, this column holds the cause.
        let origin = if record.kind == OutboxKind::Table { None } else { record.origin.as_deref() };
        let (publisher, mut applied) = (origin.unwrap_or("trigger"), Applied::ToNothing);
        for (cache, invalidation) in self.invalidations(record) {
            let Some(reach) = reach(&cache) else { continue };
            let is_own = !own_rows_too && is_already_applied(origin, cache_id(&cache));
            applied = applied.max(if is_own { Applied::Before } else { Applied::Now });
            // The row can be read before its commit has invalidated, and the process can die in between.
            if reach == Reach::Tier {
                for_tiers.add(cache, invalidation, publisher);
            } else if !is_own {
                reach.apply(&cache, &invalidation, publisher);
            }
        }
        applied
    }

    /// Makes the rows act as one, because they may be of one transaction. Keep the result until all are
    /// applied.
    pub(super) fn as_one(&self, rows: &[Row], own_rows_too: bool) -> impl Send + use<> {
        let mut all = Vec::new();
        for record in
            rows.iter().flat_map(|row| &row.record).filter(|record| record.kind != OutboxKind::Message)
        {
            let is_due = |cache: &HydraCache| {
                own_rows_too || !is_already_applied(record.origin.as_deref(), cache_id(cache))
            };
            all.extend(self.invalidations(record).into_iter().filter(|(cache, _)| is_due(cache)));
        }
        as_one(&all)
    }

    /// Invalidates everything in this process and on the bus of each cache.
    pub(super) fn publish_flush(&self) -> Vec<WriteReceipt> {
        self.caches.iter().map(|cache| request(cache, &CacheInvalidation::Flush)).collect()
    }

    /// Invalidates everything, because nobody knows what unread rows concern.
    pub(super) fn invalidate_all(&self, reach: impl Fn(&HydraCache) -> Option<Reach>) {
        for cache in &self.caches {
            if let Some(reach) = reach(cache) {
                reach.apply(cache, &CacheInvalidation::Flush, "outbox");
            }
        }
    }

    /// Empties the memory of all caches. Other processes, and so a second tier, may have missed nothing.
    pub(super) fn distrust_memory(&self) {
        self.invalidate_all(|_| Some(Reach::Memory));
    }
}

/// What a trigger reports as changed.
#[derive(Default)]
struct Changed {
    rows: Vec<Written>,
    /// Each stands for all tags with one start, and belongs to no namespace.
    starts: Vec<Tag>,
}

impl Changed {
    /// `None` if anything may have changed, as after `truncate`.
    fn of(record: &OutboxRecord) -> Option<Self> {
        let collection = record.collection.as_deref();
        if record.kind != OutboxKind::Table {
            // A tag of `with_tag` may be one such as `user:*`.
            let start = start_of_wildcard(&record.name).filter(|_| collection.is_none());
            return Some(Self {
                rows: vec![written(&record.name, collection)],
                starts: start.into_iter().collect(),
            });
        }
        let Flush { table, cause: Cause::IdText { has_tenant } } = Flush::of(record) else { return None };
        // These are the names under which the trigger would have reported a known id.
        let mut changed = Self::default();
        changed.add_any_row(&record.name, collection);
        let by_table = entity_of_table(&table);
        if collection != Some(by_table.as_str()) {
            changed.add_any_row(&by_table, Some(&by_table));
        }
        if has_tenant {
            changed.starts.extend(start_of_wildcard("tenant:*"));
        }
        Some(changed)
    }

    fn add_any_row(&mut self, entity: &str, collection: Option<&str>) {
        self.rows.push(written(&format!("{entity}:*"), collection));
        for name in std::iter::once(entity).chain(collection) {
            self.starts.extend(start_of_wildcard(&format!("{name}:*")));
        }
    }

    fn invalidations(&self, tags_of: impl Fn(&Written) -> Vec<Tag>) -> Vec<CacheInvalidation> {
        let tags = self.rows.iter().flat_map(tags_of).chain(self.starts.iter().cloned());
        tags.map(|tag| CacheInvalidation::Tag(tag.to_string())).collect()
    }
}

/// The tags of a row in the queries of all namespaces, and in annotated functions.
fn tags_in_whole_cache(row: &Written) -> Vec<Tag> {
    row.in_namespace().map(|tag| in_any_namespace(tag.as_str())).chain(row.of_functions()).collect()
}

/// The row that a trigger reports. PostgreSQL folds case by its own locale, so case variants are derived
/// here.
///
/// SeaORM names an entity after its table, which usually has the name of the collection: `users:42` and
/// `user:42` are the same row.
fn written(name: &str, collection: Option<&str>) -> Written {
    let id = name.split_once(':').map(|(_, id)| id);
    let by_table = collection.zip(id).map(|(collection, id)| format!("{collection}:{id}"));
    let names = std::iter::once(name.to_owned()).chain(by_table);
    let mut tags: Vec<_> = names.flat_map(|name| Tag::from(name).with_case_variants()).collect();
    if collection.is_none() {
        add_meanings_of_tag(&mut tags, name);
    }
    Written { tags, collection: collection.map(str::to_owned) }
}

/// A row without a collection may be a tag of `with_tag`. It invalidates what that tag does in an attribute:
/// the tag of an entity also means the lists that queries have cached.
fn add_meanings_of_tag(tags: &mut Vec<Tag>, tag: &str) {
    // `with_tenant` reports a tag for each write, and has never meant the list of all tenants.
    let lists = lists_of_row(tag).into_iter().filter(|_| !tag.starts_with("tenant:"));
    let collection = collection_of_any_row(tag).map(Tag::from);
    for meaning in case_variants_by_segment(tag).into_iter().chain(lists).chain(collection) {
        if !tags.contains(&meaning) {
            tags.push(meaning);
        }
    }
}
