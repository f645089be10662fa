//! sqlx: connections of a pool, and those that are borrowed from a transaction.
#![cfg(all(feature = "sqlx-postgres", feature = "sqlx-sqlite"))]

use hydracache::prelude::*;
use sqlx::pool::PoolConnection;
use sqlx::{PgConnection, PgPool, Postgres, SqliteConnection, SqlitePool};

use crate::servers;

#[cached(skip(conn), tags = ["count"])]
async fn counter(conn: &mut PgConnection) -> sqlx::Result<i32> {
    sqlx::query_scalar("select n from counter").fetch_one(conn).await
}

#[cached(skip(conn))]
async fn on_pooled(conn: &mut PoolConnection<Postgres>) -> sqlx::Result<i32> {
    counter(conn).await
}

#[invalidates(tags = ["count"])]
async fn increment(conn: &mut PgConnection) -> sqlx::Result<()> {
    sqlx::query("update counter set n = n + 1").execute(conn).await.map(drop)
}

#[tokio::test]
async fn neither_an_uncommitted_nor_an_old_row_is_cached() {
    let Some(url) = servers::postgres().await else { return };
    let pool = PgPool::connect(&url).await.unwrap();
    sqlx::query("create table counter as select 0 as n").execute(&pool).await.unwrap();
    let test = async move {
        let other = &mut pool.acquire().await.unwrap();
        assert_eq!((on_pooled(other).await.unwrap(), on_pooled::peek()), (0, Some(0)));
        let mut tx = pool.begin().await.unwrap();
        increment(&mut tx).await.unwrap();
        assert_eq!((counter(&mut tx).await.unwrap(), on_pooled(other).await.unwrap()), (1, 0));
        tx.commit().await.unwrap();
        assert_eq!(on_pooled(other).await.unwrap(), 1);
    };
    tokio::spawn(Runtime::isolated().scope(test)).await.unwrap();
}

#[invalidates(tags = ["count"])]
async fn create(conn: &mut SqliteConnection) -> sqlx::Result<()> {
    sqlx::query("create table counter (n)").execute(conn).await.map(drop)
}

#[hydracache::test]
#[should_panic(expected = "use `at = commit(tx)`")]
async fn a_write_on_the_connection_of_a_transaction_fails_its_test() {
    let pool = SqlitePool::connect("sqlite::memory:").await.unwrap();
    create(&mut pool.begin().await.unwrap()).await.unwrap();
}
