//! The leases of those who read invalidations for a cache: its bus, and the followers of an outbox.
//!
//! These readers flush the cache in the background when they lag too much. But when a frozen process
//! continues, a call may run before they do. So each call checks their leases.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::base::platform::Instant;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::{SystemClock, Tick, nanos};

/// All such leases of one cache.
#[derive(Debug)]
pub(crate) struct ReaderLeases {
    /// Not the clock of the cache: readers work in real time.
    clock: SystemClock,
    /// [`Tick::NEVER`] marks a free place.
    ends: PlainMutex<Vec<Tick>>,
    /// The least of `ends`, so that a hit needs no lock.
    earliest: AtomicU64,
}

impl ReaderLeases {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self {
            clock: SystemClock::new(),
            ends: PlainMutex::default(),
            earliest: Tick::NEVER.raw().into(),
        })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.earliest.load(Ordering::Acquire) == Tick::NEVER.raw()
    }

    /// Whether no lease has expired.
    pub(crate) fn are_valid(&self) -> bool {
        let end = Tick::from_raw(self.earliest.load(Ordering::Acquire));
        // The coarse time is cheaper and never earlier than the exact one. So the exact clock is read only
        // near the end.
        end == Tick::NEVER || self.clock.coarse_tick() < end || self.clock.tick() < end
    }

    /// A lease that begins now.
    pub(crate) fn add(self: &Arc<Self>, max_lag: Duration) -> ReaderLease {
        let place = self.change(|ends| {
            let place = ends.iter().position(|end| *end == Tick::NEVER).unwrap_or(ends.len());
            if place == ends.len() {
                ends.push(Tick::NEVER);
            }
            ends[place] = self.end_of(Instant::now(), max_lag);
            place
        });
        ReaderLease { all: Arc::clone(self), place }
    }

    /// The tick at which `max_lag` has passed after `since`.
    fn end_of(&self, since: Instant, max_lag: Duration) -> Tick {
        // The limit keeps the end below `Tick::NEVER`, which marks a free place.
        let length = nanos(max_lag).min(u64::MAX / 2);
        // The tick is read before the elapsed time, so that a pause in between shortens the lease.
        let now = self.clock.tick();
        now.plus(length).minus(nanos(since.elapsed()))
    }

    /// Changes the ends, and updates `earliest` under the same lock, so that no older result can replace it.
    fn change<R>(&self, change: impl FnOnce(&mut Vec<Tick>) -> R) -> R {
        let mut ends = self.ends.lock();
        let result = change(&mut ends);
        self.earliest.store(ends.iter().min().unwrap_or(&Tick::NEVER).raw(), Ordering::Release);
        result
    }
}

/// While it has expired, its cache does not answer. Dropping it lifts that condition.
#[derive(Debug)]
pub struct ReaderLease {
    all: Arc<ReaderLeases>,
    place: usize,
}

impl ReaderLease {
    /// Records that the cache has got all invalidations from before `since`, or was flushed after that time.
    pub fn renew(&self, since: Instant, max_lag: Duration) {
        let end = self.all.end_of(since, max_lag);
        self.all.change(|ends| ends[self.place] = ends[self.place].max(end));
    }

    /// Zero if it has expired.
    pub fn left(&self) -> Duration {
        self.all.ends.lock()[self.place].since(self.all.clock.tick())
    }
}

impl Drop for ReaderLease {
    fn drop(&mut self) {
        self.all.change(|ends| ends[self.place] = Tick::NEVER);
    }
}
