//! Recursions over something that changes faster than they end.
//!
//! Their values are outdated before they can be stored, so a recursion that branches would take exponential
//! time. But these values were loaded after its outermost call began, which makes them recent enough for that
//! call. So the recursion keeps them for itself. What it makes of them is neither stored nor given to other
//! callers.

use std::collections::HashMap;

use smallvec::SmallVec;
use smol_str::SmolStr;

use crate::key::StoreKey;
use crate::sync::{Arc, PlainMutex};

/// A load is a part of a recursion if this many loads of its function are around it. Fewer may be a
/// coincidence: keys that are written by hand count as one function if their first segment is the same.
const DEEP: u8 = 3;

/// The most values that a recursion keeps.
const MAX_VALUES: usize = 100_000;

/// The functions whose loaders are around a load. Its own function is the last one.
pub(crate) struct Recursions<V>(SmallVec<[Level<V>; 2]>);

#[derive(Clone)]
struct Level<V> {
    /// The id of the cache, and the family of the keys.
    function: (u64, SmolStr),
    around: u8,
    outdated: Arc<PlainMutex<HashMap<StoreKey, V>>>,
}

impl<V: Clone> Recursions<V> {
    /// Those of a load of `family` in `cache`, inside of the load `outer`.
    pub(crate) fn new(outer: Option<&Self>, cache: u64, family: &str) -> Self {
        let (mut levels, function) =
            (outer.map(|outer| outer.0.clone()).unwrap_or_default(), (cache, family.into()));
        let own = match levels.iter().position(|level| level.function == function).map(|at| levels.remove(at))
        {
            Some(level) => Level { around: level.around.saturating_add(1), ..level },
            None => Level { function, around: 0, outdated: Arc::default() },
        };
        // If each level has a family of its own, the list would grow with the depth.
        levels.truncate(16);
        levels.push(own);
        Self(levels)
    }

    fn own(&self) -> &Level<V> {
        self.0.last().expect("a load has its own function")
    }

    pub(crate) fn keep(&self, key: &StoreKey, value: &V) {
        let mut outdated = self.own().outdated.lock();
        if self.own().around >= DEEP && outdated.len() < MAX_VALUES {
            outdated.entry(key.clone()).or_insert_with(|| value.clone());
        }
    }

    pub(crate) fn kept(&self, key: &StoreKey) -> Option<V> {
        (self.own().around >= DEEP).then(|| self.own().outdated.lock().get(key).cloned())?
    }

    /// For a recursion that has changed something itself, and must see that.
    pub(crate) fn forget(&self) {
        let _outdated = std::mem::take(&mut *self.own().outdated.lock());
    }
}
