//! The error of a lookup without tags depends on every tag, but a second tier reports only those that were
//! read.

use std::time::Duration;

use hydracache::prelude::*;
use serde::{Deserialize, Serialize};

use crate::on_tiers::{MINUTE, Pair, on_each_tier};

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "campaign")]
struct Campaign(#[hydracache(id)] u64);

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "rebate", collection = "rebates")]
struct Rebate(#[hydracache(id)] u64, Campaign);

fn select(pair: &Pair, id: u64) -> Result<Rebate, &'static str> {
    if pair.rows().contains(&id) { Ok(Rebate(id, Campaign(id))) } else { Err("not found") }
}

#[cached(skip(pair), errors = "1h")]
async fn remembered(pair: &Pair, id: u64) -> Result<Rebate, &'static str> {
    select(pair, id)
}

#[cached(skip(pair))]
async fn required(pair: &Pair, id: u64) -> Result<Rebate, &'static str> {
    select(pair, id)
}

#[cached(skip(pair))]
async fn page(pair: &Pair, id: u64) -> bool {
    required(pair, id).await.is_ok()
}

/// Runs a call in the first process. Unlike `Pair::call`, this uses no `catch_up`, which ends such errors.
async fn read<T>(pair: &Pair, call: impl Future<Output = T>) -> T {
    let cache = pair.processes[0].default_cache();
    // A miss asks the tier, which reports the earlier changes before it answers.
    assert_eq!(cache.get::<u8>("missing").await.unwrap(), None);
    let answer = pair.processes[0].scope(call).await;
    cache.drain(MINUTE).await.unwrap();
    answer
}

/// Whether a cached error and the caller of an error show the row.
async fn finds(pair: &Pair, id: u64) -> [bool; 2] {
    read(pair, async { [remembered(pair, id).await.is_ok(), page(pair, id).await] }).await
}

/// The second process inserts a row, and invalidates a tag.
async fn insert(pair: &Pair, id: u64, tag: &str) {
    pair.rows.lock().unwrap().insert(id);
    pair.processes[1].default_cache().invalidate_tag(tag).await.unwrap();
}

#[tokio::test]
async fn unrelated_writes_on_redis_do_not_reload_an_error_or_its_caller() {
    on_each_tier(async |pair| {
        for order in 100..110 {
            assert_eq!(finds(pair, 7).await, [false; 2]);
            insert(pair, order, &format!("order:{order}")).await;
        }
        let misses = pair.processes[0].sync_scope(|| [remembered::stats().misses, page::stats().misses]);
        // The disk reports each tag, so any write invalidates them there, as a local one does.
        assert_eq!(misses, if pair.is_redis { [1, 1] } else { [10, 10] });
    })
    .await;
}

#[tokio::test]
async fn a_write_of_the_entity_or_of_an_inner_one_invalidates_them_at_once() {
    on_each_tier(async |pair| {
        for (id, tag) in [(1, "rebate:1"), (2, "rebates"), (3, "rebate:*"), (4, "campaign:4")] {
            assert_eq!(finds(pair, id).await, [false; 2], "{tag}");
            insert(pair, id, tag).await;
            assert_eq!(finds(pair, id).await, [true; 2], "{tag}");
        }
    })
    .await;
}

/// A cached error would read the same markers, and so hide that the caller does not.
#[tokio::test]
async fn the_caller_of_an_uncached_error_watches_the_entity_by_itself() {
    on_each_tier(async |pair| {
        assert!(!read(pair, page(pair, 1)).await);
        insert(pair, 1, "rebate:1").await;
        assert!(read(pair, page(pair, 1)).await);
    })
    .await;
}

#[tokio::test]
async fn an_insert_during_the_failing_load_invalidates_the_error_and_its_caller() {
    #[cached(skip(pair), errors = "1h")]
    async fn overtaken(pair: &Pair, id: u64) -> Result<Rebate, &'static str> {
        let found = select(pair, id);
        if found.is_err() {
            insert(pair, id, &format!("rebate:{id}")).await;
        }
        found
    }
    #[cached(skip(pair))]
    async fn caller(pair: &Pair, id: u64) -> bool {
        overtaken(pair, id).await.is_ok()
    }
    on_each_tier(async |pair| {
        for is_found in [false, true] {
            assert_eq!(read(pair, caller(pair, 7)).await, is_found);
        }
    })
    .await;
}

#[tokio::test]
async fn an_insert_under_any_other_tag_shows_after_a_lease_or_a_catch_up() {
    on_each_tier(async |pair| {
        assert_eq!(finds(pair, 1).await, [false; 2]);
        insert(pair, 1, "promotions").await;
        pair.pass(Duration::from_secs(2)).await;
        assert_eq!(finds(pair, 1).await, [true; 2]);

        assert_eq!(finds(pair, 2).await, [false; 2]);
        insert(pair, 2, "promotions").await;
        pair.processes[0].catch_up().await.unwrap();
        assert_eq!(finds(pair, 2).await, [true; 2]);
    })
    .await;
}
