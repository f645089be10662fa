//! What happens in one cell. The weather begins at once, when all values are cached.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use hydracache::testing::TokioClock;
use hydracache::{HydraCache, Runtime};
use tokio::time::{Instant, sleep, timeout};

use super::cell::{Caching, Cell, Weather};
use super::service::{Query, Service, TEAMS};

/// How long the calls go on after the weather.
pub(crate) const AFTERWARDS: Duration = Duration::from_secs(25);

const SECOND: Duration = Duration::from_secs(1);
const PATIENCE: Duration = SECOND;
const TENANTS: usize = 7;

#[derive(Debug)]
pub(crate) struct Outcome {
    pub(crate) calls: usize,
    pub(crate) failed: usize,
    /// Answers that lack a commit from before their call.
    pub(crate) stale: usize,
    pub(crate) queries: u64,
    /// The time from the end of the weather to the end of the last second that was not normal. In a normal
    /// second no call fails, and calls take less time on average than without a cache.
    pub(crate) normal_after: Duration,
}

struct Read {
    waited: Duration,
    /// `None` if the caller has given up.
    is_stale: Option<bool>,
}

pub(crate) fn simulate(cell: Cell) -> Outcome {
    let mut tokio = tokio::runtime::Builder::new_current_thread();
    let tokio = tokio.enable_time().start_paused(true).build().expect("it needs no resource");
    tokio.block_on(async {
        let cache = HydraCache::local().clock(TokioClock::new()).build();
        let _scope =
            Runtime::builder().cache(cache.clone()).build().expect("the functions are valid").enter();
        let service = Arc::new(Service::new(cell));
        if cell.caching != Caching::NoCache {
            for key in 0..keys(cell) {
                read(cell, Arc::clone(&service), key).await;
            }
        }
        service.database.queries.store(0, SeqCst);
        tokio::spawn(sweep(cache));
        tokio::spawn(write(Arc::clone(&service), SECOND / 2, Duration::MAX));
        tokio::spawn(bad_weather(cell.weather, Arc::clone(&service)));
        let reads = traffic(cell, &service).await;
        Outcome {
            calls: reads.len(),
            failed: reads.iter().filter(|read| read.is_stale.is_none()).count(),
            stale: reads.iter().filter(|read| read.is_stale == Some(true)).count(),
            queries: service.database.queries.load(SeqCst),
            normal_after: end_of_trouble(cell, &reads).saturating_sub(cell.weather.lasts()),
        }
    })
}

fn keys(cell: Cell) -> usize {
    if cell.reads_pages() { TENANTS } else { TEAMS }
}

/// The thread of the sweeper follows the real time. A sweep ends the pause after a cancelled write.
async fn sweep(cache: HydraCache) {
    loop {
        sleep(SECOND / 5).await;
        cache.sweep();
    }
}

async fn bad_weather(weather: Weather, service: Arc<Service>) {
    match weather {
        Weather::SlowWrite => service.move_user(0, SECOND).await,
        Weather::CancelledWrite => _ = timeout(SECOND / 200, service.move_user(0, Duration::ZERO)).await,
        Weather::Stream | Weather::NestedPage => write(service, SECOND / 20, weather.lasts()).await,
    }
}

/// Starts a write after each `pause`.
async fn write(service: Arc<Service>, pause: Duration, lasts: Duration) {
    let mut random = fastrand::Rng::with_seed(pause.subsec_millis().into());
    let began = Instant::now();
    while began.elapsed() < lasts {
        let service = Arc::clone(&service);
        let to = random.usize(..TEAMS);
        tokio::spawn(async move { service.move_user(to, Duration::ZERO).await });
        sleep(pause).await;
    }
}

/// The reads in the order of their start.
async fn traffic(cell: Cell, service: &Arc<Service>) -> Vec<Read> {
    let mut random = fastrand::Rng::with_seed(1);
    let mut callers = Vec::new();
    let began = Instant::now();
    while began.elapsed() < cell.weather.lasts() + AFTERWARDS {
        callers.push(tokio::spawn(read(cell, Arc::clone(service), random.usize(..keys(cell)))));
        sleep(cell.between_reads()).await;
    }
    let mut reads = Vec::new();
    for caller in callers {
        reads.push(caller.await.expect("a read does not panic"));
    }
    reads
}

async fn read(cell: Cell, service: Arc<Service>, key: usize) -> Read {
    let called = Instant::now();
    let committed =
        service.database.commits(if cell.reads_pages() { Query::Figure(0) } else { Query::Members(key) });
    let call =
        async { if cell.reads_pages() { service.page(key).await } else { service.members(key).await } };
    let is_stale = timeout(PATIENCE, Box::pin(call)).await.ok().map(|seen| seen < committed);
    Read { waited: called.elapsed(), is_stale }
}

fn end_of_trouble(cell: Cell, reads: &[Read]) -> Duration {
    let per_second =
        u32::try_from(SECOND.as_millis() / cell.between_reads().as_millis()).expect("it is small");
    let is_normal = |second: &[Read]| {
        let mean_wait = second.iter().map(|read| read.waited).sum::<Duration>() / per_second;
        mean_wait < cell.uncached_time() && second.iter().all(|read| read.is_stale.is_some())
    };
    let last = reads.chunks(per_second as usize).rposition(|second| !is_normal(second));
    last.map_or(Duration::ZERO, |second| Duration::from_secs(second as u64 + 1))
}
