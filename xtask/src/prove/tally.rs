//! The counts of a race, from the lines `N reads, N stale` that its tests print.

use std::time::Duration;

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Tally {
    pub(super) runs: u64,
    pub(super) failures: u64,
    pub(super) reads: u64,
    pub(super) stale: u64,
    pub(super) took: Duration,
    /// These two are from the race with a silent node.
    pub(super) longest_healthy_read_ms: u64,
    pub(super) most_loads: u64,
}

impl Tally {
    /// A run without reads has failed: its tests were renamed or skipped.
    pub(super) fn of_run(output: &str, is_success: bool, took: Duration) -> Self {
        let all = output.lines().filter_map(counts);
        let (reads, stale) = all.fold((0, 0), |sum, (reads, stale)| (sum.0 + reads, sum.1 + stale));
        Self {
            runs: 1,
            failures: u64::from(!is_success || reads == 0 || stale > 0),
            reads,
            stale,
            took,
            longest_healthy_read_ms: highest(output, "longest healthy read in ms: "),
            most_loads: highest(output, "most loads at once: "),
        }
    }

    pub(super) fn add(&mut self, more: Self) {
        self.runs += more.runs;
        self.failures += more.failures;
        self.reads += more.reads;
        self.stale += more.stale;
        self.took += more.took;
        self.longest_healthy_read_ms = self.longest_healthy_read_ms.max(more.longest_healthy_read_ms);
        self.most_loads = self.most_loads.max(more.most_loads);
    }

    pub(super) fn has_passed(&self) -> bool {
        self.failures == 0
    }
}

/// The highest of the numbers that follow `label`.
fn highest(output: &str, label: &str) -> u64 {
    let number = |after: &str| after.split(|one: char| !one.is_ascii_digit()).next()?.parse().ok();
    output.split(label).skip(1).filter_map(number).max().unwrap_or(0)
}

/// The test harness may have begun the line with text of its own.
fn counts(line: &str) -> Option<(u64, u64)> {
    let (before, after) = line.split_once(" reads, ")?;
    let reads = before.rsplit(|one: char| !one.is_ascii_digit()).next()?;
    Some((reads.parse().ok()?, after.split_once(" stale")?.0.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_counts_of_all_tests_are_added() {
        let output = "running 2 tests\n70 reads, 0 stale: 9 hits\ntest a ... ok5 reads, 2 stale\nok";
        let tally = Tally::of_run(output, false, Duration::ZERO);
        assert_eq!((tally.reads, tally.stale), (75, 2));
    }

    #[test]
    fn the_worst_figures_of_an_incident_are_kept() {
        let output =
            "longest healthy read in ms: 900; most loads at once: 12\nlongest healthy read in ms: 1003;";
        let mut tally = Tally::of_run(output, true, Duration::ZERO);
        tally.add(tally);
        assert_eq!((tally.longest_healthy_read_ms, tally.most_loads), (1_003, 12));
    }

    #[test]
    fn only_a_success_with_reads_and_without_stale_ones_passes() {
        let passes = |output, is_success| Tally::of_run(output, is_success, Duration::ZERO).has_passed();
        assert!(passes("5 reads, 0 stale", true));
        assert!(!passes("5 reads, 0 stale", false));
        assert!(!passes("5 reads, 1 stale", true));
        assert!(!passes("running 0 tests", true));
    }
}
