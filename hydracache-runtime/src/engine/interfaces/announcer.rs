//! How a cache tells other processes which of its writes are open. `sharing/announcements/` implements it.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::base::features::SHARING;
use crate::engine::Engine;
use crate::invalidation::{CacheInvalidation, Ticket};

/// Spares the writes of other programs a look at their caches.
static IS_ENABLED: AtomicBool = AtomicBool::new(false);

/// Call it before a cache gets an [`Announcer`].
pub(crate) fn enable_announcements() {
    IS_ENABLED.store(true, Ordering::Relaxed);
}

/// Whether any cache of the process announces its writes.
#[inline]
pub(crate) fn is_any_announced() -> bool {
    SHARING && IS_ENABLED.load(Ordering::Relaxed)
}

/// What an announced target is used for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reach {
    /// `catch_up` invalidates it too.
    Exact,
    /// It names much more than the write changes, or may lag. Only a repair invalidates it.
    Wide,
}

/// Why an invalidation waits for a timer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Delayed {
    /// Its write is in doubt.
    Repeat,
    /// It has `within`.
    Lagging,
}

/// The open writes of one cache, each with an id.
pub(crate) trait Announcer: Send + Sync {
    /// The id of a new write. Each must be closed.
    fn begin(&self) -> u64;

    fn add(&self, engine: &Engine, id: u64, what: &CacheInvalidation, reach: Reach);

    /// Counts a target of the write among the delayed ones until the write closes.
    fn add_lagging(&self, engine: &Engine, id: u64, what: &CacheInvalidation);

    /// Call it after `Delayer::few` finds the target, and before its write closes.
    fn add_delayed(&self, engine: &Engine, what: &CacheInvalidation, why: Delayed);

    /// Sends the new targets of a write, and the new delayed ones.
    fn send(&self, engine: &Engine, id: Option<u64>);

    /// What to wait for before the write may commit, and for how long at most. `None` if nothing.
    fn confirmation(&self, engine: &Engine, id: u64) -> Option<(Ticket, Duration)>;

    /// Closes a write, if the caller publishes the result after the invalidations of that write.
    fn closing(&self, engine: &Engine, id: u64) -> Option<CacheInvalidation>;

    fn close(&self, engine: &Engine, id: u64);

    /// Stops announcing the delayed targets that were sent. None may be sent meanwhile, because those are
    /// neither delayed nor in the publish queue.
    fn review_delayed(&self, engine: &Engine);
}
