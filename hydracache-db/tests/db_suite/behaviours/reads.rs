//! Results are cached, whatever they are.

use hydracache_db::DbErrorKind;

use crate::harness::suite::not_applicable;
use crate::harness::user::{User, by_id};
use crate::harness::{Adapter, End, Suite, Write};

pub(crate) async fn a_row_is_read_from_the_database_once<A: Adapter>(suite: Suite<A>) {
    let ada = User { id: 1, name: "Ada".to_owned(), version: 1 };
    assert_eq!(suite.user(1).await.as_ref(), Some(&ada));
    suite.other_program().rename(1, "Augusta").await;
    assert_eq!(suite.user(1).await.as_ref(), Some(&ada), "it was not invalidated");
    assert_eq!(suite.adapter.one(suite.query(1), &by_id(1)).await.unwrap(), ada);
    assert_eq!(suite.adapter.rows_read(), 1);
    let stats = suite.users.cache().stats();
    assert_eq!((stats.misses, stats.hits, stats.loads), (1, 2, 1));
}

pub(crate) async fn a_missing_row_is_cached_until_it_is_inserted<A: Adapter>(suite: Suite<A>) {
    assert_eq!(suite.user(9).await, None);
    let insert = "insert into users values (9, 'Joan', 1)";
    suite.other_program().run(insert).await;
    assert_eq!(suite.user(9).await, None, "it was not invalidated");
    suite.other_program().run("delete from users where id = 9").await;
    suite.transact(Write::default().sql(insert).user(9), End::Commit).await.unwrap();
    assert_eq!(suite.name(9).await, "Joan");
}

pub(crate) async fn a_missing_required_row_is_an_error_and_not_cached<A: Adapter>(suite: Suite<A>) {
    let needed = async || suite.adapter.one(suite.query(9).with_name("load-user"), &by_id(9)).await;
    let error = needed().await.unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::NotFound);
    assert_eq!(
        (error.operation(), error.entity(), error.key()),
        ("load-user", Some("user"), Some("db:user:9"))
    );
    assert_eq!(suite.user(9).await, None);
    suite.other_program().run("insert into users values (9, 'Joan', 1)").await;
    assert_eq!(needed().await.unwrap().name, "Joan", "a required row ignores the cached missing row");
    assert_eq!(suite.name(9).await, "Joan");
}

pub(crate) async fn an_empty_list_is_cached_until_it_is_invalidated<A: Adapter>(suite: Suite<A>) {
    let called_joan = async || {
        let sql = "select id, name, version from users where name = 'Joan'";
        let read = suite.users.cached::<User>().key("called-joan").collection_tag("users");
        suite.adapter.all(read, sql).await.unwrap().len()
    };
    assert_eq!(called_joan().await, 0);
    suite.other_program().run("insert into users values (8, 'Joan', 1)").await;
    assert_eq!(called_joan().await, 0);
    suite.users.invalidate_collection("users").await.unwrap();
    assert_eq!(called_joan().await, 1);
}

pub(crate) async fn reads_on_a_connection_use_the_same_entries<A: Adapter>(suite: Suite<A>) {
    if !A::READS_ON_CONNECTIONS {
        return not_applicable("the adapter has no reads on connections");
    }
    let on_connection = async |id| {
        let mut held = suite.adapter.take_connection().await;
        let found = suite.adapter.on_connection(&mut held, suite.query(id), &by_id(id)).await.unwrap();
        found.map(|user| user.name)
    };
    assert_eq!(on_connection(1).await.as_deref(), Some("Ada"));
    assert_eq!(suite.name(2).await, "Grace");
    assert_eq!(on_connection(9).await, None);
    suite.other_program().run("update users set name = 'x'").await;
    suite.other_program().run("insert into users values (9, 'x', 1)").await;
    assert_eq!(suite.name(1).await, "Ada");
    assert_eq!(on_connection(2).await.as_deref(), Some("Grace"));
    assert_eq!(on_connection(9).await, None);
    assert_eq!(suite.adapter.rows_read(), 2);
}

pub(crate) async fn rows_are_cached_and_invalidated_over_a_unix_socket<A: Adapter>(suite: Suite<A>) {
    if !A::KIND.has_server() {
        return not_applicable("SQLite has no socket");
    }
    let Some(suite) = suite.over_socket().await else { return };
    assert_eq!([suite.name(1).await, suite.name(1).await], ["Ada", "Ada"]);
    assert_eq!(suite.adapter.rows_read(), 1);
    suite.transact(Write::rename(1, "Augusta"), End::Commit).await.unwrap();
    assert_eq!(suite.name(1).await, "Augusta");
}
