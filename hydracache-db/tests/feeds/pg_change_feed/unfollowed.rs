//! A follower that knows that it misses changes does not serve their values.

use std::sync::atomic::{AtomicU32, Ordering::SeqCst};

use hydracache::prelude::*;
use hydracache::testing::InMemoryTier;
use hydracache_db::outbox::{self, FollowerHandle, OutboxFollower};
use hydracache_db::{DbCache, postgres};
use serde::{Deserialize, Serialize};
use sqlx::{PgPool, Postgres};

use crate::pg_change_feed::{Service, run, runtime_of, servers, until};

const DISABLE: &str = "alter table hens disable trigger user";
const ENABLE: &str = "alter table hens enable trigger user";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "hen", collection = "hens", table = "hens", tags = ["coop:{coop}"])]
struct Hen {
    #[hydracache(id)]
    id: i32,
    coop: i32,
}

#[cached(skip(loads))]
fn hen(loads: &Loads, id: i32) -> Hen {
    loads.count(Hen { id, coop: 1 })
}

#[cached(skip(loads))]
fn missing_hen(loads: &Loads) -> Option<Hen> {
    loads.count(None)
}

#[cached(skip(loads), tags = ["hen:*"])]
fn flock(loads: &Loads) -> u32 {
    loads.count(1)
}

#[cached(skip(loads))]
fn report(loads: &Loads) -> u32 {
    loads.count(flock(&Loads::default()))
}

#[cached(skip(loads), tags = |found: &Option<u32>| found.map(|id| format!("hen:{id}")))]
fn without_tags(loads: &Loads) -> Option<u32> {
    loads.count(None)
}

#[cached(skip(loads), tags = ["goat:{id}"])]
fn goat(loads: &Loads, id: i32) -> i32 {
    loads.count(id)
}

/// No trigger reports its tag.
#[cached(name = "coop_size", skip(loads), tags = ["coop:{coop}"])]
fn coop_size(loads: &Loads, coop: i32) -> u32 {
    loads.count(1)
}

#[cached(skip(loads))]
fn coop_page(loads: &Loads) -> u32 {
    loads.count(coop_size(&Loads::default(), 1))
}

/// It has the same tag, but the triggers reach it through `flock`.
#[cached(skip(loads), tags = ["coop:{coop}"])]
fn coop_share(loads: &Loads, coop: i32) -> u32 {
    loads.count(flock(&Loads::default()))
}

#[derive(Default)]
struct Loads(AtomicU32);

impl Loads {
    fn count<T>(&self, value: T) -> T {
        self.0.fetch_add(1, SeqCst);
        value
    }
}

struct Farm {
    pool: PgPool,
    runtime: Runtime,
    feed: FollowerHandle,
}

impl Farm {
    async fn database() -> Option<PgPool> {
        let pool = PgPool::connect(&servers::postgres().await?).await.unwrap();
        outbox::migrate(&pool).await.unwrap();
        run(&pool, "create table hens (id int, coop int); create table goats (id int)").await;
        postgres::install_triggers::<Hen>(&pool).await.unwrap();
        postgres::table_triggers("goats", "goat:{id}").unwrap().install(&pool).await.unwrap();
        Some(pool)
    }

    async fn start(
        cache: hydracache::LocalBuilder,
        settings: fn(OutboxFollower<Postgres>) -> OutboxFollower<Postgres>,
    ) -> Option<Self> {
        let (pool, runtime) = (Self::database().await?, runtime_of(cache));
        let feed = settings(postgres::change_feed(pool.clone())).apply_to_cache(runtime.default_cache());
        let feed = runtime.scope(feed.start()).await.unwrap();
        Some(Self { pool, runtime, feed })
    }

    async fn run(&self, sql: &str) {
        run(&self.pool, sql).await;
        self.feed.caught_up().await.unwrap();
    }

    /// Whether the second of two calls is a hit.
    fn is_cached<T>(&self, call: impl Fn(&Loads) -> T) -> bool {
        let loads = Loads::default();
        self.runtime.sync_scope(|| (call(&Loads::default()), call(&loads)));
        loads.0.into_inner() == 0
    }

    fn cached_of_hens(&self) -> [bool; 5] {
        [
            self.is_cached(|loads| hen(loads, 1)),
            self.is_cached(missing_hen),
            self.is_cached(flock),
            self.is_cached(report),
            self.is_cached(without_tags),
        ]
    }
}

#[tokio::test]
async fn only_the_values_of_a_table_without_triggers_are_loaded_until_the_triggers_are_back() {
    let Some(farm) = Farm::start(HydraCache::local(), |feed| feed).await else { return };
    let cache = farm.runtime.default_cache();
    let db = DbCache::new(cache.clone(), "farm");
    let is_list_cached = async || {
        let list = async |length| {
            let hens = vec![Hen { id: 1, coop: 1 }; length];
            db.for_collection::<Hen>().load_all(|| async { Ok::<_, sqlx::Error>(hens) }).await.unwrap().len()
        };
        list(1).await == list(2).await
    };
    for (sql, has_triggers) in [("select 1", true), (DISABLE, false), (ENABLE, true)] {
        farm.run(sql).await;
        assert_eq!(farm.cached_of_hens(), [has_triggers; 5], "{sql}");
        assert_eq!(is_list_cached().await, has_triggers, "{sql}");
        cache.put("by hand", 1, CacheOptions::new().tag("hen:1")).await.unwrap();
        assert_eq!(cache.contains_key("by hand").await, has_triggers, "{sql}");
        assert!(farm.is_cached(|loads| goat(loads, 1)), "{sql}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn such_values_are_not_taken_from_a_second_tier() {
    let tier = InMemoryTier::new();
    let Some(farm) = Farm::start(HydraCache::local().tier(tier.clone()), |feed| feed).await else { return };
    farm.run(DISABLE).await;
    // This process does not know of the triggers.
    let other = runtime_of(HydraCache::local().tier(tier.clone()));
    let read =
        |loads: &Loads| (hen(loads, 1), flock(loads), report(loads), coop_size(loads, 1), coop_page(loads));
    other.sync_scope(|| (read(&Loads::default()), goat(&Loads::default(), 1)));
    other.default_cache().drain(std::time::Duration::from_secs(60)).await.unwrap();

    let loads = Loads::default();
    farm.runtime.sync_scope(|| goat(&loads, 1));
    assert_eq!(loads.0.load(SeqCst), 0, "the tier is still read");
    farm.runtime.sync_scope(|| read(&loads));
    assert_eq!(loads.0.load(SeqCst), 5);
}

#[tokio::test]
async fn a_load_that_began_without_the_triggers_is_not_stored_after_their_return() {
    let Some(farm) = Farm::start(HydraCache::local(), |feed| feed).await else { return };
    let cache = farm.runtime.default_cache();
    farm.run(DISABLE).await;
    let token = cache.fill_token("hen").unwrap();
    farm.run(&format!("insert into hens values (1, 1); {ENABLE}")).await;
    cache.fill(&token, 0, CacheOptions::new().tag("hen:1")).unwrap();
    assert!(!cache.contains_key("hen").await);
}

#[tokio::test]
async fn a_function_that_no_trigger_reaches_is_uncached_from_its_first_call_with_its_callers() {
    let Some(farm) = Farm::start(HydraCache::local(), |feed| feed).await else { return };
    let cached = || [farm.is_cached(|loads| coop_size(loads, 1)), farm.is_cached(coop_page)];
    assert_eq!(cached(), [false; 2]);
    assert!(farm.is_cached(|loads| coop_share(loads, 1)));
    farm.feed.caught_up().await.unwrap();
    let problems = farm.runtime.problems().concat();
    assert!(
        problems.contains(r#"`.may_miss("coop_size")`"#) && !problems.contains("coop_share"),
        "{problems}"
    );

    farm.run(&postgres::triggers::<Hen>().unwrap().with_tag("coop:{coop}").unwrap().to_string()).await;
    assert_eq!(cached(), [true; 2]);
}

#[tokio::test]
async fn a_function_that_the_feed_may_miss_is_cached_and_not_reported() {
    let Some(farm) = Farm::start(HydraCache::local(), |feed| feed.may_miss("coop_size")).await else {
        return;
    };
    assert!(farm.is_cached(|loads| coop_size(loads, 1)) && farm.is_cached(coop_page));
    farm.feed.caught_up().await.unwrap();
    assert_eq!(farm.runtime.problems(), [""; 0]);
}

#[tokio::test]
async fn a_follower_outlives_its_handle() {
    let Some(Service { pool, users, feed }) = Service::start().await else { return };
    drop(feed);
    let is_cached = async || users.cache().contains_key("name").await;
    for _ in 0..3 {
        users.cache().put("name", 1, CacheOptions::new().tag("user:1")).await.unwrap();
        assert!(is_cached().await);
        run(&pool, "update users set name = 'Augusta' where id = 1").await;
        until("the row is applied", async || !is_cached().await).await;
    }
}

#[tokio::test]
async fn a_cache_whose_follower_has_ended_with_its_runtime_loads_until_another_starts() {
    let Some(pool) = Farm::database().await else { return };
    let cache = HydraCache::local().build();
    let is_answering = async || {
        cache.put("key", 1, CacheOptions::new()).await.unwrap();
        cache.contains_key("key").await
    };
    let follower = OutboxFollower::new(pool.clone()).apply_to_cache(&cache);
    let set_up = || tokio::runtime::Runtime::new().unwrap().block_on(follower.start()).unwrap();
    let _handle = tokio::task::spawn_blocking(set_up).await.unwrap();
    assert!(!is_answering().await);
    let Some(other) = Farm::database().await else { return };
    OutboxFollower::new(other).apply_to_cache(&cache).start().await.unwrap();
    assert!(!is_answering().await, "the follower of another database is no replacement");
    OutboxFollower::new(pool).apply_to_cache(&cache).start().await.unwrap();
    assert!(is_answering().await);
}
