//! A new value that cannot be stored still shows that the cached one is outdated: no later read returns the
//! old value.

use std::convert::Infallible;
use std::future::ready;
use std::pin::pin;

use futures_util::poll;
use hydracache_runtime::codegen::probes::*;
use hydracache_runtime::codegen::{
    self, Description, EntryOverrides, ErrorProbe, Lookup, Outlives, Plain, ValueFormat,
};
use hydracache_runtime::{CacheOptions, ErrorKind, Eviction, HydraCache, Runtime};
use tokio::sync::oneshot;

use crate::functions::{USERS, write_key};
use crate::support::{WRAPPED, cache, plain, ready as at_once, seconds, timed};

over_all_stores! {
    a_refused_reload_removes_the_old_value,
    a_reload_that_is_too_large_removes_the_old_value,
    a_refused_reload_removes_a_cached_value_that_has_expired,
    an_older_load_is_not_stored_after_a_refused_reload,
    an_older_fill_is_not_stored_after_a_refused_reload,
    a_value_that_was_put_during_a_refused_reload_stays,
    a_value_that_was_written_during_a_refused_reload_stays,
    a_refused_put_removes_the_old_value,
    an_older_load_is_not_stored_after_a_refused_put,
    a_refused_fill_removes_only_an_older_value,
}

/// The key of the calls below, as raw operations write it.
const KEY: &str = "it.users@0:7";

/// An annotated function with `unless = |text| text.starts_with("secret")`.
async fn call(runtime: &Runtime, load: impl Future<Output = String> + Send + 'static) -> String {
    let error_cloner = ErrorProbe::<Infallible>::new().error_cloner();
    let skip_secrets = |text: &(dyn std::any::Any + Send + Sync), overrides: &mut EntryOverrides| {
        if codegen::value_as::<String>(text).starts_with("secret") {
            overrides.skip();
        }
    };
    let function = Description::<Plain<String>>::new(&USERS, ValueFormat::encodable(), error_cloner)
        .with_value(skip_secrets);
    let found = runtime.sync_scope(|| codegen::entries(function).look(write_key, (&USERS, "7")));
    match found {
        Lookup::Hit(text) => text,
        Lookup::Miss(miss) => runtime.scope(Outlives.run(miss, CacheOptions::new(), || load)).await,
    }
}

async fn refresh(runtime: &Runtime, value: impl Into<String>) -> String {
    codegen::refresh(&USERS, call(runtime, ready(value.into()))).await
}

async fn get(runtime: &Runtime) -> String {
    call(runtime, ready("loaded".to_owned())).await
}

/// A runtime with `cache`, in which the value `old` is cached.
async fn with_old_value(cache: &HydraCache) -> Runtime {
    let runtime = Runtime::builder().cache(cache.clone()).build().unwrap();
    assert_eq!(refresh(&runtime, "old").await, "old");
    assert_eq!(get(&runtime).await, "old");
    runtime
}

fn in_bytes(eviction: Eviction) -> HydraCache {
    HydraCache::local().eviction(eviction).max_bytes(100_000).max_entry_bytes(2_000).build()
}

async fn a_refused_reload_removes_the_old_value(eviction: Eviction) {
    let runtime = with_old_value(&cache(eviction)).await;
    assert_eq!(refresh(&runtime, "secret").await, "secret");
    assert_eq!(get(&runtime).await, "loaded");
}

async fn a_reload_that_is_too_large_removes_the_old_value(eviction: Eviction) {
    let cache = in_bytes(eviction);
    let runtime = with_old_value(&cache).await;
    let large = "x".repeat(5_000);
    assert_eq!(refresh(&runtime, large.as_str()).await, large);
    assert_eq!(cache.stats().not_stored, 1);
    assert_eq!(get(&runtime).await, "loaded");
}

/// Calls with a stale window could still return it.
async fn a_refused_reload_removes_a_cached_value_that_has_expired(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    cache.put(KEY, "old".to_owned(), plain().ttl(seconds(1))).await.unwrap();
    clock.advance(seconds(2));
    let runtime = Runtime::builder().cache(cache.clone()).build().unwrap();
    refresh(&runtime, "secret").await;
    assert_eq!(cache.diagnostics().await.estimated_entries, 0);
}

async fn an_older_load_is_not_stored_after_a_refused_reload(eviction: Eviction) {
    let runtime = Runtime::builder().cache(cache(eviction)).build().unwrap();
    let (answer, load) = oneshot::channel::<String>();
    let mut older = pin!(call(&runtime, async { load.await.unwrap() }));
    assert!(poll!(older.as_mut()).is_pending());
    assert_eq!(refresh(&runtime, "secret").await, "secret");
    answer.send("old".to_owned()).unwrap();
    assert_eq!(older.await, "old", "this caller came before the reload");
    assert_eq!(get(&runtime).await, "loaded");
}

async fn an_older_fill_is_not_stored_after_a_refused_reload(eviction: Eviction) {
    let cache = cache(eviction);
    let runtime = with_old_value(&cache).await;
    let token = cache.fill_token(KEY).unwrap();
    refresh(&runtime, "secret").await;
    assert!(!cache.fill(&token, "old".to_owned(), plain()).unwrap());
    assert_eq!(get(&runtime).await, "loaded");
}

async fn a_value_that_was_put_during_a_refused_reload_stays(eviction: Eviction) {
    let cache = cache(eviction);
    let runtime = with_old_value(&cache).await;
    let (answer, load) = oneshot::channel::<String>();
    let mut reload = pin!(codegen::refresh(&USERS, call(&runtime, async { load.await.unwrap() })));
    assert!(poll!(reload.as_mut()).is_pending());
    cache.put(KEY, "newer".to_owned(), plain()).await.unwrap();
    answer.send("secret".to_owned()).unwrap();
    assert_eq!(reload.await, "secret");
    assert_eq!(get(&runtime).await, "newer");
}

/// The write began before the reload and finished after it had begun.
async fn a_value_that_was_written_during_a_refused_reload_stays(eviction: Eviction) {
    let cache = cache(eviction);
    let runtime = with_old_value(&cache).await;
    let intent = cache.write_intent(KEY).unwrap();
    let (answer, load) = oneshot::channel::<String>();
    let mut reload = pin!(codegen::refresh(&USERS, call(&runtime, async { load.await.unwrap() })));
    assert!(poll!(reload.as_mut()).is_pending());
    assert!(intent.put("newer".to_owned(), plain()).await.unwrap());
    answer.send("secret".to_owned()).unwrap();
    assert_eq!(reload.await, "secret");
    assert_eq!(get(&runtime).await, "newer");
}

async fn a_refused_put_removes_the_old_value(eviction: Eviction) {
    let cache = in_bytes(eviction);
    let refused: [(_, CacheOptions, _); 3] = [
        ("x".repeat(5_000), plain(), ErrorKind::TooLarge),
        ("new".to_owned(), plain().ttl(WRAPPED), ErrorKind::InvalidTtl),
        ("new".to_owned(), plain().tag("t".repeat(5_000)), ErrorKind::TagTooLong),
    ];
    for (value, options, kind) in refused {
        cache.put("k", "old".to_owned(), plain()).await.unwrap();
        assert_eq!(cache.put("k", value, options).await.unwrap_err().kind(), kind);
        assert_eq!(cache.get::<String>("k").await.unwrap(), None, "after {kind:?}");
    }
}

async fn an_older_load_is_not_stored_after_a_refused_put(eviction: Eviction) {
    let cache = in_bytes(eviction);
    let (answer, load) = oneshot::channel::<String>();
    let mut older = pin!(cache.get_or_load("k", plain(), || load));
    assert!(poll!(older.as_mut()).is_pending());
    cache.put("k", "x".repeat(5_000), plain()).await.unwrap_err();
    answer.send("old".to_owned()).unwrap();
    older.await.unwrap();
    assert_eq!(cache.get::<String>("k").await.unwrap(), None);
}

async fn a_refused_fill_removes_only_an_older_value(eviction: Eviction) {
    let cache = in_bytes(eviction);
    let large = || "x".repeat(5_000);
    at_once(cache.put("k", "old".to_owned(), plain())).unwrap();
    let token = cache.fill_token("k").unwrap();
    cache.fill(&token, large(), plain()).unwrap_err();
    assert_eq!(cache.get::<String>("k").await.unwrap(), None);
    at_once(cache.put("k", "newer".to_owned(), plain())).unwrap();
    cache.fill(&token, large(), plain()).unwrap_err();
    assert_eq!(cache.get::<String>("k").await.unwrap().as_deref(), Some("newer"));
}
