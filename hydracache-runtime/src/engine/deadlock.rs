//! Loads that need each other. There are two separate questions.
//!
//! **Would a wait deadlock?** A loader waits for the loads that it leads, which name it as their parent, and
//! for those that it has joined, which are the [`Edge`]s. A call whose edge would close a cycle does not
//! wait. It loads the key once more. That is no error: a bulk load makes a caller wait for rows that it does
//! not need.
//!
//! **Does the data have a cycle?** Then these additional loads come back to the same keys in their own chain
//! of parents, see [`cycle`].
//!
//! Limit: a load that waits for itself through a task it has spawned is not detected. It waits until the wait
//! timeout.

use std::collections::{BTreeMap, HashSet};
use std::sync::Weak;

use foldhash::fast::RandomState;

use super::claim::Claim;
use super::frame::parent;
use crate::error::{Error, ErrorKind, preview};
use crate::sync::{Arc, PlainMutex};

static GRAPH: PlainMutex<Graph> = PlainMutex::new(Graph { edges: BTreeMap::new(), added: 0, backward: 0 });

/// The most keys of a batch that an error lists.
const LISTED_KEYS: usize = 10;

struct Graph {
    /// The loaders that have joined a claim, by the id of that claim and a running number.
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
        let Some(caller) = parent() else { return Ok(None) };
        let is_backward = claim.id() <= caller.id();
        // Dropped after the lock: the last reference to a claim may be the last one to its cache, whose
        // values run user code when they are dropped.
        let mut waiting = vec![Arc::clone(&caller)];
        let mut graph = GRAPH.lock();
        if (is_backward || graph.backward > 0) && graph.includes(claim.id(), &mut waiting) {
            return Err(WouldDeadlock);
        }
        graph.added += 1;
        graph.backward += usize::from(is_backward);
        let key = (claim.id(), graph.added);
        graph.edges.insert(key, Arc::downgrade(&caller));
        Ok(Some(Self { key, is_backward }))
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
    /// Adds all loaders that wait for those in `waiting`. Returns whether one of them serves `claim`.
    fn includes(&self, claim: u64, waiting: &mut Vec<Arc<Claim>>) -> bool {
        let (mut seen, mut next) = (HashSet::with_hasher(RandomState::default()), 0);
        while let Some(loader) = waiting.get(next).cloned() {
            next += 1;
            if !seen.insert(loader.id()) {
                continue;
            }
            waiting.extend(loader.parent());
            for (id, _) in loader.served() {
                if id == claim {
                    return true;
                }
                waiting
                    .extend(self.edges.range((id, 0)..(id + 1, 0)).filter_map(|(_, other)| other.upgrade()));
            }
        }
        false
    }
}

/// An error if a loader for `claims` would repeat its ancestors for the second time. The first repetition may
/// be harmless, as in a function that creates a row and then reads it.
///
/// A bulk load is repeated if all its keys are requested again. Rows without a cycle never get there, because
/// at least one row of each load is needed by no other.
#[inline]
pub(crate) fn cycle(claims: &[Arc<Claim>]) -> Option<Error> {
    claims.iter().any(|claim| claim.concurrent_loads >= 2).then(|| find_cycle(claims))?
}

#[cold]
fn find_cycle(claims: &[Arc<Claim>]) -> Option<Error> {
    let (first, keys) = (&claims[0], claims.iter().map(|claim| claim.key.as_str()).collect::<HashSet<_>>());
    let is_repeated = |load: &Claim| {
        Arc::ptr_eq(&load.engine, &first.engine) && load.served().all(|(_, key)| keys.contains(key.as_str()))
    };
    let ancestors: Vec<_> = std::iter::successors(first.parent(), |load| load.parent()).collect();
    let mut repeated = (0..ancestors.len()).filter(|&at| is_repeated(&ancestors[at]));
    let (nearest, _) = repeated.next().zip(repeated.next())?;
    let name = |load: &Arc<Claim>| {
        let keys = load.served().take(LISTED_KEYS).map(|(_, key)| format!("`{}`", preview(key.as_str())));
        keys.collect::<Vec<_>>().join(", ")
    };
    let chain: Vec<_> = ancestors[..=nearest].iter().rev().chain([&ancestors[nearest]]).map(name).collect();
    let message = format!(
        "a load waits for itself: {}; break this cycle: the loader of one of these keys must not read the next \
         one through the cache",
        chain.join(" -> ")
    );
    Some(Error::new(ErrorKind::LoadCycle, message))
}
