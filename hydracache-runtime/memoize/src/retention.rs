//! When a recursive function gives up its entries.
//!
//! A recursion that loses its states can take exponential time. So without a `max_capacity`, a recursive
//! function does not evict at each insertion. Instead:
//!
//! 1. A recursion keeps its states until its outermost call returns. From then on they are *settled*.
//! 2. If the settled entries exceed the capacity, the function shrinks to half of it.
//! 3. If many of the entries that it dropped last time are back, calls share their states, and shrinking
//!    would make them compute those again. Then the function may double first.

use std::mem;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::planted::{PlantedBug, planted};
use crate::storage::{Garbage, RecursionId, Tables};

/// The recursions of one function, on all threads.
pub(crate) struct Retention {
    has_recursed: AtomicBool,
    /// Locked before a shard, never after.
    state: Mutex<State>,
}

struct State {
    latest: RecursionId,
    running: Vec<RecursionId>,
    /// An upper bound, because it also counts loads that stored nothing.
    settled: usize,
    /// Replaces the capacity until the next shrinking, under rule 3.
    raised_capacity: usize,
    /// How many states of running recursions the last shrinking spared.
    spared: usize,
    /// The hashes of some entries that the last shrinking dropped.
    dropped: Vec<u64>,
}

impl Retention {
    pub(crate) const fn new() -> Self {
        let state = State {
            latest: RecursionId::NONE,
            running: Vec::new(),
            settled: 0,
            raised_capacity: 0,
            spared: 0,
            dropped: Vec::new(),
        };
        Self { has_recursed: AtomicBool::new(false), state: Mutex::new(state) }
    }

    /// Whether the body has ever run inside itself, even through other functions.
    #[inline]
    pub(crate) fn has_recursed(&self) -> bool {
        self.has_recursed.load(Relaxed)
    }

    #[cold]
    pub(crate) fn begin_recursion(&self, tables: &Tables) -> RecursionId {
        let mut state = self.lock();
        if !self.has_recursed() {
            self.has_recursed.store(true, Relaxed);
            state.settled = usize::try_from(tables.stats().entries).expect("the entries are in memory");
        }
        let id = state.latest.next();
        state.latest = id;
        state.running.push(id);
        id
    }

    /// Ends an outermost call, which has run the body `loads` times.
    pub(crate) fn settle(&self, recursion: RecursionId, loads: usize, tables: &Tables, capacity: usize) {
        let mut state = self.lock();
        state.running.retain(|&other| other != recursion);
        state.settled = state.settled.saturating_add(loads);
        if !state.exceeds(capacity) {
            return;
        }
        let dropped = mem::take(&mut state.dropped);
        if capacity > 0 && are_many_back(&dropped, tables) {
            state.raised_capacity = state.settled.saturating_mul(2);
        } else {
            let garbage = state.shrink(tables, capacity / 2);
            drop(state);
            drop(garbage);
        }
    }

    /// Starts counting anew, for `clear`.
    pub(crate) fn reset(&self) {
        let mut state = self.lock();
        state.settled = 0;
        state.raised_capacity = 0;
        state.spared = 0;
        state.dropped.clear();
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn exceeds(&self, capacity: usize) -> bool {
        // Shrinking also moves the states that it spares, so it must be rare while a large recursion runs.
        let slack = if self.running.is_empty() { 0 } else { self.spared / 2 };
        self.settled.saturating_sub(slack) > capacity.max(self.raised_capacity)
    }

    fn shrink(&mut self, tables: &Tables, keep: usize) -> Garbage {
        let running =
            if planted(PlantedBug::ShrinksRunningRecursions) { &[] } else { self.running.as_slice() };
        let done = tables.shrink(keep, running);
        self.settled = done.kept;
        self.raised_capacity = 0;
        self.spared = done.spared;
        self.dropped = done.sample;
        done.garbage
    }
}

fn are_many_back(dropped: &[u64], tables: &Tables) -> bool {
    let back = dropped.iter().filter(|&&hash| tables.contain(hash)).count();
    back > dropped.len() / 4
}
