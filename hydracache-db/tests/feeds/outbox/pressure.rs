//! Many rows, many writers and several caches.

use std::sync::Arc;
use std::time::{Duration, Instant};

use hydracache_db::DbCache;
use hydracache_db::outbox::{self, OutboxFollower, OutboxRelay};
use hydracache_runtime::{HydraCache, InMemoryInvalidationBus};
use sqlx::Pool;
use sqlx::mysql::MySqlPoolOptions;

use crate::outbox::mysql::on_both_servers;
use crate::outbox::{Statements, cache, commit, follow, is_cached, process, servers, trim};
use crate::speed;

pub(crate) async fn caches_of_one_process_apply_the_rows_of_each_other<DB: Statements>(pool: Pool<DB>) {
    let (writer, reader) = (process(), process());
    let follower = OutboxFollower::new(pool.clone()).apply_to(&writer).apply_to(&reader);
    let follower = follow(follower).await;
    cache(&reader, "a").await;
    commit(&pool, &writer, "a").await;
    cache(&writer, "a").await;
    follower.caught_up().await.unwrap();
    assert!(!is_cached(&reader, "a").await);
    assert!(is_cached(&writer, "a").await, "its own commit has invalidated it before");
}

/// Inserts rows as a trigger would.
async fn insert_rows<DB: Statements>(pool: &Pool<DB>, count: u32) {
    for chunk in (0..count).collect::<Vec<_>>().chunks(1000) {
        let rows: Vec<_> = chunk.iter().map(|id| format!("('row', 'user:{id}')")).collect();
        DB::run(pool, &format!("insert into hydracache_outbox (kind, name) values {}", rows.join(", ")))
            .await;
    }
}

fn relay<DB: Statements>(pool: Pool<DB>) -> OutboxRelay<DB> {
    let bus = Arc::new(InMemoryInvalidationBus::default());
    let cache = HydraCache::local().shared_invalidation_bus(bus).invalidation_node_id("relay").build();
    OutboxRelay::new(pool).publish_for(&DbCache::new(cache, "db"))
}

pub(crate) async fn a_relay_publishes_many_rows_in_a_short_time<DB: Statements>(pool: Pool<DB>) {
    // Both are several pages.
    let rows: u16 = if speed::is_checked() { 20_000 } else { 2_500 };
    insert_rows(&pool, rows.into()).await;
    let relay = relay(pool);
    let started = Instant::now();
    assert_eq!(relay.run_once().await.unwrap().published, u64::from(rows));
    // Publishing row by row takes a minute.
    assert!(started.elapsed() < speed::limit(Duration::from_secs(15)), "{:?}", started.elapsed());
}

#[tokio::test]
async fn mysql_reads_a_backlog_in_linear_time() {
    on_both_servers(async |url, _| {
        // The counter belongs to a connection.
        let pool = MySqlPoolOptions::new().max_connections(1).connect(url).await.unwrap();
        insert_rows(&pool, 6_000).await;
        // This only numbers the rows, which is not counted here.
        assert_eq!(outbox::trim(&pool, Duration::from_hours(1)).await.unwrap(), 0);
        let rows_read = async || {
            let status = sqlx::query_as("show session status like 'Handler_read_next'");
            let (_, count): (String, String) = status.fetch_one(&pool).await.unwrap();
            count.parse::<u32>().unwrap()
        };
        let before = rows_read().await;
        assert_eq!(relay(pool.clone()).run_once().await.unwrap().published, 6_000);
        let read = rows_read().await - before;
        assert!((6_000..12_000).contains(&read), "{url} has read {read} rows");
    })
    .await;
}

pub(crate) async fn old_rows_are_deleted_in_small_transactions<DB: Statements>(pool: Pool<DB>) {
    insert_rows(&pool, 5_000).await;
    assert_eq!(trim(&pool).await, 5_000);
}

pub(crate) async fn programs_can_migrate_at_the_same_time<DB: Statements>(pool: Pool<DB>) {
    for table in ["hydracache_outbox", "hydracache_outbox_head"] {
        DB::run(&pool, &format!("drop table if exists {table}")).await;
    }
    let programs: Vec<_> = (0..8)
        .map(|_| {
            let pool = pool.clone();
            tokio::spawn(async move { outbox::migrate(&pool).await })
        })
        .collect();
    for program in programs {
        program.await.unwrap().unwrap();
    }
    commit(&pool, &process(), "a").await;
}

/// The default of MariaDB from version 11.6 on: a transaction fails if it changes a row that has changed
/// since its start.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_commits_succeed_with_snapshot_isolation() {
    let Some(url) = servers::mariadb().await else { return };
    let pool = MySqlPoolOptions::new().max_connections(16).after_connect(|connection, _| {
        Box::pin(async move {
            sqlx::raw_sql("set session innodb_snapshot_isolation = on").execute(connection).await.map(drop)
        })
    });
    let pool = pool.connect(&url).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    sqlx::raw_sql("create table users (id bigint primary key, name text)").execute(&pool).await.unwrap();
    let reader = process();
    let follower = OutboxFollower::new(pool.clone()).apply_to(&reader).start().await.unwrap();
    let writers = (0..16).map(|writer| {
        let (pool, users) = (pool.clone(), process());
        tokio::spawn(async move {
            for round in 0..20 {
                let mut tx = users.begin(&pool).await.unwrap();
                // Takes the snapshot, so that commits of the other writers come later than it.
                sqlx::query("select * from users").fetch_all(&mut *tx).await.unwrap();
                let insert = sqlx::query("insert into users values (?, 'x')").bind(writer * 100 + round);
                insert.execute(&mut *tx).await.unwrap();
                tx.invalidates_tag("users");
                tx.commit().await.unwrap();
            }
        })
    });
    for writer in writers.collect::<Vec<_>>() {
        writer.await.unwrap();
    }
    follower.caught_up().await.unwrap();
    assert_eq!((follower.status().applied, follower.status().failures), (960, 0), "three rows for each tag");
}
