//! The view Explain, in an application with two caches and a second tier.

use std::cell::Cell;
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::actuator::HydraCacheActuator;
use hydracache::audit::Audit;
use hydracache::registry::HydraCacheRegistry;
use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::{CacheOptions, HydraCache, Runtime, cached, invalidates};
use test_fixtures::browser::Browser;

use super::memoized::serve;

#[cached(name = "board.seats", key = "seats:{hall}", tags = ["hall:{hall}"], ttl = "2s", stale_on_error = "1h")]
fn seats(hall: &str) -> Result<u8, String> {
    if IS_DOWN.get() { Err("the source is down".to_owned()) } else { Ok(1) }
}

#[cached(name = "board.summary", key = "summary:{hall}", ttl = "1h")]
fn summary(hall: &str) -> u8 {
    seats(hall).unwrap()
}

#[cached(name = "board.drifting", key = "drifting", tags = |count| [format!("drift:{count}")])]
fn drifting() -> u8 {
    DRIFT.get()
}

#[invalidates(tags = ["hall:{hall}"])]
async fn rebuild(hall: &str) {
    std::future::pending().await
}

thread_local! {
    static IS_DOWN: Cell<bool> = const { Cell::new(false) };
    static DRIFT: Cell<u8> = const { Cell::new(0) };
}

/// A page on which everybody may write.
async fn page_of(registry: HydraCacheRegistry) -> String {
    let everybody = |_: &axum::http::request::Parts| Ok("ada".to_owned());
    serve(HydraCacheActuator::new(registry).writes(everybody).routes()).await
}

async fn expect_of(browser: &Browser, key: &str, picture: &str, patterns: &[&str]) {
    browser.run(&format!("location.hash = '#/explain/' + encodeURIComponent('{key}')")).await;
    browser.expect(&format!("explain-{picture}"), patterns).await;
}

async fn confirm(browser: &Browser, button: &str, confirmation: &str) {
    browser.click_until(button, "document.querySelector('dialog[open]')").await;
    browser.click(confirmation).await;
}

#[tokio::test]
async fn a_stale_page_is_traced_to_its_inner_entry() {
    let clock = ManualClock::new();
    let runtime =
        Runtime::builder().cache(HydraCache::local().jitter(0).clock(clock.clone())).build().unwrap();
    let _cache = runtime.enter();
    let test = async |browser: &Browser, (): &()| {
        summary("a:b");
        let parts = ["In memory, and fresh", r"hall:a:b\s*inherited\s+No record"];
        expect_of(browser, "summary:a:b", "outer", &parts).await;
        clock.advance(Duration::from_secs(6));
        browser.click("seats:a:b").await;
        browser.expect("explain-idle", &[r"it expired 4\ss ago\. The next call loads it again\."]).await;
        IS_DOWN.set(true);
        seats("a:b").unwrap();
        browser.expect("explain-failing", &["The last reload failed", "the source is down"]).await;

        expect_of(browser, "SUMMARY:A:B", "near", &["no record of it", r"one of these\?[^]*summary:a:b"])
            .await;
        expect_of(browser, "seats:x", "unknown", &["no record of it", r"Function\s+board.seats"]).await;

        expect_of(browser, "summary:a:b", "outer", &parts).await;
        browser.click_until("Invalidate the tag hall:a%3Ab", "document.querySelector('dialog[open]')").await;
        browser.until("document.querySelector('dialog').innerText.includes('removes 2 entries')").await;
        browser.click("Invalidate this tag").await;
        browser.expect("explain-removed", &["Not in memory: the tag hall:a:b was invalidated", "ada"]).await;

        IS_DOWN.set(false);
        summary("c");
        let mut write = Box::pin(rebuild("c"));
        assert!((&mut write).now_or_never().is_none());
        expect_of(browser, "summary:c", "hidden", &["In memory, but the write .*rebuild.* hides it"]).await;

        summary("d");
        browser.show("functions/board.summary").await;
        confirm(browser, "Bypass the cache…", "Bypass for 10 minutes").await;
        expect_of(browser, "summary:d", "bypassed", &["In memory, but the function is bypassed"]).await;
        browser.show("").await;
        browser.expect("bypassed", &["An operator has bypassed its cache"]).await;

        browser.show("functions/board.seats").await;
        browser.click_until("Invalidate a tag…", "document.querySelector('dialog[open] [name=tag]')").await;
        browser.run("document.querySelector('[name=tag]').value = ''").await;
        browser.write("[name=tag]", "hall:d\n").await;
        browser
            .until("/tag hall:d[^]*removes 2 entries/.test(document.querySelector('dialog').innerText)")
            .await;
    };
    Browser::test_at(async || ((), page_of(runtime.clone().into()).await), test).await;
}

#[tokio::test]
async fn a_finding_of_the_audit_is_shown_with_its_key_and_its_function() {
    let cache = HydraCache::local().audit(Audit::one_in(1).grace(Duration::ZERO));
    let runtime = Runtime::builder().cache(cache).build().unwrap();
    let _cache = runtime.enter();
    let test = async |browser: &Browser, (): &()| {
        browser.show("functions/board.drifting").await;
        browser.expect("computed-tags", &["Its tags are computed"]).await;
        drifting();
        DRIFT.set(1);
        drifting();
        browser.expect("audited-function", &["had 1 of 1 answers stale"]).await;
        expect_of(browser, "drifting", "audited", &["found a stale answer for this key", "Fix: "]).await;
    };
    Browser::test_at(async || ((), page_of(runtime.clone().into()).await), test).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_second_cache_and_a_second_tier_have_their_views() {
    let shared = HydraCache::local().tier(InMemoryTier::new()).tier_timeout(Duration::from_mins(1)).build();
    let second = HydraCache::local().build();
    let registry =
        HydraCacheRegistry::new().with_cache("main", shared.clone()).with_cache("second", second.clone());
    let start = async || {
        let page = page_of(registry).await;
        shared.get::<u8>("absent").await.unwrap();
        second.get::<u8>("rate:1").await.unwrap();
        second.put("rate:1", 1_u8, CacheOptions::new().tag("rates")).await.unwrap();
        ((), page)
    };
    let test = async |browser: &Browser, (): &()| {
        browser.show("cluster").await;
        browser.expect("tier", &[r"Not yet\. It answered 0%", r"State\s+Connected"]).await;
        expect_of(browser, "rate:1", "second-cache", &["In memory, without a TTL", r"Cache\s+second"]).await;
        confirm(browser, "Invalidate the tag rates", "Invalidate this tag").await;
        browser.expect("explain-second-cache-removed", &["the tag rates was invalidated"]).await;

        browser.show("explain/").await;
        let rows = "document.querySelectorAll('.misses tbody tr').length";
        browser.until(&format!("{rows} === 2")).await;
        browser.run("document.querySelector('.misses a').focus()").await;
        second.get::<u8>("rate:2").await.unwrap();
        let reads = "performance.getEntriesByType('resource').filter(({ name }) => name.endsWith('second/diagnostics')).length";
        let before = browser.value(reads).await;
        browser.until(&format!("{reads} > {before} + 1")).await;
        assert_eq!(browser.value(rows).await, 2, "the rows hold still under the focus");
        browser.run("document.activeElement.blur()").await;
        browser.until(&format!("{rows} === 3")).await;
    };
    Browser::test_at(start, test).await;
}
