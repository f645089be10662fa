//! The advice on large values and on thread pools.

use std::sync::Arc;
use std::thread;

use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime, cached};

#[tokio::test]
async fn a_sweep_drops_the_values_of_a_cleared_function() {
    #[cached(max_capacity = 1)]
    fn model(name: &str) -> Arc<str> {
        name.into()
    }

    let runtime = Runtime::builder().cache(HydraCache::local().clock(ManualClock::new())).build().unwrap();
    let _cache = runtime.enter();
    let small = Arc::downgrade(&model("small"));
    (0..100).for_each(|_| drop(model("small")));
    assert_eq!(small.strong_count(), 1);
    model::clear().await.unwrap();
    Runtime::current().default_cache().sweep();
    assert_eq!(small.strong_count(), 0);
}

/// As with rayon inside rayon, the load needs a thread that is calling the same function.
#[test]
fn without_single_flight_a_worker_does_not_wait_for_the_load_that_needs_it() {
    #[cached(skip(needs_worker), wait_timeout = "200ms", hedge = false)]
    fn shared(attempt: u32, needs_worker: bool) -> u64 {
        if needs_worker { thread::spawn(move || shared(attempt, false)).join().unwrap() } else { 7 }
    }

    #[cached(skip(needs_worker), single_flight = false)]
    fn unshared(needs_worker: bool) -> u64 {
        if needs_worker { thread::spawn(|| unshared(false)).join().unwrap() } else { 7 }
    }

    // On a busy machine, the worker may start only after the timeout, and then does not wait.
    assert!((0..100).any(|attempt| shared(attempt, true) == 7 && shared::stats().wait_timeouts > 0));
    assert_eq!((unshared(true), unshared::stats().wait_timeouts), (7, 0));
    assert_eq!(unshared::peek(), Some(7));
}
