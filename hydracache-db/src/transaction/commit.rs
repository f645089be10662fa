//! Applies the invalidations of a commit once its outcome is known, or when it can no longer be known.

use hydracache_runtime::{CommitList, WriteReceipt, db_support};

use crate::error::{DbError, DbErrorKind, Result};
use crate::fault_injection::{PlantedBug, planted};
use crate::outbox::record_unknown_commit;

/// The invalidations of a commit that has been sent.
///
/// They are applied after the database has acknowledged the commit: applied earlier, a concurrent read could
/// cache the old row again. They are also applied if the outcome is unknown, and if this value is dropped
/// before there is one, because the commit may succeed. It may even succeed later than that, so its rows are
/// not cached for a while.
pub(crate) struct PendingCommit {
    list: Option<CommitList>,
    /// An earlier statement may have committed.
    may_be_committed: bool,
}

impl PendingCommit {
    pub(super) fn new(list: CommitList, may_be_committed: bool) -> Self {
        if planted(PlantedBug::CommitInvalidatesFirst) {
            list.commit().fire();
        }
        list.begin_commit();
        Self { list: Some(list), may_be_committed }
    }

    /// Invalidates, unless the commit has certainly failed.
    pub(crate) fn finish(mut self, outcome: Result<()>) -> Result<WriteReceipt> {
        let list = self.list.take().unwrap_or_default();
        match outcome {
            Ok(()) => Ok(list.commit()),
            Err(error) => {
                if may_have_succeeded(&error) {
                    apply_unconfirmed(&list);
                } else if self.may_be_committed && error.kind() != DbErrorKind::CommitUnknown {
                    list.commit().fire();
                } else {
                    list.roll_back();
                }
                Err(error)
            }
        }
    }
}

impl Drop for PendingCommit {
    fn drop(&mut self) {
        if let Some(list) = self.list.take() {
            apply_unconfirmed(&list);
        }
    }
}

fn may_have_succeeded(error: &DbError) -> bool {
    error.kind() == DbErrorKind::CommitUnknown && !planted(PlantedBug::UnknownIsNotCommitted)
}

fn apply_unconfirmed(list: &CommitList) {
    record_unknown_commit();
    list.commit_in_doubt().fire();
}

/// Waits until other processes have received the invalidations of a commit. An error is only logged, because
/// the data is committed in any case.
#[cfg_attr(
    not(any(feature = "sqlx", feature = "sea-orm", feature = "diesel-async")),
    allow(dead_code, reason = "only async transactions wait")
)]
pub(crate) async fn wait_for_other_processes(invalidated: WriteReceipt) {
    db_support::log_failed_commit(invalidated.await);
    db_support::after_commit().await;
}

/// Waits for the other processes after a commit, on a thread that may block.
#[cfg(feature = "diesel")]
pub(crate) fn block_for_other_processes(invalidated: WriteReceipt) {
    db_support::log_failed_commit(invalidated.wait_blocking());
    db_support::after_commit_blocking();
}
