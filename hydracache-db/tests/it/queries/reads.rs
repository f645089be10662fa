//! What is cached, and for how long.

use std::io::Error as IoError;
use std::time::Duration;

use hydracache_db::{DbCache, DbErrorKind, PreparedQueryPolicy, RefreshPolicy};
use hydracache_runtime::HydraCache;
use hydracache_runtime::testing::ManualClock;

use crate::queries::{db, is_cached, load};

#[tokio::test]
async fn the_times_of_a_query_are_respected() {
    let clock = ManualClock::new();
    let cache = HydraCache::local().clock(clock.clone()).default_ttl(Duration::from_secs(100)).build();
    let db = DbCache::new(cache, "db");
    let second = Duration::from_secs(1);
    load(db.cached().key("default")).await;
    load(db.cached().key("ttl").ttl(10 * second)).await;
    load(db.cached().key("no_ttl").no_ttl()).await;
    load(db.cached().key("jitter").ttl(10 * second).jitter(50)).await;
    let none = || async { Ok::<Option<u64>, IoError>(None) };
    db.cached::<u64>().key("none").none_ttl(5 * second).load_optional(none).await.unwrap();
    db.cached::<u64>().key("skipped").skip_none().load_optional(none).await.unwrap();
    assert!(!is_cached(&db, "skipped").await);
    let there = async || {
        let mut there = Vec::new();
        for key in ["none", "jitter", "ttl", "default", "no_ttl"] {
            there.push(is_cached(&db, key).await);
        }
        there
    };
    assert_eq!(there().await, [true; 5]);
    clock.advance(5 * second);
    assert!(!there().await[0]);
    clock.advance(5 * second);
    assert_eq!(there().await, [false, false, false, true, true]);
    clock.advance(90 * second);
    assert_eq!(there().await, [false, false, false, false, true]);
}

#[tokio::test]
async fn a_stale_row_is_returned_while_loads_fail() {
    let clock = ManualClock::new();
    let db = DbCache::new(HydraCache::local().clock(clock.clone()).build(), "db");
    let refresh = RefreshPolicy::new().stale_on_loader_error(Duration::from_secs(60));
    let read = || db.entity::<u64>("user", 42).ttl(Duration::from_secs(10)).refresh_policy(refresh);
    load(read()).await;
    clock.advance(Duration::from_secs(20));
    let gone = || async { Err::<u64, _>(IoError::other("gone")) };
    let (log, _collecting) = test_tools::log::Log::of_this_thread();
    assert_eq!(read().load(gone).await.unwrap(), 42);
    assert_eq!(log.count(&["WARN", "callers get stale values"]), 1);
    assert!(!log.text().contains("42") && !log.text().contains("gone"), "{}", log.text());
    db.invalidate_entity_named("user", 42).await.unwrap();
    let error = read().load(gone).await.unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::Load, "an invalidated row is never returned");
}

#[tokio::test]
async fn all_reads_of_a_key_share_its_entry() {
    let db = db();
    let of = || db.entity::<u64>("user", 42);
    let none = || async { Ok::<Option<u64>, IoError>(None) };
    assert_eq!(of().load_optional(none).await.unwrap(), None);
    let never = || async { Err::<Option<u64>, _>(IoError::other("never")) };
    assert_eq!(of().load_optional(never).await.unwrap(), None, "the missing row is cached");
    // A read that requires the row loads again.
    assert_eq!(load(of()).await, 42);
    assert_eq!(of().load_optional(never).await.unwrap(), Some(42));
    let prepared = db.prepare::<u64>(PreparedQueryPolicy::new().entity("user"));
    assert_eq!(prepared.load_id_optional(42, never).await.unwrap(), Some(42));
    let never = || async { Err::<u64, _>(IoError::other("never")) };
    assert_eq!(prepared.load_id(42, never).await.unwrap(), 42);
    assert_eq!(prepared.id(42).load(never).await.unwrap(), 42);
    assert_eq!(prepared.clone().id(42).fetch_with(never).await.unwrap(), 42);
    assert_eq!(db.cache().stats().loads, 2);
}

#[tokio::test]
async fn missing_rows_and_empty_lists_are_cached_and_errors_are_not() {
    let queries = DbCache::new(HydraCache::local().build(), "db");
    assert_eq!(queries.namespace(), "db");
    let missing = || queries.entity::<Option<u8>>("missing", 1);
    assert_eq!(missing().fetch_with(|| async { Ok::<_, IoError>(None) }).await.unwrap(), None);
    assert_eq!(missing().fetch_with(|| async { Ok::<_, IoError>(Some(1)) }).await.unwrap(), None);
    let list = || queries.collection::<Vec<u8>>("list").tag("lists");
    let failed = list().fetch_with(|| async { Err(IoError::other("gone")) }).await;
    assert_eq!(failed.unwrap_err().downcast_ref::<IoError>().unwrap().to_string(), "gone");
    assert!(list().fetch_with(|| async { Ok::<_, IoError>(vec![]) }).await.unwrap().is_empty());
    assert!(list().fetch_with(|| async { Ok::<_, IoError>(vec![1]) }).await.unwrap().is_empty());
    queries.invalidate_tag("lists").fire();
    assert_eq!(list().fetch_with(|| async { Ok::<_, IoError>(vec![2]) }).await.unwrap(), [2]);
}
