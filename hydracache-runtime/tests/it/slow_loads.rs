//! Loads that take longer than the time to live of their value: the value is never a hit, and the cache says
//! so.

use hydracache_runtime::{Eviction, TypedCache};
use test_tools::log::Log;

use crate::support::{plain, ready, seconds, timed};

over_all_stores! {
    soak:
    a_load_that_takes_longer_than_the_time_to_live_is_counted,
    repeated_slow_loads_are_logged_once_for_each_namespace,
}

async fn a_load_that_takes_longer_than_the_time_to_live_is_counted(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    for (took, expired) in [(9, 0), (10, 1), (60, 2)] {
        let clock = clock.clone();
        let load = || async move {
            clock.advance(seconds(took));
            1_u8
        };
        cache.remove("k").await.unwrap();
        cache.get_or_insert_with("k", plain().ttl(seconds(10)), load).await.unwrap();
        assert_eq!(cache.stats().expired_loads, expired, "after {took} seconds");
    }
}

async fn repeated_slow_loads_are_logged_once_for_each_namespace(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let (log, _collecting) = Log::of_this_thread();
    let logged = || log.count(&["WARN "]);
    let load = |view: &TypedCache<u8>, key: &str| {
        let clock = clock.clone();
        let slow = || async move {
            clock.advance(seconds(20));
            1_u8
        };
        ready(view.get_or_insert_with(key, plain().ttl(seconds(10)), slow)).unwrap();
    };
    let (users, orders) = (cache.typed("users"), cache.typed("orders"));
    load(&users, "1");
    assert_eq!(logged(), 0, "one may be chance");
    load(&users, "1");
    assert_eq!(logged(), 1);
    load(&users, "2");
    assert_eq!(logged(), 1, "once for each namespace");
    load(&orders, "1");
    assert_eq!(logged(), 2);
    assert_eq!(cache.stats().expired_loads, 4);
}
