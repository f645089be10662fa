//! Each method that invalidates affects exactly what it should.

use hydracache_db::{DbCache, DbQuery};

use crate::harness::user::{User, by_id};
use crate::harness::{Adapter, Suite};

/// Caches the rows that these tests check, and then changes them in the database.
async fn warm_up<A: Adapter>(suite: &Suite<A>) {
    assert_eq!(suite.names().await, ["Ada", "Grace", "Edith"]);
    assert_eq!((suite.name(1).await, suite.name(2).await), ("Ada".to_owned(), "Grace".to_owned()));
    suite.other_program().run("update users set name = 'new'").await;
}

pub(crate) async fn a_tag_invalidates_all_results_that_have_it<A: Adapter>(suite: Suite<A>) {
    let tagged = async |key: &str, tag: &'static str| {
        let read: DbQuery<User> = suite.users.cached().key(key).tag(tag);
        suite.adapter.one(read, &by_id(1)).await.unwrap().name
    };
    for (key, tag) in [("a", "reports"), ("b", "reports"), ("c", "report")] {
        tagged(key, tag).await;
    }
    suite.other_program().rename(1, "new").await;
    suite.users.invalidate_tag("reports").await.unwrap();
    assert_eq!(tagged("a", "reports").await, "new");
    assert_eq!(tagged("b", "reports").await, "new");
    assert_eq!(tagged("c", "report").await, "Ada");
    suite.users.invalidate_tags(["nothing", "report"]).await.unwrap();
    assert_eq!(tagged("c", "report").await, "new");
}

pub(crate) async fn an_entity_is_invalidated_with_the_lists_of_its_collection<A: Adapter>(suite: Suite<A>) {
    warm_up(&suite).await;
    suite.users.invalidate_entity::<User>(1).await.unwrap();
    assert_eq!(suite.name(1).await, "new");
    assert_eq!(suite.name(2).await, "Grace", "another entity is not invalidated");
    assert_eq!(suite.names().await, ["new", "new", "new"]);
    // The id 2 is not a prefix of 21.
    suite.users.invalidate_entity::<User>(21).await.unwrap();
    assert_eq!(suite.name(2).await, "Grace");
}

pub(crate) async fn a_collection_is_invalidated_with_its_entities<A: Adapter>(suite: Suite<A>) {
    warm_up(&suite).await;
    suite.users.invalidate_collection("people").await.unwrap();
    assert_eq!(suite.name(1).await, "Ada");
    suite.users.invalidate_collection("users").await.unwrap();
    assert_eq!((suite.name(1).await, suite.name(2).await), ("new".to_owned(), "new".to_owned()));
    assert_eq!(suite.names().await, ["new", "new", "new"]);
}

pub(crate) async fn invalidating_a_key_keeps_everything_else<A: Adapter>(suite: Suite<A>) {
    warm_up(&suite).await;
    assert!(suite.users.invalidate_key("user:1").await.unwrap());
    assert!(!suite.users.invalidate_key("user:7").await.unwrap());
    assert_eq!(suite.name(1).await, "new");
    assert_eq!(suite.name(2).await, "Grace");
    assert_eq!(suite.names().await, ["Ada", "Grace", "Edith"]);
}

pub(crate) async fn clear_invalidates_the_namespace<A: Adapter>(suite: Suite<A>) {
    warm_up(&suite).await;
    suite.users.clear().await.unwrap();
    assert_eq!((suite.name(1).await, suite.name(2).await), ("new".to_owned(), "new".to_owned()));
    assert_eq!(suite.names().await, ["new", "new", "new"]);
}

pub(crate) async fn namespaces_are_isolated<A: Adapter>(suite: Suite<A>) {
    // The second namespace looks like a key of `db`, and the last is a prefix of it.
    for other in ["other", "db:user", "d"] {
        let other = DbCache::new(suite.users.cache().clone(), other);
        suite.users.clear().await.unwrap();
        suite.other_program().rename(1, "Ada").await;
        let there = async || suite.adapter.one(other.for_entity::<User>(1), &by_id(1)).await.unwrap().name;
        assert_eq!((suite.name(1).await, there().await), ("Ada".to_owned(), "Ada".to_owned()));
        suite.other_program().rename(1, "new").await;
        other.invalidate_entity::<User>(1).await.unwrap();
        assert_eq!((suite.name(1).await, there().await), ("Ada".to_owned(), "new".to_owned()));
        other.invalidate_key("user:1").await.unwrap();
        other.invalidate_collection("users").await.unwrap();
        other.clear().await.unwrap();
        assert_eq!(suite.name(1).await, "Ada");
        suite.other_program().rename(1, "newer").await;
        there().await;
        suite.other_program().rename(1, "newest").await;
        suite.users.clear().await.unwrap();
        assert_eq!((suite.name(1).await, there().await), ("newest".to_owned(), "newer".to_owned()));
    }
}

pub(crate) async fn a_global_tag_invalidates_in_every_namespace<A: Adapter>(suite: Suite<A>) {
    let cache = suite.users.cache();
    let other = DbCache::new(cache.clone(), "other");
    let read = async |of: &DbCache| {
        let read = of.for_entity::<User>(1).global_tag("tenant:7");
        suite.adapter.one(read, &by_id(1)).await.unwrap().name
    };
    assert_eq!((read(&suite.users).await, read(&other).await, suite.name(2).await), {
        ("Ada".to_owned(), "Ada".to_owned(), "Grace".to_owned())
    });
    suite.other_program().run("update users set name = 'new'").await;
    assert_eq!(read(&other).await, "Ada");
    cache.invalidate_tag("tenant:7").await.unwrap();
    assert_eq!((read(&suite.users).await, read(&other).await), ("new".to_owned(), "new".to_owned()));
    assert_eq!(suite.name(2).await, "Grace");
}
