//! An argument may be a secret, so errors and warnings show only the name of its function.

use std::future::pending;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::{CacheOptions, HydraCache, Runtime, cached};
use test_tools::log::Log;

use crate::support::{poll_once, runtime_over};

const TOKEN: &str = "sk_live_1234";

#[cached(name = "secret.account", load_timeout = "20ms")]
async fn account(api_key: &str) -> anyhow::Result<u64> {
    pending().await
}

#[cached(max_bytes = "4KiB")]
fn large(api_key: &str) -> String {
    api_key.repeat(1_000)
}

#[cached(max_bytes = "4KiB", memory_only, weight = |_| 1 << 20)]
fn heavy(api_key: &str) -> String {
    api_key.to_owned()
}

#[tokio::test]
async fn neither_an_error_nor_a_warning_has_an_argument() {
    let clock = ManualClock::new();
    let _scope = runtime_over(HydraCache::local().clock(clock.clone()).build()).enter();
    let (log, _guard) = Log::of_this_thread();

    assert!(poll_once(&mut pin!(account(TOKEN))).is_pending());
    let mut late = pin!(account(TOKEN));
    assert!(poll_once(&mut late).is_pending());
    clock.advance(Duration::from_secs(1));
    let Poll::Ready(Err(error)) = poll_once(&mut late) else { panic!("the load has timed out") };
    assert_eq!(error.to_string(), "loading `secret.account@0` took longer than its limit of 20ms");

    large(TOKEN);
    heavy(TOKEN);
    let refused = large::put(TOKEN, "x".repeat(10_000)).local().unwrap_err();
    let problems = Runtime::current().problems().concat();
    for text in [log.text(), problems, refused.to_string()] {
        assert!(text.contains("::large@0") && !text.contains(TOKEN), "{text}");
    }
}

#[tokio::test]
async fn an_error_of_the_manual_api_shows_its_key() {
    let _scope = runtime_over(HydraCache::local().build()).enter();
    let cache = HydraCache::local().build();
    for key in ["user:42", "ann@example.com:inbox", "react@18:readme"] {
        cache.put(key, 1_u8, CacheOptions::new()).await.unwrap();
        let error = cache.get::<String>(key).await.unwrap_err().to_string();
        assert!(error.contains(key), "{error}");
    }
}

#[test]
fn the_log_masks_the_query_of_a_url() {
    let cache = hydracache::HydraCache::local().max_bytes(1 << 10).build();
    let (key, large) = ("https://api.test/report?key=sk_live_1", "x".repeat(1 << 20));
    let (log, _guard) = Log::of_this_thread();
    cache.put(key, large.clone(), hydracache::CacheOptions::new()).fire();
    let load = cache.get_or_insert_with(key, hydracache::CacheOptions::new(), || async { large });
    tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(load).unwrap();
    assert_eq!(log.count(&["report?key=***"]), 2, "{}", log.text());
    assert!(!log.text().contains("sk_live"), "{}", log.text());
}
