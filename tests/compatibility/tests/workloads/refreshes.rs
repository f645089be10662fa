//! Values that are renewed in the background. Each workload counts both sides: what the callers get, and what
//! the source must bear.

use std::time::Duration;

use fastrand::Rng;
use futures_util::future::join_all;
use hydracache::{Runtime, cached};
use tokio::time::sleep;

use crate::meter::{Figures, problems};
use crate::simulation::{Callers, Reading, Source, simulate};

#[cached(skip(source), ttl = "1m", stale_while_revalidate = "1h")]
async fn price(source: &Source, id: u64) -> Result<Duration, String> {
    source.query(id).await
}

#[cached(skip(source), ttl = "1m", refresh_ahead = "20s")]
async fn panel(source: &Source, id: u64) -> Result<Duration, String> {
    source.query(id).await
}

#[cached(skip(source), ttl = "10s", stale_while_revalidate = "1h")]
async fn status(source: &Source, host: u64) -> Result<Duration, String> {
    source.query(host).await
}

#[cached(skip(source), ttl = "1m", stale_on_error = "1h", soft_timeout = "10ms", adopt = "clone")]
async fn row(source: &Source, id: u64) -> Result<Duration, String> {
    source.query(id).await
}

/// A source whose first keys are cached.
async fn warm(query_millis: u64, keys: u64, read: impl AsyncFn(&Source, u64) -> Reading) -> Source {
    let source = Source::with_query_time(query_millis);
    for key in 0..keys {
        read(&source, key).await.unwrap();
    }
    source
}

/// Reads all keys in a loop after each pause.
async fn poll(
    source: &Source,
    keys: u64,
    pauses: &[Duration],
    read: impl AsyncFn(&Source, u64) -> Reading,
) -> Figures {
    let callers = Callers::default();
    for &pause in pauses {
        sleep(pause).await;
        for key in 0..keys {
            callers.watch(source, read(source, key)).await;
        }
    }
    callers.figures(source)
}

fn with_problems(mut figures: Figures) -> Figures {
    figures.push(problems([&Runtime::current()]));
    figures
}

/// A page is viewed every two minutes for an hour.
pub(crate) fn page() -> Figures {
    simulate(async {
        let source = warm(5, 50, price).await;
        with_problems(poll(&source, 50, &[Duration::from_mins(2); 30], price).await)
    })
}

/// 50 panels are polled every ten seconds for 20 minutes.
pub(crate) fn dashboard() -> Figures {
    simulate(async {
        let source = warm(5, 50, panel).await;
        with_problems(poll(&source, 50, &[Duration::from_secs(10); 120], panel).await)
    })
}

/// Without a cache, this loop has one query at a time.
pub(crate) fn export() -> Figures {
    simulate(async {
        let source = warm(50, 1_000, price).await;
        poll(&source, 1_000, &[Duration::from_mins(5); 3], price).await
    })
}

/// Keeping all keys fresh would take about seven queries at a time.
pub(crate) fn hot_keys() -> Figures {
    simulate(async {
        let (source, mut random) = (warm(0, 1_000, status).await, Rng::with_seed(1));
        source.change(|health| health.query_time = Duration::from_millis(100));
        let callers = Callers::default();
        for _ in 0..18_000 {
            sleep(Duration::from_millis(5)).await;
            callers.watch(&source, status(&source, random.u64(..1_000))).await;
        }
        callers.figures(&source)
    })
}

/// Some of 50 hosts are dead for six minutes. The oldest answer is that of a healthy host. Two minutes after
/// the outage, all hosts count again.
pub(crate) fn hosts(dead: u64, failure_time: Duration) -> Figures {
    simulate(async {
        let (source, mut random) = (warm(20, 50, status).await, Rng::with_seed(1));
        let mut read_for = async |minutes: u64, dead: u64| {
            source.change(|health| (health.dead_keys, health.failure_time) = (dead, failure_time));
            let (of_healthy, of_dead) = (Callers::default(), Callers::default());
            for _ in 0..minutes * 600 {
                sleep(Duration::from_millis(100)).await;
                let host = random.u64(..50);
                if host < dead { &of_dead } else { &of_healthy }.watch(&source, status(&source, host)).await;
            }
            of_healthy
        };
        let during = read_for(6, dead).await;
        let mut figures = match dead {
            0 => return with_problems(during.figures(&source)),
            50 => vec![source.meter.loads(), source.most_loads()],
            _ => during.figures(&source),
        };
        read_for(2, 0).await;
        figures.push(("oldest answer afterwards, s", read_for(1, 0).await.oldest_seconds()));
        figures
    })
}

/// One loop reads 600 expired keys, while a query takes four seconds.
pub(crate) fn loop_over_a_slow_source() -> Figures {
    simulate(async {
        let source = warm(1, 600, row).await;
        source.change(|health| health.query_time = Duration::from_secs(4));
        poll(&source, 600, &[Duration::from_mins(2)], row).await
    })
}

/// One loop reads 2,000 expired keys, of which each tenth takes four seconds.
pub(crate) fn loop_over_some_slow_keys() -> Figures {
    simulate(async {
        let source = warm(2, 2_000, row).await;
        let read = async |source: &Source, id| {
            let millis = if id % 10 == 0 { 4_000 } else { 2 };
            source.change(|health| health.query_time = Duration::from_millis(millis));
            row(source, id).await
        };
        poll(&source, 2_000, &[Duration::from_mins(2)], read).await
    })
}

/// Each caller reads another expired key, and the source answers within the soft timeout.
pub(crate) fn callers_of_a_healthy_source() -> Figures {
    simulate(async {
        let (source, callers) = (warm(5, 100, row).await, Callers::default());
        for _ in 0..5 {
            sleep(Duration::from_mins(2)).await;
            join_all((0..100).map(|id| callers.watch(&source, row(&source, id)))).await;
        }
        with_problems(callers.figures(&source))
    })
}
