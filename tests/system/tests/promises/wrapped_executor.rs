//! An executor of the program around a transaction of sqlx.

use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use hydracache::prelude::*;
use sqlx::sqlite::{SqliteQueryResult, SqliteRow, SqliteStatement, SqliteTypeInfo};
use sqlx::{Either, Execute, Executor, SqlStr, Sqlite, SqliteConnection, SqlitePool};

#[derive(Debug)]
struct Traced<'c>(&'c mut SqliteConnection);

impl<'c> Executor<'c> for Traced<'c> {
    type Database = Sqlite;

    fn fetch_many<'e, 'q: 'e, E: 'q + Execute<'q, Sqlite>>(
        self,
        query: E,
    ) -> BoxStream<'e, sqlx::Result<Either<SqliteQueryResult, SqliteRow>>>
    where
        'c: 'e,
    {
        self.0.fetch_many(query)
    }

    fn fetch_optional<'e, 'q: 'e, E: 'q + Execute<'q, Sqlite>>(
        self,
        query: E,
    ) -> BoxFuture<'e, sqlx::Result<Option<SqliteRow>>>
    where
        'c: 'e,
    {
        self.0.fetch_optional(query)
    }

    fn prepare_with<'e>(
        self,
        sql: SqlStr,
        types: &'e [SqliteTypeInfo],
    ) -> BoxFuture<'e, sqlx::Result<SqliteStatement>>
    where
        'c: 'e,
    {
        self.0.prepare_with(sql, types)
    }

    /// The trait has this method only with the macros of sqlx.
    #[cfg(feature = "sqlx-macros")]
    fn describe<'e>(self, sql: SqlStr) -> BoxFuture<'e, sqlx::Result<sqlx::Describe<Sqlite>>>
    where
        'c: 'e,
    {
        self.0.describe(sql)
    }
}

#[cached(skip(db))]
async fn stock(db: impl Executor<'_, Database = Sqlite>) -> i32 {
    sqlx::query_scalar("select n from stock").fetch_one(db).await.unwrap()
}

#[hydracache::test]
async fn an_unknown_executor_bypasses_the_cache() {
    let folder = tempfile::tempdir().unwrap();
    let url = format!("sqlite://{}?mode=rwc", folder.path().join("data.db").display());
    let pool = SqlitePool::connect(&url).await.unwrap();
    pool.execute("create table stock as select 1 as n").await.unwrap();
    let mut tx = pool.begin().await.unwrap();
    tx.execute("update stock set n = 2").await.unwrap();
    assert_eq!(stock(Traced(&mut tx)).await, 2);
    tx.rollback().await.unwrap();
    assert_eq!((stock(&pool).await, stock(&pool).await, stock::stats().hits), (1, 1, 1));
    assert!(Runtime::current().problems()[0].contains("Traced"));
}
