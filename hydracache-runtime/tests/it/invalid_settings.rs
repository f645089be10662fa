//! Invalid settings: one error lists all of them, when the cache is built or the entry is stored.

use std::panic::catch_unwind;
use std::sync::Arc;
use std::time::Duration;

#[cfg(feature = "sharing")]
use hydracache_runtime::InMemoryInvalidationBus;
use hydracache_runtime::{ErrorKind, Eviction, HydraCache};

use crate::custom_store::MapStore;
use crate::support::{WRAPPED, assert_says, cache, plain, seconds};

over_all_stores! {
    soak:
    a_ttl_longer_than_the_clock_can_count_is_an_error,
    the_longest_valid_ttl_does_not_expire_early,
}

#[cfg(feature = "sharing")]
#[test]
fn each_invalid_setting_is_named_in_the_error() {
    let local = HydraCache::local;
    let cases = [
        (local().max_capacity(10).max_bytes(10_000), "`max_capacity` and `max_bytes`"),
        (local().max_entry_bytes(100), "`max_entry_bytes` needs `max_bytes`"),
        (local().max_bytes(10_000).max_entry_bytes(10_001), "10001"),
        (local().default_ttl(WRAPPED), "`default_ttl`"),
        (local().store(MapStore::default()).max_capacity(10), "`store`"),
        (local().event_buffer_capacity(0), "`event_buffer_capacity` is 0"),
        (local().invalidation_node_id(""), "`invalidation_node_id` is empty"),
        (local().invalidation_node_id("n".repeat(256)), "`invalidation_node_id` is 256 bytes long"),
        (local().invalidation_node_id("é".repeat(128)), "256 bytes"),
    ];
    for (builder, piece) in cases {
        let result = builder.name("sessions").try_build();
        assert_says(result, ErrorKind::Configuration, &["`sessions`", piece]);
    }
    assert_says(local().name("").try_build(), ErrorKind::Configuration, &["name is empty"]);
}

#[test]
fn all_invalid_settings_are_listed_in_one_error() {
    let builder = HydraCache::local().name("").jitter(51).max_entry_bytes(5).default_ttl(WRAPPED);
    let pieces = ["name is empty", "`jitter`", "`max_entry_bytes` needs", "`default_ttl`"];
    assert_says(builder.try_build(), ErrorKind::Configuration, &pieces);
}

#[test]
fn build_panics_with_the_message_of_try_build() {
    let broken = || HydraCache::local().name("sessions").jitter(51).max_entry_bytes(5);
    let expected = broken().try_build().unwrap_err().to_string();
    let panic = catch_unwind(|| broken().build()).unwrap_err();
    assert_eq!(panic.downcast_ref::<String>(), Some(&expected));
}

#[cfg(feature = "sharing")]
#[test]
fn invalid_event_and_bus_settings_are_listed_too() {
    let bus = || Arc::new(InMemoryInvalidationBus::default());
    let broken = HydraCache::local()
        .jitter(51)
        .event_buffer_capacity(0)
        .shared_invalidation_bus(bus())
        .invalidation_node_id("");
    let pieces = ["`jitter`", "`event_buffer_capacity` is 0", "`invalidation_node_id` is empty"];
    assert_says(broken.try_build(), ErrorKind::Configuration, &pieces);
    // A node id of the maximum length and a buffer for one event are valid.
    let least = HydraCache::local()
        .event_buffer_capacity(1)
        .shared_invalidation_bus(bus())
        .invalidation_node_id("n".repeat(255));
    let cache = least.try_build().unwrap();
    let mut events = cache.subscribe();
    cache.put("k", 1_u8, plain()).local().unwrap();
    assert_eq!(events.try_recv().unwrap().unwrap().key(), Some("k"));
}

#[test]
fn a_cache_can_be_built_outside_an_async_runtime() {
    let cache = HydraCache::local().build();
    cache.put("k", 1_u8, plain()).local().unwrap();
    assert_eq!(cache.peek::<u8>("k").unwrap(), Some(1));
    assert_eq!(cache.name(), "default");
}

async fn a_ttl_longer_than_the_clock_can_count_is_an_error(eviction: Eviction) {
    assert_ttl_refused(eviction, WRAPPED, &["18446744073709551615", "cast to `u64`"]).await;
    assert_ttl_refused(eviction, Duration::from_nanos(u64::MAX), &["18446744073", "`Duration::MAX`"]).await;
}

async fn assert_ttl_refused(eviction: Eviction, ttl: Duration, pieces: &[&str]) {
    let cache = cache(eviction);
    cache.put("k", 1_u8, plain()).await.unwrap();
    let options = || plain().ttl(ttl);
    assert_says(cache.put("k", 2_u8, options()).await, ErrorKind::InvalidTtl, pieces);
    let loaded = cache.get_or_insert_with("absent", options(), || async { 2_u8 }).await;
    assert_says(loaded, ErrorKind::InvalidTtl, pieces);
    let filled = cache.fill(&cache.fill_token("k").unwrap(), 2_u8, options());
    assert_says(filled, ErrorKind::InvalidTtl, pieces);
    assert_eq!(cache.get::<u8>("k").await.unwrap(), None, "the old value is outdated");
    assert!(!cache.contains_key("absent").await);
}

/// A valid duration must not overflow into the past, even late in the life of the clock.
async fn the_longest_valid_ttl_does_not_expire_early(eviction: Eviction) {
    let (cache, clock) = crate::support::timed(eviction);
    let years = |years: u64| seconds(years * 365 * 24 * 3600);
    clock.advance(years(400));
    cache.put("k", 1_u8, plain().ttl(years(290))).await.unwrap();
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(1));
    clock.advance(years(100));
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(1));
}
