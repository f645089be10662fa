//! The deadline or the lock of one caller is not that of the others.

use std::collections::HashMap;

use futures_util::future::join_all;
use futures_util::join;
use hydracache::cached;
use tokio::sync::Semaphore;

use super::timeouts::with_settings;
use super::{Failed, query, rows};
use crate::support::{Desk, isolated, poll_once};

type Rows = Result<HashMap<u64, u64>, Failed>;

#[cached(name = "batching.owned", bulk = ids, batch, skip(desk), tags = ["batching:{ids}"])]
async fn owned(desk: Desk, ids: &[u64]) -> Rows {
    query(&desk, ids).await
}

#[cached(name = "batching.cloned", bulk = ids, batch, skip(desk), adopt = "clone", tags = ["batching:{ids}"])]
async fn cloned(desk: &Desk, ids: Vec<u64>) -> Rows {
    query(desk, &ids).await
}

#[cached(name = "batching.never", bulk = ids, batch, skip(desk), adopt = false)]
async fn never(desk: Desk, ids: &[u64]) -> Rows {
    query(&desk, ids).await
}

#[cached(name = "batching.nested", bulk = ids, batch, skip(desk))]
async fn nested(desk: Desk, ids: &[u64]) -> Rows {
    rows(&Desk::default(), &[7]).await?;
    query(&desk, ids).await
}

/// Five callers share a query, and the first three are dropped, one after the other. Returns the queries.
async fn after_three_runners<F: Future<Output = Result<Option<u64>, Failed>>>(
    desk: &Desk,
    one: impl Fn(u64) -> F,
) -> Vec<Vec<u64>> {
    let mut calls = Vec::from([1, 2, 3, 4, 5].map(|id| Box::pin(one(id))));
    for _ in 0..3 {
        for _ in 0..9 {
            assert!(calls.iter_mut().all(|call| poll_once(call).is_pending()));
        }
        drop(calls.remove(0));
    }
    hydracache::Runtime::current().default_cache().invalidate_tag("batching:4").await.unwrap();
    desk.open(9);
    assert_eq!(join_all(calls).await, [Ok(Some(40)), Ok(Some(50))]);
    desk.asked()
}

#[tokio::test]
async fn a_query_that_owns_its_arguments_goes_on_for_the_others() {
    isolated(async {
        let desks = [Desk::closed(), Desk::closed()];
        assert_eq!(
            after_three_runners(&desks[0], |id| owned::one(desks[0].clone(), id)).await,
            [[1, 2, 3, 4, 5]]
        );
        assert_eq!(after_three_runners(&desks[1], |id| cloned::one(&desks[1], id)).await, [[1, 2, 3, 4, 5]]);
        assert_eq!([4, 5].map(|id| cloned::peek(&id)), [None, Some(50)], "the invalidation still counts");
    })
    .await;
}

#[tokio::test]
async fn otherwise_the_others_load_alone_and_at_once() {
    isolated(async {
        let (desks, alone) =
            ([(); 3].map(|()| Desk::closed()), [vec![1, 2, 3, 4, 5], vec![2], vec![3], vec![4], vec![5]]);
        assert_eq!(after_three_runners(&desks[0], |id| rows::one(&desks[0], id)).await, alone);
        assert_eq!(after_three_runners(&desks[1], |id| never::one(desks[1].clone(), id)).await, alone);
        assert_eq!(after_three_runners(&desks[2], |id| nested::one(desks[2].clone(), id)).await, alone);
        rows::invalidate(&7).await.unwrap();
        assert_eq!(nested::peek(&5), None, "it depends on what its query has read");
    })
    .await;
}

#[cached(name = "batching.pooled", bulk = ids, batch, skip(pool))]
async fn pooled(pool: Option<&Semaphore>, ids: &[u64]) -> HashMap<u64, u64> {
    if let Some(pool) = pool {
        drop(pool.acquire().await);
    }
    ids.iter().map(|id| (*id, *id)).collect()
}

#[tokio::test]
async fn a_member_that_holds_the_connection_loads_alone_after_the_hedge_delay() {
    with_settings("{}", async |time| {
        let pool = Semaphore::new(1);
        let held = pool.acquire().await.unwrap();
        let holder = async move { (pooled::one(None, 2).await, drop(held)).0 };
        let mut both = std::pin::pin!(async { join!(pooled::one(Some(&pool), 1), holder) });
        tokio::select! {
            _ = &mut both => panic!("they share a query"),
            () = time.pass(1) => {}
        }
        tokio::select! {
            biased;
            found = &mut both => assert_eq!(found, (Some(1), Some(2))),
            () = time.pass(1) => panic!("they still wait for each other"),
        }
    })
    .await;
}

#[cached(name = "batching.one_locked")]
async fn one_locked(id: u64) -> u64 {
    id
}

static LOCK: Semaphore = Semaphore::const_new(1);

#[cached(name = "batching.locked", bulk = ids, batch, entries = one_locked(*ids))]
async fn locked(ids: &[u64]) -> HashMap<u64, u64> {
    if ids.contains(&1) {
        drop(LOCK.acquire().await);
    }
    ids.iter().map(|id| (*id, *id)).collect()
}

#[tokio::test]
async fn so_does_a_runner_that_holds_the_lock_of_another_key() {
    with_settings("{}", async |time| {
        let held = LOCK.acquire().await.unwrap();
        let holder = async move { (locked::one(2).await, drop(held)).0 };
        tokio::select! {
            biased;
            found = async { join!(holder, locked::one(1)) } => assert_eq!(found, (Some(2), Some(1))),
            () = time.pass(2) => panic!("they still wait for each other"),
        }
    })
    .await;
}

#[tokio::test]
async fn a_member_that_has_begun_its_own_query_still_takes_the_merged_rows() {
    with_settings("{}", async |time| {
        let (slow, hung) = (Desk::closed(), Desk::closed());
        let found = join!(rows::one(&slow, 1), rows::one(&hung, 2), async {
            time.pass(2).await;
            slow.open(2);
        });
        assert_eq!((found.1, hung.asked()), (Ok(Some(20)), vec![vec![2]]));
    })
    .await;
}
