//! Arguments that are a pool in one call and a transaction in the next.
#![cfg(all(feature = "sea-orm-sqlite", feature = "sqlx-sqlite"))]

use hydracache::prelude::*;
use sea_orm::{
    ConnectionTrait, DatabaseConnection, DatabaseExecutor, DatabaseTransaction, DbErr, Statement,
    TransactionTrait as _,
};
use sqlx::{Acquire, Sqlite, SqliteExecutor, SqlitePool};
use tempfile::TempDir;

use crate::servers;

const SELECT: &str = "select n from stock";
const INCREMENT: &str = "update stock set n = n + 1";

async fn pool() -> (SqlitePool, TempDir) {
    let (url, folder) = servers::sqlite();
    let pool = SqlitePool::connect(&url).await.unwrap();
    let create = "pragma journal_mode = wal; create table stock (n int); insert into stock values (0)";
    sqlx::raw_sql(create).execute(&pool).await.unwrap();
    (pool, folder)
}

async fn select(db: &impl ConnectionTrait) -> i32 {
    let row = db.query_one_raw(Statement::from_string(db.get_database_backend(), SELECT)).await;
    row.unwrap().unwrap().try_get("", "n").unwrap()
}

#[cached(skip(db), tags = ["stock"])]
async fn opaque(db: &impl ConnectionTrait) -> i32 {
    select(db).await
}

#[cached(skip(db), tags = ["stock"])]
async fn named<C: ConnectionTrait>(db: &C) -> i32 {
    select(db).await
}

#[cached(skip(pool, tx))]
async fn optional(pool: &DatabaseConnection, tx: Option<&DatabaseTransaction>) -> i32 {
    match tx {
        Some(tx) => select(tx).await,
        None => select(pool).await,
    }
}

#[cached(bulk = ids, skip(db))]
async fn many(db: &impl ConnectionTrait, ids: &[u8]) -> std::collections::HashMap<u8, i32> {
    [(ids[0], select(db).await)].into()
}

struct Repository<'a, C>(&'a C);

impl<C: ConnectionTrait> Repository<'_, C> {
    #[cached(name = "repository.stock", receiver = skip)]
    async fn stock(&self) -> i32 {
        select(self.0).await
    }
}

async fn all_forms(db: &impl ConnectionTrait) -> [i32; 3] {
    [opaque(db).await, named(db).await, many(db, &[1]).await[&1]]
}

#[hydracache::test]
async fn sea_orm_reads_in_a_transaction_bypass_the_cache_and_those_on_the_pool_hit() {
    let (pool, _folder) = pool().await;
    let db = DatabaseConnection::from(pool);
    for _ in 0..2 {
        let tx = db.begin().await.unwrap();
        for n in 1..=2 {
            tx.execute_unprepared(INCREMENT).await.unwrap();
            assert_eq!(
                (all_forms(&tx).await, all_forms(&DatabaseExecutor::from(&tx)).await),
                ([n; 3], [n; 3])
            );
            assert_eq!([optional(&db, Some(&tx)).await, Repository(&tx).stock().await], [n; 2]);
        }
        tx.rollback().await.unwrap();
        assert_eq!((all_forms(&db).await, opaque(&DatabaseExecutor::from(&db)).await), ([0; 3], 0));
        assert_eq!([optional(&db, None).await, Repository(&db).stock().await], [0; 2]);
    }
    let stats = Runtime::current().default_cache().stats();
    assert_eq!((stats.loads, stats.hits), (5, 7));
    named::invalidate::<DatabaseTransaction>().await.unwrap();
    assert_eq!(
        named::peek::<DatabaseConnection>(),
        None,
        "a write in a transaction means the entry of the pool"
    );
}

#[invalidates(tags = ["stock"])]
async fn increment<C: ConnectionTrait>(db: &C) -> Result<(), DbErr> {
    db.execute_unprepared(INCREMENT).await.map(drop)
}

#[tokio::test]
async fn no_old_row_is_cached_between_a_write_in_a_transaction_and_its_commit() {
    let (pool, _folder) = pool().await;
    let db = DatabaseConnection::from(pool);
    let test = async move {
        let both = async || [opaque(&db).await, named(&db).await];
        increment(&db).await.unwrap();
        assert_eq!((both().await, opaque::peek()), ([1; 2], Some(1)));
        let tx = db.begin().await.unwrap();
        increment(&tx).await.unwrap();
        assert_eq!(both().await, [1; 2]);
        tx.commit().await.unwrap();
        assert_eq!(both().await, [2; 2]);
    };
    tokio::spawn(Runtime::isolated().scope(test)).await.unwrap();
}

#[cached(skip(db), tags = ["stock"])]
async fn on_executor(db: impl SqliteExecutor<'_>) -> i32 {
    sqlx::query_scalar(SELECT).fetch_one(db).await.unwrap()
}

#[cached(skip(db))]
async fn on_acquired(db: impl Acquire<'_, Database = Sqlite>) -> i32 {
    sqlx::query_scalar(SELECT).fetch_one(&mut *db.acquire().await.unwrap()).await.unwrap()
}

struct Context<E>(E);

#[cached(skip(context))]
async fn in_context(context: Context<impl SqliteExecutor<'_>>) -> i32 {
    sqlx::query_scalar(SELECT).fetch_one(context.0).await.unwrap()
}

#[hydracache::test]
async fn sqlx_reads_in_a_transaction_bypass_the_cache_and_those_on_the_pool_hit() {
    let (pool, _folder) = pool().await;
    for _ in 0..2 {
        let mut tx = pool.begin().await.unwrap();
        sqlx::query(INCREMENT).execute(&mut *tx).await.unwrap();
        assert_eq!(
            [on_executor(&mut *tx).await, on_acquired(&mut tx).await, on_acquired(&mut *tx).await],
            [1; 3]
        );
        assert_eq!(in_context(Context(&mut *tx)).await, 1);
        tx.rollback().await.unwrap();
        assert_eq!(in_context(Context(&pool)).await, 0);
        assert_eq!([on_executor(&pool).await, on_acquired(&pool).await], [0; 2]);
    }
    assert_eq!((on_executor::stats().hits, on_acquired::stats().hits), (1, 1));
}

#[invalidates(tags = ["stock"])]
async fn increment_on(db: impl Acquire<'_, Database = Sqlite>) {
    sqlx::query(INCREMENT).execute(&mut *db.acquire().await.unwrap()).await.unwrap();
}

#[hydracache::test]
#[should_panic(expected = "inside an open transaction")]
async fn a_write_on_a_transaction_fails_its_test() {
    let (pool, _folder) = pool().await;
    increment_on(&mut pool.begin().await.unwrap()).await;
}

#[tokio::test]
async fn a_write_on_a_connection_that_cannot_tell_invalidates_again_later() {
    let ((pool, _folder), clock) = (pool().await, hydracache_runtime::testing::ManualClock::new());
    let runtime = Runtime::builder().cache(HydraCache::local().clock(clock.clone())).build().unwrap();
    let mut tx = pool.begin().await.unwrap();
    runtime.scope(increment_on(&mut *tx)).await;
    assert_eq!(runtime.scope(on_executor(&pool)).await, 0);
    tx.commit().await.unwrap();
    clock.advance(std::time::Duration::from_secs(10));
    runtime.default_cache().sweep();
    assert_eq!(runtime.scope(on_executor(&pool)).await, 1);
}
