//! The types of one entity share their collections.

use std::collections::HashMap;

use hydracache::prelude::*;
use hydracache::{WriteReceipt, entity_tags};
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};

use crate::inside::cache;

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "sailor", collection = "sailors")]
struct Sailor(#[hydracache(id)] u64);

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "sailor", collection = "officers")]
struct Officer(#[hydracache(id)] u64);

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "sailor")]
struct Badge(#[hydracache(id)] u64);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "cabin")]
struct Cabin(#[hydracache(id)] u64, Badge);

#[cached(tags = ["sailor:1"])]
fn officer() -> Officer {
    Officer(1)
}

#[cached(tags = ["cabin:1"])]
fn cabin() -> Cabin {
    Cabin(1, Badge(1))
}

#[cached(only = ["sailor:1"])]
fn absent() -> Option<Badge> {
    None
}

#[cached(only = ["sailor:{ids}"], bulk = ids, none = "cache")]
fn absent_in_bulk(ids: &[u64]) -> HashMap<u64, Badge> {
    HashMap::new()
}

#[cached(only = ["sailor:1"], errors = "1h")]
fn failing() -> Result<Badge, &'static str> {
    Err("not found")
}

#[cached(only = ["ship:1"], tags = |page| entity_tags(&page.0))]
fn narrow_page() -> (Vec<Badge>,) {
    (vec![Badge(1)],)
}

#[cached(tags = ["sailors"])]
fn list() -> Vec<Badge> {
    vec![Badge(1)]
}

#[cached(tags = |page| entity_tags(&page.0).tag(page.1.as_str()))]
fn page(collection: &str) -> (Vec<Badge>, String) {
    (vec![Badge(1)], collection.to_owned())
}

#[cached(tags = ["sailor:*"])]
fn count() -> u8 {
    1
}

const OF_ONE_ROW: [&str; 8] = [
    "officer",
    "cabin",
    "absent",
    "absent in bulk",
    "error",
    "narrow page",
    "queried row",
    "queried absence",
];
const OF_ANY_ROW: [&str; 5] = ["list", "page of sailors", "page of officers", "count", "queried list"];

fn found<T>(value: T) -> impl Future<Output = Result<T, sqlx::Error>> {
    std::future::ready(Ok(value))
}

async fn read(db: &DbCache, name: &str) {
    match name {
        "officer" => _ = officer(),
        "cabin" => _ = cabin(),
        "absent" => _ = absent(),
        "absent in bulk" => _ = absent_in_bulk(&[1]),
        "error" => _ = failing(),
        "narrow page" => _ = narrow_page(),
        "queried row" => _ = db.for_entity::<Officer>(1).load(|| found(Officer(1))).await.unwrap(),
        "queried absence" => _ = db.for_entity::<Badge>(2).load_optional(|| found(None)).await.unwrap(),
        "list" => _ = list(),
        "page of sailors" => _ = page("sailors"),
        "page of officers" => _ = page("officers"),
        "count" => _ = count(),
        _ => _ = db.for_collection::<Officer>().load_all(|| found(vec![Officer(1)])).await.unwrap(),
    }
}

type Write = fn(&DbCache) -> WriteReceipt;

/// The reads that load again after a write.
async fn invalidated_by(write: impl Fn(&DbCache) -> WriteReceipt) -> Vec<&'static str> {
    let db = DbCache::new(cache(), "fleet");
    let mut invalidated = Vec::new();
    for name in OF_ONE_ROW.into_iter().chain(OF_ANY_ROW) {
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
async fn each_collection_invalidates_every_type() {
    let all = [&OF_ONE_ROW[..], &OF_ANY_ROW].concat();
    for tag in ["sailors", "officers", "sailor:*"] {
        assert_eq!(invalidated_by(|db| db.cache().invalidate_tag(tag)).await, all, "{tag}");
        assert_eq!(invalidated_by(|db| db.invalidate_tag(tag)).await, all, "{tag} in a namespace");
    }
}

#[hydracache::test(audit = false)]
async fn a_new_row_of_any_type_invalidates_only_the_open_lists() {
    let writes: [Write; 4] = [
        |db| db.cache().invalidate_tag("sailor:9"),
        |db| db.invalidate_entity::<Sailor>(9),
        |db| db.invalidate_entity::<Officer>(9),
        |db| db.invalidate_entity::<Badge>(9),
    ];
    for (at, write) in writes.into_iter().enumerate() {
        assert_eq!(invalidated_by(write).await, OF_ANY_ROW, "write {at}");
    }
}
