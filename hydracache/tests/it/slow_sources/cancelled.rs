//! A load is cancelled with its caller: one waiter replaces it, and the others keep waiting.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;

use futures_util::future::join_all;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, cached};
use test_tools::speed;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use super::{HANGS, Source, at_once, millis, one_by_one, seconds, simulate, start};
use crate::support::{Desk, Down, poll_once, runtime_over, settle};

#[cached(skip(source), adopt = false)]
async fn rates(source: Source) -> Result<u64, Down> {
    source.load().await
}

#[test]
fn a_series_of_cancelled_loads_runs_one_at_a_time_and_wakes_few_waiters() {
    const DISCONNECTS: usize = 500;

    /// `running` is locked by the load that runs.
    #[cached(skip(source, running, hang_up))]
    async fn page(source: &Source, running: &tokio::sync::Mutex<()>, hang_up: &Notify) {
        let _running = running.try_lock().expect("no other load runs");
        source.load().await.unwrap();
        if source.loads() <= DISCONNECTS {
            hang_up.notify_one();
        }
        sleep(millis(100)).await;
    }

    async fn request(source: Source, running: Arc<tokio::sync::Mutex<()>>, polls: Arc<AtomicU64>) {
        let hang_up = Notify::new();
        let mut call = pin!(page(&source, &running, &hang_up));
        let counted = poll_fn(|context| {
            polls.fetch_add(1, SeqCst);
            call.as_mut().poll(context)
        });
        tokio::select! {
            () = counted => {}
            () = hang_up.notified() => {}
        }
    }

    simulate(async || {
        let source = Source::in_millis(&[(2, Ok(7))]);
        let running = Arc::default();
        let polls = Arc::default();
        at_once(1_000, || request(source.clone(), Arc::clone(&running), Arc::clone(&polls))).await;
        assert_eq!(source.loads(), DISCONNECTS + 1);
        assert!(polls.load(SeqCst) <= 15_000, "{polls:?} polls");
    });
}

#[test]
fn the_caller_with_the_most_time_left_replaces_a_cancelled_load() {
    simulate(async || {
        let source = Source::new(&[(5, Ok(7))]);
        one_by_one(200, 100, |_| timeout(millis(3_050), rates(source.clone()))).await;
        assert!(source.loads() <= 10, "{} loads", source.loads());
    });
}

#[test]
fn a_patient_waiter_is_served_among_callers_that_give_up() {
    simulate(async || {
        let source = Source::new(&[(5, Ok(7))]);
        let hasty = source.clone();
        tokio::spawn(async move {
            loop {
                tokio::spawn(timeout(seconds(3), rates(hasty.clone())));
                sleep(millis(70)).await;
            }
        });
        sleep(millis(500)).await;
        assert_eq!(timeout(seconds(12), rates(source)).await, Ok(Ok(7)));
    });
}

#[test]
fn a_replaced_load_does_not_restart_the_wait_timeout() {
    simulate(async || {
        let source = Source::in_millis(&[(HANGS, Ok(0)), (HANGS, Ok(0)), (100, Ok(7))]);
        start(timeout(seconds(25), rates(source.clone()))).await;
        let results = at_once(20, || timeout(seconds(32), rates(source.clone()))).await;
        assert_eq!(results[18], (30, Ok(Ok(7))));
        assert_eq!(source.loads(), 3);
    });
}

#[test]
fn the_turn_after_a_replaced_load_is_one_for_all_waiters() {
    simulate(async || {
        let source = Source::new(&[(HANGS, Ok(0))]);
        start(timeout(seconds(25), rates(source.clone()))).await;
        for _ in 0..20 {
            start(rates(source.clone())).await;
        }
        sleep(seconds(50)).await;
        assert_eq!(source.loads(), 3);
    });
}

#[test]
fn the_heir_of_a_load_after_a_write_is_one_of_its_own_waiters() {
    simulate(async || {
        let before = Source::new(&[(20, Ok(1))]);
        for _ in 0..3 {
            start(rates(before.clone())).await;
        }
        rates::invalidate().fire();
        let after = Source::in_millis(&[(HANGS, Ok(0)), (100, Ok(2))]);
        start(timeout(millis(100), rates(after.clone()))).await;
        let results = at_once(200, || timeout(millis(210), rates(after.clone()))).await;
        assert!(results.iter().all(|(_, result)| *result == Ok(Ok(2))));
    });
}

/// As in `buffered`. One of these two would be the heir.
#[test]
fn an_oldest_and_a_youngest_waiter_that_are_not_polled_hold_nobody() {
    simulate(async || {
        let source = Source::in_millis(&[(200, Ok(7))]);
        let [mut leader, mut oldest, mut youngest] = [(); 3].map(|()| Box::pin(rates(source.clone())));
        assert!(poll_once(&mut leader).is_pending() && poll_once(&mut oldest).is_pending());
        let waiters = join_all((0..200).map(|_| tokio::spawn(rates(source.clone()))));
        sleep(millis(10)).await;
        assert!(poll_once(&mut youngest).is_pending());
        drop(leader);
        timeout(seconds(1), waiters).await.expect("another waiter has replaced the load");
        assert_eq!(source.loads(), 2);
    });
}

#[tokio::test]
async fn waiters_that_are_not_polled_hold_nobody_under_a_clock_that_stands_still() {
    #[cached(skip(desk), adopt = false)]
    async fn row(desk: Desk) -> Result<(), Down> {
        desk.load(&[]).await
    }
    let _scope = runtime_over(HydraCache::local().clock(ManualClock::new()).build()).enter();
    let mut leader = Box::pin(row(Desk::closed()));
    let [mut oldest, mut youngest] = [(); 2].map(|()| Box::pin(row(Desk::default())));
    assert!(poll_once(&mut leader).is_pending() && poll_once(&mut oldest).is_pending());
    let waiters = join_all((0..20).map(|_| tokio::spawn(row(Desk::default()))));
    settle().await;
    assert!(poll_once(&mut youngest).is_pending());
    drop(leader);
    timeout(speed::limit(seconds(1)), waiters).await.expect("another waiter has replaced the load");
}

#[test]
fn a_cycle_through_the_load_of_an_heir_is_found() {
    #[cached(skip(source), adopt = false)]
    async fn outer(source: Source) -> u64 {
        if source.loads() < 2 { Box::pin(inner(source)).await } else { 7 }
    }
    #[cached(skip(source), adopt = false)]
    async fn inner(source: Source) -> u64 {
        source.load().await.unwrap();
        Box::pin(outer(source)).await
    }
    simulate(async || {
        let source = Source::in_millis(&[(HANGS, Ok(0)), (100, Ok(0))]);
        start(timeout(millis(500), inner(source.clone()))).await;
        let call = |caller| match caller {
            15 => tokio::spawn(outer(source.clone())),
            _ => tokio::spawn(inner(source.clone())),
        };
        let results =
            timeout(seconds(2), join_all((0..31).map(call))).await.expect("no call waits for itself");
        assert!(results.into_iter().all(|result| result.unwrap() == 7));
    });
}
