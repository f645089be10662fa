//! Would a wait for another load deadlock?
//!
//! A loader waits for the loads that it leads, which name it as their parent, and for those that it has
//! joined, which are the [`Edge`]s. It may also wait for its `tracked` tasks. A call whose edge would close a
//! cycle does not wait. It loads the key once more. That is no error: a bulk load makes a caller wait for
//! rows that it does not need. `cycles.rs` finds the cycles in the data.
//!
//! Limit: a load that waits for itself through a task that is not `tracked` waits until the wait timeout.

use std::collections::{BTreeMap, HashSet};
use std::sync::Weak;

use foldhash::fast::RandomState;

use super::claim::Claim;
use super::frame::{parent, spawner};
use crate::base::sync::{Arc, Ordering, PlainMutex};

static GRAPH: PlainMutex<Graph> = PlainMutex::new(Graph { edges: BTreeMap::new(), added: 0, backward: 0 });

struct Graph {
    /// The loaders that have joined a claim, by the id of its loader and a running number.
    edges: BTreeMap<(u64, u64), Weak<Claim>>,
    added: u64,
    /// How many edges lead to an older claim. A load is younger than its parent, so each cycle has one.
    backward: usize,
}

/// A loader waits for a claim that it has joined. Dropping it removes the edge.
#[derive(Debug)]
pub(crate) struct Edge {
    key: (u64, u64),
    is_backward: bool,
}

/// The loader would wait for itself.
#[derive(Debug)]
pub(crate) struct WouldDeadlock;

impl Edge {
    /// The edge from the calling loader to a claim that it joins. `None` outside a loader.
    pub(crate) fn join(claim: &Claim) -> Result<Option<Self>, WouldDeadlock> {
        let Some(caller) = parent().or_else(|| spawner()?.upgrade()) else { return Ok(None) };
        let is_backward = claim.id() <= caller.id();
        // Dropped after the lock: the last reference to a claim may be the last one to its cache, whose
        // values run user code when they are dropped.
        let mut waiting = vec![Arc::clone(&caller)];
        let mut graph = GRAPH.lock();
        if (is_backward || graph.backward > 0) && graph.includes(claim.loader_id(), &mut waiting) {
            return Err(WouldDeadlock);
        }
        graph.added += 1;
        graph.backward += usize::from(is_backward);
        let key = (claim.loader_id(), graph.added);
        graph.edges.insert(key, Arc::downgrade(&caller));
        Ok(Some(Self { key, is_backward }))
    }
}

impl Claim {
    /// Whoever joins one of `others` from now on waits for this claim. So a search need not look at each key
    /// of a bulk load.
    pub(super) fn stand_for(&self, others: &[Arc<Self>]) {
        let graph = GRAPH.lock();
        for other in others {
            other.loader.store(self.id(), Ordering::Relaxed);
        }
        let joined = others.iter().map(|other| other.id()).filter(|id| graph.joiners(*id).next().is_some());
        let _ = self.rare_or_new().joined_early.set(joined.collect());
    }

    /// Call it under the lock of the graph.
    fn loader_id(&self) -> u64 {
        Some(self.loader.load(Ordering::Relaxed)).filter(|id| *id != 0).unwrap_or(self.id())
    }
}

impl Drop for Edge {
    fn drop(&mut self) {
        let mut graph = GRAPH.lock();
        graph.edges.remove(&self.key);
        graph.backward -= usize::from(self.is_backward);
    }
}

impl Graph {
    /// Adds all loaders that wait for those in `waiting`. Returns whether one of them has the id `wanted`.
    fn includes(&self, wanted: u64, waiting: &mut Vec<Arc<Claim>>) -> bool {
        let (mut seen, mut next) = (HashSet::with_hasher(RandomState::default()), 0);
        while let Some(loader) = waiting.get(next).cloned() {
            next += 1;
            if !seen.insert(loader.id()) {
                continue;
            }
            waiting.extend(loader.waiting_load());
            if loader.id() == wanted {
                return true;
            }
            let joined_early = loader.rare().and_then(|rare| rare.joined_early.get()).into_iter().flatten();
            for id in joined_early.copied().chain([loader.id()]) {
                waiting.extend(self.joiners(id).filter_map(Weak::upgrade));
            }
        }
        false
    }

    fn joiners(&self, id: u64) -> impl Iterator<Item = &Weak<Claim>> {
        self.edges.range((id, 0)..(id + 1, 0)).map(|(_, joiner)| joiner)
    }
}
