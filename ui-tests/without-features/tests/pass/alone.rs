#![deny(warnings)]

use std::time::Duration;

use hydracache::{HydraCache, cached, drain_blocking, invalidates};

#[cached(tags = ["counts"])]
fn count() -> u64 {
    1
}

#[invalidates(tags = ["counts"], within = "1h")]
fn vote() {}

fn main() {
    hydracache::value::share_anyway::<String>();

    let builder = || HydraCache::local().announce_writes(false);
    let cache = builder().tier_timeout(Duration::from_secs(1)).build();
    let error = builder().tier_timeout(Duration::ZERO).try_build().unwrap_err();
    assert!(error.to_string().contains("`tier_timeout` is zero"), "{error}");

    cache.catch_up_blocking().unwrap();
    assert!(cache.try_catch_up_blocking().unwrap());

    count();
    vote();
    drain_blocking(Duration::from_secs(60)).unwrap();
    count();
    assert_eq!(count::stats().loads, 2, "`drain` sends the pending targets");
}
