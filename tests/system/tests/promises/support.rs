//! Small tools for all tests of this program.

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};

use hydracache::testing::ManualClock;
use hydracache::{HydraCache, LocalBuilder, Runtime};
pub(crate) use test_tools::wait::until_blocking as until;

/// Real time after which a test counts as hung. A test that passes never waits for it.
pub(crate) const HUNG: Duration = Duration::from_secs(30);

/// A runtime with one cache, and the clock of that cache.
pub(crate) fn runtime_with(cache: LocalBuilder) -> (Runtime, ManualClock) {
    let clock = ManualClock::new();
    (Runtime::builder().cache(cache.clock(clock.clone())).build().unwrap(), clock)
}

pub(crate) fn runtime() -> (Runtime, ManualClock) {
    runtime_with(HydraCache::local())
}

pub(crate) fn cache() -> HydraCache {
    Runtime::current().default_cache().clone()
}

/// Unlike that of tokio, it may run inside another executor.
pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> T {
    struct Unpark(Thread);
    impl Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }
    let (mut future, waker) = (pin!(future), Waker::from(Arc::new(Unpark(thread::current()))));
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(output) => return output,
            Poll::Pending => wait_for_wake_up(),
        }
    }
}

/// Consumes the park token of this thread. The limit is above the timeouts of the caches.
#[track_caller]
pub(crate) fn wait_for_wake_up() {
    let (began, limit) = (Instant::now(), 4 * HUNG);
    thread::park_timeout(limit);
    assert!(began.elapsed() < limit, "no wake-up within {limit:?}");
}

/// Yields to any executor this often.
pub(crate) async fn pause(mut turns: u32) {
    std::future::poll_fn(|context| {
        let Some(left) = turns.checked_sub(1) else { return Poll::Ready(()) };
        turns = left;
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

/// Lets the other tasks of a current-thread runtime run until they wait.
pub(crate) async fn settle() {
    pause(200).await;
}
