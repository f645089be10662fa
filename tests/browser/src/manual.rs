//! The builder, the manual API, settings and the audit.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::audit::Audit;
use hydracache::settings::HydraCacheConfig;
use hydracache::store::Eviction;
use hydracache::testing::ManualClock;
use hydracache::{CacheOptions, HydraCache, LoadError, Runtime, cacheable_infallible, cached, invalidates};
use wasm_bindgen::prelude::wasm_bindgen;

use crate::{READS, SOURCE, move_wall_clock, read, request, until};

const HOUR: Duration = Duration::from_secs(3_600);

#[cached(name = "blocking")]
fn blocking() -> u32 {
    read()
}

#[cached]
async fn awaited() -> u32 {
    request().await
}

#[wasm_bindgen]
#[expect(deprecated, reason = "the compiler says that `TinyLfu` is replaced")]
pub async fn each_store_loads_and_invalidates() {
    for eviction in [Eviction::Clock, Eviction::S3Fifo, Eviction::TinyLfu] {
        let cache = HydraCache::local().eviction(eviction).max_bytes(8 << 30).time_to_idle(HOUR).build();
        let load = || cache.get_or_insert_with("a", CacheOptions::new().tag("all"), request);
        assert_eq!((load().await.unwrap(), load().await.unwrap(), READS.take()), (1, 1, 1));
        assert!(cache.get_encoded("a").await.unwrap().is_some());
        cache.invalidate_tag("all").await.unwrap();
        assert_eq!((cache.peek::<u32>("a").unwrap(), cache.sweep()), (None, 1));
        cache.catch_up_blocking().unwrap();
        hydracache::drain_blocking(HOUR).unwrap();
    }
}

#[wasm_bindgen]
pub async fn manual_loads_outlive_their_callers() {
    let cache = HydraCache::local().build().typed::<u32>("numbers");
    let one = cache.get_or_load("a", CacheOptions::new().adopt(), || async { Ok::<_, LoadError>(request().await) });
    let many = cache.get_many_or_load(["b".to_owned()], CacheOptions::new().adopt(), |_| async {
        Ok::<_, LoadError>([("b".to_owned(), request().await)])
    });
    assert!(one.now_or_never().is_none() && many.now_or_never().is_none());
    until(|| ["a", "b"].map(|key| cache.peek(key).unwrap()) == [Some(1); 2]).await;
}

#[wasm_bindgen]
pub async fn an_expression_is_cached() {
    let cache = HydraCache::local().build();
    for _ in 0..2 {
        assert_eq!(cacheable_infallible!(cache = cache, key = "a", load = request).await.unwrap(), 1);
    }
    assert_eq!(READS.get(), 1);
}

#[wasm_bindgen]
pub async fn listeners_and_subscribers_get_events() {
    let cache = HydraCache::local().build();
    let (mut events, _listener) = (cache.subscribe(), cache.on_mutation(|_| SOURCE.set(2)));
    cache.put("a", 1, CacheOptions::new()).await.unwrap();
    assert_eq!(events.recv().await.unwrap().key(), Some("a"));
    until(|| SOURCE.get() == 2).await;
}

#[wasm_bindgen]
pub async fn the_sweeper_starts_again_for_a_new_cache() {
    drop(HydraCache::local().build());
    // Timers fire in order, so the sweeper ends before this.
    crate::pause(1_100).await;
    let (cache, value) = (HydraCache::local().default_ttl(HOUR).build(), Arc::new(1));
    cache.typed_memory_only("numbers").put("a", Arc::clone(&value), CacheOptions::new()).await.unwrap();
    assert_eq!(Arc::strong_count(&value), 2);
    move_wall_clock(61);
    until(|| Arc::strong_count(&value) == 1).await;
}

#[wasm_bindgen]
pub fn settings_come_from_text_but_not_from_a_file() {
    assert!(Runtime::builder().config(HydraCacheConfig::from_file("cache.toml")).build().is_err());
    let (clock, config) = (ManualClock::new(), HydraCacheConfig::from_toml("functions.blocking.ttl = '1m'"));
    Runtime::builder().cache(HydraCache::local().clock(clock.clone())).config(config).install().unwrap();
    assert_eq!((blocking(), SOURCE.set(2), blocking()), (1, (), 1));
    clock.advance(HOUR);
    assert_eq!(blocking(), 2);
}

#[wasm_bindgen]
pub async fn a_test_has_its_own_runtime() {
    assert_eq!((blocking(), SOURCE.set(2)), (1, ()));
    assert_eq!(Runtime::isolated().scope(async { blocking() }).await, 2);
    assert_eq!((Runtime::isolated().sync_scope(blocking), blocking()), (2, 1));
    let _cache = Runtime::isolated().enter();
    assert_eq!(blocking(), 2);
}

#[wasm_bindgen]
pub async fn the_audit_finds_outdated_values() {
    for audit in [Audit::dry_run(), Audit::one_in(1)] {
        let cache = HydraCache::local().audit(audit.grace(Duration::from_millis(10))).build();
        let _cache = Runtime::builder().cache(cache.clone()).build().unwrap().enter();
        blocking();
        SOURCE.set(SOURCE.get() + 1);
        until(|| blocking() > 0 && cache.audit_report().unwrap().outdated > 0).await;
    }
}

#[wasm_bindgen]
pub async fn the_audit_of_a_test_repeats_async_calls_after_async_writes() {
    #[invalidates(tags = ["item:1"])]
    async fn write() {}
    #[invalidates(tags = ["item:1"])]
    fn write_blocking() {}

    Runtime::builder().cache(HydraCache::local().audit(Audit::test())).install().unwrap();
    assert_eq!((blocking(), blocking(), awaited().await, awaited().await), (1, 1, 1, 1));
    assert!(READS.take() >= 4);
    assert_eq!((write_blocking(), READS.get(), write().await, READS.get()), ((), 0, (), 1));
}
