//! A histogram of load times.

use std::array;
use std::sync::atomic::{AtomicU64, Ordering};

/// Buckets for each doubling of the duration. A percentile is off by at most an eighth.
const PER_DOUBLING: usize = 4;

/// The first bucket contains everything shorter than 2^6 = 64 nanoseconds.
const SHORTEST: u32 = 6;

/// The last bucket contains everything from 2^42 nanoseconds on, which is 73 minutes.
const LONGEST: u32 = 42;

const BUCKETS: usize = 2 + (LONGEST - SHORTEST) as usize * PER_DOUBLING;

/// The numbers of loads by their duration, and the sum of the durations.
#[derive(Debug)]
pub(crate) struct Durations {
    buckets: [AtomicU64; BUCKETS],
    total: AtomicU64,
}

impl Default for Durations {
    fn default() -> Self {
        Self { buckets: array::from_fn(|_| AtomicU64::new(0)), total: AtomicU64::new(0) }
    }
}

impl Durations {
    pub(crate) fn add(&self, nanos: u64) {
        self.buckets[bucket(nanos)].fetch_add(1, Ordering::Relaxed);
        self.total.fetch_add(nanos, Ordering::Relaxed);
    }

    /// The sum of all durations, in nanoseconds.
    pub(crate) fn total(&self) -> u64 {
        self.total.load(Ordering::Relaxed)
    }

    pub(crate) fn histogram(&self) -> Histogram {
        Histogram(self.buckets.iter().map(|count| count.load(Ordering::Relaxed)).collect())
    }
}

/// A copy of the buckets.
#[derive(Debug, Clone)]
pub(crate) struct Histogram(Box<[u64]>);

impl Default for Histogram {
    fn default() -> Self {
        Self(vec![0; BUCKETS].into())
    }
}

impl Histogram {
    /// The durations that were added since `earlier` was copied.
    pub(crate) fn since(&self, earlier: &Self) -> Self {
        Self(self.0.iter().zip(&earlier.0).map(|(now, then)| now.saturating_sub(*then)).collect())
    }

    /// The middle of each bucket in nanoseconds, with its count.
    pub(crate) fn middles(&self) -> impl Iterator<Item = (f64, u64)> {
        self.0.iter().enumerate().map(|(at, count)| (middle(at), *count))
    }

    pub(crate) fn count(&self) -> u64 {
        self.0.iter().sum()
    }

    /// The number of durations below 2^`exponent` nanoseconds.
    pub(crate) fn below(&self, exponent: u32) -> u64 {
        self.0[..bucket(1 << exponent)].iter().sum()
    }

    /// The duration in nanoseconds that `share` of all durations do not exceed. `None` if the histogram is
    /// empty.
    pub(crate) fn percentile(&self, share: f64) -> Option<f64> {
        let all = self.count();
        if all == 0 {
            return None;
        }
        #[allow(clippy::cast_precision_loss, reason = "a percentile needs no exact number")]
        let wanted = share * all as f64;
        let mut seen = 0;
        for (bucket, count) in self.0.iter().enumerate() {
            seen += count;
            #[allow(clippy::cast_precision_loss, reason = "as above")]
            let has_enough = seen as f64 >= wanted;
            // With a share of 0, the answer is the first bucket that is not empty.
            if has_enough && seen > 0 {
                return Some(middle(bucket));
            }
        }
        Some(middle(BUCKETS - 1))
    }
}

/// The index of the bucket of a duration.
fn bucket(nanos: u64) -> usize {
    let doublings = nanos.checked_ilog2().unwrap_or(0);
    if doublings < SHORTEST {
        return 0;
    }
    if doublings >= LONGEST {
        return BUCKETS - 1;
    }
    // The two bits after the highest one choose among the buckets of this doubling.
    #[allow(clippy::cast_possible_truncation, reason = "the remainder is below 4")]
    let quarter = (nanos >> (doublings - 2)) as usize % PER_DOUBLING;
    1 + (doublings - SHORTEST) as usize * PER_DOUBLING + quarter
}

/// The middle of a bucket, in nanoseconds.
fn middle(bucket: usize) -> f64 {
    if bucket == 0 {
        return f64::from(1 << (SHORTEST - 1));
    }
    // Each of the other buckets is a quarter of the range from one power of two to the next.
    let above_first = bucket - 1;
    let quarter = f64::from(u32::try_from(above_first % PER_DOUBLING).unwrap_or(0));
    let doublings = i32::try_from(above_first / PER_DOUBLING).unwrap_or(i32::MAX) + SHORTEST.cast_signed();
    f64::powi(2.0, doublings) * (1.0 + (quarter + 0.5) / 4.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_percentile_is_off_by_at_most_an_eighth() {
        for nanos in (64..1 << 41).step_by(7_777_777_777).chain([64, 65, 100, 1_000, 123_456, 1 << 20]) {
            let mut one = Histogram::default();
            one.0[bucket(nanos)] += 1;
            #[allow(clippy::cast_precision_loss, reason = "below 2^53")]
            let (exact, found) = (nanos as f64, one.percentile(0.5).expect("not empty"));
            assert!((found - exact).abs() <= exact / 8.0, "{nanos}: {found}");
        }
    }

    #[test]
    fn very_short_and_very_long_durations_are_counted() {
        let durations = Durations::default();
        for nanos in [0, 1, u64::MAX] {
            durations.add(nanos);
        }
        assert_eq!(durations.histogram().count(), 3);
        assert_eq!(durations.histogram().below(SHORTEST), 2);
    }

    #[test]
    fn percentiles_and_differences() {
        let durations = Durations::default();
        (0..90).for_each(|_| durations.add(1_000));
        let before = durations.histogram();
        (0..10).for_each(|_| durations.add(1_000_000));
        let all = durations.histogram();
        let is_near =
            |found: Option<f64>, nanos: f64| found.is_some_and(|found| (found / nanos - 1.0).abs() < 0.13);
        assert!(is_near(all.percentile(0.5), 1e3) && is_near(all.percentile(0.95), 1e6), "{all:?}");
        assert!(is_near(all.since(&before).percentile(0.5), 1e6));
        assert_eq!((all.below(10), all.since(&before).count()), (90, 10));
        assert_eq!(durations.total(), 90_000 + 10_000_000);
        assert_eq!(Histogram::default().percentile(0.5), None);
    }
}
