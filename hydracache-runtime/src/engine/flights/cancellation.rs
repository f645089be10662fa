//! Cancellation of detached loads: loads that have no caller any more.

use std::fmt;

use event_listener::EventListener;

use crate::base::sync::{Arc, AtomicBool, Event, Ordering};

/// Cancels a detached load. All claims of a bulk load share one.
pub(crate) struct Cancellation {
    /// The load had a caller, which was cancelled. A background refresh never had one.
    pub(crate) caller_left: bool,
    cancelled: AtomicBool,
    event: Event,
}

impl fmt::Debug for Cancellation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cancellation").finish_non_exhaustive()
    }
}

impl Cancellation {
    pub(crate) fn new(caller_left: bool) -> Arc<Self> {
        Arc::new(Self { caller_left, cancelled: AtomicBool::new(false), event: Event::new() })
    }

    /// Cancels the load. Do not call it under a lock, because it wakes a task.
    pub(crate) fn cancel(&self) {
        // The flag is set before the wake-up, so that the woken load sees it.
        self.cancelled.store(true, Ordering::Release);
        self.wake();
    }

    /// Makes the load check whether it must stop. Do not call it under a lock, because it wakes a task.
    pub(crate) fn wake(&self) {
        self.event.notify(usize::MAX);
    }

    pub(crate) fn is_cancelled(&self) -> bool {
        self.cancelled.load(Ordering::Acquire)
    }

    /// Returns a listener that wakes when the load is cancelled or no longer has waiters. Check both after
    /// this call, because the listener misses what has happened before it.
    pub(crate) fn listen(&self) -> EventListener {
        self.event.listen()
    }
}
