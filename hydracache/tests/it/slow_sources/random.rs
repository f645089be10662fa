//! Loads of random length, failures, cancellations and invalidations: each call ends, and none gets a version
//! from before an invalidation that had returned.

use std::collections::HashMap;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join_all;
use hydracache::{Runtime, cached};
use tokio::time::{sleep, timeout};

use super::{HANGS, seconds, simulate};

/// A value and an error both have the version that their load has read.
type Read = Result<u64, u64>;

struct Table {
    version: AtomicU64,
    random: Mutex<fastrand::Rng>,
}

impl Table {
    fn choose<T: Copy>(&self, options: &[T]) -> T {
        options[self.random.lock().unwrap().usize(..options.len())]
    }

    async fn read(&self) -> Read {
        let version = self.version.load(SeqCst);
        sleep(seconds(self.choose(&[0, 5, 31, 45, 70, 200]))).await;
        self.choose(&[Ok(version), Ok(version), Ok(version), Err(version)])
    }
}

#[cached(skip(table), tags = ["random"])]
async fn plain(table: Arc<Table>, id: u64) -> Read {
    table.read().await
}

#[cached(skip(table), tags = ["random"], hedge = false, errors = "5s")]
async fn unhedged(table: Arc<Table>, id: u64) -> Read {
    table.read().await
}

#[cached(skip(table), tags = |_| ["random"], unless = |_| true)]
async fn unstored(table: Arc<Table>, id: u64) -> Read {
    table.read().await
}

#[cached(skip(table))]
async fn nested(table: Arc<Table>, id: u64) -> Read {
    plain(table, id).await
}

#[cached(skip(table), tags = ["random"], bulk = ids)]
async fn many(table: Arc<Table>, ids: Vec<u64>) -> Result<HashMap<u64, u64>, u64> {
    let version = table.read().await?;
    Ok(ids.into_iter().map(|id| (id, version)).collect())
}

async fn call(table: Arc<Table>, id: u64) {
    let must_see = table.version.load(SeqCst);
    let read = match table.choose(&[0, 0, 1, 1, 2, 2, 3, 3, 4, 4, 5]) {
        0 => plain(table, id).await,
        1 => unhedged(table, id).await,
        2 => unstored(table, id).await,
        3 => nested(table, id).await,
        4 => many(table, vec![id, id + 1]).await.map(|all| all.into_values().min().unwrap()),
        _ if id.is_multiple_of(8) => plain::refresh(table, id).await,
        _ => plain(table, id).await,
    };
    let (Ok(version) | Err(version)) = read;
    assert!(version >= must_see, "got version {version} after the invalidation of {must_see}");
}

fn write(table: &Table, id: u64) {
    table.version.fetch_add(1, SeqCst);
    if table.choose(&[true, false]) {
        return Runtime::current().default_cache().invalidate_tag("random").fire();
    }
    for id in id..id + 4 {
        plain::invalidate(id).fire();
        unhedged::invalidate(id).fire();
        unstored::invalidate(id).fire();
        many::invalidate(&id).fire();
    }
}

#[test]
fn each_call_ends_with_a_recent_version() {
    simulate(async || {
        let table = Arc::new(Table { version: 0.into(), random: fastrand::Rng::with_seed(15).into() });
        let mut calls = Vec::new();
        for step in 0..3_000_u64 {
            sleep(Duration::from_millis(table.choose(&[1, 100, 300, 400]))).await;
            // A new key starts cold, which is when most calls wait.
            let id = step / 500 * 2;
            if step % 97 == 0 {
                write(&table, id);
            }
            let patience = seconds(table.choose(&[31, 65, HANGS, HANGS]));
            calls.push(tokio::spawn(timeout(patience, call(table.clone(), id))));
        }
        let ended = timeout(seconds(1_000), join_all(calls)).await.expect("no call waits for ever");
        assert!(ended.iter().all(Result::is_ok));
        assert!(unstored::stats().wait_timeouts > 0, "some calls have taken turns");
    });
}
