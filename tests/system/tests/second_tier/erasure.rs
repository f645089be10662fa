//! An invalidated value does not stay readable in Redis.

use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use hydracache::tier::RedisTier;
use hydracache::{CacheOptions, HydraCache, Runtime, cached, invalidates};

use crate::releases::run_as;
use crate::support::{HUNG, cache, in_redis, on, on_both, unique_prefix};

#[cached(name = "webhook")]
async fn webhook(id: u64) -> String {
    format!("text of webhook {id}")
}

#[cached(name = "notice")]
async fn notice() -> String {
    "text of notice".to_owned()
}

struct Server {
    url: String,
    prefix: String,
}

impl Server {
    /// The prefix has the characters of a pattern.
    fn new() -> Option<Self> {
        Some(Self { url: test_tools::servers::redis()?, prefix: unique_prefix() + "[a]*\\" })
    }

    async fn run<T>(&self, call: impl Future<Output = T>) -> T {
        let tier = RedisTier::connect(self.url.as_str()).prefix(&self.prefix);
        on(
            &Runtime::builder().cache(HydraCache::local().tier(tier).tier_timeout(HUNG)).build().unwrap(),
            call,
        )
        .await
    }

    /// The texts that anybody with access can read.
    fn texts(&self) -> Vec<&'static str> {
        let stored = in_redis(&self.url, &self.prefix);
        let is_stored =
            |text: &&str| stored.iter().any(|(_, value)| value.contains(&format!("text of {text}")));
        ["webhook 1", "webhook 2", "notice", "put", "manual"].into_iter().filter(is_stored).collect()
    }

    async fn store_all(&self) {
        self.run(async {
            let _ = (webhook(1).await, webhook(2).await, notice().await);
            cache().put("manual:1", "text of manual", CacheOptions::new()).await.unwrap();
        })
        .await;
        assert_eq!(self.texts(), ["webhook 1", "webhook 2", "notice", "manual"]);
    }
}

#[tokio::test]
async fn the_invalidation_of_a_key_erases_its_value() {
    let Some(server) = Server::new() else { return };
    server.store_all().await;
    server.run(async { webhook::invalidate(1).await }).await.unwrap();
    server.run(async { cache().remove("manual:1").fire() }).await;
    assert_eq!(server.texts(), ["webhook 2", "notice"]);
    server.run(async { webhook::put(2, "text of put".to_owned()).await }).await.unwrap();
    assert_eq!(server.texts(), ["notice", "put"]);
    server.run(webhook::refresh(2)).await;
    assert_eq!(server.texts(), ["webhook 2", "notice"]);
}

#[tokio::test]
async fn it_erases_the_result_of_each_query_with_that_key() {
    let Some(server) = Server::new() else { return };
    let pool = sqlx::SqlitePool::connect("sqlite::memory:").await.unwrap();
    let db = || hydracache_db::DbCache::new(cache(), "db");
    for (key, sql) in [
        ("hooks", "select 'text of webhook 1'"),
        ("hooks", "select 'text of webhook 2'"),
        ("notices", "select 'text of notice'"),
    ] {
        let read =
            async { db().cached().key(key).tag("texts").sqlx_all(&pool, sqlx::query_scalar(sql)).await };
        let _: Vec<String> = server.run(read).await.unwrap();
    }
    assert_eq!(server.texts(), ["webhook 1", "webhook 2", "notice"]);
    server.run(async { db().invalidate_key("hooks").await }).await.unwrap();
    assert_eq!(server.texts(), ["notice"]);
}

#[tokio::test]
async fn also_if_many_queries_were_first_stored_at_once() {
    let Some(server) = Server::new() else { return };
    let pool = sqlx::SqlitePool::connect("sqlite::memory:").await.unwrap();
    let db = || hydracache_db::DbCache::new(cache(), "db");
    let read = async |number: u32| -> Vec<String> {
        let sql = sqlx::AssertSqlSafe(format!("select 'text of notice {number}'"));
        db().cached().key("notices").tag("texts").sqlx_all(&pool, sqlx::query_scalar(sql)).await.unwrap()
    };
    server.run(futures_util::future::join_all((0..20).map(&read))).await;
    assert_eq!(server.texts(), ["notice"]);
    server.run(async { db().invalidate_key("notices").await }).await.unwrap();
    assert_eq!(server.texts(), [""; 0]);
}

#[tokio::test]
async fn clear_and_flush_erase_the_earlier_values_and_keep_markers_and_newer_values() {
    let Some(server) = Server::new() else { return };
    server.store_all().await;
    let markers =
        || in_redis(&server.url, &server.prefix).iter().filter(|(name, _)| name.contains(":k:")).count();
    let before = markers();
    server.run(async { webhook::clear().fire() }).await;
    assert_eq!(server.texts(), ["notice", "manual"]);
    server
        .run(async {
            cache().flush().fire();
            webhook(2).await
        })
        .await;
    assert_eq!((server.texts(), markers()), (vec!["webhook 2"], before));
}

#[tokio::test]
async fn a_write_of_all_entries_invalidates_them_without_a_scan() {
    #[invalidates(all(webhook), notice())]
    async fn rotate_secrets() {}

    let Some(server) = Server::new() else { return };
    server.store_all().await;
    server.run(rotate_secrets()).await;
    assert_eq!(server.texts(), ["webhook 1", "webhook 2", "manual"]);
    assert_eq!(server.run(async { webhook::find(1).await }).await, None);
}

#[tokio::test]
async fn a_prefix_and_the_clear_of_a_namespace_erase_their_values() {
    let Some(server) = Server::new() else { return };
    for way in 0..3 {
        server.store_all().await;
        let invalidate = async {
            match way {
                0 => cache().invalidate_prefix("manual").fire(),
                1 => cache().typed::<String>("manual").clear().fire(),
                _ => hydracache_db::DbCache::new(cache(), "manual").clear().fire(),
            }
        };
        server.run(invalidate).await;
        assert_eq!(server.texts(), ["webhook 1", "webhook 2", "notice"], "way {way}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_erasure_never_takes_the_value_that_follows_its_invalidation() {
    let Some(server) = Server::new() else { return };
    let races = async {
        for round in 0..20_u64 {
            if round % 2 == 0 {
                cache().flush().fire();
            }
            cache().put("counter", round, CacheOptions::new()).await.unwrap();
            cache().drain(HUNG).await.unwrap();
            assert_eq!(server.run(async { cache().get("counter").await }).await.unwrap(), Some(round));
        }
    };
    server.run(races).await;
}

#[test]
fn a_process_erases_the_values_of_other_builds() {
    on_both(async |shared| {
        let [url, prefix] = &shared.place[..] else { return };
        let values = || in_redis(url, prefix).iter().filter(|(name, _)| name.contains(":v:")).count();
        for (release, has_defaults) in [(1, true), (2, true), (1, false)] {
            run_as(&shared, release, 10, Some("with_tax"), has_defaults);
        }
        assert_eq!(values(), 3);
        run_as(&shared, 2, 0, Some("invalidate_with_tax"), true);
        assert_eq!(values(), 0);
    });
}

#[test]
fn drain_does_not_fail_for_an_erasure_that_takes_longer() {
    on_both(async |shared| {
        if shared.is_disk() {
            return;
        }
        shared.control.hangs_in_erasure.store(true, SeqCst);
        let cache = shared.with_tier(HydraCache::local()).build();
        cache.flush().await.unwrap();
        cache.drain(Duration::from_millis(10)).await.unwrap();
    });
}
