//! What a read must know before it may use the cache. Readers on all threads share it with the protocol's
//! thread.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::fault_injection::{PlantedBug, planted};

/// Says whether a process may answer reads from its cache.
///
/// The thread that executes the [commands](super::Command) writes it, and readers ask it. A check is one
/// atomic load.
///
/// # For a read in this process
///
/// Call [`has_lease`](Self::has_lease) **after** the read has begun and **before** it looks up its key, with
/// a time that was read in between. Joining a load that is running is a look-up, too. Without a lease, the
/// read loads from the source itself. It may join a load that has not called its loader yet. The result may
/// be stored.
///
/// # For a load at a peer
///
/// The process that asks registers its load first, so that an invalidation reaches it. **Then** it reads
/// [`position`](Self::position) and sends it with the request. The peer looks up its key only if
/// [`may_answer`](Self::may_answer) allows it. Otherwise it refuses, and the other process loads from the
/// source.
///
/// Registering a load and invalidating must synchronise with each other, by a lock or by an atomic counter
/// that both change. Then either the invalidation finds the load, or the load gets a position that includes
/// the invalidation.
///
/// ```
/// use std::time::Duration;
///
/// use hydracache_cluster::core::ReadGate;
///
/// let gate = ReadGate::default();
/// let now = Duration::from_secs(10);
/// assert!(!gate.has_lease(now));
/// gate.set_lease(now + Duration::from_secs(3));
/// assert!(gate.has_lease(now));
/// assert!(!gate.has_lease(now + Duration::from_secs(3)));
/// ```
#[derive(Debug, Default)]
pub struct ReadGate {
    /// In nanoseconds on the clock of this process.
    lease_until: AtomicU64,
    /// The position that is being applied, or was applied last.
    begun: AtomicU64,
    applied: AtomicU64,
}

// Stores release and loads acquire. So a reader that sees a lease also sees the invalidations that this
// process applied before it got the lease.
impl ReadGate {
    /// Whether reads may use the cache. `now` is the time on the clock of this process.
    pub fn has_lease(&self, now: Duration) -> bool {
        nanos(now) < self.lease_until.load(Ordering::Acquire) || planted(PlantedBug::ReadsNeedNoLease)
    }

    /// How long reads may still use the cache, if nothing extends the lease.
    pub fn lease_left(&self, now: Duration) -> Duration {
        Duration::from_nanos(self.lease_until.load(Ordering::Acquire).saturating_sub(nanos(now)))
    }

    /// How long ago the lease expired. `None` before the first one, and after the process has given its
    /// lease back.
    pub fn ended_since(&self, now: Duration) -> Option<Duration> {
        let end = self.lease_until.load(Ordering::Acquire);
        (end != 0).then(|| Duration::from_nanos(nanos(now).saturating_sub(end)))
    }

    /// The position that a peer must have applied to answer a load of this process.
    ///
    /// It includes the entry that is being applied: the load may have begun after that entry has invalidated.
    pub fn position(&self) -> u64 {
        let position =
            if planted(PlantedBug::PositionIgnoresRunningEntry) { &self.applied } else { &self.begun };
        position.load(Ordering::Acquire)
    }

    /// Whether this process may use its cache to answer another process that has this `position`.
    pub fn may_answer(&self, position: u64, now: Duration) -> bool {
        let lease = self.has_lease(now) || planted(PlantedBug::PeerNeedsNoLease);
        lease && (self.applied.load(Ordering::Acquire) >= position || planted(PlantedBug::PeerMayLag))
    }

    /// Call this before the cache executes the invalidations of [`Command::Apply`](super::Command::Apply).
    pub fn begin(&self, position: u64) {
        self.begun.store(position, Ordering::Release);
    }

    /// Call this after the cache has executed the invalidations of [`Command::Apply`](super::Command::Apply).
    pub fn finish(&self, position: u64) {
        self.applied.store(position, Ordering::Release);
    }

    /// Executes [`Command::SetLease`](super::Command::SetLease). Zero revokes the lease.
    pub fn set_lease(&self, until: Duration) {
        self.lease_until.store(nanos(until), Ordering::Release);
    }
}

fn nanos(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}
