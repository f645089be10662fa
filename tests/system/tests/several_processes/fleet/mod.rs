//! Four replicas that learn of writes by other programs: each way to read the outbox with each way to share.
#![cfg(feature = "postgres")]

mod with_tier;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;

use hydracache::cluster::ClusterControlPlane as _;
use hydracache::tier::Marker;
use hydracache::{CacheEntity, HydraCache, Runtime, cached};
use hydracache_cluster::{RedisBus, RedisTier};
use hydracache_db::outbox::{self, FollowerHandle, OutboxBus, OutboxFollower, OutboxRelay};
use hydracache_db::postgres;
use sqlx::{AssertSqlSafe, PgPool};
use test_fixtures::cures::{assert_cured, cures};
use test_fixtures::nodes::{Node, three};
use test_tools::servers;
use test_tools::wait::until;

const KEYS: i32 = 100;

/// A timeout that only a broken server reaches.
const TIMEOUT: Duration = Duration::from_secs(60);

struct Stock;

impl CacheEntity for Stock {
    type Id = i32;
    const ENTITY: &'static str = "stock";
    const TABLE: Option<&'static str> = Some("stock");
    const ID_COLUMN: Option<&'static str> = Some("id");
}

struct Database {
    name: String,
    pool: PgPool,
    loads: AtomicU64,
}

/// The owner of a key gets only the arguments, so it finds the database by its name.
static DATABASES: LazyLock<Mutex<Vec<Arc<Database>>>> = LazyLock::new(Mutex::default);

#[cached(name = "fleet.stock", tags = ["stock:{id}"], loader)]
async fn stock(database: String, id: i32) -> i32 {
    let database = DATABASES.lock().unwrap().iter().find(|one| one.name == database).cloned().unwrap();
    database.loads.fetch_add(1, Ordering::SeqCst);
    sqlx::query_scalar("select amount from stock where id = $1")
        .bind(id)
        .fetch_one(&database.pool)
        .await
        .unwrap()
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reading {
    Feed,
    Follower,
    Relay,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sharing {
    Tier,
    RedisBus,
    OutboxBus,
    Cluster,
}

struct Fleet {
    database: Arc<Database>,
    redis: String,
    reading: Reading,
    sharing: Sharing,
    nodes: Vec<Node>,
    /// The runtimes of the owners in a cluster.
    owners: Vec<Replica>,
}

struct Replica {
    runtime: Runtime,
    follower: Option<FollowerHandle>,
}

async fn run(pool: &PgPool, sql: &str) {
    sqlx::raw_sql(AssertSqlSafe(sql)).execute(pool).await.unwrap();
}

impl Database {
    async fn create(server: &str) -> Arc<Self> {
        let name = format!("fleet{:x}", u128::from_le_bytes(*Marker::random().as_bytes()));
        run(&PgPool::connect(server).await.unwrap(), &format!("create database {name}")).await;
        let pool = PgPool::connect(&format!("{}/{name}", server.rsplit_once('/').unwrap().0)).await.unwrap();
        outbox::migrate(&pool).await.unwrap();
        run(
            &pool,
            &format!("create table stock as select id, 0 as amount from generate_series(1, {KEYS}) id"),
        )
        .await;
        postgres::install_triggers::<Stock>(&pool).await.unwrap();
        let database = Arc::new(Self { name, pool, loads: AtomicU64::new(0) });
        DATABASES.lock().unwrap().push(Arc::clone(&database));
        database
    }
}

impl Fleet {
    async fn new(reading: Reading, sharing: Sharing) -> Option<Self> {
        let (redis, database) =
            (servers::redis()?, Database::create(&servers::server("HYDRACACHE_TEST_POSTGRES")?).await);
        let nodes = if sharing == Sharing::Cluster { three().await.into() } else { Vec::new() };
        let mut fleet = Self { database, redis, reading, sharing, nodes, owners: Vec::new() };
        for at in 0..fleet.nodes.len() {
            let owner = fleet.replica_with(fleet.nodes[at].cache.clone(), &fleet.database.pool).await;
            owner.runtime.serve_peers();
            fleet.owners.push(owner);
        }
        Some(fleet)
    }

    async fn cache(&self) -> HydraCache {
        let (local, Database { name, pool, .. }) = (HydraCache::local(), &*self.database);
        match self.sharing {
            Sharing::Tier => {
                local.tier(RedisTier::connect(&self.redis).prefix(name)).tier_timeout(TIMEOUT).build()
            }
            Sharing::RedisBus => {
                local.invalidation_bus(RedisBus::connect(&self.redis).unwrap().stream(name)).build()
            }
            Sharing::OutboxBus => {
                local.invalidation_bus(OutboxBus::start(pool.clone()).await.unwrap()).build()
            }
            Sharing::Cluster => self.nodes[0].cluster.client_cache().start().await.unwrap(),
        }
    }

    async fn replica(&self) -> Replica {
        self.replica_with(self.cache().await, &self.database.pool).await
    }

    async fn replica_with(&self, cache: HydraCache, pool: &PgPool) -> Replica {
        let follower = match self.reading {
            Reading::Feed => Some(postgres::change_feed(pool.clone())),
            Reading::Follower => Some(OutboxFollower::new(pool.clone())),
            Reading::Relay => None,
        };
        let follower = match follower {
            Some(follower) => Some(follower.apply_to_cache(&cache).start().await.unwrap()),
            None => None,
        };
        Replica { runtime: Runtime::builder().cache(cache).build().unwrap(), follower }
    }

    async fn until_the_owners_are_known(&self) {
        for node in &self.nodes {
            let runs_it =
                || node.cluster.membership().nodes().owners().all(|owner| !owner.loaders().is_empty());
            until("all nodes know the owners", async || runs_it()).await;
        }
    }

    async fn read(&self, replica: &Replica, id: i32) -> i32 {
        replica.runtime.scope(stock(self.database.name.clone(), id)).await
    }

    /// Reads all keys, and returns the number of loads.
    async fn warm(&self, replica: &Replica) -> u64 {
        let before = self.loads();
        for id in 1..=KEYS {
            self.read(replica, id).await;
        }
        replica.cache().drain(TIMEOUT).await.unwrap();
        self.loads() - before
    }

    fn loads(&self) -> u64 {
        self.database.loads.load(Ordering::SeqCst)
    }

    /// Changes a row as another program would.
    async fn write(&self, id: i32, amount: i32) {
        run(&self.database.pool, &format!("update stock set amount = {amount} where id = {id}")).await;
    }

    /// Checks that all replicas learn of a write. A follower that has caught up must be exact.
    async fn assert_seen(&self, replicas: &[Replica], id: i32, amount: i32) {
        if self.reading == Reading::Relay {
            let relay = OutboxRelay::new(self.database.pool.clone()).publish_for_cache(replicas[0].cache());
            until("the relay publishes", async || relay.run_once().await.is_ok()).await;
        }
        for replica in replicas {
            match &replica.follower {
                Some(follower) => follower.caught_up().await.unwrap(),
                None => until("the write arrives", async || self.read(replica, id).await == amount).await,
            }
            assert_eq!(self.read(replica, id).await, amount);
        }
    }
}

impl Replica {
    fn cache(&self) -> &HydraCache {
        self.runtime.default_cache()
    }

    async fn stop(mut self) {
        if let Some(follower) = self.follower.take() {
            follower.stop().await;
        }
        self.cache().drain(TIMEOUT).await.unwrap();
    }
}

/// Replaces each of four warm replicas, with a write while it is down. Returns the loads since they were
/// warm.
async fn rolling_restart(reading: Reading, sharing: Sharing) -> Option<u64> {
    let fleet = Fleet::new(reading, sharing).await?;
    let mut replicas = Vec::new();
    for _ in 0..4 {
        replicas.push(fleet.replica().await);
        fleet.warm(replicas.last()?).await;
    }
    let warm = fleet.loads();
    for round in 1..=4 {
        replicas.remove(0).stop().await;
        fleet.write(round, round).await;
        replicas.push(fleet.replica().await);
        fleet.assert_seen(&replicas, round, round).await;
        for replica in &replicas {
            fleet.warm(replica).await;
        }
    }
    Some(fleet.loads() - warm)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rolling_restart_with_a_tier_loads_only_what_was_written() {
    for reading in [Reading::Feed, Reading::Follower, Reading::Relay] {
        let Some(loads) = rolling_restart(reading, Sharing::Tier).await else { return };
        assert!(loads <= 5, "{reading:?}: {loads} loads of {KEYS} warm keys, of which 4 were written");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rolling_restart_with_a_bus_leaves_the_other_replicas_warm() {
    for sharing in [Sharing::RedisBus, Sharing::OutboxBus] {
        for reading in [Reading::Feed, Reading::Relay] {
            let Some(loads) = rolling_restart(reading, sharing).await else { return };
            // Each new replica starts cold, and a new subscription may be handed messages from before it.
            assert!(loads <= 4 * (100 + 8), "{reading:?}, {sharing:?}: {loads} loads");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rolling_restart_in_a_cluster_loses_no_write() {
    for reading in [Reading::Feed, Reading::Relay] {
        rolling_restart(reading, Sharing::Cluster).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_takes_no_value_from_an_owner_whose_follower_is_behind() {
    let Some(mut fleet) = Fleet::new(Reading::Feed, Sharing::Cluster).await else { return };
    fleet.until_the_owners_are_known().await;
    for at in 0..fleet.owners.len() {
        fleet.owners[at].follower.take().unwrap().stop().await;
        fleet.warm(&fleet.owners[at]).await;
    }
    let replica = [fleet.replica().await];
    for id in 1..=10 {
        fleet.write(id, 1).await;
        fleet.assert_seen(&replica, id, 1).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relay_cures_that_no_owner_is_asked() {
    let advice = async |reading| {
        let fleet = Fleet::new(reading, Sharing::Cluster).await?;
        fleet.until_the_owners_are_known().await;
        let node = &fleet.owners[0];
        fleet.warm(node).await;
        Some((node.runtime.sync_scope(stock::stats).loaded_by_owner > 0, cures(&node.runtime).await))
    };
    let Some((before, after)) = advice(Reading::Follower).await.zip(advice(Reading::Relay).await) else {
        return;
    };
    assert_cured("owner_not_asked", "`OutboxRelay`", [&before.1, &after.1]);
    assert_eq!((before.0, after.0), (false, true), "whether an owner has answered");
}
