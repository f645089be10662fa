//! Policies of prepared queries.

use hydracache_db::{RefreshPolicy, prepared_query_policy};

use crate::policies::{Database, User, seconds};

#[tokio::test]
async fn a_prepared_policy_contains_everything_except_the_id() {
    let db = Database::new();
    let policy = prepared_query_policy!(
        name = "load-user",
        preset = per_entity,
        entity = User,
        tag = "one",
        tags = vec!["two".to_owned()],
        collection_tag = "admins",
        global_tag = "everywhere",
        ttl = "10s",
        none_ttl = "1s",
        jitter = 10,
        stale_on_error_secs = 3_600,
    );
    assert_eq!((db.read_id(policy.clone(), 1).await, db.read_id(policy.clone(), 2).await), (1, 2));
    assert_eq!(db.read_id(policy.clone(), 1).await, 1);
    for (tag, read) in [("user:1", 3), ("one", 4), ("two", 5), ("admins", 6), ("users", 7)] {
        db.queries.invalidate_tag(tag).await.unwrap();
        assert_eq!(db.read_id(policy.clone(), 1).await, read, "{tag}");
    }
    db.cache.invalidate_tag("everywhere").await.unwrap();
    assert_eq!(db.read_id(policy.clone(), 1).await, 8);
    db.clock.advance(seconds(10));
    assert_eq!(db.read_id(policy.clone(), 1).await, 9);
    db.clock.advance(seconds(10));
    db.fail();
    assert_eq!(db.read_id(policy.clone(), 1).await, 9);
    let error = db.queries.prepare::<u32>(policy).load_id(3, || db.row()).await.unwrap_err();
    assert!(error.to_string().contains("load-user"), "{error}");
}

#[tokio::test]
async fn a_prepared_policy_accepts_an_entity_name_and_a_refresh_policy() {
    let db = Database::new();
    let refresh = RefreshPolicy::new().stale_on_loader_error(seconds(3_600));
    let policy = prepared_query_policy!(entity = "thing", ttl_secs = 10, refresh = refresh);
    db.read_id(policy.clone(), 1).await;
    db.clock.advance(seconds(10));
    db.fail();
    assert_eq!((db.read_id(policy.clone(), 1).await, db.reads()), (1, 2));
    let by_name = prepared_query_policy!(entity = "thing");
    let db = Database::new();
    db.read_id(by_name, 1).await;
    assert!(db.queries.invalidate_key("thing:1").await.unwrap());
    let forever = prepared_query_policy!(entity = "thing", no_ttl);
    let db = Database::new();
    db.read_id(forever.clone(), 1).await;
    db.clock.advance(seconds(100_000));
    assert_eq!(db.read_id(forever, 1).await, 1);
    assert!(db.queries.invalidate_key("thing:1").await.unwrap());
}
