//! Concurrent readers of one row share a query, and a cancelled reader does not affect the others.

use std::time::Duration;

use hydracache_db::{DbErrorKind, Result};
use tokio::task::JoinHandle;

use crate::harness::suite::not_applicable;
use crate::harness::user::{User, by_id};
use crate::harness::{Adapter, Suite, until, within};

impl<A: Adapter> Suite<A> {
    /// Starts a task that reads the first user, with a load that outlives it.
    fn reader(&self, adapter: &A) -> JoinHandle<Result<User>> {
        let (adapter, read) = (adapter.clone(), self.query(1).adopt());
        tokio::spawn(async move { adapter.one(read, &by_id(1)).await })
    }

    /// Waits until one reader loads and `readers` others wait for it.
    async fn wait_for_load(&self, readers: u64) {
        until("the readers wait", async || {
            let stats = self.users.cache().stats();
            (stats.misses, stats.joins) == (1, readers)
        })
        .await;
    }
}

pub(crate) async fn a_hundred_concurrent_readers_run_one_query<A: Adapter>(suite: Suite<A>) {
    let narrow = suite.with_one_connection(None).await;
    let held = narrow.take_connection().await;
    let readers: Vec<_> = (0..100).map(|_| suite.reader(&narrow)).collect();
    suite.wait_for_load(99).await;
    drop(held);
    for reader in readers {
        assert_eq!(within("a reader", reader).await.unwrap().unwrap().name, "Ada");
    }
    assert_eq!(narrow.rows_read(), 1);
}

pub(crate) async fn a_cancelled_caller_does_not_fail_the_others<A: Adapter>(suite: Suite<A>) {
    let narrow = suite.with_one_connection(None).await;
    let held = narrow.take_connection().await;
    let first = suite.reader(&narrow);
    suite.wait_for_load(0).await;
    let others: Vec<_> = (0..3).map(|_| suite.reader(&narrow)).collect();
    suite.wait_for_load(3).await;
    first.abort();
    assert!(first.await.unwrap_err().is_cancelled());
    drop(held);
    for other in others {
        assert_eq!(within("a reader", other).await.unwrap().unwrap().name, "Ada");
    }
    // On a busy machine the load may take so long that a waiting reader starts another one.
    let hedges = suite.users.cache().stats().hedges;
    assert!(narrow.rows_read() <= 1 + hedges, "the load of the cancelled reader was used");
}

pub(crate) async fn a_running_query_continues_when_its_only_caller_is_cancelled<A: Adapter>(suite: Suite<A>) {
    if !A::KIND.has_server() {
        return not_applicable("nothing makes a query of SQLite wait");
    }
    let locked = suite.other_program().lock_users().await;
    let reader = suite.reader(&suite.adapter);
    locked.wait_for_query().await;
    reader.abort();
    assert!(reader.await.unwrap_err().is_cancelled());
    locked.unlock().await;
    until("what was loaded is cached", async || suite.is_cached(1).await).await;
    assert_eq!((suite.name(1).await.as_str(), suite.adapter.rows_read()), ("Ada", 1));
}

pub(crate) async fn a_load_without_a_connection_ends_with_its_last_caller<A: Adapter>(suite: Suite<A>) {
    if !A::LEAVES_THE_QUEUE {
        return not_applicable("a blocking closure cannot be stopped while it waits for a connection");
    }
    let narrow = suite.with_one_connection(None).await;
    let held = narrow.take_connection().await;
    let readers = [suite.reader(&narrow), suite.reader(&narrow)];
    suite.wait_for_load(1).await;
    for reader in readers {
        reader.abort();
        assert!(reader.await.unwrap_err().is_cancelled());
    }
    until("the load has ended", async || suite.users.cache().stats().cancelled == 1).await;
    drop(held);
    // Connections are given out in the order of the requests, so an abandoned load would run first.
    assert_eq!(narrow.one(suite.query(2), &by_id(2)).await.unwrap().name, "Grace");
    assert_eq!(narrow.rows_read(), 1);
}

pub(crate) async fn all_waiting_callers_get_the_error<A: Adapter>(suite: Suite<A>) {
    let narrow = suite.with_one_connection(Some(Duration::from_secs(2))).await;
    let held = narrow.take_connection().await;
    let readers: Vec<_> = (0..4).map(|_| suite.reader(&narrow)).collect();
    suite.wait_for_load(3).await;
    for reader in readers {
        let error = within("a reader", reader).await.unwrap().unwrap_err();
        assert_eq!((error.kind(), error.key()), (DbErrorKind::PoolExhausted, Some("db:user:1")));
    }
    let stats = suite.users.cache().stats();
    assert_eq!((stats.loads, stats.load_failures), (1, 1), "there was one attempt for all readers");
    drop(held);
    assert_eq!(suite.name(1).await, "Ada");
}

pub(crate) async fn a_caller_with_a_connection_never_waits_for_a_load<A: Adapter>(suite: Suite<A>) {
    if !A::READS_ON_CONNECTIONS {
        return not_applicable("the adapter has no reads on connections");
    }
    let narrow = suite.with_one_connection(None).await;
    let mut held = narrow.take_connection().await;
    // This load needs the connection that the caller below holds.
    let reader = suite.reader(&narrow);
    suite.wait_for_load(0).await;
    let sql = by_id(1);
    let read = narrow.on_connection(&mut held, suite.query(1), &sql);
    let found = within("a read on a connection", read).await.unwrap();
    assert_eq!(found.map(|user| user.name).as_deref(), Some("Ada"));
    assert_eq!(suite.users.cache().stats().joins, 0, "the read did not wait for the other load");
    drop(held);
    assert_eq!(within("a reader", reader).await.unwrap().unwrap().name, "Ada");
}
