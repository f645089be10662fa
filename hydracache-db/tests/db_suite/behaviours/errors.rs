//! Errors have context and are never cached.

use std::time::Duration;

use hydracache_db::{DbError, DbErrorKind, RefreshPolicy};

use crate::harness::user::by_id;
use crate::harness::{Adapter, Suite};

/// Checks the context of an error from the read of the first user.
fn is_of_ada(error: &DbError, kind: DbErrorKind) {
    assert_eq!(error.kind(), kind, "{error:?}");
    assert_eq!(
        (error.operation(), error.entity(), error.key()),
        ("load-user", Some("user"), Some("db:user:1"))
    );
    assert!(std::error::Error::source(error).is_some(), "the driver's own error is kept: {error:?}");
}

pub(crate) async fn a_database_error_is_reported_and_not_cached<A: Adapter>(suite: Suite<A>) {
    let read = || suite.query(1).with_name("load-user");
    let refused = "select id, name, version from nothing";
    is_of_ada(&suite.adapter.one(read(), refused).await.unwrap_err(), DbErrorKind::Query);
    is_of_ada(&suite.adapter.optional(read(), refused).await.unwrap_err(), DbErrorKind::Query);
    let error = suite.adapter.all(suite.users.collection("users").key("users"), refused).await.unwrap_err();
    assert_eq!(
        (error.kind(), error.entity(), error.key()),
        (DbErrorKind::Query, Some("users"), Some("db:users"))
    );
    assert!(!suite.is_cached(1).await);
    assert_eq!(suite.name(1).await, "Ada");
    assert_eq!(suite.names().await.len(), 3);
}

pub(crate) async fn a_mapping_error_is_reported_and_not_cached<A: Adapter>(suite: Suite<A>) {
    let without = "select id, name from users where id = 1";
    let read = || suite.query(1).with_name("load-user");
    is_of_ada(&suite.adapter.one(read(), without).await.unwrap_err(), DbErrorKind::Mapping);
    is_of_ada(&suite.adapter.optional(read(), without).await.unwrap_err(), DbErrorKind::Mapping);
    let error = suite.adapter.all(suite.users.collection("users").key("users"), without).await.unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::Mapping);
    assert!(!suite.is_cached(1).await);
    assert_eq!(suite.name(1).await, "Ada");
}

pub(crate) async fn an_exhausted_pool_is_reported_and_nothing_is_cached<A: Adapter>(suite: Suite<A>) {
    // The limit also applies to opening the connection, which a busy machine delays.
    let narrow = suite.with_one_connection(Some(Duration::from_secs(2))).await;
    let held = narrow.take_connection().await;
    let error = narrow.optional(suite.query(1).with_name("load-user"), &by_id(1)).await.unwrap_err();
    is_of_ada(&error, DbErrorKind::PoolExhausted);
    assert!(error.kind().is_transient());
    assert!(!suite.is_cached(1).await);
    // A hit needs no connection.
    assert_eq!(suite.name(2).await, "Grace");
    assert_eq!(narrow.one(suite.query(2), &by_id(2)).await.unwrap().name, "Grace");
    drop(held);
    assert_eq!(narrow.one(suite.query(1), &by_id(1)).await.unwrap().name, "Ada");
}

pub(crate) async fn a_stale_row_is_returned_while_the_database_fails<A: Adapter>(suite: Suite<A>) {
    let hour = Duration::from_secs(3600);
    let lenient = RefreshPolicy::new().stale_on_loader_error(hour);
    let read = async || suite.adapter.one(suite.query(1).ttl(hour).refresh_policy(lenient), &by_id(1)).await;
    assert_eq!(read().await.unwrap().name, "Ada");
    suite.other_program().run("alter table users rename to gone").await;
    suite.users.cache().expire_key("db:user:1").await.unwrap();
    assert_eq!(read().await.unwrap().name, "Ada", "a stale row replaces the error");
    assert!(suite.users.cache().stats().stale_on_error_served > 0);
    // Without the policy, the error is returned.
    let strict = suite.adapter.one(suite.query(1), &by_id(1)).await.unwrap_err();
    assert_eq!(strict.kind(), DbErrorKind::Query);
    // Invalidated rows are never returned.
    suite.users.invalidate_entity::<crate::harness::user::User>(1).await.unwrap();
    assert_eq!(read().await.unwrap_err().kind(), DbErrorKind::Query);
    suite.other_program().run("alter table gone rename to users").await;
    suite.other_program().rename(1, "Augusta").await;
    assert_eq!(read().await.unwrap().name, "Augusta");
}
