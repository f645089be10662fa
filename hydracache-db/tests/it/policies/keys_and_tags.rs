//! Settings for the key, the tags and the name.

use std::io;

use hydracache_db::{QueryCachePolicy, RefreshPolicy, query_cache_policy};
use hydracache_runtime::TagSet;

use crate::policies::{Database, User, seconds};

#[tokio::test]
async fn the_example_of_earlier_releases_works() {
    let Database { queries, clock, .. } = Database::new();
    let user_id = 42_i64;
    let policy = query_cache_policy!(
        name = "load-user",
        entity = User,
        id = user_id,
        tag = "tenant:7",
        ttl_secs = 60,
    );
    let load = |company| {
        let read = queries.cached_with::<User>(policy.clone());
        async move {
            read.load(move || async move { io::Result::Ok(User { id: user_id, company }) }).await.unwrap()
        }
    };
    assert_eq!(load(1).await, User { id: 42, company: 1 });
    assert_eq!(load(2).await.company, 1);
    queries.invalidate_tag("tenant:7").await.unwrap();
    assert_eq!(load(3).await.company, 3);
    queries.invalidate_tag("tenant:3").await.unwrap();
    assert_eq!(load(4).await.company, 4, "the value declares the tag of its tenant");
    queries.invalidate_entity::<User>(42).await.unwrap();
    assert_eq!(load(5).await.company, 5);
    queries.invalidate_collection("users").await.unwrap();
    assert_eq!(load(6).await.company, 6);
    clock.advance(seconds(60));
    assert_eq!(load(7).await.company, 7);
}

#[tokio::test]
async fn the_subject_of_a_policy_sets_key_and_tags() {
    let db = Database::new();
    db.read(query_cache_policy!(entity = "user", id = 7)).await;
    assert!(db.queries.invalidate_key("user:7").await.unwrap());
    db.read(query_cache_policy!(entity = User, id = 7)).await;
    assert!(db.queries.invalidate_key("user:7").await.unwrap());
    db.read(query_cache_policy!(key = format!("report:{}", 2026))).await;
    assert!(db.queries.invalidate_key("report:2026").await.unwrap());
    let collection = || query_cache_policy!(collection = "users");
    let read = db.read(collection()).await;
    db.queries.invalidate_entity::<User>(1).await.unwrap();
    assert_eq!(db.read(collection()).await, read + 1, "a write of an entity invalidates the collection");
    assert!(db.queries.invalidate_key("users").await.unwrap());
    let later = query_cache_policy!(ttl = "5m");
    db.queries.cached_with::<u32>(later).key("later").load(|| db.row()).await.unwrap();
    assert!(db.queries.invalidate_key("later").await.unwrap());
}

#[tokio::test]
async fn each_tag_invalidates() {
    let db = Database::new();
    let more = TagSet::new().tag("set:1").tag("set:2");
    let policy = query_cache_policy!(
        key = "tagged",
        tag = "one",
        tag = format!("two:{}", 2),
        tags = more,
        collection_tag = "users",
        global_tag = "everywhere",
    );
    let mut last = db.read(policy.clone()).await;
    for tag in ["one", "two:2", "set:1", "set:2", "users"] {
        db.cache.invalidate_tag(tag).await.unwrap();
        last += 1;
        assert_eq!(db.read(policy.clone()).await, last, "`{tag}` of the whole cache");
        db.queries.invalidate_tag(tag).await.unwrap();
        last += 1;
        assert_eq!(db.read(policy.clone()).await, last, "`{tag}`");
    }
    db.cache.invalidate_tag("everywhere").await.unwrap();
    assert_eq!(db.read(policy.clone()).await, last + 1);
    db.queries.invalidate_tag("another").await.unwrap();
    assert_eq!(db.read(policy).await, last + 1);

    let of_many_types = query_cache_policy!(key = "mixed", tags = ["first", String::from("second")]);
    let read = db.read(of_many_types.clone()).await;
    db.queries.invalidate_tag("second").await.unwrap();
    assert_eq!(db.read(of_many_types).await, read + 1);
}

#[tokio::test]
async fn errors_contain_the_name_of_the_query() {
    let db = Database::new();
    db.fail();
    let name = "load-user";
    for policy in [
        query_cache_policy!(name = "load-user", key = "a"),
        query_cache_policy!(name = name, entity = "user", id = 1),
    ] {
        let error = db.try_read(policy).await.unwrap_err();
        assert!(error.to_string().contains("load-user"), "{error}");
    }
}

/// A re-export under another path.
mod ours {
    pub(crate) use hydracache_db as database;
}

#[test]
fn the_macro_equals_the_builder_calls() {
    let written = query_cache_policy!(
        crate = ours::database,
        preset = read_mostly,
        name = "load-user",
        entity = "user",
        id = 1,
        wait_timeout = "3s",
        soft_timeout = "1s",
        load_timeout = "2s",
        stale_on_error = "1h",
        retry_after = "5s",
    );
    let refresh = RefreshPolicy::new()
        .wait_timeout(seconds(3))
        .soft_timeout(seconds(1))
        .load_timeout(seconds(2))
        .stale_on_loader_error(seconds(3_600))
        .retry_after(seconds(5));
    let called =
        QueryCachePolicy::read_mostly().with_name("load-user").entity("user", 1).refresh_policy(refresh);
    assert_eq!(format!("{written:?}"), format!("{called:?}"));
    assert_eq!(format!("{:?}", query_cache_policy!()), format!("{:?}", QueryCachePolicy::new()));
}
