//! How changes reach the feed, in any commit order and after connection failures.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::{Duration, Instant};

use hydracache_db::{DbCache, DbErrorKind, outbox, postgres};
use hydracache_runtime::HydraCache;
use sqlx::PgPool;
use sqlx::postgres::{PgListener, PgPoolOptions};
use test_fixtures::own_server::OwnServer;
use test_tools::wait::until;

use crate::pg_change_feed::{Service, User, run, servers};

#[tokio::test]
async fn a_row_of_a_late_transaction_that_is_trimmed_unread_invalidates() {
    let Some(service) = Service::start().await else { return };
    let (pool, users) = (service.pool.clone(), service.users.clone());
    let late =
        outbox::OutboxFollower::new(pool.clone()).apply_to(&users).poll_every(Duration::from_secs(3600));
    let late = late.max_lag(Duration::from_secs(3600)).start().await.unwrap();
    service.feed.stop().await;
    late.caught_up().await.unwrap();
    let load = || async { Ok::<_, std::io::Error>(1) };
    users.entity::<i32>("user", 1).load(load).await.unwrap();
    // This transaction starts first and commits last.
    let mut slow = pool.begin().await.unwrap();
    sqlx::query("update users set name = 'slow' where id = 1").execute(&mut *slow).await.unwrap();
    run(&pool, "update users set name = 'fast' where id = 2").await;
    late.caught_up().await.unwrap();
    assert_eq!(outbox::trim(&pool, Duration::ZERO).await.unwrap(), 0, "an older transaction is running");
    late.caught_up().await.unwrap();
    assert!(users.cache().contains_key("users:user:1").await);
    slow.commit().await.unwrap();
    let mut trimmed = 0;
    while trimmed < 2 {
        // Transactions of other tests may still be running.
        trimmed += outbox::trim(&pool, Duration::ZERO).await.unwrap();
    }
    late.caught_up().await.unwrap();
    assert!(!users.cache().contains_key("users:user:1").await, "the row was trimmed unread");
}

#[tokio::test]
async fn a_transaction_that_starts_first_and_commits_last_is_not_missed() {
    let Some(service) = Service::start().await else { return };
    service.name(1).await;
    service.name(2).await;
    // Its outbox row has the lower id, but is not visible yet.
    let mut slow = service.pool.begin().await.unwrap();
    sqlx::query("update users set name = 'slow' where id = 1").execute(&mut *slow).await.unwrap();
    service.write("update users set name = 'fast' where id = 2").await;
    assert_eq!(service.name(2).await.as_deref(), Some("fast"), "the slow transaction does not delay others");
    assert_eq!(service.name(1).await.as_deref(), Some("Ada"));
    slow.commit().await.unwrap();
    service.feed.caught_up().await.unwrap();
    assert_eq!(service.name(1).await.as_deref(), Some("slow"));
    assert_eq!(service.feed.status().applied, 2, "each row is applied once");
}

#[tokio::test]
async fn foreign_notifications_are_harmless() {
    let Some(service) = Service::start().await else { return };
    service.name(1).await;
    // The longest payload that PostgreSQL accepts.
    service.write("select pg_notify('hydracache_outbox', repeat('x', 7999))").await;
    let longer =
        sqlx::query("select pg_notify('hydracache_outbox', repeat('x', 8000))").execute(&service.pool).await;
    assert!(longer.is_err());
    let loads = service.loads();
    service.name(1).await;
    assert_eq!(service.loads(), loads);
}

#[tokio::test]
async fn a_notification_starts_a_pass_before_the_next_poll() {
    let Some(server) = OwnServer::postgres().await else { return };
    let service = Service::on(server.pool().await).await;
    service.name(1).await;
    let slow = postgres::change_feed(service.pool.clone()).poll_every(Duration::from_secs(3600));
    let other = DbCache::new(HydraCache::local().build(), "users");
    let feed = slow.max_lag(Duration::from_secs(3600)).apply_to(&other).start().await.unwrap();
    let mut told = other.cache().subscribe_mutations();
    feed.caught_up().await.unwrap();
    let load = || async { Ok::<_, std::io::Error>(1) };
    other.entity::<i32>("user", 1).load(load).await.unwrap();
    // Until the feed has stopped polling.
    let (mut passes, mut pace) = (0, tokio::time::interval(Duration::from_millis(500)));
    pace.tick().await;
    while std::mem::replace(&mut passes, feed.status().passes) != passes {
        pace.tick().await;
    }
    run(&service.pool, "update users set name = 'x' where id = 1").await;
    let invalidated = async {
        while told.recv().await.unwrap().kind() != hydracache_runtime::CacheEventKind::TagInvalidated {}
    };
    tokio::time::timeout(Duration::from_secs(60), invalidated)
        .await
        .expect("a notification arrives before the next poll");
}

#[tokio::test]
async fn a_feed_leaves_the_only_connection_of_a_pool_to_the_program() {
    let Some(service) = Service::start().await else { return };
    let options = PgPoolOptions::new().max_connections(1);
    let narrow = options.connect_with((*service.pool.connect_options()).clone()).await.unwrap();
    let users = DbCache::new(HydraCache::local().build(), "users");
    let feed = postgres::change_feed(narrow.clone()).apply_to(&users).start().await.unwrap();
    let held =
        tokio::time::timeout(Duration::from_secs(30), narrow.acquire()).await.expect("the pool is free");
    let load = || async { Ok::<_, std::io::Error>(1) };
    users.entity::<i32>("user", 1).load(load).await.unwrap();
    run(&service.pool, "update users set name = 'x' where id = 1").await;
    feed.caught_up().await.unwrap();
    assert!(!users.cache().contains_key("users:user:1").await);
    drop(held);
}

#[tokio::test]
async fn feed_and_triggers_report_missing_outbox_tables() {
    let Some(url) = servers::postgres().await else { return };
    let pool = PgPool::connect(&url).await.unwrap();
    let users = DbCache::new(HydraCache::local().build(), "users");
    let error = postgres::change_feed(pool.clone()).apply_to(&users).start().await.err().unwrap();
    assert_eq!((error.kind(), error.operation()), (DbErrorKind::Outbox, "read_outbox"));
    let error = postgres::install_triggers::<User>(&pool).await.unwrap_err();
    assert_eq!((error.kind(), error.entity()), (DbErrorKind::Outbox, Some("user")));
}

#[tokio::test]
async fn a_feed_reads_each_row_once_during_a_long_transaction() {
    let Some(mut service) = Service::start().await else { return };
    // On a busy machine, the default lag would make the feed skip rows and empty the cache.
    let patient = postgres::change_feed(service.pool.clone()).max_lag(Duration::from_secs(600));
    let patient = patient.apply_to(&service.users).start().await.unwrap();
    std::mem::replace(&mut service.feed, patient).stop().await;
    let mut long = service.pool.begin().await.unwrap();
    sqlx::query("update users set name = 'slow' where id = 1").execute(&mut *long).await.unwrap();
    run(&service.pool, "insert into hydracache_outbox (kind, name) select 'row', 'user:' || id from generate_series(1, 50000) id").await;
    let started = Instant::now();
    service.feed.caught_up().await.unwrap();
    let first = started.elapsed();
    let started = Instant::now();
    for _ in 0..10 {
        service.feed.caught_up().await.unwrap();
    }
    let took = started.elapsed();
    assert!(took < crate::speed::limit(first), "20 passes took {took:?}, the first ones {first:?}");
    long.commit().await.unwrap();
    service.feed.caught_up().await.unwrap();
    assert_eq!(service.feed.status().applied, 50_001);
}

/// Transactions that notify commit one after the other.
#[tokio::test]
async fn busy_writers_do_not_notify_with_each_commit() {
    let Some(server) = OwnServer::postgres().await else { return };
    let service = Service::on(server.pool().await).await;
    let mut listener = PgListener::connect_with(&service.pool).await.unwrap();
    listener.listen("hydracache_outbox").await.unwrap();
    let users = service.users.clone().with_outbox();
    for _ in 0..100 {
        let mut tx = users.begin(&service.pool).await.unwrap();
        tx.invalidates_tag("reports");
        tx.commit().await.unwrap();
        run(&service.pool, "update users set name = 'x' where id = 1").await;
    }
    // Notifications arrive in the order of the commits.
    run(&service.pool, "select pg_notify('hydracache_outbox', 'end')").await;
    let mut notifications = 0;
    while listener.recv().await.unwrap().payload() != "end" {
        notifications += 1;
    }
    assert!((1..50).contains(&notifications), "{notifications} notifications for 200 commits");
}

/// How often the connections are cut.
fn cuts() -> u32 {
    std::env::var("HYDRACACHE_FEED_CUTS").map_or(5, |count| count.parse().unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_feed_with_cut_connections_leaves_no_stale_entry() {
    let Some(service) = Service::start().await else { return };
    let service = Arc::new(service);
    let (written, stop) = (Arc::new(AtomicI64::new(0)), Arc::new(AtomicBool::new(false)));
    let readers = (0..4).map(|_| {
        let (service, stop) = (Arc::clone(&service), Arc::clone(&stop));
        tokio::spawn(async move {
            while !stop.load(Ordering::Relaxed) {
                // A read fails if its connection is cut.
                let query = sqlx::query_as("select id, name from users where id = 1");
                let _ = service.users.for_entity::<User>(1).sqlx_optional(&service.pool, query).await;
                tokio::task::yield_now().await;
            }
        })
    });
    let readers: Vec<_> = readers.collect();
    let writer = {
        let (service, stop, written) = (Arc::clone(&service), Arc::clone(&stop), Arc::clone(&written));
        tokio::spawn(async move {
            while !stop.load(Ordering::Relaxed) {
                let next = written.load(Ordering::Relaxed) + 1;
                let update = sqlx::query("update users set name = $1 where id = 1").bind(next.to_string());
                if update.execute(&service.pool).await.is_ok() {
                    written.store(next, Ordering::Relaxed);
                }
            }
        })
    };
    // Cuts all connections to the database, including those of the readers and the writer.
    let killer = PgPool::connect(&std::env::var("HYDRACACHE_TEST_POSTGRES").unwrap()).await.unwrap();
    let database: String =
        sqlx::query_scalar("select current_database()").fetch_one(&service.pool).await.unwrap();
    for _ in 0..cuts() {
        let before = written.load(Ordering::Relaxed);
        until("20 rows are written", async || written.load(Ordering::Relaxed) >= before + 20).await;
        let cut = sqlx::query("select pg_terminate_backend(pid) from pg_stat_activity where datname = $1");
        cut.bind(&database).execute(&killer).await.unwrap();
    }
    stop.store(true, Ordering::Relaxed);
    writer.await.unwrap();
    for reader in readers {
        reader.await.unwrap();
    }
    while service.feed.caught_up().await.is_err() {}
    let there: String =
        sqlx::query_scalar("select name from users where id = 1").fetch_one(&service.pool).await.unwrap();
    assert_eq!(service.name(1).await, Some(there));
    let status = service.feed.status();
    assert!(status.applied > 0, "{status:?}");
}
