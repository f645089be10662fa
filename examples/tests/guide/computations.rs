//! The advice on large values and on thread pools.

use std::sync::{Arc, LazyLock};

use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime, cached};
use rayon::prelude::*;
use rayon::{ThreadPool, ThreadPoolBuilder};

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

#[test]
fn without_single_flight_rayon_does_not_wait_for_the_load_that_needs_it() {
    static POOL: LazyLock<ThreadPool> =
        LazyLock::new(|| ThreadPoolBuilder::new().num_threads(1).build().unwrap());

    #[cached(single_flight = false)]
    fn table() -> u64 {
        if POOL.current_thread_index().is_none() {
            // The only worker calls this function before it gets to the sum.
            POOL.spawn(|| (0..8).into_par_iter().for_each(|_| _ = table()));
        }
        POOL.install(|| (0..100_u64).into_par_iter().sum())
    }

    assert_eq!((table(), table::peek()), (4_950, Some(4_950)));
    let stats = table::stats();
    assert_eq!((stats.loads, stats.joins, stats.wait_timeouts), (2, 0, 0));
}
