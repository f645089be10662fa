//! Before 0.8.4, a connection of sqlx cannot tell whether it is in a transaction.
#![deny(warnings, unreachable_pub, unused_qualifications)]

mod shop;

use hydracache::prelude::*;
use shop::{increment, on_connection, pass_timeout, pool, set, stock, stopped_runtime};

const CAN_TELL: bool = false;

fn assert_reported(text: &str) {
    let problems = Runtime::current().problems();
    assert!(matches!(&problems[..], [only] if only.contains(text)), "{problems:?}");
}

#[hydracache::test]
async fn a_read_bypasses_the_cache_with_a_warning() {
    let mut conn = pool().await.acquire().await.unwrap();
    assert_eq!([on_connection(&mut conn).await, on_connection(&mut conn).await], [0; 2]);
    assert_eq!((on_connection::peek(), on_connection::stats().bypassed), (None, 2));
    assert_reported("Update sqlx to 0.8.4");
}

#[tokio::test]
async fn a_write_invalidates_a_second_time() {
    let (runtime, clock) = stopped_runtime();
    let _cache = runtime.enter();
    let pool = pool().await;
    let mut tx = pool.begin().await.unwrap();
    increment(&mut tx).await;
    assert_eq!(stock(&pool).await, 0);
    tx.commit().await.unwrap();
    pass_timeout(&clock);
    assert_eq!(stock(&pool).await, 1);
    assert_reported("needs sqlx 0.8.4");
}

#[tokio::test]
async fn a_put_pauses_caching_until_the_timeout() {
    let (runtime, clock) = stopped_runtime();
    let _cache = runtime.enter();
    let pool = pool().await;
    set(&mut pool.acquire().await.unwrap(), 7).await;
    for loads in [2, 3, 3] {
        assert_eq!((stock(&pool).await, stock(&pool).await, stock::stats().loads), (7, 7, loads));
        pass_timeout(&clock);
    }
}
