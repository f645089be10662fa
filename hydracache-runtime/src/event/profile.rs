//! [`Profile`]: why a function misses, and how long its callers wait for loads.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::SystemTime;

use smol_str::SmolStr;

use super::durations::Durations;
use super::hidden_calls::HiddenCalls;
use super::miss_reason::{MissReason, Misses};
use crate::base::sync::{Arc, PlainMutex};
use crate::problem::Problems;

/// What the misses and loads of a function are like. Recorded only while the cache is observed, and never by
/// a hit.
#[derive(Debug, Default)]
pub(crate) struct Profile {
    misses: Misses,
    /// How long finished loaders took, successful or not.
    pub(crate) loads: Durations,
    /// The total time that callers waited for loads, in nanoseconds.
    waited: AtomicU64,
    /// The part of `waited` in which callers waited for a second tier, or for the owner of a key.
    sharing: AtomicU64,
    /// The misses that a second tier or an owner has answered with a fresh value.
    pub(crate) shared_values: AtomicU64,
    /// For misses of expired values: the time from the last load to this call, in nanoseconds.
    unused: AtomicU64,
    last_failure: PlainMutex<Option<Arc<LoadFailure>>>,
    /// The first segments of the keys that the loader has read.
    reads: [OnceLock<Box<str>>; 32],
    /// Misses because something was invalidated that the loader had read.
    pub(crate) inner_invalidations: AtomicU64,
    /// The loader that has caused the most queries of this function in one run, if they were many, and their
    /// number.
    many_queries: PlainMutex<Option<(SmolStr, u32)>>,
    /// Recorded also if nobody observes the cache.
    pub(crate) problems: Problems,
    /// So are these.
    pub(crate) hidden_calls: HiddenCalls,
}

/// A load that failed.
#[derive(Debug)]
pub(crate) struct LoadFailure {
    pub(crate) at: SystemTime,
    /// The text of the error. `None` if its type cannot be printed.
    pub(crate) error: Option<String>,
}

impl Profile {
    /// Counts a miss. `unused` is the time since the last load, if that is known.
    pub(crate) fn missed(&self, reason: MissReason, unused: Option<u64>) {
        self.misses.add(reason);
        if let Some(unused) = unused {
            self.unused.fetch_add(unused, Ordering::Relaxed);
        }
    }

    /// The misses, in the order of [`MissReason::ALL`].
    pub(crate) fn misses(&self) -> [u64; MissReason::ALL.len()] {
        self.misses.counts()
    }

    /// The sum over all misses of the time since the last load, in nanoseconds.
    pub(crate) fn unused(&self) -> u64 {
        self.unused.load(Ordering::Relaxed)
    }

    /// Adds the time that a caller waited for a load.
    pub(crate) fn add_waiting(&self, nanos: u64) {
        self.waited.fetch_add(nanos, Ordering::Relaxed);
    }

    /// The total time that callers waited for loads, in nanoseconds.
    pub(crate) fn waited(&self) -> u64 {
        self.waited.load(Ordering::Relaxed)
    }

    /// Adds the time that a caller waited for other processes.
    pub(crate) fn add_sharing(&self, nanos: u64) {
        self.sharing.fetch_add(nanos, Ordering::Relaxed);
        self.add_waiting(nanos);
    }

    pub(crate) fn sharing(&self) -> u64 {
        self.sharing.load(Ordering::Relaxed)
    }

    /// Records that the loader has read a key with this first segment, unless the list is full. Takes no lock
    /// for a segment that is known.
    pub(crate) fn record_read(&self, segment: &str) {
        // The first free place gets the segment. If another thread fills it first, the search goes on.
        for place in &self.reads {
            let known = place.get_or_init(|| segment.into());
            if **known == *segment {
                return;
            }
        }
    }

    pub(crate) fn reads(&self) -> impl Iterator<Item = &str> {
        self.reads.iter().map_while(|known| known.get().map(|segment| &**segment))
    }

    /// Records that one run of `loader` has caused this many queries, unless an earlier run has caused as
    /// many.
    pub(crate) fn record_many_queries(&self, loader: &str, queries: u32) {
        let mut most = self.many_queries.lock();
        if most.as_ref().is_none_or(|(_, most)| *most < queries) {
            *most = Some((loader.into(), queries));
        }
    }

    pub(crate) fn many_queries(&self) -> Option<(SmolStr, u32)> {
        self.many_queries.lock().clone()
    }

    pub(crate) fn record_failure(&self, failure: LoadFailure) {
        *self.last_failure.lock() = Some(Arc::new(failure));
    }

    pub(crate) fn last_failure(&self) -> Option<Arc<LoadFailure>> {
        self.last_failure.lock().clone()
    }
}
