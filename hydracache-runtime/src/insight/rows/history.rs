//! [`History`]: the numbers of the last 15 minutes.
//!
//! A thread takes a snapshot of all totals every 10 seconds, so calls pay nothing for it. In the first 90
//! seconds it takes one each second, so that the page shows a new service at work.

use std::collections::VecDeque;
use std::time::Duration;

use super::totals::Totals;

/// The number of steps that are kept.
const STEPS: usize = 90;

/// How many short steps become a long one.
const MERGED: usize = 10;

/// The length of the first steps.
const SHORT: Duration = Duration::from_secs(1);

/// Snapshots of all rows. A row is a function, or the direct use of a cache.
#[derive(Debug)]
pub(crate) struct History {
    step: Duration,
    /// When each snapshot was taken, since the start.
    times: VecDeque<Duration>,
    /// The snapshots of each row. A row that began later has fewer.
    rows: Vec<VecDeque<Totals>>,
}

/// The recent past of one row, or of several together.
#[derive(Debug, Clone)]
pub(crate) struct Span {
    pub(crate) length: Duration,
    /// What happened in this time.
    pub(crate) totals: Totals,
    pub(crate) step: Duration,
    /// What happened in each step, the oldest first, with the length of the step. Never empty.
    pub(crate) steps: Vec<(Duration, Totals)>,
}

impl History {
    /// A history that begins with these totals. `None`: the row was not used yet.
    pub(crate) fn new(rows: impl Iterator<Item = Option<Totals>>) -> Self {
        let rows = rows.map(|totals| totals.into_iter().collect()).collect();
        Self { step: SHORT, times: VecDeque::from([Duration::ZERO]), rows }
    }

    /// When the next snapshot is due.
    pub(crate) fn next(&self) -> Duration {
        self.times.back().copied().unwrap_or_default() + self.step
    }

    /// Adds a snapshot. `None` stands for a row that was not used yet, which gets no snapshot.
    pub(crate) fn add(&mut self, at: Duration, rows: impl Iterator<Item = Option<Totals>>) {
        self.times.push_back(at);
        for (row, totals) in self.rows.iter_mut().zip(rows) {
            row.extend(totals);
        }
        if self.step == SHORT && self.times.len() > STEPS {
            self.merge();
        }
        // A step lies between two snapshots, so there is one more snapshot than steps.
        if self.times.len() > STEPS + 1 {
            let all = self.times.len();
            self.times.pop_front();
            // A row that began later does not have the oldest snapshot.
            for row in self.rows.iter_mut().filter(|row| row.len() == all) {
                row.pop_front();
            }
        }
    }

    /// Replaces the short steps by long ones.
    fn merge(&mut self) {
        thin_out(&mut self.times);
        self.rows.iter_mut().for_each(thin_out);
        self.step = SHORT * u32::try_from(MERGED).unwrap_or(1);
    }

    /// The totals of a row in one snapshot, by its index in `times`. All are zero before the row began.
    fn snapshot(&self, row: usize, index: usize) -> Totals {
        let row = &self.rows[row];
        let missing = self.times.len() - row.len();
        if index < missing { Totals::default() } else { row[index - missing] }
    }

    /// The span of a row that ends now, with its present totals.
    pub(crate) fn span(&self, row: usize, at: Duration, now: &Totals) -> Span {
        self.span_of(&|index| self.snapshot(row, index), at, now)
    }

    /// A span in which nothing has happened. A registry without caches has no row to take it from.
    pub(crate) fn empty_span(&self, at: Duration) -> Span {
        self.span_of(&|_| Totals::default(), at, &Totals::default())
    }

    fn span_of(&self, snapshot: &dyn Fn(usize) -> Totals, at: Duration, now: &Totals) -> Span {
        let mut steps: Vec<_> = (1..self.times.len())
            .map(|end| {
                let length = self.times[end].saturating_sub(self.times[end - 1]);
                (length, snapshot(end).since(&snapshot(end - 1)))
            })
            .collect();
        // The step that has begun counts only when it is long enough for a reliable rate, or if there is no
        // other. Rates are divided by its length, so that has a minimum.
        let last = self.times.len() - 1;
        let begun = at.saturating_sub(self.times[last]);
        if steps.is_empty() || begun >= self.step / 2 {
            steps.push((begun.max(self.step / 5), now.since(&snapshot(last))));
        }
        let first = self.times.front().copied().unwrap_or_default();
        let totals = now.since(&snapshot(0));
        Span { length: at.saturating_sub(first), totals, step: self.step, steps }
    }
}

/// Keeps each tenth snapshot. They are counted from the latest, so that lists of different lengths keep the
/// snapshots of the same times.
fn thin_out<T>(list: &mut VecDeque<T>) {
    let mut later_ones = list.len();
    list.retain(|_| {
        later_ones -= 1;
        later_ones.is_multiple_of(MERGED)
    });
}

impl Span {
    /// Several spans of the same time together.
    pub(crate) fn sum<'a>(mut spans: impl Iterator<Item = &'a Self>) -> Option<Self> {
        let mut sum = spans.next()?.clone();
        for span in spans {
            sum.totals = sum.totals.plus(&span.totals);
            for ((_, all), (_, one)) in sum.steps.iter_mut().zip(&span.steps) {
                *all = all.plus(one);
            }
        }
        Some(sum)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn calls(calls: u64) -> Totals {
        Totals { calls, ..Totals::default() }
    }

    /// A history of two rows after this many seconds. The first has a call per second, the second begins
    /// after `start`.
    fn after(seconds: u64, start: u64) -> History {
        let mut history = History::new([Some(calls(0)), None].into_iter());
        for second in 1..=seconds {
            let at = Duration::from_secs(second);
            if at >= history.next() {
                let late = (second >= start).then(|| calls(2 * (second - start)));
                history.add(at, [Some(calls(second)), late].into_iter());
            }
        }
        history
    }

    #[test]
    fn steps_are_short_at_first() {
        let history = after(30, 20);
        let span = history.span(0, Duration::from_secs(30), &calls(30));
        assert_eq!((span.step, span.steps.len(), span.totals.calls), (SHORT, 30, 30));
        assert!(span.steps.iter().all(|(length, step)| (*length, step.calls) == (SHORT, 1)));
        let late = history.span(1, Duration::from_secs(30), &calls(20));
        assert_eq!((late.steps.len(), late.totals.calls), (30, 20));
        assert_eq!((late.steps[19].1.calls, late.steps[29].1.calls), (0, 2));
    }

    #[test]
    fn later_they_are_merged_and_the_span_is_15_minutes_long() {
        let at = Duration::from_secs;
        let merged = after(90, 1_000).span(0, at(90), &calls(90));
        assert_eq!((merged.step, merged.steps.len()), (at(10), 9));
        assert!(merged.steps.iter().all(|(length, step)| (*length, step.calls) == (at(10), 10)));
        let history = after(3_605, 1_000);
        let span = history.span(0, at(3_605), &calls(3_605));
        assert_eq!((span.length, span.totals.calls), (at(905), 905));
        assert_eq!(span.steps.len(), STEPS + 1);
        assert_eq!(history.span(1, at(3_605), &calls(2 * 2_605)).totals.calls, 2 * 905);
        assert!(history.rows.iter().all(|row| row.len() <= STEPS + 1));
    }

    #[test]
    fn there_is_always_a_step() {
        let history = History::new([None].into_iter());
        let span = history.span(0, Duration::ZERO, &calls(0));
        assert_eq!(span.steps.len(), 1);
        assert!(span.steps[0].0 > Duration::ZERO);
    }

    #[test]
    fn spans_can_be_summed() {
        let history = after(30, 20);
        let spans =
            [(0, 30), (1, 20)].map(|(row, now)| history.span(row, Duration::from_secs(30), &calls(now)));
        let sum = Span::sum(spans.iter()).expect("there are two");
        assert_eq!((sum.totals.calls, sum.steps[29].1.calls), (50, 3));
    }
}
