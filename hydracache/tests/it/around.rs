//! Edge cases: unlimited capacity, values of other types, escaped names, and counters after a runtime is
//! dropped.

use std::sync::Arc;

use hydracache::registry::Registry;
use hydracache::{CacheOptions, ErrorKind, HydraCache, Runtime, cached};

use crate::support::{EVICTIONS, isolated, isolated_sync};

#[test]
fn the_maximum_capacity_is_accepted() {
    for eviction in EVICTIONS {
        let entries = HydraCache::local().eviction(eviction).max_capacity(u64::MAX).build();
        let bytes = HydraCache::local().eviction(eviction).max_bytes(u64::MAX).build();
        for cache in [entries, bytes] {
            cache.put("a", 1_u8, CacheOptions::new()).local().unwrap();
            assert_eq!(cache.peek::<u8>("a").unwrap(), Some(1));
        }
    }
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn reading_another_type_keeps_the_cached_bytes() {
    let cache = HydraCache::local().build();
    cache.put("k", "text".to_owned(), CacheOptions::new()).await.unwrap();
    let bytes = cache.get_encoded("k").await.unwrap().unwrap();
    cache.put_encoded("k", bytes, CacheOptions::new()).await.unwrap();
    assert_eq!(cache.peek::<u64>("k").unwrap(), None);
    assert_eq!(cache.get::<u64>("k").await.unwrap(), None);
    assert_eq!(cache.get::<String>("k").await.unwrap().as_deref(), Some("text"));
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn a_value_that_cannot_be_encoded_is_not_a_hit() {
    let cache = HydraCache::local().build();
    let view = cache.typed_memory_only::<Arc<u8>>("m");
    view.put("k", Arc::new(1), CacheOptions::new()).await.unwrap();
    let error = view.get_encoded("k").await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::NotEncodable);
    assert!(error.to_string().contains("m:k"), "{error}");
    assert_eq!((cache.stats().hits, cache.stats().misses), (0, 1));
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn a_typed_cache_accepts_bytes_and_fills() {
    let view = HydraCache::local().build().typed::<u32>("numbers");
    view.put("a", 7, CacheOptions::new()).await.unwrap();
    let bytes = view.get_encoded("a").await.unwrap().unwrap();
    view.put_encoded("b", bytes.clone(), CacheOptions::new()).await.unwrap();
    assert_eq!(view.get("b").await.unwrap(), Some(7));
    let token = view.fill_token("c").unwrap();
    assert!(view.fill(&token, 8, CacheOptions::new().tag("t")).unwrap());
    let token = view.fill_token("d").unwrap();
    assert!(view.fill_encoded(&token, bytes, CacheOptions::new().tag("t")).unwrap());
    view.invalidate_tags(["t"]).await.unwrap();
    assert_eq!((view.get("c").await.unwrap(), view.get("d").await.unwrap()), (None, None));
    view.clear().await.unwrap();
    assert_eq!(view.get("b").await.unwrap(), None);
}

#[cached(name = "around::dotted")]
fn dotted(id: u64) -> u64 {
    id
}

#[tokio::test]
async fn the_namespace_of_a_function_can_be_used_as_a_typed_cache() {
    isolated(async {
        dotted::put(1, 5).local().unwrap();
        let view = Runtime::current().default_cache().typed::<u64>(dotted::SITE.namespace());
        assert_eq!(view.peek("1").unwrap(), Some(5));
        view.clear().fire();
        assert_eq!(dotted::peek(1), None, "clearing the typed cache clears the function");
        assert_eq!(dotted(1), 1);
        dotted::clear().fire();
        assert_eq!(view.peek("1").unwrap(), None, "clearing the function clears the typed cache");
    })
    .await;
}

#[cached(name = "around.chosen", cache = cache, key = "{id}", skip(cache))]
fn chosen(cache: &HydraCache, id: u64) -> u64 {
    id
}

#[tokio::test]
async fn a_cache_chosen_by_an_expression_is_counted_and_cleared() {
    isolated(async {
        let cache = HydraCache::local().build();
        chosen(&cache, 1);
        chosen(&cache, 1);
        assert_eq!((cache.stats().hits, cache.stats().loads), (1, 1));
        assert_eq!(chosen::stats().hits, 1);
        chosen::clear(&cache).fire();
        assert_eq!(chosen::peek(&cache, 1), None);
    })
    .await;
}

#[test]
fn the_counters_stay_with_the_cache_after_its_runtime_is_dropped() {
    let cache = HydraCache::local().build();
    for _ in 0..3 {
        let side = HydraCache::local().name("side").build();
        let runtime = Runtime::builder().cache(cache.clone()).named("side", side).build().unwrap();
        runtime.sync_scope(|| dotted(1));
    }
    assert_eq!((cache.stats().misses, cache.stats().hits), (1, 2));
}

#[test]
fn the_registry_can_be_read_without_a_runtime() {
    let site = Registry::of_this_program().function("around::dotted").unwrap();
    assert_eq!(site.namespace(), "around::dotted@0");
    assert_eq!(dotted::key(1).as_str(), "around%3A%3Adotted@0:1");
}

#[cached(name = "50%:of:it", key = "{id}", version = 3)]
fn with_marks_in_its_name(id: u64) -> u64 {
    id
}

#[test]
fn function_names_are_escaped_in_keys_like_namespaces() {
    isolated_sync(|| {
        let cache = Runtime::current().default_cache().clone();
        with_marks_in_its_name(7);
        let view = cache.typed::<u64>(with_marks_in_its_name::SITE.namespace());
        assert_eq!(view.peek("7").unwrap(), Some(7));
        assert_eq!(with_marks_in_its_name::key(7).as_str(), "50%25%3Aof%3Ait@3:7");
    });
}
