//! Whether one load reads the primary or a replica, see `lag.rs`.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use crate::base::sync::Arc;
use crate::base::time::clock::{Clock, Tick};

/// What `choose_source` needs to know about one load, and what it has chosen.
#[derive(Debug)]
pub(crate) struct SourceChoice {
    clock: Arc<dyn Clock>,
    /// Until when the replica may lack a change that this process knows of.
    of_changes: Tick,
    /// The end of the first lag of the process. The primary is the safe choice then, whatever the markers
    /// say.
    of_start: Tick,
    /// As `of_changes`, by the markers of the second tier. Unlimited until they are read.
    of_markers: AtomicU64,
    took_primary: AtomicBool,
    took_replica: AtomicBool,
}

impl SourceChoice {
    /// `awaits_markers`: the second tier may know of later changes.
    pub(in crate::engine) fn new(
        clock: Arc<dyn Clock>,
        unsettled_until: Tick,
        of_start: Tick,
        awaits_markers: bool,
    ) -> Self {
        let of_markers = if awaits_markers { Tick::NEVER } else { Tick::ALWAYS };
        Self {
            clock,
            of_changes: unsettled_until,
            of_start,
            of_markers: of_markers.raw().into(),
            took_primary: AtomicBool::new(false),
            took_replica: AtomicBool::new(false),
        }
    }

    /// Records until when the replica may lack a change that the markers of the second tier show.
    pub(in crate::engine) fn record_markers(&self, unsettled_until: Tick) {
        self.of_markers.store(unsettled_until.raw(), Ordering::Relaxed);
    }

    /// Chooses the source of one read, and records the choice. The replica is safe outside a write, once it
    /// has had time to receive all known changes.
    pub(in crate::engine) fn takes_replica(&self, is_in_write: bool) -> bool {
        let is_settled = !is_in_write && self.primary_until() <= Tick::of(&*self.clock);
        let taken = if is_settled { &self.took_replica } else { &self.took_primary };
        taken.store(true, Ordering::Relaxed);
        is_settled
    }

    /// Until when the load must read the primary, for any of the three reasons.
    fn primary_until(&self) -> Tick {
        self.of_changes.max(self.of_start).max(Tick::from_raw(self.of_markers.load(Ordering::Relaxed)))
    }

    /// Until when the replica may lack a change that this process knows of.
    pub(crate) fn unsettled_until(&self) -> Tick {
        self.of_changes
    }

    pub(crate) fn took_primary(&self) -> bool {
        self.took_primary.load(Ordering::Relaxed)
    }

    /// Whether the loader has read nothing that lags.
    pub(crate) fn took_only_primary(&self) -> bool {
        self.took_primary() && !self.took_replica.load(Ordering::Relaxed)
    }

    /// Makes a bulk loader read the primary for as long as the key of `other` needs that, because one query
    /// loads both keys.
    pub(crate) fn include(&self, other: &Self) {
        self.of_markers.fetch_max(other.primary_until().raw(), Ordering::Relaxed);
    }

    /// Copies what a bulk `loader` has chosen to one of its keys. Call it after that loader has returned.
    pub(crate) fn follow(&self, loader: &Self) {
        self.took_primary.store(loader.took_primary(), Ordering::Relaxed);
        self.took_replica.store(loader.took_replica.load(Ordering::Relaxed), Ordering::Relaxed);
    }
}
