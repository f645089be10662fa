//! Annotated functions on the connections of sqlx, and what holds for them in every version.

use std::ops::Deref;
use std::time::Duration;

use hydracache::prelude::*;
use hydracache::testing::ManualClock;
use sqlx::pool::PoolConnection;
use sqlx::postgres::PgConnectOptions;
use sqlx::{Connection, Executor as _, PgConnection, PgPool, Postgres, Transaction};

pub(crate) fn server() -> String {
    std::env::var("HYDRACACHE_TEST_POSTGRES").expect("`cargo xtask soak drivers` starts PostgreSQL")
}

/// A pool on a new schema, whose stock is 0.
pub(crate) async fn pool() -> PgPool {
    let options: PgConnectOptions = server().parse().unwrap();
    let mut conn = PgConnection::connect_with(&options).await.unwrap();
    let unique = sqlx::query_scalar("select 'shop_' || txid_current()");
    let schema: String = unique.fetch_one(&mut conn).await.unwrap();
    let create = format!("create schema {schema}; create table {schema}.stock as select 0 as n");
    conn.execute(create.as_str()).await.unwrap();
    PgPool::connect_with(options.options([("search_path", schema)])).await.unwrap()
}

#[cached(skip(conn), tags = ["stock"])]
pub(crate) async fn on_connection(conn: &mut PgConnection) -> i32 {
    sqlx::query_scalar("select n from stock").fetch_one(conn).await.unwrap()
}

#[cached(skip(pool), tags = ["stock"])]
pub(crate) async fn stock(pool: &PgPool) -> i32 {
    on_connection::uncached(&mut pool.acquire().await.unwrap()).await
}

#[invalidates(tags = ["stock"])]
pub(crate) async fn increment(conn: &mut PgConnection) {
    conn.execute("update stock set n = n + 1").await.unwrap();
}

#[cache_put(stock())]
pub(crate) async fn set(conn: &mut PgConnection, n: i32) -> i32 {
    sqlx::query_scalar("update stock set n = $1 returning n").bind(n).fetch_one(conn).await.unwrap()
}

/// A runtime in which only [`pass_timeout`] advances the time.
pub(crate) fn stopped_runtime() -> (Runtime, ManualClock) {
    let clock = ManualClock::new();
    (Runtime::builder().cache(HydraCache::local().clock(clock.clone())).build().unwrap(), clock)
}

/// Lets the `abandoned_write_timeout` expire.
pub(crate) fn pass_timeout(clock: &ManualClock) {
    clock.advance(Duration::from_secs(10));
    Runtime::current().default_cache().sweep();
}

#[tokio::test]
async fn a_put_that_is_rolled_back_is_never_read() {
    let _cache = Runtime::isolated().enter();
    let pool = pool().await;
    let mut tx = pool.begin().await.unwrap();
    assert_eq!((set(&mut tx, 9).await, on_connection(&mut tx).await), (9, 9));
    assert_eq!((stock(&pool).await, on_connection::peek()), (0, None));
    tx.rollback().await.unwrap();
    assert_eq!(stock(&pool).await, 0);
}

#[invalidates(tags = ["stock"], at = "always")]
async fn on_transaction(tx: &mut Transaction<'_, Postgres>) {
    increment(tx).await;
}

#[hydracache::test]
#[should_panic(expected = "inside an open transaction")]
async fn a_write_that_takes_a_transaction_fails_its_test() {
    on_transaction(&mut pool().await.begin().await.unwrap()).await;
}

#[hydracache::test]
async fn the_function_that_commits_may_repeat_the_targets() {
    #[invalidates(tags = ["stock"])]
    async fn commits(pool: PgPool) {
        let mut tx = pool.begin().await.unwrap();
        on_transaction(&mut tx).await;
        tx.commit().await.unwrap();
    }

    let pool = pool().await;
    assert_eq!(stock(&pool).await, 0);
    tokio::spawn(commits(pool.clone())).await.unwrap();
    assert_eq!((stock(&pool).await, stock::peek()), (1, Some(1)));
}

/// A program may have added the method that its sqlx lacks.
trait Extension {
    fn is_in_transaction(&self) {}
}

impl<T: ?Sized> Extension for T {}

struct Session(PoolConnection<Postgres>);

impl Deref for Session {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        &self.0
    }
}

#[invalidates(tags = ["stock"])]
#[invalidates(all(on_connection))]
async fn on_all<DB: sqlx::Database, C: ?Sized>(
    pooled: &mut PoolConnection<DB>,
    opaque: &mut impl Connection,
    associated: &mut DB::Connection,
    session: &mut Session,
    other: &mut C,
) {
    pooled.ping().await.unwrap();
    opaque.begin().await.unwrap().commit().await.unwrap();
    drop(associated.begin().await.unwrap());
    session.0.execute("update stock set n = 5").await.unwrap();
    other.is_in_transaction();
}

#[hydracache::test]
async fn a_write_may_take_any_kind_of_connection() {
    let pool = pool().await;
    let conn = async || pool.acquire().await.unwrap();
    assert_eq!(stock(&pool).await, 0);
    let mut session = Session(conn().await);
    on_all(&mut conn().await, &mut *conn().await, &mut *conn().await, &mut session, &mut [0][..]).await;
    // A connection that cannot tell pauses caching.
    assert_eq!((stock(&pool).await, stock::peek()), (5, crate::CAN_TELL.then_some(5)));
}
