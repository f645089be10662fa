//! [`Tally`]: how often something has happened in the last 15 minutes, with the latest examples.

use std::collections::VecDeque;
use std::time::Duration;

use crate::base::time::clock::Tick;
use crate::insight::numbers::float;

/// How many whole minutes are counted before the current one.
const MINUTES: u64 = 15;

/// Keeps at most `EXAMPLES` examples.
#[derive(Debug)]
pub(super) struct Tally<T, const EXAMPLES: usize> {
    /// Each minute with its count, the oldest first.
    counts: VecDeque<(u64, u64)>,
    latest: VecDeque<T>,
}

/// A count, and the latest of the things that were counted.
pub(crate) struct Sample<T> {
    pub(crate) count: u64,
    pub(crate) examples: Vec<T>,
}

impl<T> Sample<T> {
    /// How many things each example stands for.
    pub(crate) fn weight(&self) -> f64 {
        float(self.count) / float(self.examples.len().max(1) as u64)
    }
}

impl<T, const EXAMPLES: usize> Default for Tally<T, EXAMPLES> {
    fn default() -> Self {
        Self { counts: VecDeque::new(), latest: VecDeque::new() }
    }
}

impl<T: Clone, const EXAMPLES: usize> Tally<T, EXAMPLES> {
    pub(super) fn add(&mut self, example: T, now: Tick) {
        let current = minute_of(now);
        if let Some((minute, count)) = self.counts.back_mut()
            && *minute >= current
        {
            *count += 1;
        } else {
            self.counts.retain(|(minute, _)| *minute >= first_minute(now));
            self.counts.push_back((current, 1));
        }
        if self.latest.len() == EXAMPLES {
            self.latest.pop_front();
        }
        self.latest.push_back(example);
    }

    pub(super) fn count(&self, now: Tick) -> u64 {
        let first = first_minute(now);
        self.counts.iter().filter(|(minute, _)| *minute >= first).map(|(_, count)| count).sum()
    }

    pub(super) fn sample(&self, now: Tick) -> Sample<T> {
        let count = self.count(now);
        let too_old = self.latest.len().saturating_sub(usize::try_from(count).unwrap_or(EXAMPLES));
        Sample { count, examples: self.latest.range(too_old..).cloned().collect() }
    }
}

pub(super) fn minute_of(time: Tick) -> u64 {
    time.on_clock().as_secs() / 60
}

fn first_minute(now: Tick) -> u64 {
    minute_of(now).saturating_sub(MINUTES)
}

/// The earliest time that is still counted.
pub(super) fn start_of_span(now: Tick) -> Tick {
    Tick::at(Duration::from_mins(first_minute(now)))
}
