//! [`Hiding`]: the time in which a write hides its targets.

use std::panic::Location;
use std::sync::Weak;
use std::sync::atomic::{Ordering, fence};

use smallvec::SmallVec;

use super::hider::{Adopters, Hider, HidingWrite};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{Arc, PlainMutex};
use crate::engine::{Engine, Write};

/// Hides the targets of a write. Drop it after they are invalidated.
#[derive(Debug)]
#[must_use = "it hides until it is dropped"]
pub(crate) struct Hiding {
    targets: Arc<Write>,
    place: &'static Location<'static>,
    /// Held weakly, or a long write would keep the cache of each request.
    caches: SmallVec<Weak<Engine>, 1>,
    adopters: Option<Arc<Adopters>>,
}

impl Hiding {
    /// A hiding that is open in no cache yet. `can_be_adopted`: see [`adopt`](Self::adopt).
    pub(crate) fn new(targets: Arc<Write>, place: &'static Location<'static>, can_be_adopted: bool) -> Self {
        let adopters = can_be_adopted.then(|| Arc::new(PlainMutex::new(Some(Vec::new()))));
        if planted(PlantedBug::ReplacedHidingIsNew) {
            targets.mark_beginning();
        }
        Self { targets, place, caches: SmallVec::new(), adopters }
    }

    /// Records that the write has done nothing yet, so that calls which are already waiting need not see its
    /// commit. Without this mark, a hiding counts as older than every call. That is right for one that
    /// replaces another hiding, because its write may have committed long ago.
    pub(crate) fn mark_beginning(&self) {
        self.targets.mark_beginning();
    }

    /// Hides the targets in this cache too. Call it once for each cache.
    pub(crate) fn open_in(&mut self, cache: &Arc<Engine>) {
        if planted(PlantedBug::NothingIsHidden) {
            return;
        }
        let is_reported_here = self.caches.is_empty();
        self.caches.push(Arc::downgrade(cache));
        cache.hidings.open(Hider {
            targets: Arc::clone(&self.targets),
            write: HidingWrite { place: self.place, since: cache.coarse_now() },
            is_reported_here,
            adopters: self.adopters.clone(),
        });
        announce(cache);
    }

    /// Takes over those hidings of `other` whose targets also concern a `cache` that is used for the first
    /// time.
    pub(crate) fn adopt(cache: &Arc<Engine>, other: &Engine) {
        let hiders = other.hidings.snapshot();
        for hider in hiders.iter() {
            let Some(adopters) = &hider.adopters else { continue };
            // Under this lock, so that the write closes the hiding only after it is open here.
            if let Some(adopters) = adopters.lock().as_mut() {
                adopters.retain(|known| known.strong_count() > 0);
                adopters.push(Arc::downgrade(cache));
                let write = HidingWrite { since: cache.now(), ..hider.write };
                cache.hidings.open(Hider { write, is_reported_here: false, ..hider.clone() });
            }
        }
        if !hiders.is_empty() {
            announce(cache);
        }
    }
}

impl Drop for Hiding {
    fn drop(&mut self) {
        // A model that has failed must take no more steps.
        if cfg!(hydracache_shuttle) && std::thread::panicking() {
            return;
        }
        let adopters = self.adopters.as_ref().and_then(|adopters| adopters.lock().take());
        for cache in self.caches.iter().chain(adopters.iter().flatten()).filter_map(Weak::upgrade) {
            cache.hidings.close(&self.targets, cache.validity.seq());
        }
    }
}

/// Makes hits check their entries again, here and in the caches that have read this one. Call it after
/// the hiding is listed: a reader that has the new checkpoint then finds it.
fn announce(cache: &Engine) {
    if planted(PlantedBug::HidingKeepsCheckpoint) {
        return;
    }
    cache.validity.check_again();
    // Pairs with the fence in `begin_read_in_frame`: either this sees the table that a reader has just
    // created, or that reader sees the hiding.
    fence(Ordering::SeqCst);
    if let Some(version_table) = cache.tracker().known_version_table() {
        version_table.tell_dependents();
    }
}
