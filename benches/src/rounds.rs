//! Measures contestants in rounds. In each round every contestant runs one batch, so a disturbance of the
//! machine affects all of them.

use std::sync::Barrier;
use std::thread;
use std::time::Duration;

use crate::contestant::Contestant;
use crate::number::{as_f64, median, nanos};
use crate::workload::SMALL_SET;

/// The number and length of measurements.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Effort {
    pub(crate) rounds: usize,
    /// Duration of one batch. Shorter than a scheduler time slice, so that most batches are not interrupted.
    pub(crate) batch: Duration,
    /// Whether rows use fewer entries, runs and traces.
    pub(crate) quick: bool,
}

impl Effort {
    pub(crate) const FULL: Self = Self { rounds: 151, batch: Duration::from_millis(1), quick: false };
    pub(crate) const QUICK: Self = Self { rounds: 11, batch: Duration::from_millis(1), quick: true };
}

/// The measurements of one contestant: one sample per round, in order.
#[derive(Debug, Clone)]
pub(crate) struct Figures {
    pub(crate) name: &'static str,
    pub(crate) samples: Vec<f64>,
}

impl Figures {
    pub(crate) fn median(&self) -> f64 {
        median(self.samples.clone())
    }

    /// The median of the ratios `self / other` in each round. A slow round affects both values and cancels
    /// out.
    pub(crate) fn ratio(&self, other: &Self) -> f64 {
        median(self.samples.iter().zip(&other.samples).map(|(own, other)| own / other).collect())
    }
}

/// Finds the figures of a contestant by its name.
pub(crate) fn named<'a>(figures: &'a [Figures], name: &str) -> &'a Figures {
    let found = figures.iter().find(|figures| figures.name == name);
    found.unwrap_or_else(|| panic!("`{name}` was not measured"))
}

/// Measures nanoseconds per operation on one thread.
pub(crate) fn nanos_per_operation(contestants: &[Contestant], effort: Effort) -> Vec<Figures> {
    let counts: Vec<u64> = contestants.iter().map(|contestant| calibrate(contestant, effort.batch)).collect();
    rounds(contestants, effort, |contestant, at| {
        contestant.run(WARM_UP);
        nanos(contestant.run(counts[at])) / as_f64(counts[at])
    })
}

/// Measures the nanoseconds that an operation takes its thread, while a second thread does the same.
pub(crate) fn nanos_on_two_threads(contestants: &[Contestant], effort: Effort) -> Vec<Figures> {
    // A longer batch, so that the threads overlap even if one wakes up late.
    let batch = 10 * effort.batch;
    let counts: Vec<u64> = contestants.iter().map(|contestant| calibrate(contestant, batch)).collect();
    rounds(contestants, effort, |contestant, at| {
        let start = Barrier::new(2);
        let work = || {
            contestant.run(WARM_UP);
            start.wait();
            contestant.run(counts[at])
        };
        let of_both = thread::scope(|scope| {
            let other = scope.spawn(work);
            work() + other.join().expect("its operations load as expected")
        });
        nanos(of_both) / as_f64(2 * counts[at])
    })
}

fn rounds(
    contestants: &[Contestant],
    effort: Effort,
    measure: impl Fn(&Contestant, usize) -> f64,
) -> Vec<Figures> {
    let mut samples = vec![Vec::with_capacity(effort.rounds); contestants.len()];
    for _ in 0..effort.rounds {
        for (at, contestant) in contestants.iter().enumerate() {
            samples[at].push(measure(contestant, at));
        }
    }
    contestants
        .iter()
        .zip(samples)
        .map(|(contestant, samples)| Figures { name: contestant.name, samples })
        .collect()
}

/// Number of operations before a timed batch. They warm up the CPU caches after the other contestants. Each
/// entry is read several times, because caches also keep what was read often, and the functions of HydraCache
/// share that place.
const WARM_UP: u64 = 8 * SMALL_SET;

/// The number of operations that fill a batch. At least [`SMALL_SET`], so that a batch reads each entry.
fn calibrate(contestant: &Contestant, batch: Duration) -> u64 {
    contestant.run(WARM_UP);
    let fastest = (0..5).map(|_| contestant.run(SMALL_SET)).min().unwrap_or(batch);
    let count = u128::from(SMALL_SET) * batch.as_nanos() / fastest.as_nanos().max(1);
    u64::try_from(count).unwrap_or(u64::MAX).max(SMALL_SET)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::contestant::Expected;
    use crate::workload::Ids;

    #[test]
    fn ratios_are_taken_round_by_round() {
        let one = Figures { name: "one", samples: vec![2.0, 200.0, 2.0, 2.0] };
        let other = Figures { name: "other", samples: vec![1.0, 100.0, 1.0, 4.0] };
        assert!((one.ratio(&other) - 2.0).abs() < 1e-9);
        assert!((one.median() - 2.0).abs() < 1e-9);
        assert_eq!(named(&[one, other], "other").name, "other");
    }

    #[test]
    fn a_slower_operation_has_longer_times() {
        let spin =
            |turns: u64| move |id: u64| (0..turns).fold(id, |sum, turn| std::hint::black_box(sum ^ turn));
        let one = Contestant::blocking("one", Ids::Fresh, Expected::Hit, spin(10));
        let other = Contestant::blocking("other", Ids::Fresh, Expected::Hit, spin(1_000));
        let both = [one, other];
        let effort = Effort::QUICK;
        let times = nanos_per_operation(&both, effort);
        assert!(times[0].median() * 5.0 < times[1].median(), "{times:?}");
    }
}
