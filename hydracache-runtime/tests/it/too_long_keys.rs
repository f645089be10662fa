//! Keys and tags that are too long: every method returns an error and stores nothing.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};

use hydracache_runtime::{
    CacheOptions, CacheResult, ErrorKind, Eviction, HydraCache, MAX_KEY_BYTES, MAX_TAG_BYTES, MAX_TAGS,
};

use crate::support::{WRAPPED, assert_says, cache, plain};

over_all_stores! {
    soak:
    #[cfg(feature = "sharing")]
    the_longest_allowed_key_works_in_every_method,
    #[cfg(feature = "sharing")]
    every_method_rejects_a_key_that_is_too_long,
    the_namespace_of_a_typed_cache_does_not_count,
    the_key_length_is_measured_in_bytes,
    the_longest_allowed_tag_works,
    #[cfg(feature = "sharing")]
    every_method_rejects_a_tag_that_is_too_long,
    the_maximum_number_of_tags_works,
    #[cfg(feature = "sharing")]
    every_method_rejects_too_many_tags,
    an_error_about_options_names_the_key,
}

/// A key of `len` bytes.
fn long(len: usize) -> String {
    format!("user:{}", "x".repeat(len - 5))
}

/// Uses `key` in every method that takes a key. Returns the results with the method names.
#[cfg(feature = "sharing")]
async fn use_key_in_every_method(
    cache: &HydraCache,
    key: &str,
    options: &CacheOptions,
) -> Vec<(&'static str, CacheResult<()>)> {
    let bytes = {
        let source = HydraCache::local().build();
        source.put("k", 1_u8, plain()).await.unwrap();
        source.get_encoded("k").await.unwrap().unwrap()
    };
    let load = || async { Ok::<_, io::Error>(1_u8) };
    let mut results = use_key_in_every_write(cache, key, options).await;
    results.extend([
        ("get", cache.get::<u8>(key).await.map(drop)),
        ("get_arc", cache.get_arc::<u8>(key).await.map(drop)),
        ("peek", cache.peek::<u8>(key).map(drop)),
        ("fetch", cache.fetch::<u8>(key).await.map(drop)),
        ("get_encoded", cache.get_encoded(key).await.map(drop)),
        ("get_or_load", cache.get_or_load(key, plain(), load).await.map(drop)),
        ("fill_token", cache.fill_token(key).map(drop)),
        ("put_encoded", cache.put_encoded(key, bytes, plain()).await),
        ("expire_key", cache.expire_key(key).await.map(drop)),
        ("remove", cache.remove(key).await.map(drop)),
        ("invalidate_key", cache.invalidate_key(key).await.map(drop)),
    ]);
    results
}

/// Uses `key` and `options` in every method that stores. Returns the results with the method names.
async fn use_key_in_every_write(
    cache: &HydraCache,
    key: &str,
    options: &CacheOptions,
) -> Vec<(&'static str, CacheResult<()>)> {
    let load = || async { Ok::<_, io::Error>(1_u8) };
    let options = || options.clone();
    vec![
        ("put", cache.put(key, 1_u8, options()).await),
        ("remove before get_or_load", cache.remove(key).await.map(drop)),
        ("get_or_load", cache.get_or_load(key, options(), load).await.map(drop)),
        ("remove before try_get_or_insert_with", cache.remove(key).await.map(drop)),
        ("try_get_or_insert_with", cache.try_get_or_insert_with(key, options(), load).await.map(drop)),
        ("remove before get_or_insert_with", cache.remove(key).await.map(drop)),
        ("get_or_insert_with", cache.get_or_insert_with(key, options(), || async { 1_u8 }).await.map(drop)),
    ]
}

#[cfg(feature = "sharing")]
async fn the_longest_allowed_key_works_in_every_method(eviction: Eviction) {
    assert_eq!(MAX_KEY_BYTES, 1 << 20);
    let cache = cache(eviction);
    let key = long(MAX_KEY_BYTES);
    for (method, result) in use_key_in_every_method(&cache, &key, &plain()).await {
        assert!(result.is_ok(), "`{method}` rejected the key: {result:?}");
    }
    cache.put(&key, 5_u8, plain()).await.unwrap();
    assert_eq!(cache.get::<u8>(&key).await.unwrap(), Some(5));
}

#[cfg(feature = "sharing")]
async fn every_method_rejects_a_key_that_is_too_long(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put(long(MAX_KEY_BYTES), 7_u8, plain()).await.unwrap();
    let key = long(MAX_KEY_BYTES + 1);
    for (method, result) in use_key_in_every_method(&cache, &key, &plain()).await {
        assert!(result.is_err(), "`{method}` accepted the key");
        assert_says(result, ErrorKind::KeyTooLong, &["1048577", "1048576", "user:xxx"]);
    }
    assert!(!cache.contains_key(&key).await);
    assert_eq!(cache.get::<u8>(long(MAX_KEY_BYTES)).await.unwrap(), Some(7));
    let diagnostics = cache.diagnostics().await;
    assert_eq!((diagnostics.estimated_entries, diagnostics.stats.loads), (1, 0), "the loader must not run");
}

async fn the_namespace_of_a_typed_cache_does_not_count(eviction: Eviction) {
    let cache = cache(eviction);
    let view = cache.typed::<u8>("users");
    let (fits, over) = ("x".repeat(MAX_KEY_BYTES), "x".repeat(2 * MAX_KEY_BYTES));
    view.put(&fits, 1, plain()).await.unwrap();
    assert_eq!(view.get(&fits).await.unwrap(), Some(1));
    let load = || async { Ok::<_, io::Error>(1_u8) };
    let results = [
        view.put(&over, 1, plain()).await,
        view.get(&over).await.map(drop),
        view.get_arc(&over).await.map(drop),
        view.peek(&over).map(drop),
        view.fetch(&over).await.map(drop),
        view.get_or_load(&over, plain(), load).await.map(drop),
        view.remove(&over).await.map(drop),
        view.expire_key(&over).await.map(drop),
    ];
    for result in results {
        assert_says(result, ErrorKind::KeyTooLong, &["users:xxx"]);
    }
    assert!(!view.contains_key(&over).await);
    assert_eq!(view.get(&fits).await.unwrap(), Some(1));
}

async fn the_key_length_is_measured_in_bytes(eviction: Eviction) {
    let cache = cache(eviction);
    let crabs = "\u{1F980}".repeat(MAX_KEY_BYTES / 4);
    cache.put(&crabs, 1_u8, plain()).await.unwrap();
    let rejected = cache.put(format!("{crabs}x"), 2_u8, plain()).await;
    assert_says(rejected, ErrorKind::KeyTooLong, &["1048577", "\u{1F980}"]);
    assert_eq!(cache.get::<u8>(&crabs).await.unwrap(), Some(1));
}

async fn the_longest_allowed_tag_works(eviction: Eviction) {
    assert_eq!(MAX_TAG_BYTES, 4096);
    let cache = cache(eviction);
    let tag = "t".repeat(4096);
    for (method, result) in use_key_in_every_write(&cache, "k", &plain().tag(&tag)).await {
        assert!(result.is_ok(), "`{method}` rejected the tag: {result:?}");
    }
    assert!(cache.contains_key("k").await);
    cache.invalidate_tag(&tag).await.unwrap();
    assert!(!cache.contains_key("k").await);
}

/// Checks that every storing method rejects `options` before it runs a loader, and that nothing is stored.
#[cfg(feature = "sharing")]
async fn assert_refused(eviction: Eviction, options: CacheOptions, kind: ErrorKind, pieces: &[&str]) {
    let cache = cache(eviction);
    let bytes = {
        cache.put("bytes", 7_u8, plain()).await.unwrap();
        cache.get_encoded("bytes").await.unwrap().unwrap()
    };
    assert_says(cache.put("there", 8_u8, options.clone()).await, kind, pieces);
    let token = cache.fill_token("there").unwrap();
    assert_says(cache.fill(&token, 8_u8, options.clone()), kind, pieces);
    assert_says(cache.put_encoded("there", bytes.clone(), options.clone()).await, kind, pieces);
    assert_says(cache.fill_encoded(&token, bytes, options.clone()), kind, pieces);
    let ran = std::sync::Arc::new(AtomicBool::new(false));
    let running = std::sync::Arc::clone(&ran);
    let load = || async move { running.store(true, Ordering::SeqCst) };
    assert_says(cache.get_or_insert_with("k", options.clone(), load).await, kind, pieces);
    assert!(!ran.load(Ordering::SeqCst), "the loader ran although its value could not be stored");
    let view = cache.typed::<u8>("v");
    assert_says(view.put("k", 8, options.clone()).await, kind, pieces);
    assert_says(view.get_or_insert_with("k", options, || async { 8 }).await, kind, pieces);
    assert_eq!(cache.get::<u8>("bytes").await.unwrap(), Some(7), "other entries must stay");
    assert_eq!(cache.diagnostics().await.estimated_entries, 1, "nothing else may be stored");
}

#[cfg(feature = "sharing")]
async fn every_method_rejects_a_tag_that_is_too_long(eviction: Eviction) {
    let options = plain().tag("fine").tag("t".repeat(4097));
    assert_refused(eviction, options, ErrorKind::TagTooLong, &["4097", "4096", "tttt"]).await;
}

fn many_tags(count: usize) -> CacheOptions {
    plain().tags((0..count).map(|n| format!("tag:{n}")))
}

async fn the_maximum_number_of_tags_works(eviction: Eviction) {
    assert_eq!(MAX_TAGS, 1000);
    let cache = cache(eviction);
    for (method, result) in use_key_in_every_write(&cache, "k", &many_tags(1000)).await {
        assert!(result.is_ok(), "`{method}` rejected the tags: {result:?}");
    }
    cache.invalidate_tag("tag:999").await.unwrap();
    assert!(!cache.contains_key("k").await);
}

#[cfg(feature = "sharing")]
async fn every_method_rejects_too_many_tags(eviction: Eviction) {
    assert_refused(eviction, many_tags(1001), ErrorKind::TooManyTags, &["1001", "1000"]).await;
}

/// The error may be read far away from the call, so it must name the entry.
async fn an_error_about_options_names_the_key(eviction: Eviction) {
    let cache = cache(eviction);
    let wrong = [
        (plain().tag("t".repeat(4097)), ErrorKind::TagTooLong),
        (many_tags(1001), ErrorKind::TooManyTags),
        (plain().ttl(WRAPPED), ErrorKind::InvalidTtl),
    ];
    for (options, kind) in wrong {
        assert_says(cache.put("user:42", 1_u8, options.clone()).await, kind, &["user:42"]);
        let loaded = cache.get_or_insert_with("user:43", options, || async { 1_u8 }).await;
        assert_says(loaded, kind, &["user:43"]);
    }
}
