//! [`Standing`]: where a load stands among those of its key.

use std::sync::atomic::{AtomicBool, Ordering, fence};

use once_cell::race::OnceBox;

use crate::base::fault_injection::{PlantedBug, planted};
use crate::engine::flights::Flight;

/// The default is that of a load which is alone. Most loads stay alone, so a claim gets a [`Flight`] only
/// when a second caller wants its key.
#[derive(Default)]
pub(crate) struct Standing {
    began: Beginning,
    /// Set under the lock of the key, when the load has left the flight table.
    has_left: AtomicBool,
    /// No write around the call reaches its key or tags, so calls inside other writes may wait for its entry.
    is_for_other_writes: AtomicBool,
    /// Created under the lock of the key.
    flight: OnceBox<Flight>,
}

/// What a load has found in the slot of its key.
#[derive(Default)]
pub(super) struct Beginning {
    /// See [`Flights`](crate::engine::flights::Flights).
    pub(super) epoch: u64,
    /// How many other loads of the key were running.
    pub(super) concurrent_loads: u32,
    /// The load has begun because another one takes too long.
    pub(super) is_hedge: bool,
    /// It has begun without asking the schedule.
    pub(super) is_unscheduled: bool,
}

impl Standing {
    pub(super) fn begin(&mut self, began: Beginning) {
        self.began = began;
    }

    #[inline]
    pub(super) fn epoch(&self) -> u64 {
        self.began.epoch
    }

    #[inline]
    pub(crate) fn concurrent_loads(&self) -> u32 {
        self.began.concurrent_loads
    }

    #[inline]
    pub(crate) fn is_hedge(&self) -> bool {
        self.began.is_hedge
    }

    pub(super) fn is_scheduled(&self) -> bool {
        !self.began.is_unscheduled
    }

    /// Call it under the lock of the key.
    #[inline]
    pub(super) fn leave(&self) {
        self.has_left.store(true, Ordering::Relaxed);
    }

    pub(super) fn has_left(&self) -> bool {
        self.has_left.load(Ordering::Relaxed)
    }

    /// Sets whether calls inside other writes may wait for the entry of this load.
    pub(crate) fn offer_to_other_writes(&self, is_offered: bool) {
        let is_offered = is_offered && !planted(PlantedBug::WritesShareNoLoad);
        self.is_for_other_writes.store(is_offered, Ordering::Relaxed);
    }

    pub(super) fn is_for_other_writes(&self) -> bool {
        self.is_for_other_writes.load(Ordering::Relaxed)
    }

    /// The flight, for a caller that has joined the load.
    pub(crate) fn flight(&self) -> &Flight {
        self.flight.get_or_init(|| Box::new(Flight::new()))
    }

    /// The flight, if a caller has joined the load.
    #[inline]
    pub(in crate::engine) fn known_flight(&self) -> Option<&Flight> {
        self.flight.get()
    }

    /// Whether a caller waits, besides the one that runs the loader.
    pub(crate) fn has_waiters(&self) -> bool {
        self.flight.get().is_some_and(|flight| flight.waiters.load(Ordering::SeqCst) > 0)
    }

    /// Makes the waiters look at the load again. Call it after the news can be seen.
    pub(crate) fn wake_waiters(&self) {
        // This fence pairs with the one in `Flight::result_or_wait`. Either this thread sees the flight of a
        // new waiter, or that waiter sees the news.
        fence(Ordering::SeqCst);
        if let Some(flight) = self.flight.get() {
            flight.wake();
        }
    }
}
