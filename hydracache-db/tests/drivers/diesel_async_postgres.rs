//! `diesel-async` on PostgreSQL.
#![cfg(feature = "diesel-async-postgres")]

use std::time::Duration;

use diesel_async::{AsyncPgConnection, RunQueryDsl, SimpleAsyncConnection};
use hydracache_db::diesel::{DbError, DbErrorKind, diesel, diesel_async};
use hydracache_db::outbox::Dialect;

#[path = "diesel_suite/asynchronous.rs"]
mod diesel_suite;
use crate::servers;

use diesel_suite::{Database, filled, is_cached, read, rename, users};

type Conn = AsyncPgConnection;

const DIALECT: Dialect = Dialect::Postgres;

fn new_database() -> Option<servers::Fresh> {
    servers::fresh_postgres()
}

/// Kills a connection from another one.
async fn terminate(database: &Database, connection: &mut Conn) {
    let own = diesel::dsl::sql::<diesel::sql_types::Integer>("pg_backend_pid()");
    let process: i32 = diesel::select(own).get_result(connection).await.unwrap();
    let mut operator = database.connect().await;
    operator.batch_execute(&format!("select pg_terminate_backend({process})")).await.unwrap();
}

/// Makes commits after an update slow, and then runs the SQL code `then`.
async fn slow_commits(connection: &mut Conn, then: &str) {
    let sql = format!(
        "create function slow() returns trigger language plpgsql as $$ begin perform pg_sleep(0.3); {then} return null; end $$;
         create constraint trigger slow after update on users deferrable initially deferred for each row execute function slow();"
    );
    connection.batch_execute(&sql).await.unwrap();
}

#[tokio::test]
async fn a_cancelled_commit_invalidates() {
    let Some((database, mut connection)) = filled().await else { return };
    slow_commits(&mut connection, "").await;
    let cache = users();
    read(&cache, &mut connection).await;
    let transaction = cache.transaction_async(&mut connection, async |connection, invalidations| {
        invalidations.invalidates_entity_named("user", 42);
        rename(connection).await
    });
    assert!(tokio::time::timeout(Duration::from_millis(150), transaction).await.is_err());
    assert!(!is_cached(&cache).await, "the commit may succeed");
    // The server still processes the cancelled commit.
    let mut another = database.connect().await;
    while read(&cache, &mut another).await != "Grace" {
        cache.clear().await.unwrap();
    }
}

#[tokio::test]
async fn a_rejected_commit_invalidates_nothing() {
    let Some((_database, mut connection)) = filled().await else { return };
    slow_commits(&mut connection, "raise exception 'no' using errcode = 'serialization_failure';").await;
    let cache = users();
    read(&cache, &mut connection).await;
    for _ in 0..2 {
        let refused = cache.transaction_async(&mut connection, async |connection, invalidations| {
            invalidations.invalidates_all();
            rename(connection).await.map_err(DbError::from)
        });
        assert_eq!(refused.await.unwrap_err().kind(), DbErrorKind::NotCommitted);
        assert!(is_cached(&cache).await);
    }
}

#[tokio::test]
async fn reads_report_a_broken_connection() {
    let Some((database, mut connection)) = filled().await else { return };
    terminate(&database, &mut connection).await;
    let cache = users();
    loop {
        let read = cache.collection::<(i64, String)>("users");
        let error = read.diesel_load_all(&mut connection, diesel_suite::users::table).await.unwrap_err();
        match error.kind() {
            DbErrorKind::Connection => break,
            // The message of the server, before the connection closes.
            kind => assert_eq!(kind, DbErrorKind::Query, "{error}"),
        }
    }
}
