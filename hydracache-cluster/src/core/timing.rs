//! The times of the protocol. All nodes of a cluster must use the same ones.

use std::time::Duration;

/// The time between two calls of `tick`.
pub const TICK: Duration = Duration::from_millis(100);

/// How long a lease lasts on the clock of its holder.
pub const LEASE: Duration = Duration::from_secs(3);

/// By how many percent the speed of a clock may differ from real time.
pub const MAX_CLOCK_DRIFT_PERCENT: u32 = 5;

/// After this time on the clock of the leader, a lease has expired on the clock of its holder.
///
/// It is at least [`LEASE`] · (1 + drift) / (1 − drift): the clock of the leader may be too fast, and that of
/// the holder too slow.
pub const LEASE_OVER: Duration = Duration::from_millis(3_350);

/// The time between two lease requests of one process.
pub(super) const RENEW: Duration = Duration::from_secs(1);

/// The shortest time between two questions of the leader whether it still leads. One answer serves all lease
/// requests that came before its question.
pub(super) const ROUND: Duration = Duration::from_millis(500);

/// The time after which a process sends unconfirmed invalidations again.
pub(super) const RESEND: Duration = Duration::from_millis(500);

/// The time that an invalidation waits for its confirmation. It is longer than an election, [`LEASE_OVER`]
/// and a few repetitions together.
pub const CONFIRM_WITHIN: Duration = Duration::from_secs(8);

/// After this time without a lease, writes may return unconfirmed. A usual election is over before.
pub(super) const OUTAGE: Duration = CONFIRM_WITHIN.saturating_sub(LEASE_OVER);

/// The leader removes a node from the registry if its process was silent for this long.
pub const EVICT_AFTER: Duration = Duration::from_secs(15);

/// The time after which a member answers a client, even if nothing has happened.
pub(super) const FOLLOW: Duration = Duration::from_secs(1);

/// The time after which a client gives up a member that does not answer.
pub(super) const FOLLOW_TIMEOUT: Duration = Duration::from_secs(2);

const _: () = {
    let (slow, fast) = (100 - MAX_CLOCK_DRIFT_PERCENT as u128, 100 + MAX_CLOCK_DRIFT_PERCENT as u128);
    assert!(LEASE_OVER.as_nanos() * slow >= LEASE.as_nanos() * fast, "the leader waits long enough");
};
