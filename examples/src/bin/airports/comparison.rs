//! Replays the trace without and with the cache, and limits the time of the slow replay.
//!
//! Latencies are compared at one rate. At full speed the cache takes more requests until the database is as
//! busy as without it, so its misses wait as long, and the p99 says nothing about the cache.

use std::sync::atomic::AtomicU64;
use std::time::Duration;

use crate::calls::{Call, Calls};
use crate::progress::Progress;
use crate::replay::{ReplayError, Report, Schedule, replay};

/// Number of calls in the calibration, which warms up the page cache and estimates the speed without the
/// cache. They are spread over the whole trace, because later pages use larger radii and are slower.
const CALIBRATION: usize = 5_000;

/// How long each paced replay takes at most, in seconds.
const PACED_SECONDS: u32 = 5;

/// Requests a second. The timer ticks each millisecond, and the calls of one tick need a free worker each.
const HIGHEST_RATE: u32 = 4_000;

/// The limits of a comparison.
#[derive(Debug, PartialEq)]
pub(crate) struct Plan {
    /// Maximum number of requests, or `None` for the whole trace.
    pub(crate) requests: Option<usize>,
    /// Time limit for the replay without the cache.
    pub(crate) budget: Duration,
}

/// The results of both replays.
#[derive(Debug, PartialEq)]
pub(crate) struct Comparison {
    /// Number of requests that the cached replay covers. The uncached replay may cover fewer.
    pub(crate) requests: u64,
    pub(crate) budget: Duration,
    pub(crate) uncached: Report,
    pub(crate) cached: Report,
    /// Requests a second in the paced replays.
    pub(crate) rate: u32,
    /// The last requests at that rate, without and with the cache.
    pub(crate) paced: [Report; 2],
}

/// Replays as many requests as fit the budget without the cache, then all of them with the cache. The last
/// ones are kept for the paced replays, so that the cache is warm then, but has not seen them.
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
    let rate = rate(&calibration);
    let fast = requests - (requests / 2).min((rate * PACED_SECONDS) as usize);
    let prefix = prefix(&calibration, fast, plan.budget);
    let paced = Schedule { requests: fast..requests, gap: Some(Duration::from_secs(1) / rate) };
    let (without, with) =
        (|| Progress::new("without cache", prefix as u64), || Progress::new("with cache", fast as u64));
    Ok(Comparison {
        requests: fast as u64,
        budget: plan.budget,
        uncached: replay(calls, Schedule::full_speed(prefix), Some(without()), queries, uncached.clone())
            .await?,
        cached: replay(calls, Schedule::full_speed(fast), Some(with()), queries, cached.clone()).await?,
        rate,
        paced: [
            replay(calls, paced.clone(), None, queries, uncached).await?,
            replay(calls, paced, None, queries, cached).await?,
        ],
    })
}

/// Half of the requests a second that the database can serve alone.
fn rate(calibration: &Report) -> u32 {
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
    use super::*;
    use crate::trace::Trace;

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
        assert_eq!(prefix(&slow, 500, seconds(0)), 500);
        assert_eq!(prefix(&calibration(Duration::ZERO), 914_145, seconds(1)), 914_145);
    }

    #[tokio::test]
    async fn the_uncached_replay_covers_a_prefix_and_the_cached_replays_everything() {
        let calls = Calls::new(Trace { requests: vec![0; 13_000], pages: 1 }, vec!["AAAA".into()]).unwrap();
        let plan = Plan { requests: Some(12_000), budget: Duration::ZERO };
        let call = |_| async { Ok(()) };
        let compared = compare(&calls, &plan, &AtomicU64::new(0), call, call).await.unwrap();
        let [without, with] = compared.paced.map(|report| report.requests);
        assert_eq!((compared.uncached.requests, compared.cached.requests + with), (5_000, 12_000));
        assert!(with > 0 && with == without);
    }
}
