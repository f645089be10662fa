//! Each method that invalidates affects exactly what it should.

use std::io::Error as IoError;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use hydracache_db::{CacheEntity, DbCache, DbQuery, QueryCachePolicy};
use hydracache_runtime::{HydraCache, TagSet};

use crate::queries::{User, ada, db, is_cached, load};

/// Changes the settings of a query.
type Way = fn(DbQuery<u64>) -> DbQuery<u64>;

#[tokio::test]
async fn each_method_that_adds_a_tag_allows_invalidation() {
    let db = db();
    let ways: [(&str, Way); 5] = [
        ("one", |query| query.tag("one")),
        ("several", |query| query.tags(["several", "others"])),
        ("tenant:7", |query| query.tag_set(TagSet::new().tenant(7))),
        ("users", |query| query.collection_tag("users")),
        ("user:42", |query| query.tags(User::COLLECTION).tag("user:42")),
    ];
    for (tag, way) in ways {
        load(way(db.cached().key("a"))).await;
        db.invalidate_tag("another").await.unwrap();
        assert!(is_cached(&db, "a").await, "{tag}");
        db.invalidate_tag(tag).await.unwrap();
        assert!(!is_cached(&db, "a").await, "{tag}");
    }
    load(db.cached().key("a").tag("one")).await;
    db.invalidate_tags(["another", "one"]).await.unwrap();
    assert!(!is_cached(&db, "a").await);
    load(db.cached().key("a").global_tag("everywhere")).await;
    db.invalidate_tag("everywhere").await.unwrap();
    assert!(!is_cached(&db, "a").await, "annotated functions have the same tag");
    load(db.cached().key("a").global_tag("everywhere")).await;
    db.cache().invalidate_tag("everywhere").await.unwrap();
    assert!(!is_cached(&db, "a").await);
}

#[tokio::test]
async fn namespaces_are_isolated() {
    let cache = HydraCache::local().build();
    let (one, other) = (DbCache::new(cache.clone(), "one"), DbCache::new(cache.clone(), "one:two"));
    for db in [&one, &other] {
        load(db.entity("user", 42)).await;
    }
    assert_eq!(cache.stats().loads, 2);
    one.invalidate_entity_named("user", 42).await.unwrap();
    assert!(!is_cached(&one, "user:42").await);
    assert!(cache.contains_key("one%3Atwo:user:42").await);
    load(one.entity("user", 42)).await;
    other.clear().await.unwrap();
    assert!(is_cached(&one, "user:42").await);
    cache.invalidate_tag("user:42").await.unwrap();
    assert!(!is_cached(&one, "user:42").await, "a tag of the cache reaches each namespace");
    load(one.entity("user", 42)).await;
    assert!(one.invalidate_key("user:42").await.unwrap());
    assert!(!is_cached(&one, "user:42").await);
    assert_eq!((one.namespace(), one.cache().name()), ("one", cache.name()));
}

#[tokio::test]
async fn a_write_of_an_entity_invalidates_its_lists_and_no_other_entity() {
    let db = db();
    let user = |id: i64| {
        db.for_entity::<User>(id).load(move || async move { Ok::<_, IoError>(User { id, ..ada() }) })
    };
    let list = || db.for_collection::<User>().load_all(|| async { Ok::<_, IoError>(vec![ada()]) });
    for id in [42, 43] {
        user(id).await.unwrap();
    }
    list().await.unwrap();
    db.invalidate_entity::<User>(42).await.unwrap();
    assert!(!is_cached(&db, "user:42").await && !is_cached(&db, "users").await);
    assert!(is_cached(&db, "user:43").await);
    list().await.unwrap();
    db.invalidate_collection("users").await.unwrap();
    assert!(!is_cached(&db, "users").await && !is_cached(&db, "user:43").await);
}

#[tokio::test]
async fn a_value_adds_the_tags_that_it_declares() {
    let db = db();
    let load = || async { Ok::<_, IoError>(ada()) };
    db.for_entity::<User>(42).load(load).await.unwrap();
    db.invalidate_tag("tenant:7").await.unwrap();
    assert!(!is_cached(&db, "user:42").await);
    // A row that was found by name is invalidated with its id.
    db.cached::<User>().key("by-name:ada").tagged_by::<User>().only([]).load(load).await.unwrap();
    db.invalidate_entity::<User>(43).await.unwrap();
    assert!(is_cached(&db, "by-name:ada").await);
    db.invalidate_entity::<User>(42).await.unwrap();
    assert!(!is_cached(&db, "by-name:ada").await);
    let policy = QueryCachePolicy::new().key("by-name:ada").tagged_by::<User>();
    db.cached_with::<User>(policy).load(load).await.unwrap();
    db.invalidate_entity::<User>(42).await.unwrap();
    assert!(!is_cached(&db, "by-name:ada").await);
}

#[tokio::test]
async fn a_collection_tag_makes_a_list_part_of_the_collection() {
    let db = db();
    let none = || async { Ok::<Vec<User>, IoError>(Vec::new()) };
    db.cached::<User>().key("active").collection_tag("users").load_all(none).await.unwrap();
    db.entity::<User>("user", 43)
        .collection_tag("users")
        .load(|| async { Ok::<_, IoError>(ada()) })
        .await
        .unwrap();
    db.invalidate_entity::<User>(42).await.unwrap();
    assert!(!is_cached(&db, "active").await, "the list may contain the user");
    assert!(is_cached(&db, "user:43").await, "this is another entity and not a list");
}

static LOADS: AtomicU32 = AtomicU32::new(0);

async fn row(queries: &DbCache, id: u32) -> u32 {
    let query = queries.entity("row", id).collection_tag("rows").ttl(Duration::from_secs(60));
    query.fetch_with(|| async { Ok::<_, IoError>(LOADS.fetch_add(1, Ordering::SeqCst)) }).await.unwrap()
}

#[tokio::test]
async fn an_entity_is_loaded_again_after_an_invalidation() {
    let cache = HydraCache::local().build();
    let (one, two) = (DbCache::new(cache.clone(), "one"), DbCache::new(cache.clone(), "two"));
    assert_eq!((row(&one, 1).await, row(&one, 1).await, row(&two, 1).await), (0, 0, 1));
    one.invalidate_entity_named("row", 1).await.unwrap();
    assert_eq!((row(&one, 1).await, row(&two, 1).await), (2, 1), "the other namespace is not affected");
    one.invalidate_collection("rows").await.unwrap();
    assert_eq!(row(&one, 1).await, 3);
    cache.invalidate_tag("row:1").await.unwrap();
    assert_eq!(row(&one, 1).await, 4, "a tag of the cache reaches each namespace");
}

#[tokio::test]
async fn a_tag_of_the_cache_reaches_all_namespaces_and_that_of_a_namespace_only_its_own() {
    let one = db();
    let other = DbCache::new(one.cache().clone(), "other");
    for db in [&one, &other] {
        load(db.cached().key("price").tag("prices")).await;
    }
    one.invalidate_tag("prices").await.unwrap();
    assert_eq!((is_cached(&one, "price").await, is_cached(&other, "price").await), (false, true));
    one.cache().invalidate_tag("prices").await.unwrap();
    assert!(!is_cached(&other, "price").await);
}
