//! The methods that read: `get`, `get_arc`, `peek`, `fetch` and `contains_key`.

use std::sync::Arc;

use hydracache_runtime::{CacheKeyBuilder, Eviction, Source};

use crate::support::{cache, plain, seconds, timed};

over_all_stores! {
    every_read_method_returns_a_cached_value,
    #[cfg(feature = "sharing")]
    every_read_method_returns_nothing_for_an_absent_key,
    get_arc_returns_the_shared_value,
    fetch_returns_the_source_and_the_age,
    the_age_of_a_loaded_value_starts_with_its_load,
    a_cache_key_and_its_text_are_the_same_key,
    clones_share_the_same_cache,
    one_cache_can_hold_values_of_different_types,
}

async fn every_read_method_returns_a_cached_value(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", "Ada".to_owned(), plain()).await.unwrap();
    assert_eq!(cache.get::<String>("k").await.unwrap().as_deref(), Some("Ada"));
    assert_eq!(cache.get_arc::<String>("k").await.unwrap().as_deref().map(String::as_str), Some("Ada"));
    assert_eq!(cache.peek::<String>("k").unwrap().as_deref(), Some("Ada"));
    assert_eq!(cache.fetch::<String>("k").await.unwrap().unwrap().value, "Ada");
    assert!(cache.contains_key("k").await);
}

#[cfg(feature = "sharing")]
async fn every_read_method_returns_nothing_for_an_absent_key(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("other", 1_u8, plain()).await.unwrap();
    assert_eq!(cache.get::<u8>("k").await.unwrap(), None);
    assert_eq!(cache.get_arc::<u8>("k").await.unwrap(), None);
    assert_eq!(cache.peek::<u8>("k").unwrap(), None);
    assert_eq!(cache.fetch::<u8>("k").await.unwrap(), None);
    assert_eq!(cache.get_encoded("k").await.unwrap(), None);
    assert!(!cache.contains_key("k").await);
}

async fn get_arc_returns_the_shared_value(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", vec![1_u8; 64], plain()).await.unwrap();
    let one = cache.get_arc::<Vec<u8>>("k").await.unwrap().unwrap();
    let other = cache.get_arc::<Vec<u8>>("k").await.unwrap().unwrap();
    assert!(Arc::ptr_eq(&one, &other), "the value was cloned");
    cache.remove("k").await.unwrap();
    assert_eq!(*one, vec![1_u8; 64], "the returned `Arc` lives longer than the entry");
}

async fn fetch_returns_the_source_and_the_age(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    cache.put("k", 7_u32, plain()).await.unwrap();
    let fresh = cache.fetch::<u32>("k").await.unwrap().unwrap();
    assert_eq!((fresh.value, fresh.source, fresh.age), (7, Source::Hit, seconds(0)));
    clock.advance(seconds(90));
    let older = cache.fetch::<u32>("k").await.unwrap().unwrap();
    assert_eq!((older.value, older.source, older.age), (7, Source::Hit, seconds(90)));
    cache.put("k", 8_u32, plain()).await.unwrap();
    assert_eq!(cache.fetch::<u32>("k").await.unwrap().unwrap().age, seconds(0), "a put restarts the age");
}

async fn the_age_of_a_loaded_value_starts_with_its_load(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let slow = {
        let clock = clock.clone();
        move || async move {
            clock.advance(seconds(5));
            1_u8
        }
    };
    assert_eq!(cache.get_or_insert_with("k", plain(), slow).await.unwrap(), 1);
    clock.advance(seconds(2));
    assert_eq!(cache.fetch::<u8>("k").await.unwrap().unwrap().age, seconds(7));
}

async fn a_cache_key_and_its_text_are_the_same_key(eviction: Eviction) {
    let cache = cache(eviction);
    let key = CacheKeyBuilder::new().entity("user", 42).build();
    cache.put(&key, 1_u8, plain()).await.unwrap();
    assert_eq!(cache.get::<u8>("user:42").await.unwrap(), Some(1));
    assert_eq!(cache.get::<u8>(String::from(key)).await.unwrap(), Some(1));
}

async fn clones_share_the_same_cache(eviction: Eviction) {
    let cache = cache(eviction);
    let handle = cache.clone();
    cache.put("k", 1_u8, plain()).await.unwrap();
    assert_eq!(handle.get::<u8>("k").await.unwrap(), Some(1));
    handle.remove("k").await.unwrap();
    assert_eq!(cache.get::<u8>("k").await.unwrap(), None);
}

async fn one_cache_can_hold_values_of_different_types(eviction: Eviction) {
    let cache = cache(eviction);
    for n in 0..500_u64 {
        cache.put(format!("n:{n}"), n, plain()).await.unwrap();
        cache.put(format!("t:{n}"), n.to_string(), plain()).await.unwrap();
    }
    for n in 0..500_u64 {
        assert_eq!(cache.get::<u64>(format!("n:{n}")).await.unwrap(), Some(n));
        assert_eq!(cache.get::<String>(format!("t:{n}")).await.unwrap(), Some(n.to_string()));
    }
}
