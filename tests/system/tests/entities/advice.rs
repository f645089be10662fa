//! Follows the advice of the page about connections.

use hydracache::{Runtime, cached};
use sqlx::{SqliteConnection, SqliteExecutor, SqlitePool};
use test_fixtures::cures::{Cures, assert_cured, cures};

#[cached(skip(db))]
async fn on_executor(db: impl SqliteExecutor<'_>) -> i32 {
    sqlx::query_scalar("select 1").fetch_one(db).await.unwrap()
}

#[cached(skip(db))]
async fn on_connection(db: &mut SqliteConnection) -> i32 {
    sqlx::query_scalar("select 1").fetch_one(db).await.unwrap()
}

/// The hits of two calls, and what the page says then.
async fn twice(mut call: impl AsyncFnMut() -> i32) -> (u64, Cures) {
    let runtime = Runtime::isolated();
    assert_eq!(runtime.scope(async { [call().await, call().await] }).await, [1, 1]);
    (runtime.default_cache().stats().hits, cures(&runtime).await)
}

#[tokio::test]
async fn a_connection_that_may_be_in_a_transaction_is_cured() {
    let pool = SqlitePool::connect("sqlite::memory:").await.unwrap();
    let mut connection = pool.acquire().await.unwrap();
    let (hits, before) = twice(async || on_executor(&mut *connection).await).await;
    assert_eq!(hits, 0);
    for (advised, (hits, after)) in [
        ("Pass the pool", twice(async || on_executor(&pool).await).await),
        ("name the type", twice(async || on_connection(&mut connection).await).await),
    ] {
        assert_cured("may_be_transaction", advised, [&before, &after]);
        assert_eq!(hits, 1, "{advised}");
    }
}
