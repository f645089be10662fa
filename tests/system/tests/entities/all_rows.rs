//! A write with a tag such as `guest:*`, and the reads that have only the tag of one row.

use std::convert::Infallible;

use hydracache::prelude::*;
use hydracache::{CacheOptions, Tag};
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};

use crate::inside::ends;
use crate::on_tiers::on_each_tier;

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "guest", collection = "guests")]
struct Guest(#[hydracache(id)] u64, #[hydracache(tenant)] u64);

#[cached(tags = ["guest:{id}"])]
fn name(id: u64) -> String {
    format!("guest {id}")
}

#[cached]
fn greeting(id: u64) -> String {
    name(id)
}

#[cached(tags = ["guest:{id}:bills"], errors = "1m")]
async fn bills(id: u64) -> Result<u8, String> {
    Err("no such guest".to_owned())
}

#[invalidates(tags = ["guest:*"])]
fn anonymize() {}

fn cache() -> HydraCache {
    Runtime::current().default_cache().clone()
}

/// Calls each kind of read, and returns how many loads that has taken.
async fn loads(db: &DbCache) -> u64 {
    let before = cache().stats().loads;
    drop((greeting(1), bills(1).await));
    let load = || async { Ok::<_, Infallible>(0_u8) };
    cache().get_or_load("manual", CacheOptions::new().tag("guest:2"), load).await.unwrap();
    db.cached::<u8>().key("age").tag("guest:3").load(load).await.unwrap();
    cache().stats().loads - before
}

const READS: u64 = 5;

#[hydracache::test(audit = false)]
async fn each_writer_reaches_each_tag_with_the_prefix() {
    let db = DbCache::new(cache(), "hotel");
    let pool = sqlx::SqlitePool::connect("sqlite::memory:").await.unwrap();
    assert_eq!([loads(&db).await, loads(&db).await], [READS, 0]);
    anonymize();
    assert_eq!(loads(&db).await, READS, "an attribute");
    cache().invalidate_tag("guest:*").await.unwrap();
    assert_eq!(loads(&db).await, READS, "the manual API");
    db.invalidate_tag("guest:*").await.unwrap();
    assert_eq!(loads(&db).await, READS, "a `DbCache`");
    let mut tx = db.begin(&pool).await.unwrap();
    tx.invalidates_tag("guest:*");
    tx.commit().await.unwrap();
    assert_eq!(loads(&db).await, READS, "a transaction");
}

#[hydracache::test(audit = false)]
async fn the_write_of_one_row_does_not() {
    #[invalidates(tags = ["guest:{result}"], new_row)]
    fn check_in(id: Result<u64, u8>) -> Result<u64, u8> {
        id
    }

    let db = DbCache::new(cache(), "hotel");
    assert_eq!(loads(&db).await, READS);
    assert_eq!([check_in(Ok(9)), check_in(Err(0))], [Ok(9), Err(0)]);
    cache().invalidate_tags(["guest:9", "guest:a*", "guestbook:*"]).await.unwrap();
    cache().invalidate_tags(hydracache::entity_tags(&Guest(9, 1))).await.unwrap();
    db.invalidate_entity::<Guest>(9).await.unwrap();
    assert!(name::peek(1).is_some() && cache().contains_key("manual").await);
}

#[hydracache::test(audit = false)]
async fn the_write_hides_the_rows_while_it_runs() {
    #[invalidates(tags = ["guest:*"])]
    fn is_cached_meanwhile() -> bool {
        let runtime = Runtime::current();
        std::thread::spawn(move || runtime.sync_scope(|| name::peek(1).is_some())).join().unwrap()
    }

    name(1);
    assert!(!is_cached_meanwhile());
}

#[hydracache::test(audit = false)]
async fn it_needs_neither_a_derive_nor_a_collection() {
    #[cached(tags = ["guest:{id}"])]
    fn guest(id: u64) -> Guest {
        Guest(id, 5)
    }
    #[cached(tags = ["tenant:{id}"])]
    fn plan(id: u64) {}

    assert!(ends("tenant:*", || _ = guest(1)) && ends("tenant:*", || plan(5)));
}

#[hydracache::test(audit = false)]
async fn a_prefix_may_have_several_segments_in_any_spelling() {
    #[cached(tags = [tag])]
    fn tagged(tag: &str) {}

    let long = "é".repeat(200);
    let of_tuple = Tag::entity("room", (1, 2));
    for (written, read, is_reached) in [
        ("hotel:7:*", "hotel:7:room:1", true),
        ("hotel:7:*", "hotel:70:room:1", false),
        ("hotel:7:*", "hotel:7", false),
        ("site:a%3Ab:*", "site:a:b:1", true),
        ("site:a:b:*", "site:a%3Ab:1", true),
        ("room:1:*", of_tuple.as_str(), true),
        (&format!("{of_tuple}:*"), "room:1:2:bed", true),
        (&format!("page:{long}:*"), &format!("page:{long}:1"), true),
    ] {
        assert_eq!(ends(written, || tagged(read)), is_reached, "{written} {read}");
    }
}

#[hydracache::test(audit = false)]
async fn many_prefixes_leave_the_tags_with_another_first_segment() {
    #[cached(tags = ["hotel:{hotel}:lobby"])]
    fn lobby(hotel: u64) {}

    name(1);
    for hotel in 0..1_000 {
        assert!(ends(&format!("hotel:{hotel}:*"), || lobby(hotel)));
    }
    assert!(name::peek(1).is_some());
}

#[tokio::test]
async fn it_reaches_the_rows_in_a_second_tier() {
    #[cached(tags = ["hotel:{hotel}:room:1"])]
    async fn room(hotel: u64) {}

    on_each_tier(async |pair| {
        let read = async || drop((name(1), room(7).await));
        pair.call(0, read()).await;
        pair.call(1, read()).await;
        assert_eq!(pair.loads(), 2);
        pair.call(1, async { anonymize() }).await;
        pair.call(0, read()).await;
        assert_eq!(pair.loads(), 3);
        pair.call(1, async { cache().invalidate_tag("hotel:7:*").await.unwrap() }).await;
        pair.call(0, read()).await;
        assert_eq!(pair.loads(), 4);
    })
    .await;
}
