//! The outbox as an invalidation bus, on each database.

use std::sync::LazyLock;
use std::thread;
use std::time::Duration;

use hydracache_db::outbox::{self, OutboxBus, OutboxDatabase, OutboxFollower};
use hydracache_runtime::{CacheOptions, HydraCache};
use sqlx::Pool;
use test_tools::wait::until;
use tokio::runtime::Runtime;

use crate::outbox::servers;

/// The runtime of the buses. It lasts longer than each test.
static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
    tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap()
});

/// Runs a future on a thread of its own, because some tests already run in a runtime.
fn run<T: Send + 'static>(future: impl Future<Output = T> + Send + 'static) -> T {
    thread::spawn(|| RUNTIME.block_on(future)).join().unwrap()
}

async fn bus<DB: OutboxDatabase>(url: String) -> OutboxBus<DB> {
    let pool = Pool::<DB>::connect(&url).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    OutboxBus::start(pool).await.unwrap().poll_every(Duration::from_millis(1))
}

hydracache_runtime::bus_suite!(sqlite, |_capacity: usize| {
    // In the build folder, because nobody says when the bus is dropped.
    let file = format!("{}/{}.db", env!("CARGO_TARGET_TMPDIR"), servers::unique("bus"));
    run(bus::<sqlx::Sqlite>(format!("sqlite://{file}?mode=rwc")))
});

hydracache_runtime::bus_suite!(
    postgres,
    |_capacity: usize| run(async { bus::<sqlx::Postgres>(servers::postgres().await.unwrap()).await }),
    if servers::fresh_postgres().is_some()
);

hydracache_runtime::bus_suite!(
    mariadb,
    |_capacity: usize| run(async { bus::<sqlx::MySql>(servers::mariadb().await.unwrap()).await }),
    if servers::fresh_mariadb().is_some()
);

/// Two processes, and a follower that reads the same table.
#[tokio::test]
async fn invalidations_reach_other_processes_and_followers_ignore_their_rows() {
    let (url, _folder) = servers::sqlite();
    let pool = Pool::<sqlx::Sqlite>::connect(&url).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    let followed = HydraCache::local().build();
    let follower = OutboxFollower::new(pool.clone()).apply_to_cache(&followed).start().await.unwrap();
    let mut caches = Vec::new();
    for _ in 0..2 {
        let bus = OutboxBus::start(pool.clone()).await.unwrap().poll_every(Duration::from_millis(1));
        caches.push(HydraCache::local().invalidation_bus(bus).build());
    }
    for cache in caches.iter().chain([&followed]) {
        cache.get_or_insert_with("user:1", CacheOptions::new().tag("users"), || async { 1 }).await.unwrap();
    }
    caches[0].invalidate_tag("users").await.unwrap();
    until("the invalidation arrives", async || !caches[1].contains_key("user:1").await).await;
    follower.caught_up().await.unwrap();
    assert!(followed.contains_key("user:1").await);
    assert_eq!(follower.status().unknown, 0);
}

#[tokio::test]
async fn a_database_without_an_outbox_is_an_error() {
    let (url, _folder) = servers::sqlite();
    let error = OutboxBus::start(Pool::<sqlx::Sqlite>::connect(&url).await.unwrap()).await.unwrap_err();
    assert_eq!(error.kind(), hydracache_db::DbErrorKind::Outbox);
}

/// The variable counts for a whole process, so the test starts itself again.
#[tokio::test]
async fn with_caching_switched_off_the_bus_starts_without_its_database() {
    if std::env::var_os("HYDRACACHE_ENABLED").is_none() {
        let mut again = test_tools::child::this_program();
        again.arg("the_bus_starts_without_its_database").env("HYDRACACHE_ENABLED", "false");
        let output = String::from_utf8(again.output().unwrap().stdout).unwrap();
        assert!(output.contains("ok. 1 passed"), "{output}");
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let url = format!("sqlite://{}/later.db", folder.path().display());
    let early = OutboxBus::start(sqlx::SqlitePool::connect_lazy(&url).unwrap()).await.unwrap();
    let cache = HydraCache::local().invalidation_bus(early).build();
    assert!(cache.invalidate_tag("users").await.is_err());
    bus::<sqlx::Sqlite>(format!("{url}?mode=rwc")).await;
    cache.drain(Duration::from_secs(60)).await.unwrap();
    assert_eq!(cache.stats().distributed_invalidations_published, 1);
}
