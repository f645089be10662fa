//! Prints the results of both replays side by side.

use std::fmt::{self, Display, Formatter};
use std::time::Duration;

use indicatif::HumanCount;

use crate::comparison::Comparison;
use crate::replay::Report;

impl Display for Comparison {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        let Self { uncached, cached, .. } = self;
        row(formatter, "at full speed", "without cache", "with cache")?;
        let mut both =
            |title, cell: fn(&Report) -> String| row(formatter, title, &cell(uncached), &cell(cached));
        both("requests", |report| HumanCount(report.requests).to_string())?;
        both("elapsed", |report| duration(report.elapsed))?;
        both("throughput", |report| format!("{}/s", HumanCount(report.throughput())))?;
        both("hit ratio", hit_ratio)?;
        both("queries run", |report| HumanCount(report.queries).to_string())?;
        let saved = uncached.queries.saturating_sub(cached.queries);
        row(formatter, "queries saved", "", &HumanCount(saved).to_string())?;
        let speedup = uncached.elapsed.div_duration_f64(cached.elapsed);
        row(formatter, "speed-up", "", &format!("{speedup:.1} x"))?;
        writeln!(formatter)?;
        let [without, with] = &self.paced;
        row(formatter, &format!("at {}/s", HumanCount(self.rate.into())), "without cache", "with cache")?;
        let mut both =
            |title, cell: fn(&Report) -> String| row(formatter, title, &cell(without), &cell(with));
        both("requests", |report| HumanCount(report.requests).to_string())?;
        both("p50", |report| duration(report.p50))?;
        both("p99", |report| duration(report.p99))?;
        both("hit ratio", hit_ratio)?;
        if self.replayed < self.planned {
            let replayed = HumanCount(self.replayed as u64);
            let planned = HumanCount(self.planned as u64);
            let budget = self.budget.as_secs();
            write!(
                formatter,
                "\nOnly the first {replayed} of {planned} requests were replayed, because of the time limit of\n\
                 {budget} s without the cache. `--uncached-budget` changes it.\n"
            )?;
        }
        Ok(())
    }
}

fn row(formatter: &mut Formatter<'_>, title: &str, uncached: &str, cached: &str) -> fmt::Result {
    writeln!(formatter, "{title:<14}{uncached:>16}{cached:>16}")
}

/// The share of requests without a query. A miss runs exactly one query.
fn hit_ratio(report: &Report) -> String {
    let hits = u128::from(report.requests.saturating_sub(report.queries));
    let permille = hits * 1_000 / u128::from(report.requests).max(1);
    format!("{}.{} %", permille / 10, permille % 10)
}

/// Formats a duration with three significant digits.
fn duration(duration: Duration) -> String {
    let seconds = duration.as_secs_f64();
    let (value, unit) = match seconds {
        1.0.. => (seconds, "s"),
        1e-3.. => (seconds * 1e3, "ms"),
        1e-6.. => (seconds * 1e6, "µs"),
        _ => return format!("{} ns", duration.as_nanos()),
    };
    let digits = match value {
        100.0.. => 0,
        10.0.. => 1,
        _ => 2,
    };
    format!("{value:.digits$} {unit}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn comparison(planned: usize) -> Comparison {
        let (p50, p99) = (Duration::from_nanos(412_345), Duration::from_micros(1_234));
        let uncached =
            Report { requests: 50_000, elapsed: Duration::from_millis(2_500), p50, p99, queries: 50_000 };
        let elapsed = Duration::from_millis(912);
        let cached = Report { elapsed, p50: Duration::from_nanos(210), queries: 18_688, ..uncached };
        let paced = [(&uncached, 400), (&cached, 100)].map(|(report, queries)| Report {
            requests: 400,
            queries,
            ..*report
        });
        let budget = Duration::from_mins(1);
        Comparison { planned, replayed: 50_000, budget, uncached, cached, rate: 4_000, paced }
    }

    #[test]
    fn a_partial_replay_has_a_note() {
        let expected = "at full speed    without cache      with cache
requests                50,000          50,000
elapsed                 2.50 s          912 ms
throughput            20,000/s        54,824/s
hit ratio                0.0 %          62.6 %
queries run             50,000          18,688
queries saved                           31,312
speed-up                                 2.7 x

at 4,000/s       without cache      with cache
requests                   400             400
p50                     412 µs          210 ns
p99                    1.23 ms         1.23 ms
hit ratio                0.0 %          75.0 %

Only the first 50,000 of 914,145 requests were replayed, because of the time limit of
60 s without the cache. `--uncached-budget` changes it.
";
        assert_eq!(comparison(914_145).to_string(), expected);
    }

    #[test]
    fn a_complete_replay_has_no_note() {
        let text = comparison(50_000).to_string();
        assert!(text.ends_with("75.0 %\n"), "{text}");
    }

    #[test]
    fn durations_have_a_unit() {
        let shown =
            [999, 1_500, 45_678_900, 61_000_000_000].map(|nanos| duration(Duration::from_nanos(nanos)));
        assert_eq!(shown, ["999 ns", "1.50 µs", "45.7 ms", "61.0 s"]);
    }
}
