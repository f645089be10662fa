//! Races of writers and readers.

use std::sync::{Arc, Mutex};

use crate::harness::race::{commits, race};
use crate::harness::{Adapter, Suite, Write};

pub(crate) async fn no_read_is_older_than_an_acknowledged_commit<A: Adapter>(suite: Suite<A>) {
    let report = race(suite, commits()).await;
    println!(
        "{} reads, {} stale on {:?}: {report:?}",
        report.reads,
        report.stale + report.uncommitted,
        A::KIND
    );
    assert_eq!((report.stale, report.uncommitted), (0, 0), "{report:?}");
    assert!(report.is_meaningful(), "{report:?}");
}

/// `COMMIT` releases a lock before its answer arrives. If the next holder of the lock then gets the old row
/// from the cache, two of them compute their update from the same version, and one update is lost.
pub(crate) async fn each_holder_of_a_lock_reads_the_update_of_the_one_before<A: Adapter>(suite: Suite<A>) {
    const WRITERS: i64 = 3;
    const UPDATES: i64 = 30;
    let (suite, seen) = (Arc::new(suite), Arc::new(Mutex::new(Vec::new())));
    let first = suite.user(1).await.unwrap().version;
    let mut writers = tokio::task::JoinSet::new();
    for _ in 0..WRITERS {
        let (suite, seen) = (Arc::clone(&suite), Arc::clone(&seen));
        writers.spawn(async move {
            for _ in 0..UPDATES {
                let (reader, seen) = (Arc::clone(&suite), Arc::clone(&seen));
                let read = Box::pin(async move {
                    let version = reader.user(1).await.unwrap().version;
                    seen.lock().unwrap().push(version);
                });
                let locking =
                    Write::default().sql("update users set version = version + 1 where id = 1").user(1);
                suite.adapter.transact_around(&suite.users, locking, read).await.unwrap();
            }
        });
    }
    writers.join_all().await;
    assert_eq!(*seen.lock().unwrap(), (first..first + WRITERS * UPDATES).collect::<Vec<_>>());
}
