//! The handle of a running follower, and its status.

use std::sync::{Arc, Mutex, PoisonError};

use hydracache_runtime::db_support::{ProblemKind, problems_of, report};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::error::{Context, DbError, DbErrorKind, Result};
use crate::outbox::targets::Targets;

/// What a follower has done since it was started.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct FollowerStatus {
    /// The number of passes over the outbox, including failed ones.
    pub passes: u64,
    /// The number of rows that were applied.
    pub applied: u64,
    /// The number of rows that this version does not know, or that concern no cache of the follower. After a
    /// row of an unknown kind, everything is invalidated.
    pub unknown: u64,
    /// How often everything was invalidated because rows were deleted before they were read.
    pub trimmed: u64,
    /// The number of failed passes.
    pub failures: u64,
    /// How often everything was invalidated because the outbox could not be read for too long, or had too
    /// many new rows.
    pub lagged: u64,
    /// How often everything was invalidated because the database had moved to another server or into an
    /// earlier state, as after a failover or a restore.
    pub server_changes: u64,
    /// How often everything was invalidated because a table with triggers was replaced or rewritten, or its
    /// partitions or triggers have changed, or one of its columns was replaced.
    pub schema_changes: u64,
    /// The most recent error.
    pub last_error: Option<DbError>,
    /// Whether the last pass succeeded.
    pub connected: bool,
    /// What needs attention in PostgreSQL, and the fix: a table lacks its triggers, any role may use their
    /// function, or a change feed polls instead of waiting for notifications. Only the first loses changes.
    pub limitation: Option<&'static str>,
}

/// The state that the follower's task shares with its handle.
#[derive(Debug, Default)]
pub(super) struct Shared {
    status: Mutex<FollowerStatus>,
    /// The number of completed passes.
    passes: watch::Sender<u64>,
}

impl Shared {
    pub(super) fn update<R>(&self, update: impl FnOnce(&mut FollowerStatus) -> R) -> R {
        update(&mut self.status.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Counts a pass and returns its number.
    pub(super) fn end_pass(&self) -> u64 {
        let pass = self.update(|status| {
            status.passes += 1;
            status.passes
        });
        self.passes.send_replace(pass);
        pass
    }
}

/// The handle of a running [`OutboxFollower`](crate::outbox::OutboxFollower). Dropping it stops the follower,
/// which is reported as a problem.
///
/// Without the follower, the caches learn nothing of other processes. So everything in their memory is
/// invalidated when it stops. What is cached or read from a second tier later may be stale.
#[derive(Debug)]
#[must_use = "a follower stops when its handle is dropped"]
pub struct FollowerHandle {
    shared: Arc<Shared>,
    /// The number of the last pass that a caller waits for.
    requests: watch::Sender<u64>,
    task: JoinHandle<()>,
    targets: Targets,
    /// Whether [`stop`](Self::stop) was called. Only then is the drop no problem.
    is_stopping: bool,
}

// A handle contains caches, which have neither trait. It only invalidates them, which is right after a panic
// too.
impl std::panic::UnwindSafe for FollowerHandle {}
impl std::panic::RefUnwindSafe for FollowerHandle {}

impl FollowerHandle {
    pub(super) fn new(
        shared: Arc<Shared>,
        requests: watch::Sender<u64>,
        task: JoinHandle<()>,
        targets: Targets,
    ) -> Self {
        Self { shared, requests, task, targets, is_stopping: false }
    }

    /// What the follower has done so far.
    pub fn status(&self) -> FollowerStatus {
        self.shared.update(|status| status.clone())
    }

    /// Waits until all transactions that were committed before this call are applied. Useful in tests.
    ///
    /// # Errors
    ///
    /// The error of the last pass, if the outbox cannot be read. The call can be repeated.
    ///
    /// # Cancel safety
    ///
    /// Dropping the future only stops the waiting.
    pub async fn caught_up(&self) -> Result<()> {
        let mut passes = self.shared.passes.subscribe();
        // The current pass may have started before the commit. The pass after it has not, so this waits for
        // two.
        let enough = *passes.borrow_and_update() + 2;
        // The request makes the follower run its passes now. A caller that waits for a later pass keeps its
        // request.
        self.requests.send_modify(|requested| *requested = (*requested).max(enough));
        let has_stopped = passes.wait_for(|passes| *passes >= enough).await.is_err();
        if has_stopped {
            let message = "the follower has stopped";
            return Err(DbError::new(DbErrorKind::Outbox, Context::of("follow"), message));
        }
        self.shared.update(|status| match &status.last_error {
            // The error stays in the status after a later pass has succeeded.
            Some(error) if !status.connected => Err(error.clone()),
            _ => Ok(()),
        })
    }

    /// Stops the follower and waits until its task has exited.
    pub async fn stop(mut self) {
        self.is_stopping = true;
        self.task.abort();
        // The error only says that the task was aborted.
        let _ = (&mut self.task).await;
    }
}

impl Drop for FollowerHandle {
    fn drop(&mut self) {
        self.task.abort();
        // No invalidation of another process arrives from now on, so the values in memory could become old.
        self.targets.distrust_memory();
        if self.is_stopping {
            return;
        }
        for cache in self.targets.caches() {
            report!(
                field: cache = cache.name(),
                problems_of(cache),
                ProblemKind::DroppedFollower,
                "",
                "the handle of an outbox follower was dropped"
            );
        }
    }
}
