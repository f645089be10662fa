//! Callers that fail, panic, leave or are not polled harm no other caller.

use std::collections::HashMap;
use std::panic::AssertUnwindSafe;

use futures_util::FutureExt as _;
use futures_util::future::join_all;
use hydracache::cached;

use super::{BAD, FATAL, Failed, each, query, rows, switched_off};
use crate::support::{Desk, isolated, poll_once, runtime_over};

#[tokio::test]
async fn one_bad_key_fails_only_its_own_caller() {
    for ids in [[BAD, 1, 2], [1, BAD, 2]] {
        for runtime in [runtime_over(hydracache::HydraCache::local().build()), switched_off()] {
            let desk = Desk::default();
            let expected = ids.map(|id| if id == BAD { Err(Failed) } else { Ok(Some(id * 10)) });
            assert_eq!(runtime.scope(each(&desk, ids)).await, expected);
            assert_eq!(desk.loads(), 1 + 3);
        }
    }
}

#[tokio::test]
async fn a_panic_reaches_only_the_caller_of_its_key() {
    isolated(async {
        let desk = Desk::default();
        let results =
            join_all([1, FATAL, 2].map(|id| AssertUnwindSafe(rows::one(&desk, id)).catch_unwind())).await;
        assert_eq!(
            results.into_iter().map(Result::ok).collect::<Vec<_>>(),
            [Some(Ok(Some(10))), None, Some(Ok(Some(20)))]
        );
    })
    .await;
}

#[tokio::test]
async fn a_dropped_caller_leaves_nobody_waiting() {
    // The first caller is the runner. After one round of polls its batch is open, and after three it runs.
    for (dropped, rounds, expected) in [
        (0, 1, vec![vec![2, 3]]),
        (0, 3, vec![vec![1, 2, 3], vec![2], vec![3]]),
        (1, 1, vec![vec![1, 3]]),
        (1, 3, vec![vec![1, 2, 3]]),
    ] {
        isolated(async {
            let desk = Desk::closed();
            let mut calls = Vec::from([1, 2, 3].map(|id| Box::pin(rows::one(&desk, id))));
            for _ in 0..rounds {
                assert!(calls.iter_mut().all(|call| poll_once(call).is_pending()));
            }
            drop(calls.remove(dropped));
            desk.open(3);
            assert!(join_all(calls).await.iter().all(|row| matches!(row, Ok(Some(_)))));
            assert_eq!(desk.asked(), expected);
        })
        .await;
    }
}

#[tokio::test]
async fn a_runner_that_is_no_longer_polled_holds_nobody_up() {
    for runtime in [runtime_over(hydracache::HydraCache::local().build()), switched_off()] {
        let desk = Desk::default();
        let test = async {
            let mut parked = Box::pin(rows::one(&desk, 1));
            assert!(poll_once(&mut parked).is_pending());
            assert_eq!(each(&desk, [2, 3]).await, [Ok(Some(20)), Ok(Some(30))]);
            assert_eq!(parked.await, Ok(Some(10)));
        };
        runtime.scope(test).await;
        assert_eq!(desk.asked().iter().map(Vec::len).collect::<Vec<_>>(), [2, 1]);
    }
}

#[tokio::test]
async fn a_runner_in_the_queue_of_a_busy_thread_keeps_its_members() {
    let clock = hydracache::testing::ManualClock::new();
    let runtime = runtime_over(hydracache::HydraCache::local().clock(clock.clone()).build());
    let desk = Desk::default();
    let call = |id| {
        let desk = desk.clone();
        tokio::spawn(runtime.scope(async move { rows::one(&desk, id).await }))
    };
    let calls = [call(1), call(2)];
    // A timer wakes the member from another thread, while the runner is queued behind the other tasks.
    let advance = move || clock.advance(std::time::Duration::from_millis(100));
    tokio::spawn(async { std::thread::spawn(advance).join().unwrap() });
    (0..500).for_each(|_| drop(tokio::spawn(async {})));
    for call in calls {
        std::assert_matches!(call.await, Ok(Ok(Some(_))));
    }
    assert_eq!(desk.asked(), [[1, 2]]);
}

#[cached(name = "batching.impatient", bulk = ids, batch, skip(desk), wait_timeout = "20ms")]
async fn impatient(desk: &Desk, ids: &[u64]) -> Result<HashMap<u64, u64>, Failed> {
    query(desk, ids).await
}

#[tokio::test]
async fn a_member_loads_alone_after_its_wait_timeout() {
    isolated(async {
        let (hung, desk) = (Desk::closed(), Desk::default());
        let member = async {
            let row = impatient::one(&desk, 2).await;
            hung.open(1);
            row
        };
        assert_eq!(futures_util::join!(impatient::one(&hung, 1), member), (Ok(Some(10)), Ok(Some(20))));
        assert_eq!((desk.asked(), impatient::stats().wait_timeouts), (vec![vec![2]], 1));
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn tasks_on_several_threads_get_their_own_rows_while_others_are_aborted() {
    isolated(async {
        let desk = Desk::default();
        let task = |number: u64| {
            let desk = desk.clone();
            hydracache::spawn(async move {
                for id in (0..200).map(|round| (number * 7 + round) % 50) {
                    assert_eq!(rows::one(&desk, id).await, Ok(Some(id * 10)));
                    rows::invalidate(&id).fire();
                }
            })
        };
        let tasks: Vec<_> = (0..40).map(task).collect();
        for aborted in tasks.iter().step_by(4) {
            tokio::task::yield_now().await;
            aborted.abort();
        }
        assert!(
            join_all(tasks)
                .await
                .iter()
                .all(|ended| ended.as_ref().err().is_none_or(|error| error.is_cancelled()))
        );
        assert!(rows::stats().bulk_keys > rows::stats().bulk_queries);
    })
    .await;
}
