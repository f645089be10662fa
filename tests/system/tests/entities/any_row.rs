//! The tag `member:*`, in each place where a read can state it, and for each writer.

use std::convert::Infallible;

use hydracache::prelude::*;
use hydracache::{CacheOptions, Tag, entity_tags};
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "member", collection = "members")]
struct Member(#[hydracache(id)] u64);

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "event", collection = "events")]
struct Event(#[hydracache(id)] u64);

#[cached(tags = ["club:1", "member:*", "settings"])]
fn stated() -> u8 {
    0
}

#[cached(tags = |count| ["member:*", "size:{count}"])]
fn of_closure() -> u8 {
    0
}

#[cached(tags = ["member:*"])]
fn newest() -> Member {
    Member(1)
}

#[cached(tags = ["member:*"], bulk = ids)]
fn ranks(ids: &[u64]) -> std::collections::HashMap<u64, u8> {
    ids.iter().map(|id| (*id, 0)).collect()
}

mod of_module {
    hydracache::cached_defaults!(tags = ["member:*"]);

    #[hydracache::cached]
    pub(super) fn count() -> u8 {
        0
    }
}

fn cache() -> HydraCache {
    Runtime::current().default_cache().clone()
}

/// Calls each kind of read, and returns how many loads all have had.
async fn loads(db: &DbCache) -> u64 {
    let _ = (stated(), of_closure(), newest(), ranks(&[1]), of_module::count());
    let options = CacheOptions::new().tag("member:*");
    cache().get_or_load("manual", options, || async { Ok::<_, Infallible>(0_u8) }).await.unwrap();
    db.cached::<u8>().key("count").tag("member:*").load(|| async { Ok::<_, sqlx::Error>(0) }).await.unwrap();
    cache().stats().loads
}

const READS: u64 = 7;

#[hydracache::test(audit = false)]
async fn each_writer_of_a_member_ends_each_read() {
    let db = DbCache::new(cache(), "club");
    let pool = sqlx::SqlitePool::connect("sqlite::memory:").await.unwrap();
    let mut expected = READS;
    assert_eq!(loads(&db).await, expected);
    for writer in 0..8 {
        match writer {
            0 => cache().invalidate_tag("member:7").await.unwrap(),
            1 => cache().invalidate_tag("members").await.unwrap(),
            2 => cache().invalidate_tag("member:*").await.unwrap(),
            3 => db.invalidate_entity::<Member>(7).await.unwrap(),
            4 => db.invalidate_entity_named("member", 7).await.unwrap(),
            5 => db.invalidate_collection("members").await.unwrap(),
            6 => db.invalidate_tag("member:7").await.unwrap(),
            _ => {
                let mut tx = db.begin(&pool).await.unwrap();
                tx.invalidates_entity::<Member>(7);
                tx.commit().await.unwrap();
            }
        }
        expected += READS;
        assert_eq!(loads(&db).await, expected, "writer {writer}");
    }
    cache().invalidate_tags(["event:7", "events", "membership:7"]).await.unwrap();
    assert_eq!(loads(&db).await, expected, "other rows end nothing");
}

#[cached(tags = ["member:{id}"])]
fn member(id: u64) -> Member {
    Member(id)
}

#[hydracache::test(audit = false)]
async fn on_a_write_it_reaches_what_the_collection_does() {
    let db = DbCache::new(cache(), "club");
    let read = async || {
        member(1);
        db.for_entity::<Member>(1).load(|| async { Ok::<_, sqlx::Error>(Member(1)) }).await.unwrap();
        cache().stats().loads
    };
    assert_eq!(read().await, 2);
    cache().invalidate_tag("member:*").await.unwrap();
    assert_eq!(read().await, 4);
    db.invalidate_tag("member:*").await.unwrap();
    assert_eq!(read().await, 6);
}

#[cached(tags = ["member:*"])]
fn joined() -> Vec<Event> {
    vec![Event(1)]
}

#[cached(tags = |_| ["member:*"])]
fn joined_by_closure() -> Vec<Event> {
    vec![Event(1)]
}

#[cached(tags = |page| entity_tags(&page.0).tag("member:*"))]
fn joined_page() -> (Vec<Event>,) {
    (vec![Event(1)],)
}

#[hydracache::test(audit = false)]
async fn it_narrows_no_list() {
    for (round, tag) in ["unrelated", "event:9", "member:9"].into_iter().enumerate() {
        cache().invalidate_tag(tag).await.unwrap();
        let _ = (joined(), joined_by_closure(), joined_page());
        assert_eq!(cache().stats().loads, 3 * (round as u64 + 1), "{tag}");
    }
}

#[tokio::test]
async fn the_manual_api_needs_no_derive() {
    let cache = HydraCache::local().build();
    let read = async || {
        let options = CacheOptions::new().tag("refund:*");
        cache.get_or_load("sum", options, || async { Ok::<_, Infallible>(0_u8) }).await.unwrap();
        cache.stats().loads
    };
    assert_eq!(read().await, 1);
    cache.invalidate_tag("payment:1").await.unwrap();
    assert_eq!(read().await, 1);
    cache.invalidate_tag("refund:1").await.unwrap();
    assert_eq!(read().await, 2);

    cache.put("stored", 1_u8, CacheOptions::new().tag("voucher:*")).await.unwrap();
    assert_eq!(cache.peek::<u8>("stored").unwrap(), Some(1));
    cache.invalidate_tag("voucher:1").await.unwrap();
    assert_eq!(cache.peek::<u8>("stored").unwrap(), None);
}

/// The program learns of this entity only from the first value, after the write that the load has missed.
#[cached(tags = |name| [Tag::entity(name, "*")])]
fn overtaken() -> String {
    if overtaken::stats().misses == 1 {
        let cache = cache();
        std::thread::spawn(move || cache.invalidate_tag("coupon:1").fire()).join().unwrap();
    }
    "coupon".to_owned()
}

#[hydracache::test(audit = false)]
async fn a_write_before_the_first_use_of_a_name_is_not_lost() {
    let _ = (overtaken(), overtaken(), overtaken());
    assert_eq!(overtaken::stats().loads, 2);
}
