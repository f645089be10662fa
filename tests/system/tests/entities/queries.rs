//! The rules for the queries of a `DbCache`.

use std::future::ready;

use hydracache::prelude::*;
use hydracache::{Tag, WriteReceipt};
use hydracache_db::{DbCache, DbQuery, PreparedQueryPolicy};
use serde::{Deserialize, Serialize};

use crate::inside::cache;

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "actor", collection = "actors")]
struct Actor(#[hydracache(id)] u64);

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "play", collection = "plays")]
struct Play(#[hydracache(id)] u64, Vec<Actor>);

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "solo")]
struct Solo(#[hydracache(id)] u64, Actor);

#[derive(Clone, Serialize, Deserialize)]
struct Page<T>(Vec<T>);

async fn one<T: hydracache::value::CacheValue>(query: DbQuery<T>, row: Option<T>) {
    query.load_optional(|| ready(Ok::<_, sqlx::Error>(row))).await.unwrap();
}

async fn all<T: hydracache::value::CacheValue>(query: DbQuery<T>, rows: Vec<T>) {
    query.load_all(|| ready(Ok::<_, sqlx::Error>(rows))).await.unwrap();
}

/// Any actor invalidates these.
const OPEN: [&str; 12] = [
    "count",
    "count of collection",
    "list",
    "page",
    "newest",
    "by session",
    "by id with the collection",
    "with a list inside",
    "with an unseen row inside",
    "empty with a promise",
    "with an unseen row and an empty promise",
    "with an unseen row and a promise",
];

/// These contain actor 1, and no other actor changes them.
const EXACT: [&str; 8] = [
    "by id",
    "by name of entity",
    "in a collection",
    "prepared",
    "by column",
    "of parent",
    "with a row inside",
    "with a promised list inside",
];

async fn read(db: &DbCache, name: &str) {
    let actor = Some(Actor(1));
    let play = Some(Play(1, vec![Actor(1)]));
    let solo = Some(Solo(1, Actor(1)));
    let actors = db.cached::<Actor>().key(name);
    match name {
        "count" => one(db.cached().key(name).tag("actors"), Some(1_u8)).await,
        "count of collection" => one(db.cached().key(name).collection_tag("actors"), Some(1_u8)).await,
        "list" => all(actors.tag("actors_of:3"), vec![Actor(1)]).await,
        "page" => one(db.cached().key(name), Some(Page(vec![Actor(1)]))).await,
        "newest" => one(actors.tagged_by::<Actor>(), actor).await,
        "by session" => one(db.entity("ticket_stub", 1), actor).await,
        "by id with the collection" => one(db.for_entity(1).key(name).tag("actors"), actor).await,
        "with a list inside" => one(db.for_entity(1).key(name), play).await,
        "with an unseen row inside" => one(db.entity("solo", 1).key(name), solo).await,
        "empty with a promise" => all(db.for_collection::<Actor>().key(name).only([]), Vec::new()).await,
        "with an unseen row and an empty promise" => one(db.entity("solo", 1).key(name).only([]), solo).await,
        "with an unseen row and a promise" => one(db.cached().key(name).only(["solo:1".into()]), solo).await,
        "by id" => one(db.for_entity(1).key(name), actor).await,
        "by name of entity" => one(db.entity("actor", 1).key(name), actor).await,
        "in a collection" => one(db.entity("actor", 1).key(name).collection_tag("actors"), actor).await,
        "prepared" => one(db.prepare(PreparedQueryPolicy::new().cache_entity::<Actor>()).id(1), actor).await,
        "by column" => one(actors.tagged_by::<Actor>().only([]), actor).await,
        "of parent" => {
            all(db.for_collection().key(name).only([Tag::entity("actors_of", 3)]), vec![Actor(1)]).await;
        }
        "with a row inside" => one(db.for_entity(1).key(name), solo).await,
        _ => one(db.for_entity(1).key(name).only([]), play).await,
    }
}

/// The queries that load again after a write.
async fn invalidated_by(write: impl Fn(&DbCache) -> WriteReceipt) -> Vec<&'static str> {
    let db = DbCache::new(cache(), "stage");
    let mut invalidated = Vec::new();
    for name in OPEN.into_iter().chain(EXACT) {
        read(&db, name).await;
        let before = cache().stats().loads;
        write(&db).await.unwrap();
        read(&db, name).await;
        if cache().stats().loads > before {
            invalidated.push(name);
        }
    }
    invalidated
}

#[hydracache::test(audit = false)]
async fn each_writer_of_a_row_invalidates_all_but_lookups_and_promises() {
    let writes: [fn(&DbCache, u64) -> WriteReceipt; 4] = [
        |db, id| db.cache().invalidate_tag(Actor::entity_tag(&id)),
        |db, id| db.invalidate_tag(Actor::entity_tag(&id)),
        |db, id| db.invalidate_entity::<Actor>(id),
        |db, id| db.invalidate_entity_named("actor", id),
    ];
    for (at, write) in writes.into_iter().enumerate() {
        assert_eq!(invalidated_by(|db| write(db, 7)).await, OPEN, "write {at}");
        assert_eq!(invalidated_by(|db| write(db, 1)).await, [&OPEN[..], &EXACT].concat(), "write {at}");
    }
}

#[hydracache::test(audit = false)]
async fn a_write_of_all_rows_invalidates_each_query() {
    let all = [&OPEN[..], &EXACT].concat();
    assert_eq!(invalidated_by(|db| db.invalidate_collection("actors")).await, all);
    assert_eq!(invalidated_by(|db| db.cache().invalidate_tag("actors")).await, all);
}

#[hydracache::test(audit = false)]
async fn a_promised_tag_counts_and_the_row_of_another_namespace_does_not() {
    assert_eq!(invalidated_by(|db| db.invalidate_tag("actors_of:3")).await, ["list", "of parent"]);
    let other = DbCache::new(cache(), "studio");
    assert_eq!(invalidated_by(|_| other.invalidate_entity::<Actor>(7)).await, [""; 0]);
}

#[hydracache::test(audit = false)]
async fn the_collection_of_another_entity_does_not_stand_for_its_rows() {
    let db = DbCache::new(cache(), "stage");
    let query = db.cached().key("solos").tagged_by::<Solo>().collection_tag("plays");
    all(query, vec![Solo(1, Actor(1))]).await;
    assert!(db.cache().contains_key("stage:solos").await);
    db.invalidate_entity::<Solo>(7).await.unwrap();
    assert!(!db.cache().contains_key("stage:solos").await);
}

/// Up to 0.1.34, a tag without an id did not count as a collection.
#[tokio::test]
async fn a_record_without_the_list_of_its_tag_hits_until_a_row_is_written() {
    let patience = std::time::Duration::from_mins(1);
    let tier = hydracache::testing::InMemoryTier::new();
    let process =
        || DbCache::new(HydraCache::local().tier(tier.clone()).tier_timeout(patience).build(), "stage");
    let count = async |db: DbCache| {
        db.cached().key("count").tag("actors").load(|| ready(Ok::<_, sqlx::Error>(2_u8))).await.unwrap()
    };

    let earlier = process();
    let options = CacheOptions::new().tags(["db:stage:actors", "db:%*:actors"]);
    earlier.cache().typed("stage").put("count", Some(1_u8), options).await.unwrap();
    assert_eq!(count(process()).await, 1);
    earlier.invalidate_entity::<Actor>(7).await.unwrap();
    assert_eq!(count(process()).await, 2);
}

#[tokio::test]
async fn a_collection_tag_needs_no_derive() {
    struct Usher;
    impl CacheEntity for Usher {
        type Id = u64;
        const ENTITY: &'static str = "usher";
        const COLLECTION: Option<&'static str> = Some("ushers");
    }

    let db = DbCache::new(HydraCache::local().build(), "stage");
    one(db.cached().key("count").tag("ushers"), Some(1_u8)).await;
    assert!(db.cache().contains_key("stage:count").await);
    db.invalidate_entity::<Usher>(7).await.unwrap();
    assert!(!db.cache().contains_key("stage:count").await);
}
