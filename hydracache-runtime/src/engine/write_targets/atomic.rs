//! Makes the invalidations of several targets act as one.

use std::sync::atomic::{AtomicUsize, Ordering};

use arrayvec::ArrayVec;

use super::target::Target;
use super::write::Write;
use super::writes::Writes;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::positions::Positions;
use crate::base::sync::{Arc, PlainMutex};
use crate::invalidation::CacheInvalidation;

/// The writes that are invalidating several targets in one cache at this moment.
#[derive(Debug, Default)]
pub(crate) struct Invalidating {
    /// The length of `writes`. Loads test it, and usually need no lock.
    count: AtomicUsize,
    writes: PlainMutex<Writes>,
}

impl Invalidating {
    /// Adds the writes that are invalidating now to those of a load. Call it after the load has begun: a
    /// write that begins later stops the load by its invalidations.
    #[inline]
    pub(crate) fn add_to(&self, writes: &mut Writes) {
        if self.count.load(Ordering::SeqCst) > 0 {
            writes.extend(&self.writes.lock());
        }
    }

    /// Changes the list, and updates `count` under the same lock.
    fn change(&self, change: impl FnOnce(&mut Vec<Arc<Write>>)) {
        let mut writes = self.writes.lock();
        change(&mut writes.0);
        self.count.store(writes.0.len(), Ordering::SeqCst);
    }
}

/// Makes several invalidations act as one. Keep it until the last one is applied.
#[must_use = "keep it until all targets are invalidated"]
pub(crate) struct AtomicInvalidation(Option<(Arc<Write>, Vec<Arc<Invalidating>>)>);

impl AtomicInvalidation {
    /// Makes these invalidations act as one. A single one does so by itself, and gets an empty guard.
    pub(crate) fn new<'a>(
        mut all: impl Iterator<Item = (&'a Arc<Invalidating>, &'a CacheInvalidation)> + Clone,
    ) -> Self {
        let has_several = all.clone().nth(1).is_some();
        if has_several { Self::begin(&mut all) } else { Self(None) }
    }

    /// As [`new`](Self::new) in one cache, but also for a single invalidation: one that takes several steps,
    /// or is a part of a write.
    pub(crate) fn of(cache: &Arc<Invalidating>, all: &[CacheInvalidation]) -> Self {
        Self::begin(&mut all.iter().map(|what| (cache, what)))
    }

    /// Registers one write with all targets in each of their caches, because an entry may be made of the
    /// entries of another cache.
    fn begin(all: &mut dyn Iterator<Item = (&Arc<Invalidating>, &CacheInvalidation)>) -> Self {
        if planted(PlantedBug::TargetsOneByOne) {
            return Self(None);
        }
        let mut caches = Vec::new();
        let mut targets = Vec::new();
        let mut positions = Positions::new(all.size_hint().0);
        // A write in many caches has the same few targets in each.
        let mut first = ArrayVec::<_, 8>::new();
        for (cache, what) in all {
            if positions.is_new(&**cache) {
                caches.push(Arc::clone(cache));
            }
            if caches.len() == 1 || !first.contains(&what) {
                let _ = first.try_push(what);
                targets.extend(Target::all_of(what));
            }
        }
        let write = Write::begin(targets.into_iter());
        for cache in &caches {
            cache.change(|writes| writes.push(Arc::clone(&write)));
        }
        Self(Some((write, caches)))
    }
}

impl Drop for AtomicInvalidation {
    fn drop(&mut self) {
        let Some((write, caches)) = &self.0 else { return };
        for cache in caches {
            cache.change(|writes| writes.retain(|other| !Arc::ptr_eq(other, write)));
        }
    }
}
