//! A race between a writer and many readers.

use crate::harness::race::{commits, race};
use crate::harness::{Adapter, Suite};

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
