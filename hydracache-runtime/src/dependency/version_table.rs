//! [`KeyVersionTable`]: the versions of keys and prefixes, which only nested calls need.

use std::any::Any;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{OnceLock, Weak};

use super::names::{Kind, Written, name_prefix};
use super::recent_changes::RecentChanges;
use crate::base::features::SHARING;
use crate::base::ids::next_id;
use crate::base::sync::{Arc, Ordering, PlainMutex};
use crate::base::time::clock::{Clock, Tick};
use crate::key::tag::{ChangeLog, TagTable, TagVersion, starts};
use crate::key::{covers, stored, without_version};
use crate::lease::{ClusterLease, ReaderLeases};

/// A cache whose entries depend on another one.
pub(crate) trait Dependent: Send + Sync {
    /// A dependency may be broken.
    fn check_again(&self);
}

/// The names of the flush and of [`Kind::Anything`] among the prefixes, which contain no `:`.
const FLUSH: &str = ":flush";
const ANYTHING: &str = ":anything";

/// After how many loads in a row a key counts as one that is never stored.
const SELF_INVALIDATIONS: u64 = 3;

#[derive(Debug)]
pub(crate) struct KeyVersionTable {
    /// A younger table has a higher one.
    id: u64,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) lease: Option<Weak<dyn ClusterLease>>,
    pub(super) reader_leases: Arc<ReaderLeases>,
    /// The running writes of the cache, which also hide what other caches have made of its entries. `dyn
    /// Any`, because they belong to a higher layer.
    pub(crate) hidings: Arc<dyn Any + Send + Sync>,
    /// Each nested call needs it, so it is not looked up.
    pub(super) flush: Arc<TagVersion>,
    /// That of the cache's tags. This table adds the changes of `keys` and `rewritten_keys`.
    pub(super) log: Arc<ChangeLog>,
    keys: TagTable,
    rewritten_keys: TagTable,
    key_prefixes: TagTable,
    tag_prefixes: TagTable,
    dependents: PlainMutex<Vec<Weak<dyn Dependent>>>,
    /// The id of the cache that was last added to `dependents`. Further loads of that cache need no lock.
    last_dependent: AtomicU64,
    /// Some keys whose last loads have invalidated what they had read: their hash, and the count in its two
    /// lowest bits.
    self_invalidated: [AtomicU64; 32],
    /// Shared, so that a report can watch it without keeping the table alive.
    is_closed: Arc<AtomicBool>,
    /// The cache has a second tier, see `replaced.rs`.
    keeps_exact_names: AtomicBool,
    /// Created by the first load with a `lag`.
    recent_changes: OnceLock<RecentChanges>,
}

impl KeyVersionTable {
    pub(crate) fn new(
        clock: Arc<dyn Clock>,
        lease: Option<&Arc<dyn ClusterLease>>,
        reader_leases: Arc<ReaderLeases>,
        hidings: Arc<dyn Any + Send + Sync>,
        log: Arc<ChangeLog>,
    ) -> Self {
        let key_prefixes = TagTable::new();
        Self {
            id: next_id(),
            clock,
            lease: lease.map(Arc::downgrade),
            reader_leases,
            hidings,
            flush: key_prefixes.take(FLUSH),
            log,
            keys: TagTable::new(),
            rewritten_keys: TagTable::new(),
            key_prefixes,
            tag_prefixes: TagTable::new(),
            dependents: PlainMutex::default(),
            last_dependent: AtomicU64::new(u64::MAX),
            self_invalidated: Default::default(),
            is_closed: Arc::default(),
            keeps_exact_names: AtomicBool::new(false),
            recent_changes: OnceLock::new(),
        }
    }

    pub(crate) fn id(&self) -> u64 {
        self.id
    }

    pub(crate) fn keep_exact_names(&self) {
        self.keeps_exact_names.store(true, Ordering::Relaxed);
    }

    #[inline]
    pub(crate) fn keeps_exact_names(&self) -> bool {
        SHARING && self.keeps_exact_names.load(Ordering::Relaxed)
    }

    pub(super) fn now(&self) -> Tick {
        Tick::of(&*self.clock)
    }

    /// When names were last changed. The first call counts as a flush.
    pub(crate) fn recent_changes(&self) -> &RecentChanges {
        let changes = self.recent_changes.get_or_init(RecentChanges::new);
        changes.begin(|| self.now());
        changes
    }

    /// Call it before a change takes effect.
    #[inline]
    pub(crate) fn record_time(&self, written: Written<'_>) {
        if let Some(changes) = self.recent_changes.get() {
            changes.record(written, self.now());
        }
    }

    /// The version of a name. Those of tags and namespaces are not kept in this table. For them it returns
    /// the version that every change bumps, which is coarser and so safe.
    pub(crate) fn version(&self, kind: Kind, text: &str) -> Arc<TagVersion> {
        match kind {
            Kind::Flush => Arc::clone(&self.flush),
            Kind::Key => self.keys.take(text),
            Kind::RewrittenKey => self.rewritten_keys.take(text),
            Kind::KeyPrefix => self.key_prefixes.take(text),
            Kind::TagPrefix => self.tag_prefixes.take(text),
            Kind::Anything | Kind::AnyTag | Kind::Tag | Kind::Namespace => self.key_prefixes.take(ANYTHING),
        }
    }

    /// Bumps the versions after a change. Returns whether something may depend on it.
    ///
    /// Each version gets a new `number`, the narrowest first. So a reader that replaces a version by a wider
    /// one sees the change in one of the two.
    pub(crate) fn record(&self, written: Written<'_>, number: impl Fn() -> u64 + Copy) -> bool {
        // Only for a key do the tables tell whether anything depends on it. Other changes always count.
        let mut matters = true;
        match written {
            Written::Key(key) | Written::Value(key) | Written::Rewritten(key) => {
                let key = without_version(key.as_str());
                matters = self.keys.bump(&key, number);
                // Loaders that fill the same absent key must not invalidate each other.
                if !matches!(written, Written::Rewritten(_)) {
                    matters |= self.rewritten_keys.bump(&key, number);
                }
                if matters {
                    self.log.add(&key);
                }
                matters |= self.key_prefixes.bump(name_prefix(&key), number);
            }
            Written::Prefix(prefix) => {
                let prefix = without_version(prefix);
                self.keys.bump_all(|key| covers(&prefix, key), number);
                self.rewritten_keys.bump_all(|key| covers(&prefix, key), number);
                self.log.add_unknown();
                self.key_prefixes.bump(name_prefix(&prefix), number);
                // A prefix of one segment has the empty `name_prefix`, but is itself that of its keys.
                self.key_prefixes.bump(&prefix, number);
                if let Some(cut) = stored::cut_first_segment(&prefix) {
                    self.key_prefixes.bump(cut, number);
                }
            }
            Written::Tag(tag) => _ = self.tag_prefixes.bump(name_prefix(tag), number),
            Written::Tags(start) => {
                self.tag_prefixes.bump_all(|segment| starts::covers_segment(start, segment), number);
            }
            // `Validity` has the versions of namespaces and of whole tags.
            Written::Namespace(_) => {}
            Written::Flush => _ = self.key_prefixes.bump(FLUSH, number),
        }
        matters |= self.key_prefixes.bump(ANYTHING, number);
        matters
    }

    /// Adds a cache that must learn of changes. Call it before its entry is checked for the first time.
    pub(crate) fn add_dependent(&self, id: u64, cache: impl FnOnce() -> Weak<dyn Dependent>) {
        if self.last_dependent.load(Ordering::Acquire) != id {
            let cache = cache();
            let mut dependents = self.dependents.lock();
            dependents.retain(|known| known.strong_count() > 0 && !known.ptr_eq(&cache));
            dependents.push(cache);
            // The id is stored last, so a load that skips the lock knows that its cache is in the list.
            self.last_dependent.store(id, Ordering::Release);
        }
    }

    /// Makes the caches that have read this one check their entries again.
    pub(crate) fn tell_dependents(&self) {
        // The list is copied, so that no cache is upgraded under the lock. That may give the last reference
        // to it, whose drop runs user code.
        let dependents = self.dependents.lock().clone();
        for cache in dependents.iter().filter_map(Weak::upgrade) {
            cache.check_again();
        }
    }

    /// Records whether a load has invalidated what it had read. Returns whether this key has done so in
    /// [`SELF_INVALIDATIONS`] loads in a row.
    ///
    /// Keys share the slots, and a race may lose a count. That only delays a report.
    pub(crate) fn always_invalidates_itself(&self, key_hash: u64, has_done_so: bool) -> bool {
        // The five highest bits of the hash choose the slot. The two lowest ones make room for the count.
        let slot = &self.self_invalidated[(key_hash >> 59) as usize];
        let key = key_hash & !3;
        // If the slot holds this key, its bits cancel out and the count remains.
        let before = slot.load(Ordering::Relaxed) ^ key;
        let is_in_slot = before <= SELF_INVALIDATIONS;
        if !has_done_so {
            if is_in_slot {
                slot.store(key, Ordering::Relaxed);
            }
            return false;
        }
        let count = if is_in_slot { SELF_INVALIDATIONS.min(before + 1) } else { 1 };
        slot.store(key | count, Ordering::Relaxed);
        count == SELF_INVALIDATIONS
    }

    /// Breaks all dependencies on the cache and releases the key versions, because the cache is gone.
    pub(crate) fn close(&self, number: impl Fn() -> u64 + Copy) {
        self.record(Written::Flush, number);
        self.tell_dependents();
        self.is_closed.store(true, Ordering::Relaxed);
        self.keys.clear();
    }

    pub(crate) fn is_closed(&self) -> &Arc<AtomicBool> {
        &self.is_closed
    }

    /// Removes the versions on which nothing depends.
    pub(crate) fn prune(&self) {
        for table in [&self.keys, &self.rewritten_keys, &self.key_prefixes, &self.tag_prefixes] {
            table.prune();
        }
    }
}
