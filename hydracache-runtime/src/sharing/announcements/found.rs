//! [`FoundWrites`]: the open writes of other processes that a `catch_up` has met.
//!
//! The second tier and the owner of a key may still have what such a write has outdated. So until it closes,
//! the loads that it reaches ask the source.

use std::sync::atomic::{AtomicBool, Ordering};

use foldhash::HashMap;

use super::format::OpenTarget;
use crate::base::ids::next_id;
use crate::base::sync::{Arc, PlainMutex};
use crate::engine::{Reach, Target, Write};
use crate::invalidation::CacheInvalidation;

#[derive(Debug, Default)]
pub(crate) struct FoundWrites {
    /// Loads test this flag, and usually need no lock.
    has_any: AtomicBool,
    state: PlainMutex<State>,
}

/// The numbers are from `next_id`, and say when something was learned.
#[derive(Debug, Default)]
struct State {
    writes: HashMap<u64, (u64, Vec<CacheInvalidation>)>,
    /// A `catch_up` could not learn the open writes, so any value may be outdated.
    blind_since: Option<u64>,
    /// All targets as one write. Built when a load asks.
    merged: Option<Arc<Write>>,
}

impl FoundWrites {
    /// Adds the exact targets of these writes, and returns them.
    pub(crate) fn add<'a>(
        &self,
        writes: impl Iterator<Item = (u64, &'a [OpenTarget])>,
    ) -> Vec<CacheInvalidation> {
        self.change(|state| state.add(writes))
    }

    pub(super) fn remove(&self, id: u64) {
        if self.has_any.load(Ordering::Acquire) {
            self.change(|state| state.writes.remove(&id));
        }
    }

    pub(crate) fn become_blind(&self) {
        self.change(|state| state.blind_since = Some(next_id()));
    }

    /// Takes all writes that were open after the number `since` was taken. Earlier ones that are not among
    /// them have closed.
    pub(crate) fn follow<'a>(&self, since: u64, open: impl Iterator<Item = (u64, &'a [OpenTarget])>) {
        if !self.has_any.load(Ordering::Acquire) {
            return;
        }
        let open: HashMap<_, _> = open.collect();
        self.change(|state| {
            state.writes.retain(|id, (found, _)| *found > since || open.contains_key(id));
            if state.blind_since.take_if(|blind_since| *blind_since < since).is_some() {
                state.add(open.into_iter());
            }
        });
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.has_any.load(Ordering::Acquire)
    }

    /// All their targets as one write.
    #[inline]
    pub(crate) fn as_write(&self) -> Option<Arc<Write>> {
        if self.is_empty() { None } else { Some(self.state.lock().merged()) }
    }

    fn change<R>(&self, change: impl FnOnce(&mut State) -> R) -> R {
        let mut state = self.state.lock();
        let result = change(&mut state);
        state.merged = None;
        self.has_any.store(!state.writes.is_empty() || state.blind_since.is_some(), Ordering::SeqCst);
        result
    }
}

impl State {
    fn add<'a>(&mut self, writes: impl Iterator<Item = (u64, &'a [OpenTarget])>) -> Vec<CacheInvalidation> {
        let mut all = Vec::new();
        for (id, targets) in writes {
            for target in targets.iter().filter(|target| target.reach == Reach::Exact) {
                let (found, known) = self.writes.entry(id).or_default();
                *found = next_id();
                if !known.contains(&target.what) {
                    known.push(target.what.clone());
                }
                all.push(target.what.clone());
            }
        }
        all
    }

    fn merged(&mut self) -> Arc<Write> {
        let named = self.writes.values().flat_map(|(_, targets)| targets).flat_map(Target::all_of);
        let all = named.chain(self.blind_since.map(|_| Target::Everything));
        Arc::clone(self.merged.get_or_insert_with(|| Write::begin(all)))
    }
}
