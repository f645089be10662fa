//! A slow or large batch causes few other queries.

use std::collections::HashMap;

use futures_util::future::join_all;
use futures_util::join;
use hydracache::cached;
use tokio::sync::Semaphore;

use super::timeouts::with_settings;
use super::{each, rows};
use crate::support::Desk;

#[tokio::test]
async fn only_a_few_callers_query_beside_a_slow_batch() {
    with_settings("{}", async |time| {
        let desk = Desk::closed();
        join!(each(&desk, 0..100), async {
            while desk.loads() == 0 {
                time.pass(0).await;
            }
            time.pass(2).await;
            time.pass(2).await;
            assert_eq!(desk.loads(), 5);
            desk.open(1);
        });
        assert_eq!((desk.loads(), rows::peek(&99)), (5, Some(990)));
    })
    .await;
}

/// A query needs the lock if it has a key below `locked`, unless its caller has no `lock` to wait for.
#[cached(name = "batching.guarded", bulk = ids, batch, skip(desk, lock))]
async fn guarded(desk: &Desk, lock: Option<&Semaphore>, locked: u64, ids: &[u64]) -> HashMap<u64, u64> {
    if let Some(lock) = lock.filter(|_| ids.iter().any(|id| *id < locked)) {
        drop(lock.acquire().await);
    }
    desk.load(ids).await.unwrap();
    ids.iter().map(|id| (*id, *id)).collect()
}

#[tokio::test]
async fn the_queries_beside_it_are_also_few_if_they_are_quick() {
    with_settings("{}", async |time| {
        let (desk, lock) = (Desk::default(), Semaphore::new(0));
        join!(join_all((0..30).rev().map(|id| guarded::one(&desk, Some(&lock), 1, id))), async {
            time.pass(4).await;
            lock.add_permits(1);
        });
        assert_eq!(desk.loads(), 9);
    })
    .await;
}

#[tokio::test]
async fn the_last_of_many_members_is_freed_if_it_holds_the_lock() {
    // If all queries need the lock, they keep their permits, and only the wait timeout helps.
    for (locked, seconds) in [(1, 7), (20, 31)] {
        with_settings("{}", async |time| {
            let (desk, lock) = (&Desk::default(), Semaphore::new(1));
            let held = lock.acquire().await.unwrap();
            let others = join_all((0..20).map(|id| guarded::one(desk, Some(&lock), locked, id)));
            let holder = async move { (guarded::one(desk, None, locked, 20).await, drop(held)).0 };
            tokio::select! {
                biased;
                (_, own) = async { join!(others, holder) } => assert_eq!(own, Some(20)),
                () = time.pass(seconds) => panic!("they still wait for each other"),
            }
        })
        .await;
    }
}

#[tokio::test]
async fn members_keep_their_turns_after_the_runner_has_its_own_row() {
    with_settings("{}", async |time| {
        let (desk, lock) = (Desk::closed(), Semaphore::new(0));
        join!(join_all((0..20).rev().map(|id| guarded::one(&desk, Some(&lock), 1, id))), async {
            time.pass(7).await;
            desk.open(1);
            time.pass(0).await;
            assert_eq!(desk.loads(), 5);
            desk.open(20);
            lock.add_permits(1);
        });
    })
    .await;
}

#[cfg(target_os = "linux")]
mod large {
    use super::*;

    #[cached(name = "batching.writer")]
    async fn writer(id: u64) -> u64 {
        tokio::task::yield_now().await;
        id
    }

    #[cached(name = "batching.articles", bulk = ids, batch = 5_000)]
    async fn articles(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().copied().zip(join_all(ids.iter().map(|id| writer(id / 8))).await).collect()
    }

    /// The processor time of this thread, which does not grow on a busy machine.
    fn used() -> u64 {
        let numbers = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap();
        numbers.split(' ').next().unwrap().parse().unwrap()
    }

    #[tokio::test]
    async fn a_query_with_nested_calls_takes_linear_time() {
        with_settings("{}", async |_| {
            let began = used();
            for page in 0..40 {
                join_all((page * 100..page * 100 + 100).map(articles::one)).await;
            }
            let between = used();
            join_all((4_000..8_000).map(articles::one)).await;
            let (small, large) = (between - began, used() - between);
            assert!(large <= 4 * small, "{large} ns for one batch, {small} ns for forty");
            assert_eq!(articles::stats().bulk_queries, 41);
        })
        .await;
    }
}
