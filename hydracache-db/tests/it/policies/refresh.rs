//! Settings for refreshing, stale results and timeouts.

use hydracache_db::{DbErrorKind, RefreshPolicy, query_cache_policy};

use crate::policies::{Database, seconds, settle};

#[tokio::test]
async fn refresh_ahead_loads_before_the_expiration() {
    let ahead = seconds(2);
    for policy in [
        query_cache_policy!(key = "a", ttl = "10s", refresh_ahead = "2s"),
        query_cache_policy!(key = "a", ttl = "10s", refresh_ahead = ahead),
        query_cache_policy!(key = "a", ttl = "10s", refresh_ahead_secs = 2),
        query_cache_policy!(key = "a", ttl = "10s", refresh = RefreshPolicy::new().refresh_ahead(ahead)),
    ] {
        let db = Database::new();
        db.read(policy.clone()).await;
        db.clock.advance(seconds(7));
        db.read(policy.clone()).await;
        settle().await;
        assert_eq!(db.reads(), 1, "{policy:?}");
        db.clock.advance(seconds(1));
        assert_eq!(db.read(policy.clone()).await, 1);
        settle().await;
        assert_eq!((db.reads(), db.read(policy.clone()).await), (2, 2), "{policy:?}");
    }
}

#[tokio::test]
async fn stale_while_revalidate_returns_stale_results() {
    for policy in [
        query_cache_policy!(key = "a", ttl = "10s", stale_while_revalidate = "20s"),
        query_cache_policy!(key = "a", ttl = "10s", stale_while_revalidate_secs = 20),
    ] {
        let db = Database::new();
        db.read(policy.clone()).await;
        db.clock.advance(seconds(29));
        assert_eq!(db.read(policy.clone()).await, 1, "{policy:?}");
        settle().await;
        assert_eq!(db.read(policy).await, 2);
    }
}

#[tokio::test]
async fn stale_on_error_returns_stale_results() {
    let hour = 3_600;
    for policy in [
        query_cache_policy!(key = "a", ttl = "10s", stale_on_error = "1h"),
        query_cache_policy!(key = "a", ttl = "10s", stale_on_loader_error = "1h"),
        query_cache_policy!(key = "a", ttl = "10s", stale_on_error_secs = hour),
        query_cache_policy!(key = "a", ttl = "10s", stale_on_error = "1h", retry_after = "30s"),
    ] {
        let db = Database::new();
        db.read(policy.clone()).await;
        db.fail();
        db.clock.advance(seconds(3_000));
        assert_eq!((db.read(policy.clone()).await, db.reads()), (1, 2), "{policy:?}");
        db.clock.advance(seconds(700));
        assert_eq!(db.try_read(policy.clone()).await.unwrap_err().kind(), DbErrorKind::Load, "{policy:?}");
    }
}

#[tokio::test]
async fn retry_after_pauses_loads_after_a_failure() {
    let db = Database::new();
    let policy = query_cache_policy!(key = "a", ttl = "10s", stale_on_error = "1h", retry_after = "5m");
    db.read(policy.clone()).await;
    db.fail();
    db.clock.advance(seconds(10));
    for (wait, reads) in [(0, 2), (299, 2), (1, 3)] {
        db.clock.advance(seconds(wait));
        assert_eq!((db.read(policy.clone()).await, db.reads()), (1, reads));
    }
}

#[tokio::test]
async fn the_load_timeout_ends_a_slow_load() {
    let db = Database::new();
    db.wait();
    let read = db.spawn(query_cache_policy!(key = "a", load_timeout = "5s"));
    settle().await;
    db.clock.advance(seconds(5));
    let error = read.await.unwrap().unwrap_err();
    assert!(format!("{error:?}").contains("longer than its limit of 5s"), "{error:?}");
}

#[tokio::test]
async fn the_wait_timeout_starts_a_second_load() {
    let db = Database::new();
    db.wait();
    let policy = query_cache_policy!(key = "a", wait_timeout = "3s");
    let reads = [db.spawn(policy.clone()), db.spawn(policy)];
    settle().await;
    assert_eq!(db.reads(), 1);
    db.clock.advance(seconds(3));
    settle().await;
    assert_eq!(db.reads(), 2, "the second read no longer waits");
    for read in reads {
        read.abort();
    }
}

#[tokio::test]
async fn the_soft_timeout_returns_a_stale_result() {
    let db = Database::new();
    let policy = query_cache_policy!(
        key = "a",
        ttl = "10s",
        stale_on_error = "1h",
        soft_timeout = "2s",
        load_timeout = "9s",
    );
    db.read(policy.clone()).await;
    db.wait();
    db.clock.advance(seconds(10));
    let read = db.spawn(policy);
    settle().await;
    assert!(!read.is_finished());
    db.clock.advance(seconds(2));
    assert_eq!((read.await.unwrap().unwrap(), db.reads()), (1, 2));
}
