//! The hooks on the connections.

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use ::sqlx::SqliteConnection;
use hydracache_runtime::db_support::{ProblemKind, problems_of, report};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;

use super::after_commit::Work;
use super::changes::{WatchedTable, invalidate};
use super::reported::{Reported, add_triggers};
use crate::error::{Context, DbError, DbErrorKind, Result};

/// Invalidates the rows that connections of this process change.
///
/// Cloning is cheap and returns a handle to the same feed. When the last handle is dropped, the feed no
/// longer invalidates after commits complete.
#[derive(Clone)]
pub struct SqliteFeed {
    shared: Arc<Shared>,
    #[allow(dead_code, reason = "dropping it stops the task")]
    task: Arc<AbortOnDrop>,
}

struct Shared {
    tables: Arc<[WatchedTable]>,
    work: mpsc::UnboundedSender<Work>,
}

impl Shared {
    /// Invalidates what a transaction has changed, from its commit hook.
    ///
    /// Other connections cannot see the commit yet, so they may load the old rows again. The task therefore
    /// invalidates a second time, after the commit has completed.
    fn committed(&self, reported: Reported) {
        if reported.lacks_former_ids() {
            for table in &*self.tables {
                report!(
                    problems_of(table.db.cache()),
                    ProblemKind::AttachedEarly,
                    "",
                    "it was attached before a watched table was created"
                );
            }
        }
        if let Some(changes) = reported.into_changes() {
            invalidate(&self.tables, &changes);
            // Fails only when the task has stopped, which no longer invalidates again.
            let _ = self.work.send(Work::Commit(changes));
        }
    }
}

struct AbortOnDrop(JoinHandle<()>);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl fmt::Debug for SqliteFeed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SqliteFeed").field("tables", &self.shared.tables).finish_non_exhaustive()
    }
}

impl SqliteFeed {
    pub(super) fn new(
        tables: Arc<[WatchedTable]>,
        work: mpsc::UnboundedSender<Work>,
        task: JoinHandle<()>,
    ) -> Self {
        let shared = Arc::new(Shared { tables, work });
        Self { shared, task: Arc::new(AbortOnDrop(task)) }
    }

    /// Attaches the update, commit and rollback hooks to a connection, and replaces those that it has.
    ///
    /// Call it for each connection of a pool, in `SqlitePoolOptions::after_connect`. Run migrations before
    /// that: see [what SQLite does not report](super#what-sqlite-does-not-report).
    ///
    /// # Errors
    ///
    /// The errors of sqlx.
    pub async fn attach(&self, connection: &mut SqliteConnection) -> ::sqlx::Result<()> {
        add_triggers(&self.shared.tables, connection).await;
        let mut handle = connection.lock_handle().await?;
        // The three hooks share what the open transaction of this connection has changed.
        let reported = Arc::new(Mutex::new(Reported::default()));

        let shared = Arc::clone(&self.shared);
        let current = Arc::clone(&reported);
        handle.set_update_hook(move |update| {
            current.lock().unwrap_or_else(PoisonError::into_inner).add(&shared.tables, &update);
        });

        let shared = Arc::clone(&self.shared);
        let current = Arc::clone(&reported);
        handle.set_commit_hook(move || {
            shared.committed(std::mem::take(&mut *current.lock().unwrap_or_else(PoisonError::into_inner)));
            // `false` would turn the commit into a rollback.
            true
        });

        handle.set_rollback_hook(move || {
            *reported.lock().unwrap_or_else(PoisonError::into_inner) = Reported::default();
        });
        Ok(())
    }

    /// Waits until everything that was committed before this call is invalidated for good. Useful in tests.
    ///
    /// # Errors
    ///
    /// [`Connection`](DbErrorKind::Connection) if the task of the feed has stopped.
    ///
    /// # Cancel safety
    ///
    /// Dropping the future only stops the waiting.
    pub async fn caught_up(&self) -> Result<()> {
        let (done, finished) = oneshot::channel();
        // If the task has stopped, `done` is dropped with the message, and the wait below fails.
        let _ = self.shared.work.send(Work::CatchUp(done));
        finished.await.map_err(|_| {
            DbError::new(DbErrorKind::Connection, Context::of("watch"), "the task of the feed has stopped")
        })
    }
}
