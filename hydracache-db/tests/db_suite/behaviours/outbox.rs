//! The invalidations of a transaction are written to the outbox together with its data.

use hydracache_db::DbErrorKind;

use super::transactions::rejected_write;
use crate::harness::database::Kind;
use crate::harness::suite::not_applicable;
use crate::harness::{Adapter, End, Suite, Write};

impl<A: Adapter> Suite<A> {
    /// Runs a tracked transaction of a cache with an outbox.
    async fn transact_with_outbox(&self, write: Write, end: End) -> hydracache_db::Result<()> {
        self.adapter.transact(&self.users.clone().with_outbox(), write, end).await
    }

    /// The number of outbox rows, and whether the first user was renamed.
    async fn outbox_rows_and_renamed_users(&self) -> (i64, i64) {
        let renamed = "select count(*) from users where id = 1 and name = 'Augusta'";
        (self.other_program().outbox("1 = 1").await, self.other_program().number(renamed).await)
    }
}

pub(crate) async fn outbox_rows_exist_exactly_if_the_data_was_committed<A: Adapter>(suite: Suite<A>) {
    let rename = || Write::rename(1, "Augusta").tag("it's \"quoted\" \\ ünd ?");
    for end in [End::Rollback, End::Dropped] {
        suite.transact_with_outbox(rename(), end).await.unwrap();
        assert_eq!(suite.outbox_rows_and_renamed_users().await, (0, 0));
    }
    suite.name(1).await;
    suite.transact_with_outbox(rename(), End::Commit).await.unwrap();
    // The entity, the lists of its collection and the tag, each for queries and for annotated functions. The
    // tag may also be that of a collection.
    assert_eq!(suite.outbox_rows_and_renamed_users().await, (7, 1));
    assert_eq!(suite.name(1).await, "Augusta", "the commit invalidates in this process too");
    let here = "cache = 'default' and kind = 'tag' and origin is not null";
    for name in ["%:user:1", "%list:users", "db:db:it''s \"quoted\"%ünd ?"] {
        assert_eq!(
            suite.other_program().outbox(&format!("{here} and name like '{name}'")).await,
            1,
            "{name}"
        );
    }
    // Many rows in one transaction, and none.
    let many = (0..250).fold(Write::default(), |write, at| write.tag(&format!("tag:{at}")));
    suite.transact_with_outbox(many, End::Commit).await.unwrap();
    suite.transact_with_outbox(Write::default(), End::Commit).await.unwrap();
    assert_eq!(suite.other_program().outbox("1 = 1").await, 507);
    assert_eq!(suite.other_program().number("select count(distinct id) from hydracache_outbox").await, 507);
    // Without an outbox, no rows are written.
    suite.transact(Write::rename(2, "Joan"), End::Commit).await.unwrap();
    assert_eq!(suite.other_program().outbox("1 = 1").await, 507);
}

pub(crate) async fn a_rejected_commit_writes_no_outbox_rows<A: Adapter>(suite: Suite<A>) {
    if !A::KIND.can_reject_a_commit() {
        return not_applicable("MariaDB checks constraints immediately");
    }
    let refused = rejected_write(&suite).await;
    suite.name(1).await;
    let error = suite.transact_with_outbox(refused, End::Commit).await.unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::NotCommitted);
    assert_eq!(suite.outbox_rows_and_renamed_users().await, (0, 0));
    assert!(suite.is_cached(1).await);
}

pub(crate) async fn a_commit_with_a_broken_connection_writes_no_outbox_rows<A: Adapter>(suite: Suite<A>) {
    if !A::KIND.has_server() {
        return not_applicable("SQLite has no server connection");
    }
    suite.name(1).await;
    let cut = End::Cut(suite.other_program().clone());
    // Writing the outbox fails before a commit is sent.
    let error = suite.transact_with_outbox(Write::rename(1, "Augusta"), cut).await.unwrap_err();
    assert_eq!((error.kind(), error.operation()), (DbErrorKind::Outbox, "write_outbox"), "{error:?}");
    assert_eq!(suite.outbox_rows_and_renamed_users().await, (0, 0));
    // In MariaDB a statement may have committed, and the connection can no longer tell.
    assert_eq!(suite.is_cached(1).await, !matches!(A::KIND, Kind::MariaDb), "no commit was sent");
}

pub(crate) async fn without_outbox_tables_nothing_is_committed<A: Adapter>(suite: Suite<A>) {
    suite.name(1).await;
    suite.other_program().run("alter table hydracache_outbox rename to away").await;
    let error = suite.transact_with_outbox(Write::rename(1, "Augusta"), End::Commit).await.unwrap_err();
    assert_eq!((error.kind(), error.operation()), (DbErrorKind::Outbox, "write_outbox"), "{error:?}");
    suite.other_program().run("alter table away rename to hydracache_outbox").await;
    assert_eq!(suite.outbox_rows_and_renamed_users().await, (0, 0));
    assert!(suite.is_cached(1).await);
}
