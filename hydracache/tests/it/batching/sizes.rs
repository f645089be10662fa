//! How many keys a query has: after a failure, and for calls that arrive apart.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, cached};

use super::{BAD, Failed, each, query, rows};
use crate::support::{Desk, isolated, runtime_over, settle, simulated};

#[tokio::test]
async fn one_bad_key_among_500_is_found_by_halving() {
    for position in [0, 249, 499] {
        // In real time, the first callers could hedge before a busy machine has polled the last ones.
        let runtime = runtime_over(HydraCache::local().clock(ManualClock::new()).build());
        runtime
            .scope(async {
                let desk = Desk::default();
                let mut ids = (1_000..1_500).collect::<Vec<_>>();
                ids[position] = BAD;
                let found = each(&desk, ids.clone()).await;
                let failed = ids.into_iter().zip(found).filter_map(|(id, row)| row.is_err().then_some(id));
                assert_eq!((failed.collect::<Vec<_>>(), rows::stats().oversized_batches), (vec![BAD], 0));
                assert!(desk.loads() <= 20, "{:?}", desk.asked());
            })
            .await;
    }
}

#[tokio::test]
async fn an_outage_costs_few_queries_more_and_sixteen_at_a_time() {
    isolated(async {
        let (desk, began) = (Desk::closed(), Instant::now());
        desk.fail(true);
        let source = async {
            for _ in 0..240 {
                desk.open(1);
                settle().await;
            }
        };
        let (results, ()) = tokio::join!(each(&desk, 0..200), source);
        assert!(results.iter().all(Result::is_err));
        assert!((200..=233).contains(&desk.loads()), "{}", desk.loads());
        // After a second, callers no longer wait for their turn. Merged halves need none.
        assert!(desk.most_at_once() <= 32 || began.elapsed().as_secs() > 0, "{}", desk.most_at_once());
    })
    .await;
}

#[cached(name = "batching.limited", bulk = ids, batch = 100, skip(desk))]
async fn limited(desk: &Desk, ids: &[u64]) -> Result<HashMap<u64, u64>, Failed> {
    query(desk, ids).await.and_then(|rows| if ids.len() < 100 { Ok(rows) } else { Err(Failed) })
}

#[tokio::test]
async fn batches_that_are_too_large_for_the_source_are_counted() {
    isolated(async {
        let desk = Desk::default();
        assert!(join_all((0..300).map(|id| limited::one(&desk, id))).await.iter().all(Result::is_ok));
        assert_eq!((desk.loads(), limited::stats().oversized_batches), (9, 3));
    })
    .await;
}

#[cached(name = "batching.window", bulk = ids, batch = 20, batch_window = "1h", skip(desk))]
async fn window(desk: &Desk, ids: &[u64]) -> Result<HashMap<u64, u64>, Failed> {
    query(desk, ids).await
}

#[cached(name = "batching.short_window", bulk = ids, batch, batch_window = "10ms", skip(desk))]
async fn short_window(desk: &Desk, ids: &[u64]) -> Result<HashMap<u64, u64>, Failed> {
    query(desk, ids).await
}

#[test]
fn a_window_ends_while_a_blocking_task_stops_the_paused_clock() {
    simulated(HydraCache::local(), async || {
        let (end, ended) = std::sync::mpsc::channel::<()>();
        let blocking = tokio::task::spawn_blocking(move || ended.recv());
        assert_eq!(short_window::one(&Desk::default(), 1).await, Ok(Some(10)));
        end.send(()).unwrap();
        blocking.await.unwrap().unwrap();
    });
}

#[tokio::test]
async fn a_window_collects_until_it_ends_or_the_batch_is_full() {
    isolated(async {
        let (desk, mut tasks) = (Desk::default(), Vec::new());
        for id in 0..20 {
            let desk = desk.clone();
            tasks.push(hydracache::spawn(async move { window::one(&desk, id).await }));
            settle().await;
        }
        join_all(tasks).await;
        assert_eq!(desk.asked(), [(0..20).collect::<Vec<_>>()]);
        let began = Instant::now();
        assert_eq!(short_window::one(&desk, 1).await, Ok(Some(10)));
        assert!(began.elapsed() >= Duration::from_millis(10));
    })
    .await;
}

#[tokio::test]
async fn calls_one_after_the_other_wait_once_for_a_busy_source() {
    isolated(async {
        let (hung, desk) = (Desk::closed(), Desk::default());
        for id in 0..4 {
            let hung = hung.clone();
            hydracache::spawn(async move { rows::one(&hung, id).await });
            settle().await;
        }
        rows::one(&desk, 4).await.unwrap();
        for id in 5..50 {
            let mut call = Box::pin(rows::one(&desk, id));
            assert!((0..2).any(|_| crate::support::poll_once(&mut call).is_ready()), "it waits for a timer");
        }
        assert_eq!(rows::stats().unmerged_queries, 3 + 46);
    })
    .await;
}
