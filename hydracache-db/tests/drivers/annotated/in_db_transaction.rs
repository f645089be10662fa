//! An annotated write that gets the connection of a transaction of `DbCache`.
#![cfg(all(
    feature = "sqlx-sqlite",
    feature = "sea-orm-sqlite",
    feature = "diesel-sqlite",
    feature = "diesel-async-postgres"
))]
#![allow(
    clippy::used_underscore_binding,
    clippy::no_effect_underscore_binding,
    reason = "the attributes ask unused connections"
)]

use std::sync::atomic::{AtomicU32, Ordering::SeqCst};

use diesel::Connection as _;
use diesel_async::{AsyncConnection as _, AsyncPgConnection};
use hydracache::prelude::*;
use hydracache_db::{DbCache, DbError};
use sqlx::{Connection as _, SqliteConnection, SqlitePool};

use crate::servers;

/// What other connections see of the row.
type Committed = AtomicU32;

#[cached(skip(row), tags = ["label"])]
fn label(row: &Committed) -> u32 {
    row.load(SeqCst)
}

#[invalidates(tags = ["label"])]
async fn relabel(_conn: &mut SqliteConnection) {}

#[cache_put(label())]
async fn put_label(_conn: &mut SqliteConnection) -> u32 {
    9
}

#[invalidates(tags = ["label"])]
async fn relabel_with_sea_orm(_db: &impl sea_orm::ConnectionTrait) {}

#[invalidates(tags = ["label"])]
fn relabel_with_diesel(_conn: &mut diesel::SqliteConnection) {}

#[invalidates(tags = ["label"])]
async fn relabel_with_diesel_async(_conn: &mut AsyncPgConnection) {}

/// A runtime without an audit, which would notice that the row changes before the commit.
fn program() -> (Runtime, DbCache, Committed) {
    let runtime = Runtime::builder().cache(HydraCache::local()).build().unwrap();
    let db = DbCache::new(runtime.default_cache().clone(), "store");
    (runtime, db, Committed::new(0))
}

/// Another caller reads the old row just before the database shows the commit.
fn read_before_commit(row: &Committed) {
    assert_eq!(label(row), row.load(SeqCst));
    row.fetch_add(1, SeqCst);
}

#[track_caller]
fn assert_new_and_cached(row: &Committed) {
    assert_eq!(label(row), row.load(SeqCst));
    assert_eq!(label::peek(), Some(row.load(SeqCst)));
    assert_eq!(Runtime::current().problems(), [""; 0]);
}

#[tokio::test]
async fn with_sqlx_the_commit_invalidates_its_targets() {
    let (runtime, db, row) = program();
    let _runtime = runtime.enter();
    let pool = SqlitePool::connect("sqlite::memory:").await.unwrap();
    for way in 0..3 {
        // A pooled connection is part of the transaction, and this moves it.
        let mut moved = vec![db.begin(&pool).await.unwrap()];
        let tx = &mut moved[0];
        match way {
            0 => relabel(tx).await,
            1 => relabel(tx.invalidates_tag("label")).await,
            _ => _ = put_label(tx).await,
        }
        read_before_commit(&row);
        moved.remove(0).commit().await.unwrap();
        assert_new_and_cached(&row);
    }
}

#[tokio::test]
async fn with_sea_orm_the_commit_invalidates_its_targets() {
    let (runtime, db, row) = program();
    let _runtime = runtime.enter();
    let pool = sea_orm::DatabaseConnection::from(SqlitePool::connect("sqlite::memory:").await.unwrap());
    let tx = db.begin(&pool).await.unwrap();
    relabel_with_sea_orm(&*tx).await;
    read_before_commit(&row);
    tx.commit().await.unwrap();
    assert_new_and_cached(&row);
}

#[test]
fn with_diesel_the_commit_invalidates_its_targets() {
    let (runtime, db, row) = program();
    let _runtime = runtime.enter();
    let mut conn = diesel::SqliteConnection::establish(":memory:").unwrap();
    let committed = db.transaction(&mut conn, |conn, _| {
        relabel_with_diesel(conn);
        read_before_commit(&row);
        Ok::<_, DbError>(())
    });
    committed.unwrap();
    assert_new_and_cached(&row);
}

#[tokio::test]
async fn with_diesel_async_the_commit_invalidates_its_targets() {
    let Some(servers::Fresh { server, .. }) = servers::fresh_postgres() else { return };
    let (runtime, db, row) = program();
    let _runtime = runtime.enter();
    let mut conn = AsyncPgConnection::establish(&server).await.unwrap();
    let committed = db.transaction_async(&mut conn, async |conn, _| {
        relabel_with_diesel_async(conn).await;
        read_before_commit(&row);
        Ok::<_, DbError>(())
    });
    committed.await.unwrap();
    assert_new_and_cached(&row);
}

#[tokio::test]
async fn the_transaction_of_another_connection_is_no_excuse() {
    let (runtime, db, _) = program();
    let _runtime = runtime.enter();
    let mut one = SqliteConnection::connect("sqlite::memory:").await.unwrap();
    let mut other = SqliteConnection::connect("sqlite::memory:").await.unwrap();
    let mut tx = db.begin(&mut one).await.unwrap();
    tx.invalidates_tag("label");
    relabel(&mut other.begin().await.unwrap()).await;
    assert!(runtime.problems().concat().contains("inside an open transaction"));
}

#[tokio::test]
async fn an_earlier_transaction_of_the_connection_is_no_excuse() {
    let (runtime, db, _) = program();
    let _runtime = runtime.enter();
    let mut conn = SqliteConnection::connect("sqlite::memory:").await.unwrap();
    db.begin(&mut conn).await.unwrap().commit().await.unwrap();
    relabel(&mut conn.begin().await.unwrap()).await;
    assert!(runtime.problems().concat().contains("inside an open transaction"));
}
