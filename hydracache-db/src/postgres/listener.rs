//! The connection of a change feed that listens for notifications, and finds out whether they arrive.

use std::time::Duration;

use ::sqlx::postgres::PgListener;
use ::sqlx::{AssertSqlSafe, PgPool, Row as _};
use hydracache_runtime::Marker;
use hydracache_runtime::db_support::masked;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::outbox::own_pool;

/// The channel on which the server reports new outbox rows. The notification has no content, so it cannot
/// exceed the size limit: the rows are read from the table.
const CHANNEL: &str = "hydracache_outbox";

/// The channel on which a feed notifies itself.
const TRIAL_CHANNEL: &str = "hydracache_outbox_trial";

/// How long the notification of a trial may take.
const TRIAL_TIMEOUT: Duration = Duration::from_secs(2);

const RETRY_AFTER_ERROR: Duration = Duration::from_secs(1);
const RETRY_AFTER_SILENCE: Duration = Duration::from_secs(60);

const CANNOT_LISTEN: &str =
    "the change feed polls, because it cannot `listen`; check that it reaches the primary";
const SILENCE: &str = "the change feed polls, because notifications do not arrive; give it a pool that connects directly, \
                       or through a pooler in session mode";
const TWO_PHASE: &str =
    "the change feed polls, because triggers do not notify while `max_prepared_transactions` is above 0";

/// Whether a feed can rely on notifications.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Notified {
    Unknown,
    Yes,
    No(&'static str),
}

/// Listens until the result is dropped. It changes with each notification, and whenever one may have been
/// missed.
pub(super) fn start(pool: PgPool) -> watch::Receiver<Notified> {
    let (state, receiver) = watch::channel(Notified::Unknown);
    tokio::spawn(async move {
        tokio::select! {
            () = keep_listening(&pool, &state) => {}
            () = state.closed() => {}
            () = pool.close_event() => {}
        }
    });
    receiver
}

async fn keep_listening(pool: &PgPool, state: &watch::Sender<Notified>) {
    loop {
        let (now, pause) = match listen(pool, state).await {
            Ok(Notified::Unknown) => (Notified::Unknown, RETRY_AFTER_ERROR),
            Ok(silent) => (silent, RETRY_AFTER_SILENCE),
            Err(error) => {
                tracing::debug!(error = %masked(&error), "the change feed cannot listen; this will be retried");
                (Notified::No(CANNOT_LISTEN), RETRY_AFTER_ERROR)
            }
        };
        state.send_if_modified(|state| std::mem::replace(state, now) != now);
        sleep(pause).await;
    }
}

/// Listens on one connection. Returns the state after its end.
async fn listen(pool: &PgPool, state: &watch::Sender<Notified>) -> ::sqlx::Result<Notified> {
    let mut listener = PgListener::connect_with(&own_pool(pool, 1)).await?;
    listener.eager_reconnect(false);
    listener.listen_all([CHANNEL, TRIAL_CHANNEL]).await?;
    let trial = format!("{:?}", Marker::random());
    let notified = send_trial(pool, &trial).await?;
    let arrival = async {
        while let Ok(Some(notification)) = listener.try_recv().await {
            if notification.payload() == trial {
                return true;
            }
        }
        false
    };
    match timeout(TRIAL_TIMEOUT, arrival).await {
        Ok(true) => state.send_replace(notified),
        Ok(false) => return Ok(Notified::Unknown),
        Err(_) => return Ok(Notified::No(SILENCE)),
    };
    // Always read: unread notifications fill a queue of the server, and then the commits of writers fail.
    while let Ok(Some(_)) = listener.try_recv().await {
        state.send_replace(notified);
    }
    Ok(Notified::Unknown)
}

/// Notifies from another connection: a pooler in transaction mode passes on only those of the listener
/// itself. Returns the state that holds if the notification arrives.
async fn send_trial(pool: &PgPool, payload: &str) -> ::sqlx::Result<Notified> {
    let other = own_pool(pool, 1);
    // Not prepared, so that it passes every pooler. The payload has no quotes.
    let trial = format!(
        "select current_setting('max_prepared_transactions') = '0' from pg_notify('{TRIAL_CHANNEL}', '{payload}')"
    );
    let triggers_notify =
        ::sqlx::raw_sql(AssertSqlSafe(trial)).fetch_one(&other).await.and_then(|row| row.try_get(0));
    other.close().await;
    Ok(if triggers_notify? { Notified::Yes } else { Notified::No(TWO_PHASE) })
}
