//! The task of a running follower.

use std::sync::Arc;
use std::time::{Duration, Instant};

use ::sqlx::Pool;
use tokio::sync::watch;

use super::OutboxFollower;
use super::handle::Shared;
use crate::error::{Context, DbError, DbErrorKind, Result};
use crate::outbox::own_pool::reader_pool;
use crate::outbox::reader::{Found, Reader, Row, Skipped};
use crate::outbox::targets::Applied;
use crate::outbox::{OutboxDatabase, OutboxKind};

/// The lower limit for timeouts and pauses that are derived from a very short maximum lag.
const MIN_LIMIT: Duration = Duration::from_millis(100);

pub(super) struct FollowerTask<DB: OutboxDatabase> {
    pub(super) follower: OutboxFollower<DB>,
    /// The connection of the follower.
    pub(super) own_pool: Pool<DB>,
    pub(super) reader: Reader,
    pub(super) shared: Arc<Shared>,
    /// The number of the last pass that a caller waits for.
    pub(super) requested: watch::Receiver<u64>,
}

impl<DB: OutboxDatabase> FollowerTask<DB> {
    pub(super) async fn run(mut self) {
        let mut last_success = Instant::now();
        loop {
            let started = Instant::now();
            let has_changes = match self.pass().await {
                Ok(has_changes) => {
                    last_success = started;
                    self.shared.update(|status| status.connected = true);
                    has_changes
                }
                Err(error) => {
                    self.handle_failure(error, last_success.elapsed());
                    false
                }
            };
            let pass = self.shared.end_pass();
            if !self.wait_for_next(pass, has_changes).await {
                return;
            }
        }
    }

    /// Applies all new rows. Returns whether there were any.
    async fn pass(&mut self) -> Result<bool> {
        if self.follower.pool.is_closed() {
            self.own_pool.close().await;
        }
        let (limit, mut has_changes) = (self.lag_limit(), false);
        loop {
            match self.reader.next(&self.own_pool, limit).await? {
                Found::Rows(rows) => {
                    has_changes = true;
                    for row in &rows {
                        self.apply(row);
                    }
                }
                Found::End => return Ok(has_changes),
                Found::Skipped(skipped) => {
                    self.handle_skipped(skipped);
                    return Ok(true);
                }
            }
        }
    }

    /// The time after which a pass has failed.
    fn lag_limit(&self) -> Duration {
        self.follower.max_lag.max(MIN_LIMIT)
    }

    /// Waits until the next pass is due or requested. Returns `false` if the handle is gone.
    async fn wait_for_next(&mut self, pass: u64, has_changes: bool) -> bool {
        if *self.requested.borrow_and_update() > pass {
            return true;
        }
        let poll = self.follower.poll.min(self.lag_limit());
        let due = match &mut self.follower.waker {
            None => Box::pin(async move {
                tokio::time::sleep(poll).await;
                None
            }),
            Some(waker) => waker(poll, has_changes),
        };
        tokio::select! {
            limitation = due => {
                self.record_limitation(limitation);
                true
            }
            requested = self.requested.changed() => requested.is_ok(),
        }
    }

    fn record_limitation(&self, now: Option<&'static str>) {
        let before = self.shared.update(|status| std::mem::replace(&mut status.limitation, now));
        if let Some(limitation) = now.filter(|_| now != before) {
            tracing::warn!("{limitation}");
        }
    }

    fn handle_skipped(&self, skipped: Skipped) {
        self.follower.targets.invalidate_all();
        let (kind, message) = match skipped {
            Skipped::Trimmed => (
                DbErrorKind::OutboxTrimmed,
                "outbox rows were deleted before this process read them; keep rows for a longer time",
            ),
            Skipped::OtherServer => (
                DbErrorKind::ServerChanged,
                "the database is on another server or in an earlier state, so the latest commits may be lost",
            ),
            Skipped::TooMany => {
                (DbErrorKind::Outbox, "there were too many outbox rows to read them within the maximum lag")
            }
        };
        let error =
            DbError::new(kind, Context::of("follow"), format!("{message}; all caches were invalidated"));
        tracing::warn!(%error, "a follower has skipped outbox rows");
        self.shared.update(|status| {
            match skipped {
                Skipped::Trimmed => status.trimmed += 1,
                Skipped::OtherServer => status.server_changes += 1,
                Skipped::TooMany => status.lagged += 1,
            }
            status.last_error = Some(error);
        });
    }

    fn handle_failure(&mut self, error: DbError, since_success: Duration) {
        tracing::warn!(%error, "cannot read the outbox; trying again");
        let lagged = since_success >= self.follower.max_lag;
        if lagged {
            self.follower.targets.invalidate_all();
        }
        self.shared.update(|status| {
            status.failures += 1;
            status.lagged += u64::from(lagged);
            status.connected = false;
            status.last_error = Some(error);
        });
        // The connection may hang, for example on a server that has failed.
        let broken = std::mem::replace(&mut self.own_pool, reader_pool(&self.follower.pool));
        tokio::spawn(async move { broken.close().await });
        self.reader.reconnected();
    }

    fn apply(&self, row: &Row) {
        match &row.record {
            Ok(record) if record.kind == OutboxKind::Message => {}
            Ok(record) => {
                let applied = self.follower.targets.apply(record, self.follower.own_rows_too);
                self.shared.update(|status| {
                    status.applied += u64::from(applied == Applied::Now);
                    status.unknown += u64::from(applied == Applied::ToNothing);
                });
            }
            Err(kind) => self.handle_unknown(row.id, kind),
        }
    }

    /// A later version may have written the row, and it may concern anything.
    fn handle_unknown(&self, id: i64, kind: &str) {
        self.follower.targets.invalidate_all();
        let message = format!(
            "outbox row {id} has the unknown kind `{kind}`; all caches of the follower were invalidated"
        );
        let error = DbError::new(DbErrorKind::UnknownOutboxRow, Context::of("follow"), message);
        tracing::warn!(%error, "the outbox contains a row that this version does not understand");
        self.shared.update(|status| {
            status.unknown += 1;
            status.last_error = Some(error);
        });
    }
}
