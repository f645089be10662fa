//! Settings for the time to live.

use std::io;

use hydracache_db::query_cache_policy;

use crate::policies::{Database, seconds};

#[tokio::test]
async fn the_ttl_limits_the_life_of_a_result() {
    let a_minute = seconds(60);
    let number = 60;
    let lives = [
        (query_cache_policy!(key = "a", ttl = "1m"), Some(60)),
        (query_cache_policy!(key = "b", ttl = a_minute), Some(60)),
        (query_cache_policy!(key = "c", ttl_secs = 60), Some(60)),
        (query_cache_policy!(key = "d", ttl_secs = number), Some(60)),
        (query_cache_policy!(key = "e", preset = short_lived), Some(30)),
        (query_cache_policy!(key = "f", preset = read_mostly), Some(300)),
        (query_cache_policy!(key = "g", preset = per_entity), Some(300)),
        (query_cache_policy!(key = "h", preset = negative_cache), Some(30)),
        (query_cache_policy!(key = "i", preset = read_mostly, ttl = "60s"), Some(60)),
        (query_cache_policy!(key = "j", no_ttl = false), Some(1_000)),
        (query_cache_policy!(key = "k", no_ttl), None),
        (query_cache_policy!(no_ttl = true, key = "l"), None),
        (query_cache_policy!(key = "m", preset = no_ttl_explicit_invalidation), None),
    ];
    for (policy, life) in lives {
        let db = Database::new();
        db.read(policy.clone()).await;
        let Some(life) = life else {
            db.clock.advance(seconds(100_000));
            assert_eq!(db.read(policy.clone()).await, 1, "{policy:?}");
            continue;
        };
        db.clock.advance(seconds(life - 1));
        assert_eq!(db.read(policy.clone()).await, 1, "{policy:?}");
        db.clock.advance(seconds(1));
        assert_eq!(db.read(policy.clone()).await, 2, "{policy:?}");
    }
}

#[tokio::test]
async fn the_none_ttl_limits_the_life_of_a_missing_row() {
    let db = Database::new();
    let absence = seconds(10);
    for (policy, key) in [
        (query_cache_policy!(key = "a", ttl = "1m", none_ttl = "10s"), "a"),
        (query_cache_policy!(key = "b", ttl = "1m", none_ttl = absence), "b"),
    ] {
        let read = || db.queries.cached_with::<u32>(policy.clone());
        let none = || async { io::Result::Ok(None) };
        assert_eq!(read().load_optional(none).await.unwrap(), None);
        db.clock.advance(seconds(9));
        let some = || async { io::Result::Ok(Some(1)) };
        assert_eq!(read().load_optional(some).await.unwrap(), None, "{key}");
        db.clock.advance(seconds(1));
        assert_eq!(read().load_optional(some).await.unwrap(), Some(1), "{key}");
    }
}

#[tokio::test]
async fn jitter_spreads_expirations() {
    let half = 50;
    for of_key in [
        |key: &str, _: u8| query_cache_policy!(key = key, ttl = "100s", jitter = 50),
        |key: &str, _: u8| query_cache_policy!(key = key, ttl = "100s", jitter = "50%"),
        |key: &str, half: u8| query_cache_policy!(key = key, ttl = "100s", jitter = half),
    ] {
        let db = Database::new();
        let keys: Vec<_> = (0..64).map(|key| key.to_string()).collect();
        for key in &keys {
            db.read(of_key(key, half)).await;
        }
        db.clock.advance(seconds(75));
        for key in &keys {
            db.read(of_key(key, half)).await;
        }
        assert!((65..128).contains(&db.reads()), "{}", db.reads());
    }
}
