//! The store for [`Eviction::TinyLfu`](crate::Eviction::TinyLfu), based on mini-moka.
//!
//! mini-moka does not report evictions. So each entry is wrapped in a [`Slot`] whose drop reports that it has
//! left. mini-moka does all its work on the calling threads. A slot that is dropped there moves its entry
//! into a thread-local list, and the calling method takes it from there. So no user value is dropped inside
//! mini-moka, where locks are held.

use std::borrow::Borrow;
use std::cell::RefCell;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::mem::{self, ManuallyDrop};

use mini_moka::sync::{Cache, ConcurrentCacheExt};

use super::KeyHash;
use crate::base::sync::{Arc, AtomicBool, AtomicU64, Mutex, Ordering, thread_local};
use crate::entry::Entry;
use crate::key::{KeyRef, StoreKey};
use crate::memory::store::{Capacity, Displaced, Store};

pub(crate) struct TinyLfuStore {
    cache: Cache<StoreKey, Arc<Slot>, KeyHash>,
    /// Declared after `cache`: dropping the cache fills the thread-local list, and this clears it.
    #[allow(dead_code, reason = "it acts when it is dropped")]
    clear_dropped: ClearDropped,
    capacity: u64,
    /// Held during a write and the maintenance after it (`sync`), so that mini-moka never has two pending
    /// writes of one key. If it evicts a key in that state, it miscounts and reserves capacity for entries
    /// that do not exist.
    writes: Mutex<()>,
    /// Entries that left during a read, which cannot report them. The next write does.
    left_during_reads: Mutex<Vec<Left>>,
    /// The length of that list, so that a write takes its lock only if there are such entries.
    left_count: AtomicU64,
}

/// A stored entry. Reports when it is dropped.
struct Slot {
    key: StoreKey,
    entry: Option<Arc<Entry>>,
    /// Set before the entry is replaced or removed by request. Otherwise its drop means that it was evicted.
    removed_by_request: AtomicBool,
}

/// An entry that has left the store.
struct Left {
    key: StoreKey,
    entry: Arc<Entry>,
    evicted: bool,
}

thread_local! {
    /// Entries whose slots were dropped during the current call into mini-moka.
    ///
    /// `ManuallyDrop`, because a thread-local without a destructor stays usable until the thread exits.
    /// So the cache works in destructors of other thread-locals. Nothing leaks: each call takes out what it
    /// has put in.
    static DROPPED: RefCell<ManuallyDrop<Vec<Left>>> = const { RefCell::new(ManuallyDrop::new(Vec::new())) };
}

impl Drop for Slot {
    fn drop(&mut self) {
        if let Some(entry) = self.entry.take() {
            let key = self.key.clone();
            let evicted = !*self.removed_by_request.get_mut();
            let left = Left { key, entry, evicted };
            DROPPED.with(|dropped| dropped.borrow_mut().push(left));
        }
    }
}

/// Clears the thread-local list when dropped.
struct ClearDropped;

impl Drop for ClearDropped {
    fn drop(&mut self) {
        drop(take_dropped());
    }
}

impl TinyLfuStore {
    pub(crate) fn new(capacity: Capacity) -> Self {
        let cache = Cache::builder()
            .max_capacity(capacity.weight)
            .weigher(|_: &StoreKey, slot: &Arc<Slot>| slot.entry.as_ref().map_or(1, |entry| entry.weight()))
            .build_with_hasher(KeyHash);
        Self {
            cache,
            clear_dropped: ClearDropped,
            capacity: capacity.weight,
            writes: Mutex::default(),
            left_during_reads: Mutex::default(),
            left_count: AtomicU64::new(0),
        }
    }

    /// Calls mini-moka for a read. Keeps entries that leave the store for the next write.
    fn reading<R>(&self, call: impl FnOnce() -> R) -> R {
        let result = call();
        let left = take_dropped();
        if !left.is_empty() {
            self.left_count.fetch_add(left.len() as u64, Ordering::Relaxed);
            self.left_during_reads.lock().extend(left);
        }
        result
    }

    /// Calls mini-moka for a write, and adds the entries that leave the store to `displaced`.
    fn writing(&self, displaced: &mut Displaced, call: impl FnOnce()) {
        {
            let _one_at_a_time = self.writes.lock();
            call();
            self.cache.sync();
        }
        add_to_displaced(take_dropped(), displaced);
        self.add_left_during_reads(displaced);
    }

    fn add_left_during_reads(&self, displaced: &mut Displaced) {
        if self.left_count.load(Ordering::Relaxed) == 0 {
            return;
        }
        let left = mem::take(&mut *self.left_during_reads.lock());
        self.left_count.fetch_sub(left.len() as u64, Ordering::Relaxed);
        add_to_displaced(left, displaced);
    }

    /// Marks the entry of `key` as removed by request. Returns whether there is one.
    fn mark_removed(&self, key: KeyRef<'_>) -> bool {
        let Some(slot) = self.existing_slot(key) else { return false };
        slot.removed_by_request.store(true, Ordering::Relaxed);
        true
    }

    /// The slot of `key`. `get` counts as a use even if the key is missing, and would make a rarely used key
    /// look popular. So `contains_key` is called first.
    fn existing_slot(&self, key: KeyRef<'_>) -> Option<Arc<Slot>> {
        let key = &key as &dyn Keyed;
        if self.cache.contains_key(key) { self.cache.get(key) } else { None }
    }
}

/// Takes the entries whose slots this thread has dropped, and leaves the list empty.
fn take_dropped() -> Vec<Left> {
    DROPPED.with(|dropped| mem::take(&mut **dropped.borrow_mut()))
}

fn add_to_displaced(left: Vec<Left>, displaced: &mut Displaced) {
    for Left { key, entry, evicted } in left {
        if evicted {
            displaced.evict(key, entry);
        } else {
            displaced.take(entry);
        }
    }
}

impl fmt::Debug for TinyLfuStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TinyLfuStore").field("capacity", &self.capacity).finish_non_exhaustive()
    }
}

impl Store for TinyLfuStore {
    fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.reading(|| self.cache.get(&key as &dyn Keyed).and_then(|slot| slot.entry.clone()))
    }

    /// mini-moka cannot read an entry without counting a use. Only for a missing key no use is counted.
    fn peek(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.reading(|| self.existing_slot(key).and_then(|slot| slot.entry.clone()))
    }

    fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        self.writing(displaced, || {
            self.mark_removed(key.as_ref());
            let slot =
                Slot { key: key.clone(), entry: Some(entry), removed_by_request: AtomicBool::new(false) };
            self.cache.insert(key, Arc::new(slot));
        });
    }

    fn remove(&self, key: KeyRef<'_>, displaced: &mut Displaced) {
        self.writing(displaced, || {
            let is_present = self.mark_removed(key);
            if is_present {
                self.cache.invalidate(&key as &dyn Keyed);
            }
        });
    }

    fn len(&self) -> usize {
        self.reading(|| self.cache.sync());
        usize::try_from(self.cache.entry_count()).unwrap_or(usize::MAX)
    }

    fn weight(&self) -> u64 {
        self.reading(|| self.cache.sync());
        self.cache.weighted_size()
    }

    fn max_entry_weight(&self) -> u64 {
        self.capacity
    }

    fn policy_name(&self) -> &'static str {
        "W-TinyLFU"
    }

    fn visit(&self, each: &mut dyn FnMut(KeyRef<'_>, &Arc<Entry>)) {
        // The iterator holds a lock of mini-moka. So collect the slots first and call `each` afterwards.
        let slots: Vec<Arc<Slot>> =
            self.reading(|| self.cache.iter().map(|found| Arc::clone(found.value())).collect());
        // A slot that is evicted meanwhile is dropped in this loop, so `reading` must collect its entry.
        self.reading(|| {
            for slot in slots {
                if let Some(entry) = &slot.entry {
                    each(slot.key.as_ref(), entry);
                }
            }
        });
    }

    fn collect(&self, displaced: &mut Displaced) {
        self.writing(displaced, || {});
    }
}

/// A key, owned or borrowed. mini-moka stores an `Arc<StoreKey>`; a trait object is the only type that can be
/// borrowed from it and also be created from a [`KeyRef`].
trait Keyed {
    fn key(&self) -> KeyRef<'_>;
}

impl Keyed for StoreKey {
    fn key(&self) -> KeyRef<'_> {
        self.as_ref()
    }
}

impl Keyed for KeyRef<'_> {
    fn key(&self) -> KeyRef<'_> {
        *self
    }
}

impl Hash for dyn Keyed + '_ {
    fn hash<H: Hasher>(&self, state: &mut H) {
        Hash::hash(&self.key(), state);
    }
}

impl PartialEq for dyn Keyed + '_ {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key()
    }
}

impl Eq for dyn Keyed + '_ {}

impl<'a> Borrow<dyn Keyed + 'a> for Arc<StoreKey> {
    fn borrow(&self) -> &(dyn Keyed + 'a) {
        &**self
    }
}
