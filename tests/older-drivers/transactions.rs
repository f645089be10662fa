//! SeaORM 1.1 and sqlx 0.8, which no feature of HydraCache knows.

use std::sync::Arc;

use hydracache::prelude::*;
use sea_orm::{ConnectionTrait, DatabaseConnection, Statement, TransactionTrait as _};
use sqlx::{Acquire, Sqlite, SqliteExecutor, SqlitePool};

const SELECT: &str = "select n from stock";
const INCREMENT: &str = "update stock set n = n + 1";

async fn pool() -> (SqlitePool, tempfile::TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let url = format!("sqlite://{}?mode=rwc", folder.path().join("data.db").display());
    let pool = SqlitePool::connect(&url).await.unwrap();
    let create = "pragma journal_mode = wal; create table stock (n int); insert into stock values (0)";
    sqlx::raw_sql(create).execute(&pool).await.unwrap();
    (pool, folder)
}

async fn select(db: &(impl ConnectionTrait + ?Sized)) -> i32 {
    let row = db.query_one(Statement::from_string(db.get_database_backend(), SELECT)).await;
    row.unwrap().unwrap().try_get("", "n").unwrap()
}

#[cached(skip(db))]
async fn opaque(db: &impl ConnectionTrait) -> i32 {
    select(db).await
}

#[cached(skip(db))]
async fn named<C: ConnectionTrait + ?Sized>(db: &C) -> i32 {
    select(db).await
}

#[cached(skip(db), tags = ["stock"])]
async fn dynamic(db: &dyn ConnectionTrait) -> i32 {
    select(db).await
}

#[cached(skip(db))]
async fn shared(db: &Arc<dyn ConnectionTrait + Send>) -> i32 {
    select(&**db).await
}

#[hydracache::test]
async fn sea_orm_reads_in_a_transaction_bypass_the_cache_and_those_on_the_pool_hit() {
    let (pool, _folder) = pool().await;
    let db = DatabaseConnection::from(pool);
    for _ in 0..2 {
        let tx = db.begin().await.unwrap();
        for n in 1..=2 {
            tx.execute_unprepared(INCREMENT).await.unwrap();
            assert_eq!([opaque(&tx).await, named(&tx).await, dynamic(&tx).await], [n; 3]);
        }
        tx.rollback().await.unwrap();
        assert_eq!([opaque(&db).await, named(&db).await, dynamic(&db).await], [0; 3]);
        assert_eq!(shared(&(Arc::new(db.clone()) as _)).await, 0);
    }
    assert_eq!(Runtime::current().default_cache().stats().hits, 4);
}

#[invalidates(tags = ["stock"])]
async fn increment(db: &dyn ConnectionTrait) {
    db.execute_unprepared(INCREMENT).await.unwrap();
}

#[hydracache::test]
#[should_panic(expected = "inside an open transaction")]
async fn a_write_on_a_transaction_fails_its_test() {
    let (pool, _folder) = pool().await;
    increment(&DatabaseConnection::from(pool).begin().await.unwrap()).await;
}

#[cached(skip(db))]
async fn on_executor(db: impl SqliteExecutor<'_>) -> i32 {
    sqlx::query_scalar(SELECT).fetch_one(db).await.unwrap()
}

#[cached(skip(db))]
async fn on_acquired(db: impl Acquire<'_, Database = Sqlite>) -> i32 {
    sqlx::query_scalar(SELECT).fetch_one(&mut *db.acquire().await.unwrap()).await.unwrap()
}

#[hydracache::test]
async fn sqlx_reads_in_a_transaction_bypass_the_cache_and_those_on_the_pool_hit() {
    let (pool, _folder) = pool().await;
    for _ in 0..2 {
        let mut tx = pool.begin().await.unwrap();
        sqlx::query(INCREMENT).execute(&mut *tx).await.unwrap();
        assert_eq!([on_executor(&mut *tx).await, on_acquired(&mut tx).await], [1; 2]);
        tx.rollback().await.unwrap();
        assert_eq!([on_executor(&pool).await, on_acquired(&pool).await], [0; 2]);
    }
    assert_eq!(Runtime::current().default_cache().stats().hits, 2);
}
