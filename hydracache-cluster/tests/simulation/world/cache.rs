//! A cache with one key, which stands for all keys. Its values are the versions in the source.

use hydracache_cluster::{PlantedBug, planted};

/// A read, from its beginning to its answer.
#[derive(Debug, Clone)]
pub(crate) struct Read {
    /// The newest version whose invalidation was confirmed when the read began. It must not return an older
    /// one.
    pub(crate) must_see: u64,
    /// Whether the process had a lease when the read checked it.
    pub(crate) lease: bool,
    /// What the cache contained then, for a planted bug.
    pub(crate) found: Option<u64>,
    /// The position of the process then, for a planted bug.
    pub(crate) position: u64,
}

/// Who waits for a load.
#[derive(Debug, Clone)]
pub(crate) enum Caller {
    Read(Read),
    /// The load `load` of another process.
    Peer {
        node: usize,
        load: u64,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LoadState {
    /// The loader was not called yet.
    Registered,
    /// A peer was asked.
    AtPeer,
    /// The loader has read this version, or a peer has returned it.
    Loaded(u64),
}

#[derive(Debug)]
pub(crate) struct Load {
    pub(crate) id: u64,
    pub(crate) state: LoadState,
    /// Whether the load asks a peer, or has asked one.
    pub(crate) remote: bool,
    /// The value was invalidated since the load began, so it must not be stored.
    pub(crate) detached: bool,
    pub(crate) callers: Vec<Caller>,
    /// The position before the load was registered, for a planted bug.
    pub(crate) early_position: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Cache {
    pub(crate) value: Option<u64>,
    pub(crate) loads: Vec<Load>,
}

impl Cache {
    /// Removes the value, and keeps running loads from storing theirs.
    pub(crate) fn invalidate(&mut self, everything: bool) {
        self.value = None;
        let bug =
            if everything { PlantedBug::FlushesIgnoreLoads } else { PlantedBug::InvalidationsIgnoreLoads };
        if !planted(bug) {
            self.loads.iter_mut().for_each(|load| load.detached = true);
        }
    }

    pub(crate) fn register(&mut self, id: u64, caller: Caller, remote: bool, early_position: u64) {
        let (state, callers) = (LoadState::Registered, vec![caller]);
        self.loads.push(Load { id, state, remote, detached: false, callers, early_position });
    }

    pub(crate) fn load(&mut self, id: u64) -> Option<&mut Load> {
        self.loads.iter_mut().find(|load| load.id == id)
    }

    /// Finishes a load, and stores its value unless it was invalidated.
    pub(crate) fn finish(&mut self, id: u64) -> Option<(Load, u64)> {
        let place = self.loads.iter().position(|load| load.id == id)?;
        let LoadState::Loaded(value) = self.loads[place].state else { return None };
        let load = self.loads.remove(place);
        if !load.detached {
            self.value = Some(value);
        }
        Some((load, value))
    }
}
