//! A tier does not know the database of a value. So a function that has met two stops sharing.

use std::pin::pin;

use futures_util::poll;
use hydracache::prelude::*;
use sqlx::sqlite::SqlitePoolOptions;
use sqlx::{Executor as _, SqlitePool};

use crate::support::{on, on_both};

async fn shop(name: &str) -> SqlitePool {
    let db = SqlitePoolOptions::new().max_connections(1).connect("sqlite::memory:").await.unwrap();
    db.execute("create table shop (name text)").await.unwrap();
    rename_in(&db, name).await;
    db
}

async fn rename_in(db: &SqlitePool, name: &str) {
    sqlx::query("replace into shop (rowid, name) values (1, ?)").bind(name).execute(db).await.unwrap();
}

#[cached(skip(db))]
async fn name(db: &SqlitePool, id: u64) -> String {
    sqlx::query_scalar("select name from shop").fetch_one(db).await.unwrap()
}

#[cache_put(name(id))]
async fn rename(db: &SqlitePool, id: u64, to: &str) -> String {
    rename_in(db, to).await;
    to.to_owned()
}

#[test]
fn a_value_from_the_tier_belongs_to_the_pool_of_its_call() {
    on_both(async |shared| {
        let (a, b) = (shop("a").await, shop("b").await);
        shared.run(name(&a, 1)).await;
        rename_in(&a, "unseen").await;
        let process = shared.process();
        assert_eq!(on(&process, name(&a, 1)).await, "a");
        assert_eq!(on(&process, name(&b, 1)).await, "b");
    });
}

#[test]
fn the_copy_of_find_serves_no_call_with_a_pool() {
    on_both(async |shared| {
        let (a, b) = (shop("a").await, shop("b").await);
        shared.run(name(&a, 1)).await;
        let calls = async { [name::find(1).await.unwrap(), name(&a, 1).await, name(&b, 1).await] };
        assert_eq!(shared.run(calls).await, ["a", "a", "b"]);
    });
}

#[test]
fn a_function_that_has_met_two_databases_neither_takes_nor_gives_values() {
    on_both(async |shared| {
        let (a, b) = (shop("a").await, shop("b").await);
        shared.run(name(&a, 2)).await;
        let process = shared.process();
        let calls = async {
            assert_eq!([name(&a, 1).await, name(&b, 1).await], ["a", "b"]);
            assert_eq!(name::find(2).await, None);
            assert_eq!([name(&b, 2).await, name(&b, 3).await], ["b"; 2]);
            rename(&b, 4, "renamed").await;
            name::put(5, "put".into()).await.unwrap();
        };
        on(&process, calls).await;
        for id in 3..=5 {
            assert_eq!(shared.run(name(&a, id)).await, "a", "{id}");
        }

        // The invalidations of other processes still arrive.
        assert_eq!(on(&process, name(&b, 3)).await, "b");
        shared.run(async { name::invalidate(3).await.unwrap() }).await;
        process.default_cache().catch_up().await.unwrap();
        assert_eq!(on(&process, name(&b, 3)).await, "renamed");
    });
}

#[test]
fn a_write_to_a_second_database_stays_out_of_the_tier() {
    on_both(async |shared| {
        let (a, b) = (shop("a").await, shop("b").await);
        shared.run(async { (name(&a, 1).await, rename(&b, 1, "renamed").await) }).await;
        assert_eq!(shared.run(name(&a, 1)).await, "a");
    });
}

#[test]
fn a_call_does_not_get_a_running_load_of_another_database_through_the_tier() {
    on_both(async |shared| {
        let (a, b) = (shop("a").await, shop("b").await);
        let calls = async {
            let held = a.acquire().await.unwrap();
            let (mut of_a, mut of_b) = (pin!(name(&a, 1)), pin!(name(&b, 1)));
            while name::stats().loads == 0 {
                assert!(poll!(&mut of_a).is_pending());
                tokio::task::yield_now().await;
            }
            assert!(poll!(&mut of_b).is_pending());
            drop(held);
            [of_a.await, of_b.await]
        };
        assert_eq!(shared.run(calls).await, ["a", "b"]);
    });
}
