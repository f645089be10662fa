//! The handle of a running follower, and its status.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::error::{Context, DbError, DbErrorKind, Result};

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
    /// function, or a change feed polls instead of waiting for notifications. Only the first costs loads.
    pub limitation: Option<&'static str>,
}

/// The state that the follower's task shares with its handle.
#[derive(Debug, Default)]
pub(super) struct Shared {
    status: Mutex<FollowerStatus>,
    /// The number of completed passes.
    passes: watch::Sender<u64>,
    /// The number of the last pass that a caller waits for.
    pub(super) requests: watch::Sender<u64>,
    /// Whether [`FollowerHandle::stop`] was called.
    is_stopped: AtomicBool,
}

impl Shared {
    pub(super) fn is_stopped(&self) -> bool {
        self.is_stopped.load(Ordering::Acquire)
    }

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

/// The handle of a running [`OutboxFollower`](crate::outbox::OutboxFollower).
///
/// The follower runs until [`stop`](Self::stop), even if the handle is dropped. If its tokio runtime ends
/// before that, its caches load every value until another follower starts with the same address and role.
#[derive(Debug)]
pub struct FollowerHandle {
    shared: Arc<Shared>,
    task: JoinHandle<()>,
}

// A panic of a caller cannot leave the task half changed.
impl std::panic::UnwindSafe for FollowerHandle {}
impl std::panic::RefUnwindSafe for FollowerHandle {}

impl FollowerHandle {
    pub(super) fn new(shared: Arc<Shared>, task: JoinHandle<()>) -> Self {
        Self { shared, task }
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
        self.shared.requests.send_modify(|requested| *requested = (*requested).max(enough));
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
    ///
    /// The caches then learn nothing of other processes. So everything in their memory is invalidated. What
    /// is cached or read from a second tier later may be stale.
    pub async fn stop(self) {
        self.shared.is_stopped.store(true, Ordering::Release);
        self.task.abort();
        // The error only says that the task was aborted.
        let _ = self.task.await;
    }
}
