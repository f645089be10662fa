//! Runs the calls of a trace on concurrent workers and measures the latency of each call.

use std::fmt::{self, Display, Formatter};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use tokio::task::{JoinError, JoinSet};

use crate::calls::{Call, Calls};
use crate::progress::Progress;

/// Number of concurrent callers.
pub(crate) const WORKERS: usize = 16;

/// Number of calls after which a worker reports progress and yields. Cache hits never wait, so without the
/// yield a worker would block its thread for the whole trace.
const BATCH: u64 = 512;

/// The results of one replay.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Report {
    pub(crate) requests: u64,
    pub(crate) elapsed: Duration,
    pub(crate) p50: Duration,
    pub(crate) p99: Duration,
    pub(crate) queries: u64,
}

impl Report {
    /// Requests a second.
    pub(crate) fn throughput(&self) -> u64 {
        let rate = u128::from(self.requests) * 1_000_000_000 / self.elapsed.as_nanos().max(1);
        u64::try_from(rate).unwrap_or(u64::MAX)
    }
}

/// Which calls run, and when.
#[derive(Clone, Debug)]
pub(crate) struct Schedule {
    pub(crate) requests: Range<usize>,
    /// The time from one call to the next. `None`: as fast as the workers can.
    pub(crate) gap: Option<Duration>,
}

impl Schedule {
    pub(crate) fn full_speed(requests: usize) -> Self {
        Self { requests: 0..requests, gap: None }
    }

    /// Waits until a call is due, and returns when its latency begins. The wait for a free worker counts, the
    /// inaccuracy of the timer does not.
    async fn start_of(&self, request: usize, first: Instant) -> Instant {
        let Some(gap) = self.gap else { return Instant::now() };
        let due = first + gap * u32::try_from(request - self.requests.start).unwrap_or(u32::MAX);
        if due <= Instant::now() {
            return due;
        }
        tokio::time::sleep_until(due.into()).await;
        Instant::now()
    }
}

/// Runs the calls of a schedule. `queries` is the counter that `call` increments for each database query.
pub(crate) async fn replay<F, R>(
    calls: &Calls,
    schedule: Schedule,
    progress: Option<Progress>,
    queries: &AtomicU64,
    call: F,
) -> Result<Report, ReplayError>
where
    F: Fn(Call) -> R + Clone + Send + 'static,
    R: Future<Output = Result<(), sqlx::Error>> + Send + 'static,
{
    let progress = Arc::new(progress);
    let next = Arc::new(AtomicUsize::new(schedule.requests.start));
    let queries_before = queries.load(Ordering::Relaxed);
    let begin = Instant::now();
    let mut workers = JoinSet::new();
    for _ in 0..WORKERS {
        let (calls, next, call) = (calls.clone(), Arc::clone(&next), call.clone());
        workers.spawn(work(calls, next, schedule.clone(), begin, Arc::clone(&progress), call));
    }
    let mut latencies = histogram();
    while let Some(worker) = workers.join_next().await {
        // An early return drops the set, which cancels the other workers.
        let measured = worker.map_err(ReplayError::Worker)??;
        latencies.add(&measured).expect("all histograms have the same bounds");
    }
    let elapsed = begin.elapsed();
    if let Some(progress) = progress.as_ref() {
        progress.finish();
    }
    let quantile = |quantile| Duration::from_nanos(latencies.value_at_quantile(quantile));
    Ok(Report {
        requests: latencies.len(),
        elapsed,
        p50: quantile(0.50),
        p99: quantile(0.99),
        queries: queries.load(Ordering::Relaxed) - queries_before,
    })
}

/// Runs one worker, which takes the next call until none is left.
async fn work<F, R>(
    calls: Calls,
    next: Arc<AtomicUsize>,
    schedule: Schedule,
    first: Instant,
    progress: Arc<Option<Progress>>,
    call: F,
) -> Result<Histogram<u64>, ReplayError>
where
    F: Fn(Call) -> R,
    R: Future<Output = Result<(), sqlx::Error>>,
{
    let mut latencies = histogram();
    let mut unreported = 0;
    loop {
        let request = next.fetch_add(1, Ordering::Relaxed);
        let Some(arguments) = calls.get(request).filter(|_| request < schedule.requests.end) else { break };
        let begin = schedule.start_of(request, first).await;
        let result = call(arguments).await;
        let nanoseconds = u64::try_from(begin.elapsed().as_nanos()).unwrap_or(u64::MAX);
        result.map_err(|source| ReplayError::Query { request, source })?;
        latencies.saturating_record(nanoseconds);
        unreported += 1;
        if unreported == BATCH {
            report(progress.as_ref().as_ref(), std::mem::take(&mut unreported));
            tokio::task::yield_now().await;
        }
    }
    report(progress.as_ref().as_ref(), unreported);
    Ok(latencies)
}

fn report(progress: Option<&Progress>, requests: u64) {
    if let Some(progress) = progress {
        progress.step(requests);
    }
}

/// A histogram from 1 ns to 1 minute with three significant digits, so a quantile is at most 0.1 % off.
fn histogram() -> Histogram<u64> {
    Histogram::new_with_bounds(1, 60_000_000_000, 3).expect("the bounds are constants in order")
}

/// The reason why a replay failed.
#[derive(Debug)]
pub(crate) enum ReplayError {
    Query { request: usize, source: sqlx::Error },
    Worker(JoinError),
}

impl Display for ReplayError {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Query { request, source } => write!(formatter, "request {request} of the trace: {source}"),
            Self::Worker(error) => write!(formatter, "a replay worker panicked or was cancelled: {error}"),
        }
    }
}

impl std::error::Error for ReplayError {}

#[cfg(test)]
mod tests;
