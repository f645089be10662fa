//! A database that is replaced by an earlier state of itself, as after a restore or a failover to a server
//! that lags.

use std::process::Command;
use std::time::Duration;

use hydracache_db::outbox;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use test_fixtures::own_server::{OwnServer, program};

use crate::pg_change_feed::{Service, run};

#[tokio::test]
async fn a_restored_database_invalidates_everything() {
    let Some(service) = Service::start().await else { return };
    let server = std::env::var("HYDRACACHE_TEST_POSTGRES").unwrap();
    let mut admin = PgConnection::connect(&server).await.unwrap();
    let name: String =
        sqlx::query_scalar("select current_database()").fetch_one(&service.pool).await.unwrap();
    let end_connections =
        format!("select pg_terminate_backend(pid) from pg_stat_activity where datname = '{name}'");
    let backup = format!("create database {name}_backup template {name}");
    // New connections of the service can come in between.
    loop {
        sqlx::raw_sql(AssertSqlSafe(end_connections.as_str())).execute(&mut admin).await.unwrap();
        if sqlx::raw_sql(AssertSqlSafe(backup.as_str())).execute(&mut admin).await.is_ok() {
            break;
        }
    }
    while service.feed.caught_up().await.is_err() {}
    service.write("update users set name = 'lost' where id = 1").await;
    assert_eq!(service.name(1).await.as_deref(), Some("lost"));
    for sql in [
        format!("alter database {name} rename to {name}_lost"),
        format!("alter database {name}_backup rename to {name}"),
    ] {
        loop {
            sqlx::raw_sql(AssertSqlSafe(end_connections.as_str())).execute(&mut admin).await.unwrap();
            if sqlx::raw_sql(AssertSqlSafe(sql.as_str())).execute(&mut admin).await.is_ok() {
                break;
            }
        }
    }
    while service.feed.caught_up().await.is_err() {}
    assert_eq!(service.name(1).await.as_deref(), Some("Ada"), "the cached row was never committed here");
    run(&service.pool, "update users set name = 'Augusta' where id = 1").await;
    service.feed.caught_up().await.unwrap();
    assert_eq!(service.name(1).await.as_deref(), Some("Augusta"), "the feed continues");
    assert!(service.feed.status().server_changes > 0);
}

#[tokio::test]
async fn caches_work_after_a_dump_was_restored_into_a_new_cluster() {
    let (Some(old), Some(new)) = (OwnServer::postgres().await, OwnServer::postgres().await) else { return };
    let before = Service::on(old.pool().await).await;
    run(
        &before.pool,
        "do $$ begin for i in 1..5000 loop perform pg_current_xact_id(); commit; end loop; end $$",
    )
    .await;
    before.write("update users set name = 'Joan' where id = 3").await;
    while outbox::trim(&before.pool, Duration::ZERO).await.unwrap() == 0 {}
    before.write("update users set name = 'Mary' where id = 3").await;
    let dump = tempfile::NamedTempFile::new().unwrap();
    for (name, url) in [("pg_dump", &old.url), ("psql", &new.url)] {
        let mut command = Command::new(program(name).await.unwrap());
        assert!(command.args(["-d", url, "-f"]).arg(dump.path()).output().unwrap().status.success());
    }

    let after = Service::following(new.pool().await).await;
    after.name(1).await;
    after.name(2).await;
    after.write("update users set name = 'Augusta' where id = 1").await;
    assert_eq!(
        (after.name(1).await.as_deref(), after.name(2).await.as_deref()),
        (Some("Augusta"), Some("Grace"))
    );
    assert_eq!((after.loads(), after.feed.status().trimmed), (3, 0));
    let mut trimmed = 0;
    while trimmed < 2 {
        trimmed += outbox::trim(&after.pool, Duration::ZERO).await.unwrap();
    }
    let noted: i64 = sqlx::query_scalar("select trimmed from hydracache_outbox_head")
        .fetch_one(&after.pool)
        .await
        .unwrap();
    assert!((1..5000).contains(&noted), "followers notice later trims");
}
