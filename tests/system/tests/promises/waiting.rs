//! Waiting for the load of another caller is at most a small constant slower than loading.
//!
//! The time of tokio is paused, so a `sleep` is the duration of a query and costs nothing.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::{StreamExt as _, stream};
use hydracache::{cached, invalidates};
use tokio::time::{Instant, sleep, timeout};

use crate::support::{runtime, settle};

const QUERY: Duration = Duration::from_millis(10);

/// How long it takes until all of these concurrent calls have ended.
async fn duration<F: Future<Output = ()> + Send + 'static>(calls: u64, call: fn(u64) -> F) -> Duration {
    let (began, (runtime, _)) = (Instant::now(), runtime());
    let tasks = (0..calls).map(|number| tokio::spawn(runtime.scope(call(number))));
    join_all(tasks).await.into_iter().for_each(Result::unwrap);
    began.elapsed()
}

#[cached(tags = ["user:{id}"], adopt = false)]
async fn role(id: u64) -> u64 {
    sleep(QUERY).await;
    id
}

#[cached]
async fn is_admin(id: u64) -> bool {
    role(id).await == 1
}

#[invalidates(tags = ["user:{result}"], new_row)]
async fn create_user(id: u64) -> u64 {
    assert!(is_admin(1).await);
    id
}

/// The others wait for the check of the first write. That is not stored, because the write may create the
/// user that it has read. So they all load at once.
#[tokio::test(start_paused = true)]
async fn writes_with_a_nested_check_run_side_by_side() {
    let took = duration(500, |number| async move { _ = create_user(100 + number).await }).await;
    assert_eq!(took, 2 * QUERY);
}

/// Its error is not `Clone`, like that of anyhow.
#[cached]
async fn down() -> Result<u64, std::io::Error> {
    sleep(QUERY).await;
    Err(std::io::ErrorKind::ConnectionRefused.into())
}

#[tokio::test(start_paused = true)]
async fn callers_that_cannot_share_an_error_wait_for_two_loads_at_most() {
    let took = duration(320, |_| async { _ = down().await.unwrap_err() }).await;
    assert!(took <= 3 * QUERY, "{took:?}");
}

#[tokio::test]
async fn wait_timeout_limits_all_waits_of_a_call_together() {
    static LOADS: AtomicU64 = AtomicU64::new(0);
    #[cached(wait_timeout = "1s")]
    async fn hangs() -> u64 {
        LOADS.fetch_add(1, SeqCst);
        std::future::pending().await
    }
    let (runtime, clock) = runtime();
    for _ in 0..200 {
        tokio::spawn(runtime.scope(hangs()));
    }
    settle().await;
    assert_eq!(LOADS.load(SeqCst), 1);
    clock.advance(Duration::from_secs(1));
    settle().await;
    assert_eq!(LOADS.load(SeqCst), 200);
}

#[tokio::test(start_paused = true)]
async fn a_loop_does_not_wait_for_a_load_in_its_own_buffer() {
    #[cached]
    async fn successor(id: u32) -> u32 {
        sleep(QUERY * (1 + id % 4)).await;
        id + 1
    }
    let all = runtime().0.scope(async {
        let (mut successors, mut sum) = (stream::iter(0..20).map(successor).buffered(8), 0);
        while let Some(next) = successors.next().await {
            sum += successor(next).await;
        }
        sum
    });
    assert_eq!(timeout(100 * QUERY, all).await, Ok((2..22).sum()));
}

/// Returns a load that has lost a `select!`, and is not polled again.
async fn parked() -> impl Sized {
    let mut load = Box::pin(role(1));
    tokio::select! {
        _ = &mut load => unreachable!("the query takes longer"),
        () = sleep(QUERY / 2) => load,
    }
}

#[tokio::test(start_paused = true)]
async fn a_task_does_not_wait_for_a_load_that_it_has_parked() {
    let call = runtime().0.scope(async {
        let _parked = parked().await;
        role(1).await
    });
    assert_eq!(timeout(3 * QUERY, call).await, Ok(1));
}

#[tokio::test(start_paused = true)]
async fn other_tasks_leave_a_parked_load_after_50_milliseconds() {
    let (runtime, clock) = runtime();
    let _parked = runtime.scope(parked()).await;
    let other = tokio::spawn(runtime.scope(role(1)));
    sleep(QUERY).await;
    clock.advance(Duration::from_millis(50));
    assert_eq!(timeout(2 * QUERY, other).await.unwrap().unwrap(), 1);
}
