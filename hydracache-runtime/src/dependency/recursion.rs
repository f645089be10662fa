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

/// The functions whose loaders are around a load. Its own function is the last one.
///
/// The loads of one function share an `S`.
pub(crate) struct Recursions<V, S>(SmallVec<[SharedLevel<V, S>; 2]>);

/// It can be cloned although `S` cannot.
type SharedLevel<V, S> = Level<Arc<Shared<V, S>>>;

#[derive(Clone)]
struct Level<T> {
    /// The id of the cache, and the key prefix.
    function: (u64, SmolStr),
    around: u8,
    shared: T,
    /// Those of the recursion when the call began.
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
    /// Those of a load of `name_prefix` in `cache`, inside of the load `outer`.
    pub(crate) fn new(outer: Option<&Self>, cache: u64, name_prefix: &str) -> Self {
        let mut levels = outer.map(|outer| outer.0.clone()).unwrap_or_default();
        let is_own = |level: &Level<_>| level.function.0 == cache && level.function.1 == name_prefix;
        let own = match levels.iter().position(is_own).map(|at| levels.remove(at)) {
            Some(Level { function, around, shared, .. }) => Level {
                function,
                around: around.saturating_add(1),
                writes: shared.writes.load(Ordering::SeqCst),
                shared,
            },
            None => {
                let (states, kept, writes) = Default::default();
                let shared = Arc::new(Shared { states, rank: levels.len(), kept, writes });
                Level { function: (cache, name_prefix.into()), around: 0, shared, writes: 0 }
            }
        };
        // If each level has its own prefix, the list would grow with the depth.
        levels.truncate(16);
        levels.push(own);
        Self(levels)
    }

    fn own(&self) -> &SharedLevel<V, S> {
        self.0.last().expect("a load has its own function")
    }

    /// Whether the load is a part of a recursion. `is_sure`: a single repetition is no coincidence.
    pub(crate) fn is_deep(&self, is_sure: bool) -> bool {
        self.own().around >= if is_sure { 1 } else { DEEP }
    }

    /// Whether no load of its function is around the load.
    pub(crate) fn is_outermost(&self) -> bool {
        self.own().around == 0
    }

    /// Those of its own function.
    pub(crate) fn states(&self) -> &S {
        &self.own().shared.states
    }

    /// Those of the outermost function that recurs in its cache. Functions that call each other need their
    /// values until that one returns.
    pub(crate) fn outermost_states(&self) -> &S {
        let own = self.own();
        let recurring = self.0.iter().filter(|level| level.around > 0 && level.function.0 == own.function.0);
        &recurring.min_by_key(|level| level.shared.rank).unwrap_or(own).shared.states
    }

    /// Those of all its functions in a cache, with their key prefixes.
    pub(crate) fn states_in(&self, cache: u64) -> impl Iterator<Item = (&SmolStr, &S)> {
        let in_cache = self.0.iter().filter(move |level| level.function.0 == cache);
        in_cache.map(|level| (&level.function.1, &level.shared.states))
    }

    /// Whether both are of one recursion, which has changed nothing between them.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.own().shared, &other.own().shared) && self.own().writes == other.own().writes
    }

    /// Keeps a value, and drops the oldest ones above the weight `limit`, or above the number `most`.
    pub(crate) fn keep(&self, key: &StoreKey, value: V, weight: u64, (limit, most): (u64, usize)) {
        // Dropped after the lock, because that runs user code.
        let mut dropped = Vec::new();
        let mut kept = self.own().shared.kept.lock();
        let kept =
            kept.get_or_insert_with(|| Kept { values: HashMap::new(), order: VecDeque::new(), weight: 0 });
        while (kept.weight + weight > limit || kept.order.len() >= most)
            && let Some((oldest, weight)) = kept.order.pop_front()
        {
            kept.weight -= weight;
            dropped.extend(kept.values.remove(&oldest));
        }
        kept.weight += weight;
        kept.order.push_back((key.clone(), weight));
        dropped.extend(kept.values.insert(key.clone(), value));
    }

    pub(crate) fn kept(&self, key: &StoreKey) -> Option<V> {
        self.own().shared.kept.lock().as_ref()?.values.get(key).cloned()
    }

    /// For a recursion that has changed something itself, and must see that.
    pub(crate) fn forget(&self) {
        for Level { shared, .. } in &self.0 {
            shared.writes.fetch_add(1, Ordering::SeqCst);
            let _kept = shared.kept.lock().take();
        }
    }
}
