//! An outbox follower that PostgreSQL notifies of new rows.

use std::sync::Arc;
use std::time::{Duration, Instant};

use ::sqlx::{PgPool, Postgres};
use tokio::sync::{Mutex, watch};

use super::listener::{self, Notified};
use crate::boxed::BoxFuture;
use crate::outbox::OutboxFollower;

/// The time between two passes while the feed cannot rely on notifications.
const UNNOTIFIED_POLL: Duration = Duration::from_millis(50);

/// The time between two passes while nothing changes. Also the time after which a broken connection is
/// noticed.
const POLL: Duration = Duration::from_secs(1);

/// The time between two passes while there are changes.
const ACTIVE_POLL: Duration = Duration::from_millis(25);

/// How long after a change the feed polls without a notification. Writers rely on it: see `notifier.rs`.
const ACTIVE: Duration = Duration::from_secs(1);

/// Creates an outbox follower that the server notifies as soon as a change is committed.
///
/// A notification makes the feed read the outbox every 25 ms, until there was no change for a second. So
/// writers need to notify only now and then, which matters: in PostgreSQL, transactions that notify commit
/// one after the other.
///
/// It has two connections of its own, outside the pool: one listens, the other one reads. For a moment, a
/// third one checks that notifications arrive. A change that is committed more than half a second after it
/// was made can wait for the regular pass, once a second.
///
/// Without notifications, the feed reads the outbox every 50 ms and says why in
/// [`limitation`](crate::outbox::FollowerStatus::limitation): behind a pooler in transaction mode, on a
/// standby, and where `max_prepared_transactions` is above 0. No change is lost.
///
/// ```
/// # async fn example(pool: sqlx::PgPool, users: hydracache_db::DbCache) -> hydracache_db::Result<()> {
/// let feed = hydracache_db::postgres::change_feed(pool).apply_to(&users).start().await?;
/// // After an update by any process, the next read loads the row again.
/// feed.caught_up().await?;
/// # Ok(())
/// # }
/// ```
pub fn change_feed(pool: PgPool) -> OutboxFollower<Postgres> {
    let notifications = Notifications { pool: pool.clone(), listener: None, last_change: Instant::now() };
    let notifications = Arc::new(Mutex::new(notifications));
    let waker = move |poll, has_changes| -> BoxFuture<'static, _> {
        let notifications = Arc::clone(&notifications);
        Box::pin(async move { notifications.lock().await.wait(poll, has_changes).await })
    };
    OutboxFollower::new(pool).poll_every(POLL).woken_by(Box::new(waker))
}

struct Notifications {
    /// The pool of the program.
    pool: PgPool,
    /// Started by the first wait, which has a runtime.
    listener: Option<watch::Receiver<Notified>>,
    last_change: Instant,
}

impl Notifications {
    /// Waits until the next pass is due. `has_changes` says whether the last one has read any rows.
    /// Returns why the feed polls, if it must.
    async fn wait(&mut self, poll: Duration, has_changes: bool) -> Option<&'static str> {
        let listener = self.listener.get_or_insert_with(|| listener::start(self.pool.clone()));
        if has_changes || listener.has_changed().unwrap_or(false) {
            self.last_change = Instant::now();
        }
        let notified = *listener.borrow_and_update();
        let is_active = self.last_change.elapsed() < ACTIVE;
        let pause = match notified {
            _ if is_active => ACTIVE_POLL,
            Notified::Yes => poll,
            Notified::Unknown | Notified::No(_) => UNNOTIFIED_POLL,
        };
        tokio::select! {
            () = tokio::time::sleep(pause.min(poll)) => {}
            Ok(()) = listener.changed(), if !is_active => self.last_change = Instant::now(),
        }
        if let Notified::No(reason) = notified { Some(reason) } else { None }
    }
}
