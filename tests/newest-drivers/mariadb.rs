//! What Diesel 2.4 has added: the backend `Mariadb`, and `sqlstate`. The workspace also accepts an older
//! Diesel, so `.ci/check-newest-drivers` writes the manifest of this program.

use diesel::dsl::sql;
use diesel::result::Error;
use diesel::sql_types::BigInt;
use diesel_async::{
    AsyncConnection as _, AsyncMariadbConnection, RunQueryDsl as _, SimpleAsyncConnection as _,
};
use hydracache::prelude::*;
use hydracache_db::outbox::Dialect;
use hydracache_db::{DbCache, DbError};

/// A connection to a new database with an outbox, whose stock is 0.
async fn connect() -> (AsyncMariadbConnection, DbCache) {
    let url = std::env::var("HYDRACACHE_TEST_MARIADB").expect("`cargo xtask soak drivers` starts MariaDB");
    let mut conn = AsyncMariadbConnection::establish(&url.replace("mysql://", "mariadb://")).await.unwrap();
    let id = number(&mut conn, "select cast(uuid_short() as signed)").await;
    let create = format!("create database `shop_{id}`; use `shop_{id}`; create table stock as select 0 as n");
    conn.batch_execute(&create).await.unwrap();
    for statement in Dialect::MySql.migrations() {
        conn.batch_execute(statement).await.unwrap();
    }
    (conn, DbCache::new(Runtime::current().default_cache().clone(), "shop"))
}

async fn number(conn: &mut AsyncMariadbConnection, query: &str) -> i64 {
    sql::<BigInt>(query).get_result(conn).await.unwrap()
}

#[cached(skip(conn), tags = ["stock"])]
async fn stock(conn: &mut AsyncMariadbConnection) -> i64 {
    number(conn, "select n from stock").await
}

#[hydracache::test]
async fn a_commit_invalidates_and_writes_the_outbox() {
    let (mut conn, db) = connect().await;
    let db = db.with_outbox();
    assert_eq!((stock(&mut conn).await, stock::peek()), (0, Some(0)));
    let written = db.transaction_async(&mut conn, async |conn, invalidations| {
        invalidations.invalidates_tag("stock");
        conn.batch_execute("update stock set n = 1").await?;
        Ok::<_, Error>((stock(conn).await, stock::peek()))
    });
    assert_eq!(written.await, Ok((1, None)), "the old row is hidden, and the new one is not cached");
    assert_eq!(stock(&mut conn).await, 1);
    assert_eq!(number(&mut conn, "select count(*) from hydracache_outbox where name = 'stock'").await, 1);
}

#[hydracache::test]
async fn a_rollback_invalidates_what_a_statement_has_committed() {
    let (mut conn, db) = connect().await;
    assert_eq!(stock(&mut conn).await, 0);
    let refused = db.transaction_async(&mut conn, async |conn, invalidations| {
        invalidations.invalidates_tag("stock");
        conn.batch_execute("update stock set n = 1").await?;
        conn.batch_execute("alter table stock add column price int").await?;
        Err::<(), _>(Error::RollbackTransaction)
    });
    assert_eq!(refused.await, Err(Error::RollbackTransaction));
    assert_eq!(stock(&mut conn).await, 1);
}

#[hydracache::test]
async fn the_error_of_a_statement_keeps_its_sqlstate() {
    let (mut conn, _) = connect().await;
    let error = DbError::from(conn.batch_execute("delete from missing").await.unwrap_err());
    let Error::DatabaseError(_, details) = error.into() else { panic!("not an error of the database") };
    assert_eq!(details.sqlstate().unwrap().to_string(), "42S02");
}
