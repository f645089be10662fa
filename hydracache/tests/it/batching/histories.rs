//! Seeded random histories of callers with deadlines, held locks and bad keys, beside writes.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use futures_util::future::join_all;
use hydracache::cached;
use tokio::sync::Semaphore;

use super::timeouts::with_settings;
use super::{BAD, Failed};

const IDS: u64 = 12;

/// A query with this key needs the lock. Its own callers never hold that.
const LOCKED: u64 = 0;

struct Table {
    version: AtomicU64,
    lock: Semaphore,
}

async fn pause(turns: u64) {
    for _ in 0..turns {
        tokio::task::yield_now().await;
    }
}

async fn query(table: &Table, ids: &[u64]) -> Result<HashMap<u64, (u64, u64)>, Failed> {
    let version = table.version.load(SeqCst);
    if ids.contains(&LOCKED) {
        drop(table.lock.acquire().await);
    }
    pause(ids[0] % 7).await;
    if ids.contains(&BAD) { Err(Failed) } else { Ok(ids.iter().map(|id| (*id, (*id, version))).collect()) }
}

#[cached(name = "batching.moves", bulk = ids, batch, skip(table), tags = ["batching.table"])]
async fn moves(table: Arc<Table>, ids: &[u64]) -> Result<HashMap<u64, (u64, u64)>, Failed> {
    query(&table, ids).await
}

#[cached(name = "batching.borrows", bulk = ids, batch = 6, skip(table), tags = ["batching.table"])]
async fn borrows(table: &Table, ids: &[u64]) -> Result<HashMap<u64, (u64, u64)>, Failed> {
    query(table, ids).await
}

/// Each caller gets what it would get alone, and nothing from before a write that had returned.
async fn step(table: &Arc<Table>, mut random: fastrand::Rng) {
    pause(random.u64(..6)).await;
    let (kind, id) = (random.u8(..10), random.u64(..IDS));
    if kind == 0 {
        table.version.fetch_add(1, SeqCst);
        return hydracache::Runtime::current()
            .default_cache()
            .invalidate_tag("batching.table")
            .await
            .unwrap();
    }
    let id = if kind == 1 { BAD } else { id };
    let _held = if kind == 2 && id != LOCKED { Some(table.lock.acquire().await) } else { None };
    let (oldest, does_move) = (table.version.load(SeqCst), random.bool());
    let call = async {
        if does_move { moves::one(Arc::clone(table), id).await } else { borrows::one(table, id).await }
    };
    tokio::select! {
        biased;
        row = call => match row {
            Ok(row) => assert!(row.is_some_and(|row| row.0 == id && row.1 >= oldest), "{row:?} for {id} after {oldest}"),
            Err(Failed) => assert_eq!(id, BAD),
        },
        () = pause(random.u64(1..12)), if kind > 6 => {}
    }
}

#[tokio::test]
async fn no_caller_hangs_fails_or_gets_an_old_row_because_of_another() {
    for seed in 0..12 {
        with_settings("{}", async |time| {
            let (table, mut random) = (
                Arc::new(Table { version: 0.into(), lock: Semaphore::new(1) }),
                fastrand::Rng::with_seed(seed),
            );
            for _ in 0..10 {
                let mut round = std::pin::pin!(join_all(
                    (0..24).map(|_| step(&table, random.fork())).collect::<Vec<_>>()
                ));
                let mut seconds = 0;
                loop {
                    tokio::select! {
                        biased;
                        _ = &mut round => break,
                        () = time.pass(1) => seconds += 1,
                    }
                    assert!(seconds < 2_000, "seed {seed} hangs");
                }
            }
        })
        .await;
    }
}
