//! A write on SQLite that returns early and drops its transaction. sqlx rolls it back on another thread.
#![cfg(feature = "sqlx-sqlite")]

use std::rc::Rc;
use std::sync::mpsc;
use std::time::Duration;

use hydracache::prelude::*;
use sqlx::pool::PoolConnection;
use sqlx::{Connection as _, Sqlite, SqliteConnection, SqlitePool};
use tokio::sync::Notify;

/// Holds up the rollbacks of a connection, so that a write which does not wait always sees "open".
struct Gate(mpsc::Sender<()>);

impl Gate {
    /// Returns as soon as the transaction is dropped. Its rollback finishes only after this task has yielded.
    async fn drop_transaction(&self, conn: &mut SqliteConnection) {
        let mut tx = conn.begin().await.unwrap();
        sqlx::query("create table shelves (n)").execute(&mut *tx).await.unwrap();
        let open = self.0.clone();
        tokio::spawn(async move { open.send(()) });
    }
}

async fn connect() -> (PoolConnection<Sqlite>, Gate) {
    let mut conn = SqlitePool::connect("sqlite::memory:").await.unwrap().acquire().await.unwrap();
    let (open, opened) = mpsc::channel();
    conn.lock_handle().await.unwrap().set_rollback_hook(move || _ = opened.recv());
    (conn, Gate(open))
}

#[cached]
fn stock() -> u32 {
    1
}

fn assert_cached() {
    assert_eq!((stock(), stock::peek(), Runtime::current().problems()), (1, Some(1), Vec::new()));
}

#[invalidates(stock())]
async fn take(conn: &mut SqliteConnection, gate: &Gate) -> bool {
    gate.drop_transaction(conn).await;
    false
}

#[invalidates(stock(), at = "always")]
async fn fail_on_pooled(conn: &mut PoolConnection<Sqlite>, gate: &Gate) -> Result<(), String> {
    gate.drop_transaction(conn).await;
    Err("sold out".to_owned())
}

/// With this result, the connection is asked only before the body.
#[invalidates(stock())]
async fn order(conn: &mut SqliteConnection, gate: &Gate) -> Option<Vec<u32>> {
    gate.drop_transaction(conn).await;
    None
}

#[hydracache::test]
async fn it_does_not_pause_caching_even_for_several_writes_in_a_row() {
    let (mut conn, gate) = connect().await;
    for _ in 0..2 {
        take(&mut conn, &gate).await;
        assert_cached();
    }
    for _ in 0..2 {
        fail_on_pooled(&mut conn, &gate).await.unwrap_err();
        assert_cached();
    }
}

#[hydracache::test]
async fn a_write_with_a_target_of_the_result_waits_after_an_error() {
    #[invalidates(stock(), tags = ["order:{result}"], new_row)]
    async fn fail(conn: &mut SqliteConnection, gate: &Gate) -> Result<u32, String> {
        gate.drop_transaction(conn).await;
        Err("sold out".to_owned())
    }

    #[cached(tags = ["order:{id}"])]
    fn total(id: u32) -> u32 {
        id
    }

    let (mut conn, gate) = connect().await;
    total(1);
    fail(&mut conn, &gate).await.unwrap_err();
    assert_cached();
}

#[hydracache::test]
async fn the_next_write_does_not_mistake_it_for_its_own() {
    let (mut conn, gate) = connect().await;
    order(&mut conn, &gate).await;
    order(&mut conn, &gate).await;
    assert_cached();
    take(&mut conn, &gate).await;
    assert_cached();
}

#[hydracache::test]
async fn the_value_of_such_a_write_is_stored() {
    #[cache_put(stock())]
    async fn put(conn: &mut SqliteConnection, gate: &Gate) -> u32 {
        gate.drop_transaction(conn).await;
        1
    }

    // A write stores values only for a function that has loaded one.
    stock();
    stock::invalidate().fire();
    let (mut conn, gate) = connect().await;
    put(&mut conn, &gate).await;
    assert_eq!(stock::peek(), Some(1));
}

#[tokio::test]
async fn a_transaction_that_stays_open_still_pauses_caching() {
    #[invalidates(stock())]
    async fn leave_open(conn: &mut SqliteConnection) {
        std::mem::forget(conn.begin().await.unwrap());
    }

    let runtime = Runtime::builder().cache(HydraCache::local()).build().unwrap();
    let _runtime = runtime.enter();
    leave_open(&mut SqliteConnection::connect("sqlite::memory:").await.unwrap()).await;
    assert_eq!((stock(), stock::peek()), (1, None));
    let [problem] = runtime.problems().try_into().unwrap();
    assert!(problem.contains("has returned inside an open transaction"), "{problem}");
}

#[hydracache::test]
async fn the_write_stays_send_with_an_error_that_is_not() {
    #[invalidates(stock(), at = "after_ok")]
    async fn write(conn: &mut SqliteConnection, gate: &Gate) -> Result<(), Rc<str>> {
        gate.drop_transaction(conn).await;
        Ok(())
    }

    fn sendable<F: Send>(future: F) -> F {
        future
    }

    let (mut conn, gate) = connect().await;
    sendable(write(&mut conn, &gate)).await.unwrap();
    assert_cached();
}

#[test]
fn the_write_stays_sync() {
    struct Connection;

    #[invalidates(stock())]
    async fn write(conn: &mut Connection) {}

    fn shareable(_: impl Sync) {}

    shareable(write(&mut Connection));
}

/// The thread of a connection may still run a statement on which the body has timed out.
#[tokio::test]
async fn a_busy_connection_does_not_keep_the_write_from_returning() {
    #[invalidates(stock())]
    async fn give_up(conn: &mut SqliteConnection) {
        drop(conn.begin().await.unwrap());
    }

    let runtime = Runtime::builder().cache(HydraCache::local()).build().unwrap();
    let _runtime = runtime.enter();
    let (mut conn, _closed_gate) = connect().await;
    stock();
    tokio::select! {
        biased;
        () = tokio::time::sleep(Duration::from_secs(20)) => panic!("the write has not returned"),
        () = give_up(&mut conn) => assert_eq!(stock::peek(), None),
    }
}

#[tokio::test]
async fn a_caller_that_gives_up_after_the_body_loses_no_target_of_the_result() {
    #[cached]
    fn shelf(id: u32) -> u32 {
        id
    }

    async fn body(conn: &mut SqliteConnection, finished: &Notify, id: u32) -> u32 {
        drop(conn.begin().await.unwrap());
        finished.notify_one();
        id
    }

    #[invalidates(shelf(*result), new_row)]
    async fn alone(conn: &mut SqliteConnection, finished: &Notify) -> u32 {
        body(conn, finished, 1).await
    }

    #[invalidates(stock())]
    #[invalidates(shelf(*result), new_row)]
    async fn stacked(conn: &mut SqliteConnection, finished: &Notify) -> u32 {
        body(conn, finished, 2).await
    }

    async fn cancel_when(finished: &Notify, write: impl Future) {
        tokio::select! {
            biased;
            _ = write => {}
            () = finished.notified() => {}
        }
    }

    let runtime = Runtime::builder().cache(HydraCache::local()).build().unwrap();
    let _runtime = runtime.enter();
    assert_eq!([shelf(1), shelf(2)], [1, 2]);
    let (mut conn, _closed_gate) = connect().await;
    let finished = Notify::new();
    cancel_when(&finished, alone(&mut conn, &finished)).await;
    let (mut conn, _closed_gate) = connect().await;
    let finished = Notify::new();
    cancel_when(&finished, stacked(&mut conn, &finished)).await;
    assert_eq!([shelf::peek(1), shelf::peek(2)], [None, None]);
}

/// The attributes prefer the sqlx of this crate, so this asks the probe of the `sqlx` feature itself.
#[tokio::test]
#[allow(clippy::needless_borrow, reason = "generated code calls it like this")]
async fn the_feature_waits_too() {
    use hydracache::__private::connection::{FindRollback as _, probe};

    let (mut pooled, gate) = connect().await;
    gate.drop_transaction(&mut pooled).await;
    (&&&&&&probe(&pooled)).queued_rollback(&mut pooled).await;
    assert!(!pooled.is_in_transaction());

    let plain = &mut *pooled;
    gate.drop_transaction(plain).await;
    (&&&&&&probe(plain)).queued_rollback(plain).await;
    assert!(!plain.is_in_transaction());
}
