//! Many callers at once: in tasks, and on two threads.

use std::collections::HashMap;
use std::hint::black_box;
use std::sync::Barrier;
use std::thread;
use std::time::{Duration, Instant};

use hydracache::{cached, invalidates};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::calls::{by_id, write_row};
use crate::case::{Case, Side, block_on};
use crate::rows::{install, moka, row};

pub(crate) const FAILURES: &str = "n overlapping failures of one key";

pub(crate) const CASES: &[Case] = &[
    Case::new("n callers of `batch` on a busy thread", [20, 200], "no attribute", busy_thread)
        .in_elapsed_time(),
    Case::new("a burst of n callers of `batch`", [1_000, 30_000], "no attribute", |callers| {
        [bursts(callers, |id| async move { batched(&[id]).await }), bursts(callers, unbatched)]
    }),
    Case::new(FAILURES, [800, 8_000], "as many successes", |callers| {
        [false, true].map(|succeeds| Side::new(0, async move |_| overlap(callers, succeeds).await))
    }),
    Case::new("20,000 hits of n keys on each of two threads", [1, 10_000], "moka", |keys| {
        threads(keys, None)
    })
    .in_elapsed_time(),
    Case::new("the same with a write after each 100", [1, 10_000], "moka", |keys| threads(keys, Some(100)))
        .in_elapsed_time(),
    Case::new("the same with a write after each 10", [1, 10_000], "moka", |keys| threads(keys, Some(10)))
        .in_elapsed_time(),
    Case::new("20,000 misses on each of two threads, in a cache of n", [1_000, 100_000], "moka", two_loaders)
        .in_elapsed_time(),
];

const MILLISECOND: Duration = Duration::from_millis(1);

/// The calls that each of two threads makes in a row.
const CALLS: u64 = 20_000;

/// It takes two round trips.
async fn query(ids: &[u64]) -> HashMap<u64, u64> {
    sleep(2 * MILLISECOND).await;
    sleep(2 * MILLISECOND).await;
    ids.iter().map(|id| (*id, *id)).collect()
}

async fn unbatched(id: u64) -> HashMap<u64, u64> {
    query(&[id]).await
}

#[cached(bulk = ids, batch)]
async fn batched(ids: &[u64]) -> HashMap<u64, u64> {
    query(ids).await
}

/// Each call starts a task for each of `callers` new ids, and waits for all.
fn bursts<F: Future<Output: Send> + Send + 'static>(callers: u64, request: fn(u64) -> F) -> Side {
    Side::new(0, async move |burst| {
        let ids = burst * callers..(burst + 1) * callers;
        ids.map(request).collect::<JoinSet<_>>().join_all().await
    })
}

/// 100 other tasks of the thread each compute for a millisecond at a time.
fn busy_thread(callers: u64) -> [Side; 2] {
    let compute = || async {
        loop {
            let began = Instant::now();
            while began.elapsed() < MILLISECOND {}
            sleep(MILLISECOND).await;
        }
    };
    block_on(async { (0..100).for_each(|_| drop(tokio::spawn(compute()))) });
    [bursts(callers, |id| async move { batched(&[id]).await }), bursts(callers, unbatched)]
}

#[cached(skip(end), tags = ["feed"])]
async fn feed(mut end: watch::Receiver<Option<bool>>) -> Result<(), String> {
    let succeeds = *end.wait_for(Option::is_some).await.expect("the sender waits for the calls");
    if succeeds == Some(true) { Ok(()) } else { Err("down".to_owned()) }
}

#[invalidates(tags = ["feed"])]
async fn post() {}

/// The source hangs while writes keep invalidating one key, so each caller starts its own load.
async fn overlap(callers: u64, succeeds: bool) {
    let (end, ending) = watch::channel(None);
    let call = |ending| async {
        post().await;
        feed(ending).await
    };
    let calls: JoinSet<_> = (0..callers).map(|_| call(ending.clone())).collect();
    // This task runs after the first poll of each call.
    tokio::spawn(async move { end.send_replace(Some(succeeds)) }).await.expect("it does not panic");
    assert!(calls.join_all().await.iter().all(|result| result.is_ok() == succeeds));
}

/// Each call makes [`CALLS`] steps on each of two threads. No two steps get the same number.
fn on_two_threads<T>(step: impl AsyncFn(u64) -> T + Sync + 'static) -> Side {
    Side::new(2, async move |call| {
        let start = Barrier::new(2);
        let work = |first: u64| {
            start.wait();
            block_on(Box::pin(async {
                for number in first..first + CALLS {
                    black_box(step(number).await);
                }
            }));
        };
        thread::scope(|scope| {
            scope.spawn(|| work(2 * call * CALLS));
            scope.spawn(|| work((2 * call + 1) * CALLS));
        });
    })
}

/// The writes concern no key that is read.
fn threads(keys: u64, writes_every: Option<u64>) -> [Side; 2] {
    install(2 * keys + 1_000);
    let writes = move |step: u64| writes_every.is_some_and(|period| step.is_multiple_of(period));
    let ours = on_two_threads(async move |step| {
        if writes(step) {
            write_row(keys + step).await;
        }
        by_id(step % keys).await
    });
    let cache = moka(2 * keys + 1_000);
    let peer = on_two_threads(async move |step| {
        if writes(step) {
            cache.invalidate(&(keys + step)).await;
        }
        cache.get_with(step % keys, async { row(step) }).await
    });
    [ours, peer]
}

fn two_loaders(entries: u64) -> [Side; 2] {
    install(entries);
    let cache = moka(entries);
    [on_two_threads(by_id), on_two_threads(async move |id| cache.get_with(id, async { row(id) }).await)]
}
