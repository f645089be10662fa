//! The lease of this process: when to request it, and until when it lasts.

use std::time::Duration;

use super::timing::{LEASE, RENEW};
use crate::fault_injection::{PlantedBug, planted};

/// The lease of this process.
#[derive(Debug, Default)]
pub(super) struct Lease {
    /// The last request, and to whom it went.
    requested: Option<(Duration, Recipient)>,
    until: Duration,
    released: bool,
}

/// The leader and its term, or for a client the member that it follows and 0. Each new one gets a request at
/// once.
pub(super) type Recipient = (u64, u64);

impl Lease {
    /// Whether a request must be sent now. The caller sends it.
    pub(super) fn request(&mut self, to: Recipient, now: Duration) -> bool {
        let wait = self.requested.is_some_and(|(at, before)| before == to && now < at + RENEW);
        if self.released || wait {
            return false;
        }
        self.requested = Some((now, to));
        true
    }

    /// Handles the answer to the request that was sent at `sent_at`. Returns the new expiry of the lease.
    pub(super) fn granted(&mut self, sent_at: Duration, now: Duration) -> Option<Duration> {
        // An answer cannot come before its request.
        if self.released || sent_at > now {
            return None;
        }
        // The leader counts from the arrival of the request, which is later. Its answer may take any time.
        let begin = if planted(PlantedBug::LeaseBeginsWithGrant) { now } else { sent_at };
        let until = begin + LEASE;
        if until <= self.until {
            return None;
        }
        self.until = until;
        Some(until)
    }

    /// Releases the lease. This process never gets another one.
    pub(super) fn release(&mut self) {
        self.released = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);
    const LEADER: Recipient = (1, 7);

    #[test]
    fn it_is_renewed_each_second_and_at_once_with_a_new_leader() {
        let mut lease = Lease::default();
        assert!(lease.request(LEADER, SECOND));
        assert!(!lease.request(LEADER, SECOND + RENEW / 2));
        assert!(lease.request((2, 8), SECOND + RENEW / 2));
        assert!(lease.request((2, 8), SECOND + RENEW * 2));
    }

    #[test]
    fn it_lasts_from_the_request_and_never_becomes_shorter() {
        let mut lease = Lease::default();
        assert_eq!(lease.granted(SECOND * 2, SECOND * 4), Some(SECOND * 2 + LEASE));
        assert_eq!(lease.granted(SECOND, SECOND * 4), None);
        assert_eq!(lease.granted(SECOND * 5, SECOND * 4), None, "an answer from the future");
    }

    #[test]
    fn after_its_release_there_is_no_other_one() {
        let mut lease = Lease::default();
        lease.release();
        assert!(!lease.request(LEADER, SECOND));
        assert_eq!(lease.granted(SECOND, SECOND * 2), None);
    }
}
