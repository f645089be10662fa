//! `hedge = false`: the loads of a key run one after the other.

use std::collections::HashMap;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, join_all};
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, cached};

use crate::support::{Desk, poll_once, runtime_over, settle};

/// Its error cannot be shared, so each waiter must load after a failure.
#[cached(skip(desk), hedge = false, tags = ["tickets"], adopt = true)]
async fn ticket(desk: Desk, id: u64) -> std::io::Result<usize> {
    let number = desk.loads();
    desk.load(&[id]).await.map_err(|_| std::io::Error::other("down"))?;
    Ok(number)
}

#[cached(skip(desk))]
async fn hedged(desk: Desk, id: u64) {
    desk.load(&[id]).await.unwrap();
}

#[cached(skip(desk), bulk = ids, batch, hedge = false)]
async fn tickets(desk: &Desk, ids: &[u64]) -> HashMap<u64, u64> {
    desk.load(ids).await.unwrap();
    ids.iter().map(|id| (*id, *id)).collect()
}

/// Runs a test after the cache has learned that loads are quick.
async fn with_clock(test: impl AsyncFnOnce(Desk, ManualClock)) {
    let clock = ManualClock::new();
    let _cache = runtime_over(HydraCache::local().clock(clock.clone()).build()).enter();
    for id in 100..130 {
        let desk = Desk::closed();
        let answer = async {
            settle().await;
            clock.advance(Duration::from_millis(1));
            desk.open(2);
        };
        tokio::join!(ticket(desk.clone(), id), hedged(desk.clone(), id), answer).0.unwrap();
    }
    test(Desk::closed(), clock).await;
}

async fn pass(clock: &ManualClock, seconds: u64) {
    for _ in 0..seconds {
        settle().await;
        clock.advance(Duration::from_secs(1));
    }
    settle().await;
}

#[tokio::test]
async fn a_slow_load_is_repeated_only_after_the_wait_timeout() {
    with_clock(async |desk, clock| {
        let control = Desk::closed();
        for _ in 0..2 {
            tokio::spawn(ticket(desk.clone(), 1));
            tokio::spawn(hedged(control.clone(), 1));
        }
        pass(&clock, 29).await;
        assert_eq!((desk.loads(), control.loads()), (1, 2));
        pass(&clock, 2).await;
        assert_eq!(desk.loads(), 2);
    })
    .await;
}

#[tokio::test]
async fn a_load_whose_caller_has_paused_or_left_is_awaited() {
    with_clock(async |desk, clock| {
        let mut first = Box::pin(ticket(desk.clone(), 1));
        assert!(poll_once(&mut first).is_pending());
        let second = tokio::spawn(ticket(desk.clone(), 1));
        desk.open(9);
        pass(&clock, 10).await;
        drop(first);
        assert_eq!((second.await.unwrap().unwrap(), desk.loads()), (0, 1));
    })
    .await;
}

#[tokio::test]
async fn a_call_that_needs_a_newer_value_loads_afterwards() {
    let calls: [fn(Desk) -> BoxFuture<'static, _>; 3] = [
        |desk| ticket::refresh(desk, 1).boxed(),
        |desk| {
            ticket::invalidate(1).fire();
            ticket(desk, 1).boxed()
        },
        |desk| {
            hydracache::Runtime::current().default_cache().invalidate_tag("tickets").fire();
            ticket(desk, 1).boxed()
        },
    ];
    for call in calls {
        with_clock(async |desk, clock| {
            tokio::spawn(ticket(desk.clone(), 1));
            settle().await;
            let second = tokio::spawn(call(desk.clone()));
            pass(&clock, 10).await;
            desk.open(2);
            assert_eq!((second.await.unwrap().unwrap(), desk.most_at_once()), (1, 1));
        })
        .await;
    }
}

#[tokio::test]
async fn the_callers_of_a_failing_source_take_turns() {
    with_clock(async |desk, _| {
        desk.fail(true);
        let calls = join_all((0..6).map(|_| tokio::spawn(ticket(desk.clone(), 1))));
        for _ in 0..6 {
            settle().await;
            desk.open(1);
        }
        assert!(calls.await.into_iter().all(|call| call.unwrap().is_err()));
        assert_eq!(desk.most_at_once(), 1);
    })
    .await;
}

#[tokio::test]
async fn the_members_of_a_slow_batch_wait() {
    with_clock(async |desk, clock| {
        for id in 0..5 {
            let desk = desk.clone();
            tokio::spawn(async move { tickets::one(&desk, id).await });
        }
        while desk.asked().concat().len() < 5 {
            settle().await;
        }
        pass(&clock, 20).await;
        assert_eq!(desk.asked().concat().len(), 5);
    })
    .await;
}
