//! The second invalidation, after a commit completes, and the one after a change of the schema.

use std::sync::Arc;
use std::time::Duration;

use ::sqlx::SqliteConnection;
use ::sqlx::error::DatabaseError;
use hydracache_runtime::db_support::masked;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use super::changes::{Changes, WatchedTable, invalidate};

/// The pause before trying to lock the database again. SQLite itself has already waited for its busy timeout.
const RETRY: Duration = Duration::from_millis(20);

/// The number of commits that are handled at once.
const BATCH: usize = 1000;

/// The longest time between two looks at the schema. No hook reports its changes.
const CHECK_SCHEMA: Duration = Duration::from_millis(100);

pub(super) enum Work {
    Commit(Changes),
    /// Answered when all earlier work is done.
    CatchUp(oneshot::Sender<()>),
}

/// Invalidates the changes of each commit again as soon as the commit completes.
pub(super) async fn invalidate_again(
    mut connection: SqliteConnection,
    tables: Arc<[WatchedTable]>,
    mut work: mpsc::UnboundedReceiver<Work>,
    mut schema: Option<i64>,
) {
    let mut batch = Vec::new();
    while timeout(CHECK_SCHEMA, work.recv_many(&mut batch, BATCH)).await != Ok(0) {
        if batch.iter().any(|work| matches!(work, Work::Commit(_)))
            && let Err(error) = wait_for_writer(&mut connection).await
        {
            tracing::warn!(error = %masked(&error), "cannot tell when a SQLite commit has ended; everything that follows the feed is invalidated");
            invalidate(&tables, &Changes::new());
        }
        let mut waiting = Vec::new();
        for work in batch.drain(..) {
            match work {
                Work::Commit(changes) => invalidate(&tables, &changes),
                Work::CatchUp(done) => waiting.push(done),
            }
        }
        if schema_version(&mut connection).await.is_some_and(|now| schema.replace(now) != Some(now)) {
            invalidate(&tables, &Changes::new());
        }
        for done in waiting {
            let _ = done.send(());
        }
    }
}

/// `None` if it cannot be read now.
pub(super) async fn schema_version(connection: &mut SqliteConnection) -> Option<i64> {
    ::sqlx::query_scalar("pragma schema_version").fetch_one(connection).await.ok()
}

/// Waits until the current writer has committed. It holds the write lock until then, so this takes the lock
/// once.
async fn wait_for_writer(connection: &mut SqliteConnection) -> ::sqlx::Result<()> {
    loop {
        match ::sqlx::raw_sql("begin immediate; rollback").execute(&mut *connection).await {
            Ok(_) => return Ok(()),
            Err(::sqlx::Error::Database(error)) if is_locked(&*error) => tokio::time::sleep(RETRY).await,
            Err(error) => return Err(error),
        }
    }
}

/// Whether the error is `SQLITE_BUSY` (5) or `SQLITE_LOCKED` (6), including their extended codes.
fn is_locked(error: &dyn DatabaseError) -> bool {
    let code = error.code().and_then(|code| code.parse::<u32>().ok());
    code.is_some_and(|code| matches!(code & 0xff, 5 | 6))
}
