//! Prints the results of both replays side by side.

use std::fmt::{self, Display, Formatter};
use std::time::Duration;

use crate::comparison::Comparison;
use crate::replay::Report;

impl Display for Comparison {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        let Self { uncached, cached, .. } = self;
        row(formatter, "at full speed", "without cache", "with cache")?;
        let mut both =
            |title, cell: fn(&Report) -> String| row(formatter, title, &cell(uncached), &cell(cached));
        both("requests", |report| thousands(report.requests.into()))?;
        both("elapsed", |report| duration(report.elapsed))?;
        both("throughput", |report| format!("{}/s", thousands(report.throughput())))?;
        both("hit ratio", hit_ratio)?;
        both("queries run", |report| thousands(report.queries.into()))?;
        row(formatter, "queries saved", "", &thousands(self.queries_saved()))?;
        writeln!(formatter)?;
        let [without, with] = &self.paced;
        row(formatter, &format!("at {}/s", thousands(self.rate.into())), "without cache", "with cache")?;
        let mut both =
            |title, cell: fn(&Report) -> String| row(formatter, title, &cell(without), &cell(with));
        both("requests", |report| thousands(report.requests.into()))?;
        both("p50", |report| duration(report.p50))?;
        both("p99", |report| duration(report.p99))?;
        both("hit ratio", hit_ratio)?;
        if uncached.requests < self.requests {
            let (played, all) = (thousands(uncached.requests.into()), thousands(self.requests.into()));
            let budget = self.budget.as_secs();
            write!(
                formatter,
                "\nWithout the cache, only the first {played} of {all} requests were replayed, because of the time\n\
                 limit of {budget} s. With the cache, all of them were replayed.\n"
            )?;
        }
        Ok(())
    }
}

impl Comparison {
    /// The estimated number of queries that the cache saved: the uncached queries per request, times the
    /// cached requests, minus the queries that the cached replay ran.
    fn queries_saved(&self) -> u128 {
        let Self { uncached, cached, .. } = self;
        let without =
            u128::from(uncached.queries) * u128::from(cached.requests) / u128::from(uncached.requests).max(1);
        without.saturating_sub(cached.queries.into())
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

/// Groups digits by three: 914145 becomes 914,145.
pub(crate) fn thousands(number: u128) -> String {
    let digits = number.to_string();
    let mut grouped = String::with_capacity(digits.len() + digits.len() / 3);
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            grouped.push(',');
        }
        grouped.push(digit);
    }
    grouped
}

#[cfg(test)]
mod tests {
    use super::*;

    fn comparison(uncached_requests: u64) -> Comparison {
        let (p50, p99) = (Duration::from_nanos(412_345), Duration::from_micros(1_234));
        let uncached = Report {
            requests: uncached_requests,
            elapsed: Duration::from_millis(2_500),
            p50,
            p99,
            queries: uncached_requests,
        };
        let elapsed = Duration::from_millis(912);
        let cached =
            Report { requests: 914_145, elapsed, p50: Duration::from_nanos(210), p99, queries: 186_880 };
        let paced = [(&uncached, 400), (&cached, 100)].map(|(report, queries)| Report {
            requests: 400,
            queries,
            ..*report
        });
        Comparison { requests: 914_145, budget: Duration::from_mins(1), uncached, cached, rate: 4_000, paced }
    }

    #[test]
    fn a_partial_replay_has_a_note() {
        let expected = "at full speed    without cache      with cache
requests                50,000         914,145
elapsed                 2.50 s          912 ms
throughput            20,000/s     1,002,351/s
hit ratio                0.0 %          79.5 %
queries run             50,000         186,880
queries saved                          727,265

at 4,000/s       without cache      with cache
requests                   400             400
p50                     412 µs          210 ns
p99                    1.23 ms         1.23 ms
hit ratio                0.0 %          75.0 %

Without the cache, only the first 50,000 of 914,145 requests were replayed, because of the time
limit of 60 s. With the cache, all of them were replayed.
";
        assert_eq!(comparison(50_000).to_string(), expected);
    }

    #[test]
    fn a_complete_replay_has_no_note() {
        let text = comparison(914_145).to_string();
        assert!(text.ends_with("75.0 %\n"), "{text}");
    }

    #[test]
    fn numbers_are_grouped_and_durations_have_a_unit() {
        assert_eq!([0, 999, 1_000, 1_234_567].map(thousands), ["0", "999", "1,000", "1,234,567"]);
        let shown =
            [999, 1_500, 45_678_900, 61_000_000_000].map(|nanos| duration(Duration::from_nanos(nanos)));
        assert_eq!(shown, ["999 ns", "1.50 µs", "45.7 ms", "61.0 s"]);
    }
}
