//! Only a commit invalidates.

use hydracache_db::DbErrorKind;

use crate::harness::database::Kind;
use crate::harness::suite::not_applicable;
use crate::harness::user::by_id;
use crate::harness::{Adapter, End, ReadInTransaction, Suite, Write};

/// Adds a constraint that the database checks at the commit, and returns a write that violates it.
pub(crate) async fn rejected_write<A: Adapter>(suite: &Suite<A>) -> Write {
    let table = "create table posts (author bigint references users (id) deferrable initially deferred)";
    suite.other_program().run(table).await;
    Write::rename(1, "Augusta").sql("insert into posts values (1000)").tag("reports")
}

pub(crate) async fn only_the_commit_invalidates<A: Adapter>(suite: Suite<A>) {
    assert_eq!((suite.name(1).await, suite.name(2).await), ("Ada".to_owned(), "Grace".to_owned()));
    assert_eq!(suite.names().await.len(), 3);
    let rows = suite.adapter.rows_read();
    if A::READS_IN_TRANSACTIONS {
        let (reader, of, users) = (suite.adapter.clone(), suite.query(1), suite.users.clone());
        // A concurrent read hits the cache while the transaction is open, unless any statement may commit.
        let hits = !matches!(A::KIND, Kind::MariaDb);
        let meanwhile = async move {
            assert_eq!(reader.one(of, &by_id(1)).await.unwrap().name, "Ada");
            assert_eq!(users.cache().contains_key("db:user:1").await, hits);
        };
        let inside = ReadInTransaction::of(2).meanwhile(meanwhile);
        suite
            .adapter
            .read_in_transaction(&suite.users, inside.after(Write::rename(1, "Augusta")))
            .await
            .unwrap();
        assert_eq!(suite.adapter.rows_read(), rows + if hits { 1 } else { 2 });
    } else {
        suite.transact(Write::rename(1, "Augusta"), End::Commit).await.unwrap();
    }
    assert_eq!((suite.name(1).await, suite.name(2).await), ("Augusta".to_owned(), "Grace".to_owned()));
    assert_eq!(suite.names().await, ["Augusta", "Grace", "Edith"]);
}

#[hydracache::cached(tags = ["reports"])]
fn report() -> u32 {
    1
}

pub(crate) async fn a_tag_of_a_transaction_reaches_annotated_functions<A: Adapter>(suite: Suite<A>) {
    let functions = hydracache::Runtime::builder().cache(suite.users.cache().clone()).build().unwrap();
    functions.sync_scope(report);
    for (end, expected) in [(End::Rollback, Some(1)), (End::Commit, None)] {
        suite.transact(Write::default().tag("reports"), end).await.unwrap();
        assert_eq!(functions.sync_scope(report::peek), expected);
    }
}

/// Checks that a transaction which ends without a commit changes neither the database nor the cache.
async fn assert_changes_nothing<A: Adapter>(suite: &Suite<A>, end: End) {
    suite.name(1).await;
    suite.names().await;
    let rows = suite.adapter.rows_read();
    // Nobody can ask MariaDB whether a statement has committed a transaction that is dropped.
    let is_certain = !matches!((A::KIND, &end), (Kind::MariaDb, End::Dropped));
    suite.transact(Write::rename(1, "Augusta"), end).await.unwrap();
    assert_eq!(suite.name(1).await, "Ada");
    assert_eq!(suite.names().await, ["Ada", "Grace", "Edith"]);
    assert!(suite.adapter.rows_read() == rows || !is_certain, "all reads were hits");
    suite.users.clear().await.unwrap();
    assert_eq!(suite.name(1).await, "Ada");
}

pub(crate) async fn a_rollback_invalidates_nothing<A: Adapter>(suite: Suite<A>) {
    assert_changes_nothing(&suite, End::Rollback).await;
}

pub(crate) async fn a_dropped_transaction_invalidates_nothing<A: Adapter>(suite: Suite<A>) {
    assert_changes_nothing(&suite, End::Dropped).await;
}

pub(crate) async fn changes_that_a_rollback_leaves_are_invalidated<A: Adapter>(suite: Suite<A>) {
    if !matches!(A::KIND, Kind::MariaDb) {
        return not_applicable("a rollback undoes everything");
    }
    let check = async |name: &str, statement: &str, end: End| {
        suite.name(1).await;
        suite.transact(Write::rename(1, name).sql(statement), end).await.unwrap();
        assert_eq!(suite.name(1).await, name);
    };
    check("Augusta", "alter table users comment 'rolled back'", End::Rollback).await;
    check("Byron", "alter table users comment 'dropped'", End::Dropped).await;
    suite.other_program().run("alter table users engine = MyISAM").await;
    check("Lovelace", "do 1", End::Rollback).await;
}

pub(crate) async fn a_commit_with_a_broken_connection_invalidates<A: Adapter>(suite: Suite<A>) {
    if !A::KIND.has_server() {
        return not_applicable("SQLite has no server connection");
    }
    suite.name(1).await;
    suite.names().await;
    let cut = End::Cut(suite.other_program().clone());
    let error = suite.transact(Write::rename(1, "Augusta"), cut).await.unwrap_err();
    assert_eq!((error.kind(), error.operation()), (DbErrorKind::CommitUnknown, "commit"), "{error:?}");
    // This commit has failed. The cache must still notice the next change.
    suite.other_program().rename(1, "Byron").await;
    assert_eq!(suite.name(1).await, "Byron");
    assert_eq!(suite.names().await, ["Byron", "Grace", "Edith"]);
}

pub(crate) async fn a_rejected_commit_invalidates_nothing<A: Adapter>(suite: Suite<A>) {
    if !A::KIND.can_reject_a_commit() {
        return not_applicable("MariaDB checks constraints immediately");
    }
    let refused = rejected_write(&suite).await;
    suite.name(1).await;
    suite.names().await;
    let rows = suite.adapter.rows_read();
    let error = suite.transact(refused, End::Commit).await.unwrap_err();
    assert_eq!((error.kind(), error.operation()), (DbErrorKind::NotCommitted, "commit"), "{error:?}");
    assert_eq!(suite.name(1).await, "Ada");
    assert_eq!(suite.names().await, ["Ada", "Grace", "Edith"]);
    assert_eq!(suite.adapter.rows_read(), rows, "all reads were hits");
    // Connection and row stay usable.
    suite.transact(Write::rename(1, "Byron"), End::Commit).await.unwrap();
    assert_eq!(suite.name(1).await, "Byron");
}
