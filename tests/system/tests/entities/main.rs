//! One entity, read by annotated functions and through `hydracache-db` on the same cache.
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod advice;
mod all_rows;
mod any_row;
mod composite_ids;
mod errors;
mod five_rules;
mod inside;
mod large;
mod late_waiters;
mod lookups;
mod map_keys;
mod named_types;
mod nested;
mod not_found;
mod on_tiers;
mod queries;
mod rows_without_ids;
mod search;
mod several_types;
mod shared_tags;
mod skipped_none;
mod untracked;
mod written_values;

use hydracache::prelude::*;
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "user", collection = "users", id = u64)]
struct User;

#[cached(only = [User::entity_tag(&id)])]
fn user(id: u64) -> User {
    User
}

#[cached(tags = ["users"])]
fn all_users() -> Vec<User> {
    Vec::new()
}

#[invalidates(tags = [User::entity_tag(&id)])]
fn save(id: u64) {}

/// Two namespaces, and everything cached.
async fn filled() -> [DbCache; 2] {
    drop((user(1), user(2), all_users()));
    let both = ["one", "other"].map(|name| DbCache::new(Runtime::current().default_cache().clone(), name));
    for db in &both {
        for id in [1, 2] {
            db.for_entity::<User>(id).load(|| async { Ok::<_, sqlx::Error>(User) }).await.unwrap();
        }
        db.for_collection::<User>().load_all(|| async { Ok::<_, sqlx::Error>(vec![]) }).await.unwrap();
    }
    both
}

#[hydracache::test]
async fn a_transaction_reaches_annotated_functions_but_no_other_namespace() {
    let [db, _] = filled().await;
    let mut tx = db.begin(&sqlx::SqlitePool::connect("sqlite::memory:").await.unwrap()).await.unwrap();
    tx.invalidates_entity::<User>(1);
    tx.commit().await.unwrap();
    assert!(user::peek(1).is_none() && all_users::peek().is_none() && user::peek(2).is_some());
    assert!(!db.cache().contains_key("one:user:1").await && db.cache().contains_key("other:user:1").await);
}

#[hydracache::test]
async fn the_tag_of_the_collection_reaches_each_entity() {
    let writes: [fn(&DbCache) -> hydracache::WriteReceipt; 3] = [
        |db| db.invalidate_collection("users"),
        |db| db.invalidate_tag("users"),
        |db| db.cache().invalidate_tag("users"),
    ];
    for write in writes {
        write(&filled().await[0]).await.unwrap();
        assert!(user::peek(2).is_none());
    }
}

#[hydracache::test]
async fn an_annotated_write_reaches_the_row_and_its_lists() {
    let [db, _] = filled().await;
    assert!(db.cache().contains_key("one:users").await);
    save(1);
    for (key, is_cached) in
        [("one:user:1", false), ("other:user:1", false), ("one:users", false), ("one:user:2", true)]
    {
        assert_eq!(db.cache().contains_key(key).await, is_cached, "{key}");
    }
}

#[hydracache::test]
async fn each_query_and_entity_is_a_row_of_the_actuator() {
    use axum::body::{Body, to_bytes};
    use tower::ServiceExt;

    let routes = hydracache::actuator::HydraCacheActuator::discover().routes();
    let db = DbCache::new(Runtime::current().default_cache().clone(), "shop");
    let prepared = db.prepare(hydracache_db::PreparedQueryPolicy::named("hot").cache_entity::<User>());
    let load = || async { Ok::<_, std::io::Error>(User) };
    for _ in 0..100 {
        db.for_entity::<User>(1).load(load).await.unwrap();
        prepared.load_id(1, load).await.unwrap();
        db.collection("friends:1").load(load).await.unwrap();
        db.cached().key("other").load(load).await.unwrap();
    }
    let request = axum::http::Request::get("/functions").body(Body::empty()).unwrap();
    let body = to_bytes(routes.oneshot(request).await.unwrap().into_body(), usize::MAX).await.unwrap();
    assert!(!String::from_utf8_lossy(&body).contains("of shop"), "a namespace may be a tenant");
    let report: serde_json::Value = serde_json::from_slice(&body).unwrap();
    for (name, loads) in [
        ("query user of default", 1),
        ("query hot of default", 0),
        ("query friends of default", 1),
        ("direct calls of default", 1),
    ] {
        let row = report["functions"].as_array().unwrap().iter().find(|row| row["name"] == name).expect(name);
        assert_eq!((&row["calls"], &row["loads"]), (&100.into(), &loads.into()), "{name}");
    }
    assert_eq!(db.cache().stats().hits, 397);
}

/// Returns the id, and whether the row is still found: by a plain read, and in a transaction.
#[invalidates(tags = ["user:{result.0}"], new_row = false)]
async fn delete(db: &DbCache, id: u64) -> (u64, [bool; 2]) {
    let row = || db.for_entity::<User>(id);
    let plain = row().load_optional(|| async { Ok::<_, sqlx::Error>(None) }).await.unwrap();
    let mut tx = db.begin(&sqlx::SqlitePool::connect("sqlite::memory:").await.unwrap()).await.unwrap();
    let nothing = sqlx::query("select 1 where false").map(|_| User);
    let in_transaction = row().cached_in_transaction().sqlx_optional(&mut tx, nothing).await.unwrap();
    (id, [plain.is_some(), in_transaction.is_some()])
}

#[hydracache::test]
async fn an_annotated_write_reads_its_row_back() {
    let [db, _] = filled().await;
    assert_eq!(delete(&db, 1).await, (1, [false; 2]));
}
