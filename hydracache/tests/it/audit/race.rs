//! Audited readers race a writer that invalidates as it should. The audit must raise no alarm.

use std::thread;
use std::time::Duration;

use hydracache::audit::Audit;

use super::production::audited;
use super::{Source, outer, report, write_row};

#[test]
fn a_racing_invalidation_is_no_false_alarm() {
    let wanted = std::env::var("HYDRACACHE_AUDITED_HITS").map_or(10_000, |hits| hits.parse().unwrap());
    // On a busy machine, the writer may be paused between its write and its invalidation.
    let ((runtime, _), source) = (audited(Audit::test().grace(Duration::from_secs(60))), Source::default());
    let work = |writes: bool| {
        while report().checked < wanted {
            (0..10).for_each(|_| _ = outer(&source, 1));
            if writes {
                write_row(&source, 1);
            }
        }
    };
    thread::scope(|scope| {
        for writes in [true, false, false] {
            let runtime = &runtime;
            scope.spawn(move || runtime.sync_scope(|| work(writes)));
        }
    });
    let report = runtime.sync_scope(report);
    println!("{} reads, {} stale", report.checked, report.outdated);
    assert_eq!(report.outdated, 0);
}
