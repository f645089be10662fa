//! Values that are rejected: of another type, too large, or of unknown size. And fill tokens of another
//! cache.

use std::sync::Arc;

use hydracache_runtime::{ErrorKind, Eviction, HydraCache};

use crate::support::{assert_says, cache, plain};

over_all_stores! {
    reading_another_type_is_an_error_that_names_the_key_and_both_types,
    #[cfg(feature = "sharing")]
    reading_another_type_does_not_remove_the_entry,
    a_put_rejects_a_value_larger_than_the_entry_limit,
    a_put_rejects_a_value_larger_than_the_cache,
    a_loaded_value_that_is_too_large_is_returned_but_not_stored,
    a_memory_only_value_needs_a_weight_in_a_cache_limited_by_bytes,
    #[cfg(feature = "sharing")]
    a_fill_token_of_another_cache_is_an_error,
}

async fn reading_another_type_is_an_error_that_names_the_key_and_both_types(eviction: Eviction) {
    let cache = cache(eviction);
    let view = cache.typed::<u64>("v");
    cache.put("v:k", "text".to_owned(), plain()).await.unwrap();
    let pieces = ["`v:k`", "String", "u64"];
    assert_says(cache.get::<u64>("v:k").await, ErrorKind::TypeMismatch, &pieces);
    assert_says(cache.get_arc::<u64>("v:k").await, ErrorKind::TypeMismatch, &pieces);
    assert_says(cache.peek::<u64>("v:k"), ErrorKind::TypeMismatch, &pieces);
    assert_says(cache.fetch::<u64>("v:k").await, ErrorKind::TypeMismatch, &pieces);
    assert_says(view.get("k").await, ErrorKind::TypeMismatch, &pieces);
    assert_says(view.get_arc("k").await, ErrorKind::TypeMismatch, &pieces);
    assert_says(view.peek("k"), ErrorKind::TypeMismatch, &pieces);
    assert_says(view.fetch("k").await, ErrorKind::TypeMismatch, &pieces);
}

#[cfg(feature = "sharing")]
async fn reading_another_type_does_not_remove_the_entry(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", "text".to_owned(), plain()).await.unwrap();
    cache.get::<u64>("k").await.unwrap_err();
    assert_eq!(cache.get::<String>("k").await.unwrap().as_deref(), Some("text"));
    let bytes = cache.get_encoded("k").await.unwrap().unwrap();
    cache.put_encoded("k", bytes, plain()).await.unwrap();
    assert_eq!(cache.get::<String>("k").await.unwrap().as_deref(), Some("text"));
    assert_says(cache.get::<u64>("k").await, ErrorKind::TypeMismatch, &["String", "u64"]);
}

fn in_bytes(eviction: Eviction) -> HydraCache {
    HydraCache::local().eviction(eviction).name("sessions").max_bytes(100_000).max_entry_bytes(2_000).build()
}

async fn a_put_rejects_a_value_larger_than_the_entry_limit(eviction: Eviction) {
    let cache = in_bytes(eviction);
    let pieces = ["`user:42`", "`sessions`", "2000"];
    let large = || vec![2_u8; 2_000];
    assert_says(cache.put("user:42", large(), plain()).await, ErrorKind::TooLarge, &pieces);
    let token = cache.fill_token("user:42").unwrap();
    assert_says(cache.fill(&token, large(), plain()), ErrorKind::TooLarge, &pieces);
    let heavy = plain().weight(2_000);
    assert_says(cache.put("user:42", 1_u8, heavy.clone()).await, ErrorKind::TooLarge, &pieces);
    assert_says(cache.put("user:42", 1_u8, plain().weight(u32::MAX)).await, ErrorKind::TooLarge, &pieces);
    assert!(!cache.contains_key("user:42").await);
    assert_eq!(cache.stats().puts, 0);
}

async fn a_put_rejects_a_value_larger_than_the_cache(eviction: Eviction) {
    let cache = HydraCache::local().eviction(eviction).max_bytes(10_000).build();
    assert_says(
        cache.put("k", vec![2_u8; 10_000], plain()).await,
        ErrorKind::TooLarge,
        &["`k`", "`default`"],
    );
    assert!(!cache.contains_key("k").await);
}

async fn a_loaded_value_that_is_too_large_is_returned_but_not_stored(eviction: Eviction) {
    let cache = in_bytes(eviction);
    cache.put("other", 7_u8, plain()).await.unwrap();
    let view = cache.typed::<Vec<u8>>("v");
    let large = || async { vec![2_u8; 5_000] };
    assert_eq!(cache.get_or_insert_with("v:k", plain(), large).await.unwrap(), vec![2; 5_000]);
    assert_eq!(view.get_or_insert_with("k", plain(), large).await.unwrap(), vec![2; 5_000]);
    assert!(!cache.contains_key("v:k").await);
    let stats = cache.stats();
    assert_eq!((stats.not_stored, stats.loads, stats.load_failures), (2, 2, 0));
    assert_eq!(cache.get::<u8>("other").await.unwrap(), Some(7));
}

async fn a_memory_only_value_needs_a_weight_in_a_cache_limited_by_bytes(eviction: Eviction) {
    let cache = in_bytes(eviction);
    let handles = cache.typed_memory_only::<Arc<str>>("handles");
    let rejected = handles.put("k", Arc::from("value"), plain()).await;
    assert_says(rejected, ErrorKind::NotEncodable, &["Arc<str>", "weight"]);
    assert!(!handles.contains_key("k").await);
    handles.put("k", Arc::from("weighed"), plain().weight(500)).await.unwrap();
    assert_eq!(handles.get("k").await.unwrap().as_deref(), Some("weighed"));
    assert!((500..1_000).contains(&cache.diagnostics().await.weight));
    let loaded = handles.get_or_insert_with("l", plain(), || async { Arc::from("loaded") });
    assert_eq!(&*loaded.await.unwrap(), "loaded", "the loaded value must be returned all the same");
    assert_eq!(cache.stats().not_stored, 1);
    assert!(!handles.contains_key("l").await);
}

#[cfg(feature = "sharing")]
async fn a_fill_token_of_another_cache_is_an_error(eviction: Eviction) {
    let (cache, other) = (cache(eviction), cache(eviction));
    cache.put("user:42", 1_u8, plain()).await.unwrap();
    let token = other.fill_token("user:42").unwrap();
    let pieces = ["`user:42`", "another cache"];
    assert_says(cache.fill(&token, 2_u8, plain()), ErrorKind::ForeignToken, &pieces);
    let bytes = cache.get_encoded("user:42").await.unwrap().unwrap();
    assert_says(cache.fill_encoded(&token, bytes, plain()), ErrorKind::ForeignToken, &pieces);
    assert_eq!(cache.get::<u8>("user:42").await.unwrap(), Some(1));
    assert_eq!((cache.stats().puts, cache.stats().refused_fills), (1, 0));
    assert!(
        cache.clone().fill(&cache.fill_token("user:42").unwrap(), 3_u8, plain()).unwrap(),
        "a clone is the same cache"
    );
}
