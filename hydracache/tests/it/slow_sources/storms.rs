//! Many short storms from seeds, with panics and stale values too. No outcome is older than an invalidation
//! that had returned, and nobody waits while no load runs.

use std::collections::HashMap;
use std::panic::resume_unwind;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};

use hydracache::{Runtime, cached};
use tokio::time::{sleep, timeout};

use super::{HANGS, millis, simulate};

/// A value and an error both have the version that their load has read.
type Read = Result<u64, u64>;

/// An error without `Clone`.
struct Opaque(u64);

const FORMS: u64 = 8;
const BULK: u64 = FORMS - 1;

/// A waiter that is not the heir of a cancelled load looks again within 500 ms.
const MOST_MILLIS_WITHOUT_LOAD: u64 = 750;

struct Storm {
    version: AtomicU64,
    random: Mutex<fastrand::Rng>,
    /// Each running load and each running call holds a clone.
    loads: Arc<()>,
    calls: Arc<()>,
}

impl Storm {
    fn choose(&self, options: &[u64]) -> u64 {
        options[self.random.lock().unwrap().usize(..options.len())]
    }

    fn below(&self, limit: u64) -> u64 {
        self.random.lock().unwrap().u64(..limit)
    }

    async fn read(&self) -> Read {
        let _running = Arc::clone(&self.loads);
        let version = self.version.load(SeqCst);
        sleep(millis(self.choose(&[0, 20, 20, 300, 300, 1_500, 1_500, 4_000, 9_000, 35_000, 100_000]))).await;
        match self.below(20) {
            // Without the panic hook, which would print hundreds of messages.
            0 => resume_unwind(Box::new(Opaque(version))),
            1..7 => Err(version),
            _ => Ok(version),
        }
    }

    fn waits_without_load(&self) -> bool {
        Arc::strong_count(&self.calls) > 1 && Arc::strong_count(&self.loads) == 1
    }
}

#[cached(skip(storm), tags = ["storm"], ttl = "2s", errors = "1s", adopt = true)]
async fn adopted(storm: Arc<Storm>) -> Read {
    storm.read().await
}

#[cached(skip(storm), tags = ["storm"], ttl = "2s")]
async fn cancelled(storm: &Storm) -> Read {
    storm.read().await
}

#[cached(skip(storm), tags = |_| ["storm"], unless = |_| true, adopt = true)]
async fn unstored(storm: Arc<Storm>) -> Read {
    storm.read().await
}

#[cached(skip(storm), tags = ["storm"], ttl = "2s", hedge = false)]
async fn unhedged(storm: &Storm) -> Read {
    storm.read().await
}

#[cached(skip(storm), tags = ["storm"], ttl = "2s", stale_on_error = "1h")]
async fn opaque(storm: &Storm) -> Result<u64, Opaque> {
    storm.read().await.map_err(Opaque)
}

#[cached(skip(storm), tags = ["storm"], ttl = "2s", stale_on_error = "1h", soft_timeout = "1s", wait_timeout = "10s")]
async fn soft(storm: Arc<Storm>) -> Read {
    storm.read().await
}

#[cached(skip(storm), ttl = "2s", adopt = true)]
async fn nested(storm: Arc<Storm>) -> Read {
    cancelled(&storm).await
}

#[cached(skip(storm), bulk = ids, tags = ["storm"], ttl = "2s", stale_on_error = "1h")]
async fn rows(storm: &Storm, ids: &[u64]) -> Result<HashMap<u64, u64>, u64> {
    let version = storm.read().await?;
    Ok(ids.iter().map(|id| (*id, version)).collect())
}

async fn call(storm: Arc<Storm>, form: u64) -> Read {
    match form {
        0 => adopted(storm).await,
        1 => cancelled(&storm).await,
        2 => unstored(storm).await,
        3 => unhedged(&storm).await,
        4 => opaque(&storm).await.map_err(|Opaque(version)| version),
        5 => soft(storm).await,
        6 => nested(storm).await,
        _ => rows(&storm, &[storm.below(3), 3]).await.map(|rows| rows.into_values().min().unwrap()),
    }
}

/// Calls at a random time within `span` milliseconds.
async fn visit(storm: Arc<Storm>, form: u64, span: u64) {
    sleep(millis(storm.below(span))).await;
    let _calling = Arc::clone(&storm.calls);
    let must_see = storm.version.load(SeqCst);
    let deadline = millis(storm.choose(&[50, 500, 2_000, HANGS, HANGS]));
    if let Ok(Ok(version) | Err(version)) = timeout(deadline, call(storm, form)).await {
        assert!(version >= must_see, "got version {version} after the invalidation of {must_see}");
    }
}

async fn keep_writing(storm: Arc<Storm>, form: u64) {
    let longest_pause = storm.choose(&[500, 5_000, 50_000]);
    loop {
        sleep(millis(1 + storm.below(longest_pause))).await;
        storm.version.fetch_add(1, SeqCst);
        if form == BULK || storm.below(2) == 0 {
            Runtime::current().default_cache().invalidate_tag("storm").fire();
            continue;
        }
        adopted::invalidate().fire();
        cancelled::invalidate().fire();
        unstored::invalidate().fire();
        unhedged::invalidate().fire();
        opaque::invalidate().fire();
        soft::invalidate().fire();
    }
}

async fn run(seed: u64) {
    let random = fastrand::Rng::with_seed(seed).into();
    let storm = Arc::new(Storm { version: 0.into(), random, loads: Arc::default(), calls: Arc::default() });
    let form = seed % FORMS;
    let span = storm.choose(&[10, 3_000, 40_000]);
    tokio::spawn(keep_writing(Arc::clone(&storm), form));
    let callers: Vec<_> = (0..storm.choose(&[3, 12, 40]))
        .map(|_| tokio::spawn(visit(Arc::clone(&storm), form, span)))
        .collect();

    let mut without_load = 0;
    while !callers.iter().all(|caller| caller.is_finished()) {
        sleep(millis(250)).await;
        without_load = if storm.waits_without_load() { without_load + 250 } else { 0 };
        assert!(without_load <= MOST_MILLIS_WITHOUT_LOAD, "seed {seed}: calls wait, but no load runs");
    }
    for caller in callers {
        if let Err(ended) = caller.await {
            assert!(ended.into_panic().is::<Opaque>(), "seed {seed}: a call has got an outdated outcome");
        }
    }
}

#[test]
fn no_storm_loses_a_waiter_or_a_write() {
    for seed in 0..200 {
        simulate(async || run(seed).await);
    }
}
