//! Deadlock detection: a load that would wait for itself returns an error.
//!
//! A thread-local holds the claim whose loader is being polled. If that loader calls a cache, it waits for
//! another claim, as leader or as waiter. These waits are the edges of a graph, whose nodes are the loaders.
//! Before a call joins a claim, it checks that the edge would not close a cycle, so the graph never has one.
//!
//! A bulk load is one loader for several keys. If it requests one of these keys, it cannot wait for it, but
//! the rows need not form a cycle: one row may need another one. Nobody knows which row the loader is working
//! on. So the call loads the key once more, beside the bulk load ([`Blocked::ByBulkLoad`]). A real cycle then
//! comes back to a key that only this inner load is for, or to a complete bulk load ([`repeated_bulk_load`]),
//! and is an error.
//!
//! Each claim holds its own edges. Only joins and bulk loads take the lock of the whole graph. An edge that
//! is added without it leads to a new load, which has joined nothing. So a search finds only paths that
//! existed when it began.
//!
//! Limit: a load that waits for itself through a task it has spawned is not detected. The wait timeout ends
//! it.

use std::collections::{HashMap, HashSet};

use foldhash::fast::RandomState;

use super::Claim;
use super::scope::polled;
use crate::error::{Error, ErrorKind};
use crate::key::{CacheKey, StoreKey};
use crate::sync::{Arc, Ordering, PlainMutex};

static GRAPH: PlainMutex<Option<Graph>> = PlainMutex::new(None);

/// What the claims do not know of the graph.
#[derive(Debug, Default)]
struct Graph {
    /// The first claim and all keys of each bulk load, by the id of that claim.
    bulk_loads: HashMap<u64, (Arc<Claim>, Vec<StoreKey>), RandomState>,
}

/// Why a call cannot wait for a claim.
#[derive(Debug)]
pub(crate) enum Blocked {
    /// The load would wait for itself.
    Cycle(Error),
    /// A bulk load would wait for itself, although its rows may not need each other in a cycle.
    ByBulkLoad,
}

/// An edge of the graph: a loader waits for a claim. Dropping it removes the edge.
#[derive(Debug)]
pub(crate) struct Edge {
    loader: Arc<Claim>,
    claim: Arc<Claim>,
}

/// The keys of a bulk load in the graph. Dropping it removes them.
#[derive(Debug)]
pub(crate) struct BulkKeys(u64);

impl Edge {
    /// The edge from the calling loader to a claim that it leads, or to the first one of a bulk load. `None`
    /// outside a loader. A new claim does not wait for anything yet, so this cannot close a cycle.
    pub(crate) fn lead(claim: &Arc<Claim>) -> Option<Self> {
        let caller = polled()?;
        let is_loader = caller.loader() == caller.id();
        let loader = if is_loader { caller } else { GRAPH.lock().get_or_insert_default().loader(&caller) };
        Some(Self::add(loader, claim))
    }

    fn add(loader: Arc<Claim>, claim: &Arc<Claim>) -> Self {
        loader.waits_for.lock().push(Arc::clone(claim));
        Self { loader, claim: Arc::clone(claim) }
    }

    /// The edge from the calling loader to a claim that it joins. `None` outside a loader. An error if the
    /// loader would wait for itself.
    pub(crate) fn join(claim: &Arc<Claim>) -> Result<Option<Self>, Blocked> {
        let Some(caller) = polled() else { return Ok(None) };
        let mut seen = Seen::new();
        let mut graph = GRAPH.lock();
        let graph = graph.get_or_insert_default();
        if graph.path(claim, &caller, Through::All, &mut seen).is_none() {
            return Ok(Some(Self::add(graph.loader(&caller), claim)));
        }
        Err(match graph.path(claim, &caller, Through::SingleLoads, &mut seen) {
            Some(path) => Blocked::Cycle(cycle(&caller, &path)),
            None => Blocked::ByBulkLoad,
        })
    }
}

impl Drop for Edge {
    fn drop(&mut self) {
        let mut waits_for = self.loader.waits_for.lock();
        // The edge still holds this claim, so it is not dropped here.
        if let Some(at) = waits_for.iter().position(|claim| Arc::ptr_eq(claim, &self.claim)) {
            waits_for.swap_remove(at);
        }
    }
}

impl BulkKeys {
    /// Notes that one call of a loader serves all these claims. `None` for a single one.
    pub(crate) fn new<'a>(claims: impl Iterator<Item = &'a Arc<Claim>> + Clone) -> Option<Self> {
        let first = claims.clone().next()?;
        let id = first.id();
        claims.clone().nth(1)?;
        let keys = claims.map(|claim| {
            claim.bulk_load.store(id, Ordering::Relaxed);
            claim.key.clone()
        });
        let keys = keys.collect();
        GRAPH.lock().get_or_insert_default().bulk_loads.insert(id, (Arc::clone(first), keys));
        Some(Self(id))
    }
}

impl Drop for BulkKeys {
    fn drop(&mut self) {
        let _keys = GRAPH.lock().as_mut().and_then(|graph| graph.bulk_loads.remove(&self.0));
    }
}

/// An error if the loads of `claims` would repeat a whole load that waits for them. `beside` are the
/// loads of their keys that could not be joined.
///
/// Each of these keys is needed by a row of that load. If all its keys are among them, some rows need each
/// other. Rows without a cycle never get here, because at least one row of each load is needed by no other.
pub(crate) fn repeated_bulk_load<'a>(
    claims: impl Iterator<Item = &'a Arc<Claim>>,
    beside: &[Arc<Claim>],
) -> Option<Error> {
    let caller = polled()?;
    let requested: HashSet<_> = claims.map(|claim| (claim.engine.id(), claim.key.to_cache_key())).collect();
    let mut seen = Seen::new();
    let graph = GRAPH.lock();
    let graph = graph.as_ref()?;
    let waiting = graph.bulk_loads.values().map(|(first, _)| first).chain(beside);
    let mut keys = std::iter::once(&caller).chain(waiting).find_map(|loader| {
        let (cache, keys) = (loader.engine.id(), graph.keys(loader));
        let is_repeated = keys.iter().all(|key| requested.contains(&(cache, key.clone())));
        (is_repeated && graph.path(loader, &caller, Through::All, &mut seen).is_some()).then_some(keys)
    })?;
    keys.sort_unstable();
    keys.dedup();
    let names: Vec<_> = keys.iter().map(|key| format!("`{key}`")).collect();
    let message = format!(
        "a bulk load waits for itself: to load {}, its loader requests the same keys again through the cache; break this \
         cycle: some of these values need each other",
        names.join(", ")
    );
    Some(Error::new(ErrorKind::LoadCycle, message))
}

/// Which loads a path may contain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Through {
    All,
    SingleLoads,
}

/// The claims that searches have met, each with the position of the one that waits for it.
///
/// Dropped after the lock is released: the last reference to a claim may be the last one to its cache, whose
/// values run user code when they are dropped.
type Seen = Vec<(Arc<Claim>, Option<usize>)>;

impl Graph {
    /// The claim that holds the edges of the loader of `claim`.
    fn loader(&self, claim: &Arc<Claim>) -> Arc<Claim> {
        Arc::clone(self.bulk_loads.get(&claim.loader()).map_or(claim, |(first, _)| first))
    }

    /// The keys through which `from` waits for the loader of `goal`, the last one first. `None` if it does
    /// not.
    fn path(
        &self,
        from: &Arc<Claim>,
        goal: &Claim,
        through: Through,
        seen: &mut Seen,
    ) -> Option<Vec<StoreKey>> {
        let (mut at, mut loaders) = (seen.len(), HashSet::new());
        seen.push((Arc::clone(from), None));
        while let Some((claim, _)) = seen.get(at) {
            if (through == Through::All || !claim.is_in_bulk_load()) && loaders.insert(claim.loader()) {
                if claim.loader() == goal.loader() {
                    let path = std::iter::successors(Some(at), |&at| seen[at].1);
                    return Some(path.map(|at| seen[at].0.key.clone()).collect());
                }
                let loader = self.loader(claim);
                seen.extend(loader.waits_for.lock().iter().map(|next| (Arc::clone(next), Some(at))));
            }
            at += 1;
        }
        None
    }

    /// The keys that a loader serves.
    fn keys(&self, loader: &Claim) -> Vec<CacheKey> {
        match self.bulk_loads.get(&loader.loader()) {
            Some((_, keys)) => keys.iter().map(StoreKey::to_cache_key).collect(),
            None => vec![loader.key.to_cache_key()],
        }
    }
}

/// `path` leads from `caller` back to the load that it wanted to join.
pub(super) fn cycle(caller: &Claim, path: &[StoreKey]) -> Error {
    let keys = std::iter::once(&caller.key).chain(path.iter().rev());
    let chain: Vec<String> = keys.map(|key| format!("`{}`", key.as_str())).collect();
    let message = format!(
        "a load waits for itself: {}; break this cycle: the loader of one of these keys must not read the next \
         one through the cache",
        chain.join(" -> ")
    );
    Error::new(ErrorKind::LoadCycle, message)
}
