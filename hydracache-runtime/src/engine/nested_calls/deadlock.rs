//! Would a wait for another load deadlock?
//!
//! A loader waits for the loads that it leads, which name it as their parent, and for those that it has
//! joined, which are the [`Edge`]s. It may also wait for its `tracked` tasks. A call whose edge would close a
//! cycle does not wait. It loads the key once more. That is no error: a bulk load makes a caller wait for
//! rows that it does not need. `cycles.rs` finds the cycles in the data.
//!
//! Each load has a *rank*, and waits only for loads whose rank is at least its own. It begins as the id,
//! since a load is younger than its parent, and new edges lower it. So a search skips all loads below the
//! rank of its target, such as the thousands of members of a batch whose query makes the call.
//!
//! Limit: a load that waits for itself through a task that is not `tracked` waits until the wait timeout, and
//! then for its turn.

use std::collections::{BTreeMap, HashSet};
use std::sync::Weak;

use foldhash::fast::RandomState;

use crate::base::sync::{Arc, PlainMutex};
use crate::engine::claims::Claim;
use crate::engine::context::frame::{parent, spawner};

static GRAPH: PlainMutex<Graph> = PlainMutex::new(Graph { edges: BTreeMap::new(), added: 0 });

struct Graph {
    /// The loaders that have joined a claim, by the id of its loader and a running number.
    edges: BTreeMap<(u64, u64), Weak<Claim>>,
    added: u64,
}

/// A loader waits for a claim that it has joined. Dropping it removes the edge.
#[derive(Debug)]
pub(crate) struct Edge {
    key: (u64, u64),
}

/// The loader would wait for itself.
#[derive(Debug)]
pub(crate) struct WouldDeadlock;

impl Edge {
    /// The edge from the calling loader to a claim that it joins. `None` outside a loader.
    pub(crate) fn join(claim: &Claim) -> Result<Option<Self>, WouldDeadlock> {
        let Some(caller) = parent().or_else(|| spawner()?.upgrade()) else { return Ok(None) };
        // These two are declared before the guard, so that they are dropped after it. The last reference to a
        // claim may be the last one to its cache, whose values run user code when they are dropped.
        let mut waiting = vec![Arc::clone(&caller)];
        let loader;
        let mut graph = GRAPH.lock();
        // The keys of a bulk load share one loader, see `stand_for`, which names it under the same
        // lock.
        loader = claim.stand_in();
        let target = loader.as_deref().unwrap_or(claim);
        let target_waits_for_caller = graph.search_waiting(target, &mut waiting);
        if target_waits_for_caller {
            return Err(WouldDeadlock);
        }
        // All these loads now wait for the target, so their ranks must not exceed its own. They go one lower,
        // so that their next edge to it needs no search.
        let rank = target.rank().saturating_sub(1);
        for load in &waiting {
            load.loader.lower_rank(rank);
        }
        graph.added += 1;
        let key = (target.id(), graph.added);
        graph.edges.insert(key, Arc::downgrade(&caller));
        Ok(Some(Self { key }))
    }
}

impl Claim {
    /// Whoever joins one of `others` from now on waits for this claim. So a search need not look at each key
    /// of a bulk load.
    pub(in crate::engine) fn stand_for(self: &Arc<Self>, others: &[Arc<Self>]) {
        let graph = GRAPH.lock();
        for other in others {
            other.set_stand_in(self);
        }
        // Edges that exist already are listed under the ids of the other claims. A search must follow them
        // too.
        let joined = others.iter().map(|other| other.id()).filter(|id| graph.joiners(*id).next().is_some());
        self.set_joined_early(joined.collect());
    }

    /// The rank of the load, see the module. Call it under the lock of the graph.
    fn rank(&self) -> u64 {
        self.id().min(self.loader.lowered_rank())
    }
}

impl Drop for Edge {
    fn drop(&mut self) {
        GRAPH.lock().edges.remove(&self.key);
    }
}

impl Graph {
    /// Whether `wanted` is a loader in `waiting`, or waits for one of them, also through others.
    ///
    /// `waiting` is the queue of a breadth-first search. The loaders that were found stay in it, because the
    /// caller lowers their ranks, and must drop them after the lock.
    fn search_waiting(&self, wanted: &Claim, waiting: &mut Vec<Arc<Claim>>) -> bool {
        let mut seen = HashSet::with_hasher(RandomState::default());
        let mut next = 0;
        while let Some(loader) = waiting.get(next).cloned() {
            next += 1;
            // `wanted` waits only for loads of at least its own rank.
            if loader.rank() < wanted.rank() {
                continue;
            }
            let is_new = seen.insert(loader.id());
            if !is_new {
                continue;
            }
            // A loader is awaited by the load that leads it, and by those that have joined one of its keys.
            waiting.extend(loader.waiting_load());
            if loader.id() == wanted.id() {
                return true;
            }
            for id in loader.joined_early().iter().copied().chain([loader.id()]) {
                waiting.extend(self.joiners(id).filter_map(Weak::upgrade));
            }
        }
        false
    }

    /// The loaders that have joined the claim with this id.
    fn joiners(&self, id: u64) -> impl Iterator<Item = &Weak<Claim>> {
        self.edges.range((id, 0)..(id + 1, 0)).map(|(_, joiner)| joiner)
    }
}
