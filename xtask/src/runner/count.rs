//! Reads the number of passed tests, and their times, from the output of a test runner.

use std::time::Duration;

/// What test runners have reported.
#[derive(Debug, Default)]
pub(crate) struct Results {
    pub(crate) passed: u64,
    /// Each test with its time. Only cargo-nextest reports them.
    pub(crate) times: Vec<(Duration, String)>,
}

impl Results {
    pub(super) fn read(&mut self, line: &str) {
        self.passed += passed_in(line).unwrap_or(0);
        self.times.extend(time_in(line));
    }

    pub(crate) fn and(mut self, other: Self) -> Self {
        self.passed += other.passed;
        self.times.extend(other.times);
        self
    }
}

/// The time and the name in a line such as `PASS [   0.111s] (  57/4512) hydracache::disk a_test`.
fn time_in(line: &str) -> Option<(Duration, String)> {
    let plain = without_colour(line);
    let (outcome, rest) = plain.split_once(" [")?;
    let (seconds, rest) = rest.split_once("s] ").filter(|_| matches!(outcome.trim(), "PASS" | "LEAK"))?;
    let name = rest.split_once(") ").map_or(rest, |(_, name)| name);
    Some((Duration::try_from_secs_f64(seconds.trim().parse().ok()?).ok()?, name.trim().to_owned()))
}

/// The number of passed tests in the last line of cargo-nextest or of one libtest program, or `None` for any
/// other line.
///
/// Lines about failures do not count: after a failure the runner's exit code decides.
fn passed_in(line: &str) -> Option<u64> {
    let plain = without_colour(line);
    let plain = plain.trim();
    if plain.starts_with("Summary [") {
        let (_, results) = plain.split_once(" run: ")?;
        number_before(results, " passed")
    } else {
        number_before(plain.strip_prefix("test result: ok. ")?, " passed;")
    }
}

fn number_before(text: &str, marker: &str) -> Option<u64> {
    text.split_once(marker)?.0.parse().ok()
}

/// Removes terminal colours: each escape sequence ends with the letter `m`.
fn without_colour(line: &str) -> String {
    let mut parts = line.split('\u{1b}');
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        plain.push_str(part.split_once('m').map_or("", |(_, text)| text));
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_lines_of_both_runners_are_read() {
        for (line, passed) in [
            ("     Summary [   1.234s] 20 tests run: 20 passed, 1 skipped", 20),
            ("     Summary [   0.010s] 1 test run: 1 passed, 0 skipped", 1),
            ("     Summary [   0.300s] 7 tests run: 7 passed (1 slow, 2 flaky), 0 skipped", 7),
            (
                "test result: ok. 5 passed; 0 failed; 1 ignored; 0 measured; 0 filtered out; finished in 0.01s",
                5,
            ),
        ] {
            assert_eq!(passed_in(line), Some(passed), "{line}");
        }
    }

    #[test]
    fn only_a_test_that_has_ended_has_a_time() {
        let time = Some((Duration::from_millis(61_500), "hydracache::disk race::a".to_owned()));
        assert_eq!(time_in("        PASS [  61.500s] (  57/4512) hydracache::disk race::a\n"), time);
        assert_eq!(time_in("        PASS [  61.500s] hydracache::disk race::a"), time);
        assert_eq!(time_in("        SLOW [> 60.000s] (─────────) hydracache::disk race::a"), None);
        assert_eq!(time_in("     Summary [   1.234s] 20 tests run: 20 passed"), None);
    }

    #[test]
    fn colours_change_nothing() {
        let nextest = "\u{1b}[32;1m     Summary\u{1b}[0m [   1.0s] \u{1b}[1m3\u{1b}[0m tests run: \u{1b}[1m3\u{1b}[0m \
                       \u{1b}[32;1mpassed\u{1b}[0m, \u{1b}[1m0\u{1b}[0m skipped";
        assert_eq!(passed_in(nextest), Some(3));
        assert_eq!(passed_in("test result: \u{1b}[32mok\u{1b}[m. 4 passed; 0 failed;"), Some(4));
    }

    #[test]
    fn other_lines_count_nothing() {
        for line in [
            "running 5 tests",
            "test it::hits ... ok",
            "test result: FAILED. 4 passed; 1 failed;",
            "Summary",
            "",
        ] {
            assert_eq!(passed_in(line), None, "{line}");
        }
    }
}
