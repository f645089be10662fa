//! What only MySQL and MariaDB do: locks, short columns, statement logging, rights, and failovers.

use std::time::Duration;

use hydracache_db::outbox::{self, OutboxBus};
use hydracache_runtime::{CacheOptions, HydraCache, MAX_KEY_BYTES};
use sqlx::mysql::MySqlPoolOptions;
use sqlx::{MySql, MySqlPool};
use test_tools::proxy::Proxy;
use test_tools::wait::until;

use crate::outbox::{NEVER, Statements, cache, commit, follow, following, is_cached, process, servers};

pub(super) async fn on_both_servers(test: impl AsyncFn(&str, &MySqlPool)) {
    for url in [servers::mariadb().await, servers::mysql().await].into_iter().flatten() {
        let pool = MySqlPool::connect(&url).await.unwrap();
        outbox::migrate(&pool).await.unwrap();
        tokio::time::timeout(Duration::from_secs(60), test(&url, &pool)).await.expect("the test ends");
    }
}

/// Checks that a follower on `reading` learns of a commit, and of nothing else.
async fn assert_follows(reading: &MySqlPool, writing: &MySqlPool) {
    let reader = process();
    let follower = follow(following(reading, &reader)).await;
    cache(&reader, "a").await;
    cache(&reader, "b").await;
    commit(writing, &process(), "a").await;
    follower.caught_up().await.unwrap();
    assert_eq!((is_cached(&reader, "a").await, is_cached(&reader, "b").await), (false, true));
    assert_eq!(follower.status().failures, 0, "{:?}", follower.status());
}

#[tokio::test]
async fn a_frozen_process_stops_no_follower() {
    on_both_servers(async |url, pool| {
        // The first is part of each pass that finds new rows.
        for statement in ["for update", "delete from hydracache_outbox_log"] {
            let proxy = Proxy::to(url);
            let frozen = MySqlPool::connect(&proxy.url).await.unwrap();
            commit(pool, &process(), "c").await;
            proxy.trap(statement, Vec::new());
            tokio::spawn(async move { outbox::trim(&frozen, Duration::ZERO).await });
            until("the statement runs", async || proxy.has_trapped()).await;
            assert_follows(pool, pool).await;
        }
    })
    .await;
}

async fn assert_follows_beside_an_open_transaction(reading: &MySqlPool, pool: &MySqlPool) {
    let insert = "insert into hydracache_outbox (kind, name) values ('tag', 'x')";
    for rows in [1, 2, 5, 100, 2_000] {
        MySql::run(pool, &(insert.to_owned() + ", ('tag', 'x')".repeat(rows - 1).as_str())).await;
        let mut open = pool.begin().await.unwrap();
        sqlx::raw_sql(insert).execute(&mut *open).await.unwrap();
        assert_follows(reading, pool).await;
        open.commit().await.unwrap();
    }
}

#[tokio::test]
async fn a_follower_waits_for_no_uncommitted_row() {
    on_both_servers(async |_, pool| assert_follows_beside_an_open_transaction(pool, pool).await).await;
}

#[tokio::test]
async fn a_follower_works_with_statement_logging() {
    on_both_servers(async |url, pool| {
        let logging = MySqlPoolOptions::new().after_connect(|connection, _| {
            Box::pin(async move {
                sqlx::raw_sql("set binlog_format = 'STATEMENT'").execute(connection).await.map(drop)
            })
        });
        assert_follows_beside_an_open_transaction(&logging.connect(url).await.unwrap(), pool).await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn followers_that_race_number_each_row_once() {
    on_both_servers(async |_, pool| {
        let mut followers = Vec::new();
        for _ in 0..4 {
            followers.push(follow(following(pool, &process()).poll_every(Duration::from_millis(1))).await);
        }
        let write = async || {
            for _ in 0..100 {
                commit(pool, &process(), "a").await;
            }
        };
        tokio::join!(write(), write(), write());
        for follower in followers {
            follower.caught_up().await.unwrap();
            assert_eq!(
                (follower.status().applied, follower.status().failures),
                (300, 0),
                "{:?}",
                follower.status()
            );
        }
    })
    .await;
}

#[tokio::test]
async fn the_documented_rights_are_enough() {
    on_both_servers(async |_, pool| {
        let user = servers::unique("u");
        let grants = include_str!("../../../../docs/operations/databases.md")
            .lines()
            .filter(|line| line.starts_with("grant "));
        MySql::run(
            pool,
            &format!("create user {user}; {}", grants.collect::<String>().replace("service", &user)),
        )
        .await;
        let limited =
            MySqlPool::connect_with((*pool.connect_options()).clone().username(&user)).await.unwrap();
        assert_follows(&limited, &limited).await;
        assert_eq!(outbox::trim(&limited, Duration::ZERO).await.unwrap(), 1);
        MySql::run(pool, &format!("drop user {user}")).await;
    })
    .await;
}

#[tokio::test]
async fn a_failover_between_two_passes_is_noticed() {
    let (Some(first), Some(second)) = (servers::mariadb().await, servers::mysql().await) else { return };
    let name = first.rsplit('/').next().unwrap();
    MySql::run(&MySqlPool::connect(&second).await.unwrap(), &format!("create database {name}")).await;
    let second = format!("{}/{name}", second.rsplit_once('/').unwrap().0);
    for url in [&first, &second] {
        let pool = MySqlPool::connect(url).await.unwrap();
        outbox::migrate(&pool).await.unwrap();
        MySql::run(&pool, "update hydracache_outbox_head set epoch = 'as on a replica'").await;
    }
    let (proxy, reader) = (Proxy::to(&first), process());
    let pool = MySqlPool::connect(&proxy.url).await.unwrap();
    let follower = follow(following(&pool, &reader).max_lag(NEVER)).await;
    cache(&reader, "a").await;
    proxy.fail_over(&second);
    while follower.caught_up().await.is_err() {}
    assert_eq!((follower.status().server_changes, is_cached(&reader, "a").await), (1, false));
}

#[tokio::test]
async fn the_bus_carries_long_keys_and_bursts_without_a_loss() {
    on_both_servers(async |_, pool| {
        let process = async || {
            let bus = OutboxBus::start(pool.clone()).await.unwrap().name("b".repeat(255));
            // On a busy machine, reading the burst can outlast the default, which flushes the cache.
            HydraCache::local().invalidation_bus(bus.max_lag(NEVER)).build()
        };
        let (here, there, long) = (process().await, process().await, "é".repeat(MAX_KEY_BYTES / 2));
        for key in [&long, "kept"] {
            there.get_or_insert_with(key, CacheOptions::new(), || async { 1 }).await.unwrap();
        }
        (0..500).for_each(|key| here.invalidate_key(format!("user:{key}")).fire());
        here.invalidate_key(&long).await.unwrap();
        until("the invalidation arrives", async || !there.contains_key(&long).await).await;
        assert!(there.contains_key("kept").await);
    })
    .await;
}
