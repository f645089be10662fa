//! How long the loads of a function or a cache usually take.

use std::sync::atomic::{AtomicU64, Ordering};

/// An estimate of the time that only about one load in a hundred exceeds.
///
/// It is updated once per successful load, without a lock. Two updates at the same time may lose one, which
/// does no harm. It has its own cache line, so that loads do not slow down hits, which read its neighbours.
#[derive(Debug, Default)]
#[repr(align(128))]
pub(crate) struct LoadTimes {
    usual: AtomicU64,
    /// See [`least_usual`](Self::least_usual). 0 while it is unknown.
    least_usual: AtomicU64,
    /// How many overdue loads still run long after their callers have given up.
    pub(crate) lingering: AtomicU64,
}

impl LoadTimes {
    /// Adds a load that took `nanos` nanoseconds.
    ///
    /// A longer load raises the estimate to at most its double, so that a single one has little effect. A
    /// shorter load lowers it by less than one percent. The two balance when about one load in a hundred is
    /// longer.
    pub(crate) fn add(&self, nanos: u64) {
        let known = self.usual.load(Ordering::Relaxed);
        if nanos == 0 {
            // The clock is too coarse to measure this load.
            return;
        }
        let next = if known == 0 {
            nanos
        } else if nanos > known {
            nanos.min(known.saturating_mul(2))
        } else {
            nanos.max(known - known / 128)
        };
        self.usual.store(next, Ordering::Relaxed);
    }

    /// The estimate in nanoseconds. `None` before the first successful load that could be measured.
    pub(crate) fn usual(&self) -> Option<u64> {
        match self.usual.load(Ordering::Relaxed) {
            0 => None,
            nanos => Some(nanos),
        }
    }

    /// The lowest estimate at any time when this method was called. Loads that pile up soon become the usual
    /// ones, so the present estimate would hide them.
    pub(crate) fn least_usual(&self) -> Option<u64> {
        let usual = self.usual()?;
        let known = self.least_usual.load(Ordering::Relaxed);
        let least = if known == 0 { usual } else { known.min(usual) };
        self.least_usual.store(least, Ordering::Relaxed);
        Some(least)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The estimate after `loads` loads, of which each `n`th takes `slow` and the others 1,000.
    fn estimate(loads: u64, n: u64, slow: u64) -> u64 {
        let times = LoadTimes::default();
        (1..=loads).for_each(|load| times.add(if load % n == 0 { slow } else { 1_000 }));
        times.usual().unwrap_or_default()
    }

    #[test]
    fn the_first_load_sets_the_estimate() {
        assert_eq!(LoadTimes::default().usual(), None);
        assert_eq!(estimate(1, 1, 500), 500);
        assert_eq!(estimate(1_000, 2, 0), 1_000, "a load that was too fast to measure is ignored");
    }

    #[test]
    fn a_single_slow_load_has_little_effect() {
        assert_eq!(estimate(1_000, 1_000, u64::MAX), 2_000);
    }

    #[test]
    fn frequent_slow_loads_are_usual() {
        assert!(estimate(10_000, 20, 1_000_000) > 500_000);
    }

    #[test]
    fn the_estimate_falls_when_loads_become_fast() {
        let times = LoadTimes::default();
        times.add(1_000_000);
        (0..2_000).for_each(|_| times.add(1_000));
        assert!(times.usual().is_some_and(|usual| usual < 1_200));
    }
}
