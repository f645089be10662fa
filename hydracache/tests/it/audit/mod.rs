//! The audit in tests.

mod after_writes;
mod cost;
mod effects;
mod errors;
mod habits;
mod hidden_values;
mod links;
mod messages;
mod production;
mod race;
mod skipped_fields;
mod skipped_handles;
mod views;

use std::collections::HashMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use hydracache::{CacheOptions, HydraCache, Runtime, cached, invalidates};
use serde::{Deserialize, Serialize};

#[derive(Default)]
struct Source {
    version: AtomicU64,
    reads: AtomicU64,
}

impl Source {
    fn read(&self) -> u64 {
        self.reads.fetch_add(1, SeqCst);
        self.version.load(SeqCst)
    }

    fn write(&self) {
        self.version.fetch_add(1, SeqCst);
    }
}

#[derive(Clone, Serialize, Deserialize)]
struct Row {
    id: u64,
    version: u64,
}

#[cached(name = "audited.row", key = "{id}", tags = ["audited:{id}"], ttl = "1h", skip(source))]
fn row(source: &Source, id: u64) -> Row {
    Row { id, version: source.read() }
}

#[cached(key = "{id}", skip(source))]
fn outer(source: &Source, id: u64) -> u64 {
    row(source, id).version
}

#[invalidates(tags = ["audited:{id}"])]
fn write_row(source: &Source, id: u64) {
    source.write();
}

/// Reads, changes the source in silence, and reads again. Returns the message of the audit.
fn forgotten<T>(read: impl Fn(&Source) -> T) -> Option<String> {
    let source = Source::default();
    (0..3).for_each(|_| _ = read(&source));
    write_row(&source, 99);
    catch_unwind(AssertUnwindSafe(|| read(&source))).err().map(|panic| *panic.downcast().unwrap())
}

fn report() -> hydracache::audit::AuditReport {
    Runtime::current().default_cache().audit_report().unwrap()
}

#[hydracache::test(audit(grace = "0s"))]
#[should_panic(expected = "returned an outdated value")]
async fn the_message_names_the_innermost_function_and_a_caught_panic_still_fails() {
    let message = forgotten(|source| outer(source, 7)).unwrap();
    println!("{message}");
    for part in [
        "audited.row",
        "audit/mod.rs",
        "value.version: cached 0, source 1",
        "`write_row`",
        "the tag `audited:99`",
        "`#[invalidates(row(id))]`",
        "`audited:7`",
    ] {
        assert!(message.contains(part), "{part}");
    }
    assert!(!message.contains("value.id"));
}

#[hydracache::test(audit)]
async fn right_answers_pass_and_their_checks_are_no_loads() {
    let source = Source::default();
    for version in 0..3 {
        assert_eq!([7; 4].map(|id| row(&source, id).version), [version; 4]);
        write_row(&source, 7);
    }
    let stats = row::stats();
    assert_eq!((stats.loads, stats.hits, stats.audit_loads, report().checked), (3, 9, 9, 9));
}

#[hydracache::test(audit = false)]
async fn a_test_opts_out() {
    assert_eq!(forgotten(|source| row(source, 7)), None);
}

#[cached(skip(source), ttl = "1h")]
fn only_timed(source: &Source) -> u64 {
    source.read()
}

#[cached(skip(source), audit = false)]
fn with_effects(source: &Source) -> u64 {
    source.read()
}

#[cached(skip(source))]
fn with_time(source: &Source) -> (u64, u64) {
    (source.read(), source.reads.load(SeqCst))
}

#[hydracache::test(audit(grace = "0s"))]
async fn what_is_no_fault_does_not_fail() {
    assert_eq!([forgotten(only_timed), forgotten(with_effects), forgotten(with_time)], [const { None }; 3]);
    let not_repeatable: u64 = report().functions.iter().map(|function| function.not_repeatable).sum();
    assert_eq!((report().outdated, not_repeatable, with_effects::stats().audit_loads), (1, 3, 0));
}

#[cached(skip(source), independent, tags = ["alone"], ttl = "1h")]
fn without_parts(source: &Source) -> u64 {
    source.read()
}

#[cached(skip(source), independent, tags = ["alone"], ttl = "1h")]
fn lagging(source: &Source) -> u64 {
    row(source, 99).version
}

#[hydracache::test(audit(grace = "0s"))]
#[should_panic(expected = "returned an outdated value")]
async fn an_independent_function_may_lag_only_behind_cached_values() {
    assert!(forgotten(lagging).is_none());
    assert!(forgotten(without_parts).is_some());
}

#[hydracache::test(audit)]
async fn a_value_may_outlive_a_part_that_only_expires() {
    let clock = hydracache::testing::ManualClock::new();
    let cache = HydraCache::local().clock(clock.clone()).build();
    let minutes = |minutes| CacheOptions::new().ttl(Duration::from_mins(minutes));
    for version in 0..2 {
        let inner = cache.clone();
        let part = move || async move {
            inner.get_or_load("part", minutes(1), move || async move { Ok::<_, &str>(version) }).await
        };
        assert_eq!(cache.get_or_load("page", minutes(60).tag("pages"), part).await.unwrap(), 0);
        clock.advance(Duration::from_mins(2));
    }
    assert_eq!(cache.stats().audit_loads, 1);
}

#[hydracache::test(audit(max_age = "1h"))]
async fn an_allowed_age_does_not_fail() {
    assert_eq!(forgotten(|source| row(source, 7)), None);
}

#[cached(skip(source), audit_by = |value| &value.0)]
fn by_version(source: &Source) -> (u64, u64) {
    with_time::uncached(source)
}

#[derive(Clone, PartialEq)]
struct Handle(u64);

#[cached(skip(source), memory_only)]
fn handle(source: &Source) -> Handle {
    Handle(source.read())
}

#[cached(bulk = ids, skip(source))]
fn until_deleted(source: &Source, ids: &[u64]) -> HashMap<u64, u64> {
    ids.iter().filter(|_| source.read() == 0).map(|&id| (id, id)).collect()
}

#[hydracache::test(audit(grace = "0s", max_age = "0s"))]
#[should_panic(expected = "returned an outdated value")]
async fn each_kind_of_value_is_compared() {
    assert!(forgotten(by_version).unwrap().contains("cached 0, source 1"));
    assert!(forgotten(handle).unwrap().contains("not equal"));
    assert!(forgotten(only_timed).is_some());
    assert!(forgotten(|source| until_deleted(source, &[1, 2])).unwrap().contains("source nothing"));
}

#[hydracache::test(audit)]
#[should_panic(expected = "invalidate_key(\"user:1\")")]
async fn a_cache_of_the_test_is_audited_too() {
    let cache = HydraCache::local().clock(hydracache::testing::ManualClock::new()).build();
    for version in 0..2 {
        cache
            .get_or_load_with("user:1", CacheOptions::new, || async move { Ok::<_, &str>(version) })
            .await
            .unwrap();
    }
}

#[test]
fn the_variable_audits_tests_that_know_nothing_of_it() {
    if std::env::var("HYDRACACHE_AUDIT").is_ok() {
        return assert!(Runtime::isolated().sync_scope(|| forgotten(handle)).is_some());
    }
    let mut tests = test_tools::child::this_program();
    let output = tests
        .args(["the_variable_audits", "a_test_opts_out"])
        .env("HYDRACACHE_AUDIT", "test")
        .output()
        .unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 2 passed"), "{output:?}");
}

#[derive(Debug)]
struct Page {
    offset: u64,
    limit: u64,
}

struct Opaque(Page);

#[cached(key = "{page.offset}", tags = ["rows"])]
fn rows(page: &Page) -> u64 {
    page.limit
}

#[cached(key = "{page.0.offset}", tags = ["rows"])]
fn opaque_rows(page: &Opaque) -> u64 {
    page.0.limit
}

#[cached(skip(language), ttl = "1h")]
fn greeting(language: &str) -> String {
    language.to_owned()
}

fn panic_of<T>(call: impl FnOnce() -> T) -> Option<String> {
    catch_unwind(AssertUnwindSafe(call)).err().map(|panic| *panic.downcast().unwrap())
}

#[test]
fn an_argument_that_the_key_lacks_is_named() {
    production::audited(hydracache::audit::Audit::test()).0.sync_scope(|| {
        let page = |limit| Page { offset: 0, limit };
        let _ = (rows(&page(2)), opaque_rows(&Opaque(page(2))), greeting("en"));
        for (message, cure) in [
            (panic_of(|| rows(&page(1))), "cure: this call has another `page`"),
            (panic_of(|| opaque_rows(&Opaque(page(1)))), "cure: the key has only a part of `page`"),
            (panic_of(|| greeting("de")), "cure: this call has another `language`"),
            (forgotten(|source| row(source, 7)), "cure: let the write invalidate"),
        ] {
            assert!(message.as_ref().unwrap().contains(cure), "{message:?}");
        }
    });
}
