//! `#[cache_put]` for functions that read other cached values, and errors that mean "not found".

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use hydracache::prelude::*;
use hydracache::testing::{InMemoryTier, ManualClock};

fn rate_now() -> u64 {
    Runtime::current().provided::<AtomicU64>().unwrap().load(SeqCst)
}

fn with_rate(test: impl FnOnce()) {
    let runtime =
        Runtime::builder().cache(HydraCache::local()).provide(std::sync::Arc::new(AtomicU64::new(1)));
    runtime.build().unwrap().sync_scope(test);
}

#[cached(tags = ["rate"])]
fn rate() -> u64 {
    rate_now()
}

#[invalidates(tags = ["rate"])]
fn set_rate(to: u64) {
    Runtime::current().provided::<AtomicU64>().unwrap().store(to, SeqCst);
}

#[cached(tags = ["article:{id}"])]
fn gross(id: u64) -> u64 {
    id * rate()
}

#[cache_put(gross(id))]
#[invalidates(tags = ["article:{id}"])]
fn save_rendered(id: u64) -> u64 {
    id * rate()
}

#[cache_put(gross(id))]
fn save_from_source(id: u64) -> u64 {
    id * rate_now()
}

#[test]
fn a_written_value_ends_with_what_the_write_has_read() {
    with_rate(|| {
        save_rendered(10);
        set_rate(2);
        assert_eq!(gross(10), 20);
    });
}

#[test]
fn a_written_value_ends_with_what_a_load_of_another_key_has_read() {
    with_rate(|| {
        gross(1);
        save_from_source(10);
        set_rate(2);
        assert_eq!(gross(10), 20);
    });
}

#[cached]
fn offer(id: u64) -> Option<u64> {
    (id > 0).then(|| id * rate())
}

#[cache_put(offer(id))]
fn create_offer(id: u64) -> Option<u64> {
    Some(id * rate())
}

#[test]
fn a_none_does_not_prove_that_the_function_reads_nothing() {
    with_rate(|| {
        offer(0);
        create_offer(10);
        set_rate(2);
        assert_eq!(offer(10), Some(20));
    });
}

#[cached]
fn net(id: u64) -> u64 {
    id
}

#[cache_put(net(id))]
fn save_after_a_check(id: u64) -> u64 {
    assert!(rate() > 0);
    id
}

#[test]
fn a_function_that_reads_no_other_keeps_its_written_value() {
    with_rate(|| {
        net(1);
        save_after_a_check(2);
        assert_eq!(net::peek(2), Some(2));
    });
}

#[derive(Clone, serde::Serialize, serde::Deserialize, HydraCacheEntity)]
#[hydracache(entity = "account", collection = "accounts")]
struct Account(#[hydracache(id)] u64);

#[cached(tags = ["accounts"], errors = "1m")]
fn account_by_name(name: &str) -> Result<Account, &'static str> {
    Err("not found")
}

#[test]
fn on_a_tier_a_cached_error_lasts_until_a_row_is_written() {
    let cache = HydraCache::local()
        .clock(ManualClock::new())
        .tier(InMemoryTier::new())
        .tier_timeout(Duration::from_secs(30))
        .build();
    Runtime::builder().cache(cache.clone()).build().unwrap().sync_scope(|| {
        let loads_after = |tag: &str| {
            cache.invalidate_tag(tag).fire();
            settle(&cache);
            assert!(account_by_name("ada").is_err());
            settle(&cache);
            account_by_name::stats().loads
        };
        assert_eq!([loads_after("order:1"), loads_after("order:2"), loads_after("account:7")], [1, 1, 2]);
    });
}

fn settle(cache: &HydraCache) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(cache.drain(Duration::from_secs(30))).unwrap();
}
