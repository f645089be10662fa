//! Which loads form a recursion, and what they share.
//!
//! The values of some recursions cannot be stored: they run inside a write, or over data that changes faster
//! than they finish.
//!
//! A recursion that branches would then take exponential time. But these values were loaded after its
//! outermost call began, which makes them recent enough for that call. So the recursion keeps the latest ones
//! for itself. What it makes of them is private.

use std::collections::{HashMap, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};

use smallvec::SmallVec;
use smol_str::SmolStr;

use crate::base::sync::{Arc, PlainMutex};
use crate::key::StoreKey;

/// A load is a part of a recursion if this many loads of its function are around it. Fewer may be a
/// coincidence: keys of the manual API count as one function if they have the same first segment.
const DEEP: u8 = 3;

/// The most other functions that a load remembers. If each level had its own prefix, the list would otherwise
/// grow with the depth.
const MAX_OTHER_FUNCTIONS: usize = 16;

/// The functions whose loaders are around a load. Its own function is the last one.
///
/// The loads of one function share an `S`.
pub(crate) struct Recursions<V, S>(SmallVec<SharedLevel<V, S>, 2>);

/// `Level` is generic over the whole `Arc`, so that its derived `Clone` does not need `S: Clone`.
type SharedLevel<V, S> = Level<Arc<Shared<V, S>>>;

#[derive(Clone)]
struct Level<T> {
    /// The id of the cache, and the key prefix.
    function: (u64, SmolStr),
    /// How many loads of this function are around its innermost one.
    around: u8,
    shared: T,
    /// The `writes` of the recursion when the call began.
    writes: u64,
}

struct Shared<V, S> {
    states: S,
    /// The number of other functions around its outermost load.
    rank: usize,
    kept: PlainMutex<Option<Kept<V>>>,
    /// How often the recursion has changed a cache.
    writes: AtomicU64,
}

struct Kept<V> {
    values: HashMap<StoreKey, V>,
    /// The keys with their weights, the oldest first.
    order: VecDeque<(StoreKey, u64)>,
    weight: u64,
}

impl<V: Clone, S: Default> Recursions<V, S> {
    /// The recursions of a load of the function `name_prefix` in `cache`. `outer` are those of the load
    /// around it.
    pub(crate) fn new(outer: Option<&Self>, cache: u64, name_prefix: &str) -> Self {
        let mut levels = outer.map_or_default(|outer| outer.0.clone());
        let is_own = |level: &Level<_>| level.function.0 == cache && level.function.1 == name_prefix;
        let own = match levels.iter().position(is_own) {
            // The function recurs. Its level moves to the end, and keeps what its loads share.
            Some(at) => {
                let Level { function, around, shared, .. } = levels.remove(at);
                let writes = shared.writes.load(Ordering::SeqCst);
                Level { function, around: around.saturating_add(1), shared, writes }
            }
            None => {
                let shared = Arc::new(Shared {
                    states: S::default(),
                    rank: levels.len(),
                    kept: PlainMutex::default(),
                    writes: AtomicU64::new(0),
                });
                Level { function: (cache, name_prefix.into()), around: 0, shared, writes: 0 }
            }
        };
        levels.truncate(MAX_OTHER_FUNCTIONS);
        levels.push(own);
        Self(levels)
    }

    fn own(&self) -> &SharedLevel<V, S> {
        self.0.last().expect("a load has its own function")
    }

    /// Whether the load is a part of a recursion. `is_sure`: a single repetition is no coincidence.
    pub(crate) fn is_deep(&self, is_sure: bool) -> bool {
        let needed = if is_sure { 1 } else { DEEP };
        self.own().around >= needed
    }

    /// Whether no load of its function is around the load.
    pub(crate) fn is_outermost(&self) -> bool {
        self.own().around == 0
    }

    /// The states of the function of the load.
    pub(crate) fn states(&self) -> &S {
        &self.own().shared.states
    }

    /// The states of the outermost function that recurs in the cache of the load. Functions that call each
    /// other need their values until that one returns.
    pub(crate) fn outermost_states(&self) -> &S {
        let own = self.own();
        let recurring = self.0.iter().filter(|level| level.around > 0 && level.function.0 == own.function.0);
        &recurring.min_by_key(|level| level.shared.rank).unwrap_or(own).shared.states
    }

    /// The states of each of the functions in one cache, with its key prefix.
    pub(crate) fn states_in(&self, cache: u64) -> impl Iterator<Item = (&SmolStr, &S)> {
        let in_cache = self.0.iter().filter(move |level| level.function.0 == cache);
        in_cache.map(|level| (&level.function.1, &level.shared.states))
    }

    /// Whether both are of one recursion, which has changed nothing between them.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.own().shared, &other.own().shared) && self.own().writes == other.own().writes
    }

    /// Keeps a value, and drops the oldest ones above the weight `limit`, or above the number `most`.
    pub(crate) fn keep(&self, key: &StoreKey, value: V, weight: u64, limit: u64, most: usize) {
        // This is declared before the guard, so that the values are dropped after the lock. That runs user
        // code.
        let mut dropped = Vec::new();
        let mut kept = self.own().shared.kept.lock();
        let kept =
            kept.get_or_insert_with(|| Kept { values: HashMap::new(), order: VecDeque::new(), weight: 0 });
        while kept.weight + weight > limit || kept.order.len() >= most {
            let Some((oldest, oldest_weight)) = kept.order.pop_front() else { break };
            kept.weight -= oldest_weight;
            dropped.extend(kept.values.remove(&oldest));
        }
        kept.weight += weight;
        kept.order.push_back((key.clone(), weight));
        dropped.extend(kept.values.insert(key.clone(), value));
    }

    pub(crate) fn kept(&self, key: &StoreKey) -> Option<V> {
        self.own().shared.kept.lock().as_ref()?.values.get(key).cloned()
    }

    /// Drops the kept values of all functions around the load. Call it when the load changes a cache, because
    /// the recursion must see its own change.
    pub(crate) fn forget(&self) {
        for Level { shared, .. } in &self.0 {
            // Later calls do not take the outcomes of loads that began before, see `is_same`.
            shared.writes.fetch_add(1, Ordering::SeqCst);
            // The binding drops the values after the lock, because that runs user code.
            let _kept = shared.kept.lock().take();
        }
    }
}
