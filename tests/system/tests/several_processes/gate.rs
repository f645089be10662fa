//! A write that hides all rows still gets its connection from a real pool, alone, on a bus and with a tier.
//!
//! The clock of the cache is manual, so that a busy machine makes no load late.
#![cfg(feature = "postgres")]

use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::{HydraCache, LocalBuilder, Runtime, cached, invalidates};
use hydracache_cluster::{RedisBus, RedisTier};
use sqlx::PgPool;
use sqlx::postgres::PgPoolOptions;
use test_tools::servers;
use test_tools::wait::{until, within};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

const ROWS: i64 = 100;

/// One more than the gate keeps open.
const CONNECTIONS: u32 = 6;

/// Leaked, so that each task can borrow it.
struct Db {
    pool: PgPool,
    table: String,
    clock: ManualClock,
    /// A load keeps its connection until it gets one of these permits.
    answers: Semaphore,
}

#[cached(name = "gate.version", skip(db), tags = ["gated:{id}"])]
async fn version(db: &Db, id: i64) -> i64 {
    let mut connection = db.pool.acquire().await.unwrap();
    let query = sqlx::AssertSqlSafe(format!("select version from {} where id = $1", db.table));
    let version = sqlx::query_scalar(query).bind(id).fetch_one(&mut *connection).await.unwrap();
    db.answers.acquire().await.unwrap().forget();
    version
}

#[invalidates(tags = ["gated:{result}"], new_row = false)]
async fn update_last_row(db: &Db, before: impl Future<Output = ()>) -> i64 {
    before.await;
    let table = &db.table;
    let query =
        format!("update {table} set version = 1 where id = (select max(id) from {table}) returning id");
    sqlx::query_scalar(sqlx::AssertSqlSafe(query)).fetch_one(&db.pool).await.unwrap()
}

impl Db {
    async fn create(url: &str) -> &'static Self {
        let pool = PgPoolOptions::new().max_connections(CONNECTIONS).connect(url).await.unwrap();
        let table = format!("gate_{}", fastrand::u64(..));
        let create =
            format!("create table {table} as select generate_series(1::int8, {ROWS}) id, 0::int8 version");
        sqlx::query(sqlx::AssertSqlSafe(create)).execute(&pool).await.unwrap();
        Box::leak(Box::new(Self { pool, table, clock: ManualClock::new(), answers: Semaphore::new(0) }))
    }

    /// Lets the oldest of the running `reads` end, after this many milliseconds.
    async fn answer_one(&self, reads: &mut JoinSet<(i64, i64)>, millis: u64) {
        self.clock.advance(Duration::from_millis(millis));
        self.answers.add_permits(1);
        within("a read ends", reads.join_next()).await.unwrap().unwrap();
    }
}

async fn the_write_gets_its_connection(url: &str, cache: LocalBuilder) {
    let db = Db::create(url).await;
    let cache = cache.clock(db.clock.clone()).tier_timeout(Duration::from_mins(1));
    let _scope = Runtime::builder().cache(cache).build().unwrap().enter();
    let read = |id| async move { (id, version(db, id).await) };
    let mut reads = JoinSet::new();
    // The first load sets the usual time.
    reads.spawn(read(1));
    until("the first load runs", async || version::stats().loads == 1).await;
    db.answer_one(&mut reads, 10).await;

    let flood = async {
        (1..=5).for_each(|id| _ = reads.spawn(read(id)));
        until("five loads run", async || version::stats().loads == 6).await;
        db.answer_one(&mut reads, 50).await;
        (6..=ROWS).for_each(|id| _ = reads.spawn(read(id)));
        until("the others wait", async || version::stats().gate_waits == ROWS.unsigned_abs() - 6).await;
    };
    // Without the gate, 94 reads would be ahead of it in the queue of the pool.
    assert_eq!(within("the write ends", update_last_row(db, flood)).await, ROWS);

    db.answers.add_permits(1_000);
    for (id, found) in within("all reads end", reads.join_all()).await {
        assert_eq!(found, i64::from(id == ROWS), "row {id}");
    }
    sqlx::query(sqlx::AssertSqlSafe(format!("drop table {}", db.table))).execute(&db.pool).await.unwrap();
}

fn unique_name() -> String {
    format!("gate-{}", fastrand::u64(..))
}

#[tokio::test]
async fn alone() {
    let Some(postgres) = servers::postgres() else { return };
    the_write_gets_its_connection(&postgres, HydraCache::local()).await;
}

#[tokio::test]
async fn on_a_bus() {
    let (Some(postgres), Some(redis)) = (servers::postgres(), servers::redis()) else { return };
    let bus = RedisBus::connect(&*redis).unwrap().stream(unique_name());
    the_write_gets_its_connection(&postgres, HydraCache::local().invalidation_bus(bus)).await;
}

#[tokio::test]
async fn with_a_tier() {
    let (Some(postgres), Some(redis)) = (servers::postgres(), servers::redis()) else { return };
    let tier = RedisTier::connect(&*redis).prefix(unique_name());
    the_write_gets_its_connection(&postgres, HydraCache::local().tier(tier)).await;
}
