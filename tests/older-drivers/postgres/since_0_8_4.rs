//! From 0.8.4 on, a connection of sqlx tells whether it is in a transaction.
#![deny(warnings, unreachable_pub, unused_qualifications)]

mod shop;

use std::collections::HashMap;

use hydracache::prelude::*;
use shop::{increment, on_connection, pass_timeout, pool, set, stock, stopped_runtime};

const CAN_TELL: bool = true;

#[cached(bulk = ids, skip(conn))]
async fn in_bulk(conn: &mut sqlx::PgConnection, ids: &[u8]) -> HashMap<u8, i32> {
    let n = on_connection::uncached(conn).await;
    ids.iter().map(|id| (*id, n)).collect()
}

#[hydracache::test]
async fn a_read_is_cached_only_outside_a_transaction() {
    let pool = pool().await;
    let mut conn = pool.acquire().await.unwrap();
    let mut tx = pool.begin().await.unwrap();
    sqlx::query("update stock set n = 9").execute(&mut *tx).await.unwrap();
    for hits in [0, 1] {
        assert_eq!([on_connection(&mut tx).await, in_bulk(&mut tx, &[1]).await[&1]], [9; 2]);
        assert_eq!([on_connection(&mut conn).await, in_bulk(&mut conn, &[1]).await[&1]], [0; 2]);
        assert_eq!([on_connection::stats().hits, in_bulk::stats().hits], [hits; 2]);
    }
}

#[tokio::test]
async fn a_read_before_the_commit_leaves_no_stale_value() {
    let _cache = stopped_runtime().0.enter();
    let pool = pool().await;
    let mut tx = pool.begin().await.unwrap();
    increment(&mut tx).await;
    assert_eq!(stock(&pool).await, 0);
    tx.commit().await.unwrap();
    assert_eq!(stock(&pool).await, 1);
}

#[hydracache::test]
#[should_panic(expected = "inside an open transaction")]
async fn a_write_on_the_connection_of_a_transaction_fails_its_test() {
    increment(&mut pool().await.begin().await.unwrap()).await;
}

#[tokio::test]
async fn outside_a_transaction_a_put_stores_and_nothing_is_invalidated_later() {
    let (runtime, clock) = stopped_runtime();
    let _cache = runtime.enter();
    let pool = pool().await;
    stock(&pool).await;
    let mut conn = pool.acquire().await.unwrap();
    increment(&mut conn).await;
    set(&mut conn, 7).await;
    pass_timeout(&clock);
    assert_eq!((stock::peek(), runtime.problems()), (Some(7), vec![]));
}

#[hydracache::test]
async fn a_second_version_of_sqlx_is_recognised_too() {
    use sqlx09::{Connection as _, PgConnection};

    #[cached(skip(conn))]
    async fn transaction_id(conn: &mut PgConnection) -> i64 {
        sqlx09::query_scalar("select txid_current()").fetch_one(conn).await.unwrap()
    }

    let mut conn = PgConnection::connect(&shop::server()).await.unwrap();
    let first = transaction_id(&mut conn).await;
    assert_ne!(transaction_id(&mut conn.begin().await.unwrap()).await, first);
    assert_eq!(transaction_id(&mut conn).await, first);
}
