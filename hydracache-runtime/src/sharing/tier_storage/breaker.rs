//! The circuit breaker: keeps a tier that does not answer from costing each call its timeout.

use std::time::{Duration, SystemTime};

use crate::base::time::clock::{Tick, nanos};

/// How many calls fail in a row until the breaker opens.
const FAILURES: u32 = 3;

/// How long the breaker stays open at first. The pause doubles with each new failure.
const FIRST_PAUSE: u64 = nanos(Duration::from_millis(50));
const LONGEST_PAUSE: u64 = nanos(Duration::from_secs(1));

/// Decides which calls reach the tier.
///
/// After several failures in a row no call does for a while. Then one does, and its result decides how it
/// goes on.
#[derive(Debug, Default)]
pub(crate) struct Breaker {
    /// Failures since the last success.
    failures: u32,
    /// No call reaches the tier before this time. Zero if the breaker is closed.
    open_until: u64,
    openings: Openings,
}

/// How often a breaker has opened, and when it did last.
#[derive(Debug, Default, Clone, Copy)]
pub(crate) struct Openings {
    pub(super) count: u64,
    pub(super) last: Option<SystemTime>,
}

impl Breaker {
    /// Whether a call may reach the tier now. If the breaker is open, the call is the only one until the next
    /// pause is over, whether or not it reports a result.
    pub(crate) fn lets_pass(&mut self, now: Tick) -> bool {
        if !self.is_open() {
            return true;
        }
        if now.raw() < self.open_until {
            return false;
        }
        // This call tries the tier. The next pause begins now, so that the others do not wait for it too.
        self.open_until = now.plus(self.pause()).raw();
        true
    }

    pub(crate) fn succeeded(&mut self) {
        self.failures = 0;
        self.open_until = 0;
    }

    pub(crate) fn failed(&mut self, now: Tick) {
        self.failures = self.failures.saturating_add(1);
        if self.failures >= FAILURES {
            if !self.is_open() {
                self.openings.count += 1;
                self.openings.last = Some(SystemTime::now());
            }
            self.open_until = now.plus(self.pause()).raw();
        }
    }

    pub(crate) fn openings(&self) -> Openings {
        self.openings
    }

    pub(crate) fn has_last_call_failed(&self) -> bool {
        self.failures > 0
    }

    /// Whether calls are kept from the tier.
    pub(crate) fn is_open(&self) -> bool {
        self.open_until != 0
    }

    fn pause(&self) -> u64 {
        // The limit keeps the shift from overflowing.
        let doublings = self.failures.saturating_sub(FAILURES).min(16);
        (FIRST_PAUSE << doublings).min(LONGEST_PAUSE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(millis: u64) -> Tick {
        Tick::from_raw(nanos(Duration::from_millis(millis)))
    }

    #[test]
    fn it_opens_after_three_failures_and_lets_one_call_pass_after_each_pause() {
        let mut breaker = Breaker::default();
        for _ in 0..FAILURES {
            assert!(breaker.lets_pass(at(1000)));
            breaker.failed(at(1000));
        }
        assert!(breaker.is_open());
        assert!(!breaker.lets_pass(at(1049)));
        assert!(breaker.lets_pass(at(1050)), "one call tries it");
        assert!(!breaker.lets_pass(at(1051)), "the others do not wait for that");
        breaker.failed(at(1060));
        assert!(!breaker.lets_pass(at(1159)), "the pause has doubled");
        assert!(breaker.lets_pass(at(1160)));
        breaker.succeeded();
        assert!(!breaker.is_open());
        assert_eq!(breaker.openings().count, 1);
        assert!(breaker.lets_pass(at(1161)));
    }

    #[test]
    fn a_call_that_reports_nothing_does_not_block_the_next_one() {
        let mut breaker = Breaker::default();
        (0..40).for_each(|_| breaker.failed(at(0)));
        assert!(breaker.lets_pass(at(1000)));
        assert!(breaker.lets_pass(at(2000)));
    }

    #[test]
    fn single_failures_do_not_open_it() {
        let mut breaker = Breaker::default();
        for _ in 0..10 {
            breaker.failed(at(0));
            breaker.succeeded();
        }
        assert!(!breaker.is_open());
    }
}
