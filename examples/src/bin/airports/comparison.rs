//! Replays the same requests without and with the cache.
//!
//! Latencies are compared at one rate. At full speed the cache takes more requests until the database is as
//! busy as without it, so its misses wait as long, and the p99 says nothing about the cache.

use std::sync::atomic::AtomicU64;
use std::time::Duration;

use crate::calls::{Call, Calls};
use crate::progress::Progress;
use crate::replay::{ReplayError, Report, Schedule, replay};

/// Number of calls in the calibration, which warms up the page cache and estimates the speed without the
/// cache. They are spread over all requests, because some regions have more airports than others.
const CALIBRATION: usize = 5_000;

/// How long each paced replay takes at most, in seconds.
const PACED_SECONDS: u32 = 5;

/// Requests a second. The timer ticks each millisecond, and the calls of one tick need a free worker each.
const HIGHEST_RATE: u32 = 4_000;

/// With more requests at once, the latency is mostly their wait for each other.
const MOST_RUNNING: f64 = 2.0;

/// The limits of a comparison.
#[derive(Debug, PartialEq)]
pub(crate) struct Plan {
    /// Maximum number of requests, or `None` for the whole trace.
    pub(crate) requests: Option<usize>,
    /// Time limit for the replay without the cache. The replay with the cache gets the same requests.
    pub(crate) budget: Duration,
}

/// The results of both replays.
#[derive(Debug, PartialEq)]
pub(crate) struct Comparison {
    /// Number of requests that each replay at full speed would cover without the budget.
    pub(crate) planned: usize,
    /// Number of requests that each of them has covered.
    pub(crate) replayed: usize,
    pub(crate) budget: Duration,
    pub(crate) uncached: Report,
    pub(crate) cached: Report,
    /// Requests a second in the paced replays.
    pub(crate) rate: u32,
    /// The next requests at that rate, without and with the cache.
    pub(crate) paced: [Report; 2],
}

/// Replays as many requests as fit the budget without the cache, then the same ones with the cache. The
/// paced replays get the requests after those, so that the cache is warm then, but has not seen them.
pub(crate) async fn compare<F, G, A, B>(
    calls: &Calls,
    plan: &Plan,
    queries: &AtomicU64,
    uncached: F,
    cached: G,
) -> Result<Comparison, ReplayError>
where
    F: Fn(Call) -> A + Clone + Send + 'static,
    A: Future<Output = Result<(), sqlx::Error>> + Send + 'static,
    G: Fn(Call) -> B + Clone + Send + 'static,
    B: Future<Output = Result<(), sqlx::Error>> + Send + 'static,
{
    let requests = plan.requests.map_or(calls.len(), |cap| cap.min(calls.len()));
    let sample = calls.sample(requests, CALIBRATION);
    let calibration =
        replay(&sample, Schedule::full_speed(sample.len()), None, queries, uncached.clone()).await?;
    let planned = requests - (requests / 2).min((HIGHEST_RATE * PACED_SECONDS) as usize);
    let replayed = prefix(&calibration, planned, plan.budget);
    let schedule = Schedule::full_speed(replayed);
    let progress = |name| Some(Progress::new(name, replayed as u64));
    let without =
        replay(calls, schedule.clone(), progress("without cache"), queries, uncached.clone()).await?;
    let with = replay(calls, schedule, progress("with cache"), queries, cached.clone()).await?;
    let paced = |rate| Schedule {
        requests: replayed..requests.min(replayed + (rate * PACED_SECONDS) as usize),
        gap: Some(Duration::from_secs(1) / rate),
    };
    let try_rate = |rate| replay(calls, paced(rate), None, queries, uncached.clone());
    let (rate, paced_without) = bearable_rate(first_rate(&calibration), try_rate).await?;
    Ok(Comparison {
        planned,
        replayed,
        budget: plan.budget,
        uncached: without,
        cached: with,
        rate,
        paced: [paced_without, replay(calls, paced(rate), None, queries, cached).await?],
    })
}

/// Halves the rate until requests no longer queue up. Returns that rate with its report.
async fn bearable_rate<R>(first: u32, try_rate: impl Fn(u32) -> R) -> Result<(u32, Report), ReplayError>
where
    R: Future<Output = Result<Report, ReplayError>>,
{
    let mut rate = first;
    loop {
        let report = try_rate(rate).await?;
        // By Little's law, this many requests run at once.
        let running = report.p50.as_secs_f64() * f64::from(rate);
        if running <= MOST_RUNNING || rate <= (first / 16).max(1) {
            return Ok((rate, report));
        }
        rate /= 2;
    }
}

/// Half of the requests a second that the database can serve alone.
fn first_rate(calibration: &Report) -> u32 {
    u32::try_from(calibration.throughput() / 2).unwrap_or(u32::MAX).clamp(1, HIGHEST_RATE)
}

/// The number of requests that fit the budget at the calibrated speed, rounded down to two significant
/// digits.
fn prefix(calibration: &Report, requests: usize, budget: Duration) -> usize {
    let fitting =
        budget.as_nanos() * u128::from(calibration.requests) / calibration.elapsed.as_nanos().max(1);
    let fitting = usize::try_from(fitting).unwrap_or(usize::MAX);
    if fitting >= requests {
        return requests;
    }
    let round = 10_usize.pow(fitting.checked_ilog10().unwrap_or(0).saturating_sub(1));
    // Replay at least as many calls as the calibration: they are always affordable, and fewer give no useful
    // result.
    (fitting / round * round).max(CALIBRATION).min(requests)
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use traces::Trace;

    use super::*;

    fn calibration(elapsed: Duration) -> Report {
        Report { requests: 2_000, elapsed, p50: elapsed, p99: elapsed, queries: 2_000 }
    }

    #[test]
    fn the_prefix_is_rounded_and_fits_the_budget() {
        let seconds = Duration::from_secs;
        let slow = calibration(Duration::from_millis(97));
        assert_eq!(prefix(&slow, 914_145, seconds(60)), 914_145);
        assert_eq!(prefix(&slow, 914_145, seconds(10)), 200_000);
        assert_eq!(prefix(&slow, 914_145, seconds(3)), 61_000);
        assert_eq!(prefix(&slow, 914_145, seconds(0)), 5_000);
        assert_eq!(prefix(&slow, 914_145, Duration::MAX), 914_145);
        assert_eq!(prefix(&slow, 500, seconds(0)), 500);
        assert_eq!(prefix(&calibration(Duration::ZERO), 914_145, seconds(1)), 914_145);
    }

    #[tokio::test]
    async fn the_rate_is_halved_until_the_database_can_bear_it() {
        for (capacity, expected) in [(5_000, 4_000), (1_500, 1_000), (0, 250)] {
            let p50 = |rate| Duration::from_micros(if rate <= capacity { 300 } else { 86_000 });
            let try_rate = |rate| std::future::ready(Ok(calibration(p50(rate))));
            assert_eq!(bearable_rate(4_000, try_rate).await.unwrap().0, expected);
        }
    }

    #[tokio::test]
    async fn both_sides_get_the_same_requests_also_if_the_budget_cuts_them() {
        let trace = Trace { requests: (0..13_000).collect(), pages: 13_000 };
        let calls = Calls::new(trace, (0..2_000).map(|code| format!("{code:04}")).collect()).unwrap();
        let plan = Plan { requests: Some(10_200), budget: Duration::ZERO };
        let seen = [(); 2].map(|()| Arc::new(Mutex::new(Vec::new())));
        let [uncached, cached] = seen.clone().map(|seen| {
            move |call: Call| {
                seen.lock().unwrap().push((call.icao, call.radius_km));
                std::future::ready(Ok(()))
            }
        });
        let compared = compare(&calls, &plan, &AtomicU64::new(0), uncached, cached).await.unwrap();
        assert_eq!((compared.planned, compared.replayed), (5_100, 5_000));
        assert_eq!((compared.uncached.requests, compared.cached.requests), (5_000, 5_000));
        let [without, with] = seen.map(|seen| seen.lock().unwrap().clone());
        let calibrated = calls.sample(10_200, CALIBRATION).len();
        assert_eq!(without[calibrated..][..5_000], with[..5_000]);
        let [without, with] = compared.paced.map(|report| report.requests);
        assert!(with > 0 && with == without);
    }
}
