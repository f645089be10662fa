//! The version of a name: the number of its latest invalidation.

use smol_str::SmolStr;

use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{AtomicU64, Ordering};

/// The version of a name while its invalidation takes its number. It is later than every stamp.
pub(super) const PENDING: u64 = u64::MAX - 1;

/// A namespace, or a tag or key that an entry depends on, with the sequence number of its latest
/// invalidation.
#[derive(Debug)]
pub(crate) struct TagVersion {
    text: SmolStr,
    last_invalidated: AtomicU64,
    /// Only the version of a namespace uses this field.
    pub(crate) stale_window: StaleWindow,
}

/// The longest stale window that the readers of some entries have asked for, in nanoseconds.
#[derive(Debug, Default)]
pub(crate) struct StaleWindow(std::sync::atomic::AtomicU64);

impl StaleWindow {
    #[inline]
    pub(crate) fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    #[inline]
    pub(crate) fn extend_to(&self, nanos: u64) {
        // Most calls ask for the same window again, and need not write to memory that all readers share.
        if nanos > self.get() {
            self.0.fetch_max(nanos, Ordering::Relaxed);
        }
    }
}

impl TagVersion {
    pub(crate) fn new(text: &str, last_invalidated: u64) -> Self {
        Self {
            text: SmolStr::new(text),
            last_invalidated: AtomicU64::new(last_invalidated),
            stale_window: StaleWindow::default(),
        }
    }

    #[inline]
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// The sequence number of the latest invalidation. `Acquire` pairs with the `Release` in
    /// [`invalidate`](Self::invalidate).
    #[inline]
    pub(crate) fn last_invalidated(&self) -> u64 {
        self.last_invalidated.load(Ordering::Acquire)
    }

    /// Records a change that has already happened, and has its number. A later number stays.
    pub(crate) fn bump(&self, seq: u64) {
        self.last_invalidated.fetch_max(seq, Ordering::Release);
    }

    /// Records an invalidation. Call it under a lock that all invalidations of the tag take.
    ///
    /// All entries with the tag are invalid while `number` runs. Otherwise a load with the new number could
    /// read one of them, and its own entry would count as newer than the invalidation.
    pub(crate) fn invalidate(&self, number: impl FnOnce() -> u64) {
        let before = self.last_invalidated();
        if !planted(PlantedBug::NumberBeforeVersion) {
            self.last_invalidated.store(before.max(PENDING), Ordering::Release);
        }
        self.last_invalidated.store(before.max(number()), Ordering::Release);
    }
}
