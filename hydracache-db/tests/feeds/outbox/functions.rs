//! Each target means the same for queries and for annotated functions, here and in other processes.

use hydracache::prelude::*;
use hydracache_db::{DbCache, outbox};
use sqlx::SqlitePool;

use crate::outbox::{cache, follow, following, is_cached, process, servers};

#[cached(tags = ["prices", "price:{id}"])]
fn price(id: u32) -> u32 {
    id
}

#[cached]
fn untagged() -> u32 {
    1
}

#[invalidates(tags = ["prices"], at = commit(tx))]
fn raise_prices(tx: &impl hydracache::writes::AtCommit) {}

fn functions(db: &DbCache) -> Runtime {
    Runtime::builder().cache(db.cache().clone()).build().unwrap()
}

async fn write(way: u8, db: &DbCache, pool: &SqlitePool) {
    let key = functions(db).sync_scope(|| price::key(1));
    let mut tx = db.begin(pool).await.unwrap();
    match way {
        0 => _ = tx.invalidates_tag("prices"),
        1 => _ = tx.invalidates_tags(["other", "price:1"]),
        2 => _ = tx.invalidates_entity_named("price", 1),
        3 => _ = tx.invalidates_collection("prices"),
        4 => _ = tx.invalidates_key(key),
        5 => _ = tx.invalidates_all(),
        6 => db.invalidate_tag("prices").await.unwrap(),
        7 => assert!(db.invalidate_key(key).await.unwrap()),
        _ => db.clear().await.unwrap(),
    }
    tx.commit().await.unwrap();
}

#[tokio::test]
async fn each_target_reaches_annotated_functions() {
    let (url, _folder) = servers::sqlite();
    let pool = SqlitePool::connect(&url).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    let (writer, reader) = (process().with_outbox_on(&pool), process());
    let (follower, both) = (follow(following(&pool, &reader)).await, [&writer, &reader].map(functions));
    for way in 0..9 {
        for process in &both {
            process.sync_scope(|| (price(1), untagged()));
        }
        write(way, &writer, &pool).await;
        follower.caught_up().await.unwrap();
        for process in &both {
            assert_eq!(
                process.sync_scope(|| (price::peek(1), untagged::peek())),
                (None, Some(1)),
                "way {way}"
            );
        }
    }

    cache(&writer, "prices").await;
    cache(&reader, "prices").await;
    let tx = writer.begin(&pool).await.unwrap();
    both[0].sync_scope(|| raise_prices(&tx));
    tx.commit().await.unwrap();
    follower.caught_up().await.unwrap();
    assert!(
        !is_cached(&writer, "prices").await && !is_cached(&reader, "prices").await,
        "the other way round"
    );
}
