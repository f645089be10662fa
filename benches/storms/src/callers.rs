//! The callers of all tables: how long each one waits, and what it gets.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use crate::forms::Service;
use crate::source::FOR_EVER;

const BEFORE_RETRY: Duration = Duration::from_millis(100);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Patience {
    /// For each attempt.
    pub(crate) deadline: Duration,
    pub(crate) retries: u8,
}

impl Patience {
    pub(crate) const ENDLESS: Self = Self::until(FOR_EVER);

    pub(crate) const fn until(deadline: Duration) -> Self {
        Self { deadline, retries: 0 }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum End {
    /// With the age that the value had at the call.
    Value(Duration),
    Error,
    GaveUp,
}

/// What one caller has seen.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Visit {
    pub(crate) key: u32,
    pub(crate) patience: Patience,
    pub(crate) called: Instant,
    pub(crate) waited: Duration,
    pub(crate) end: End,
}

impl Visit {
    pub(crate) fn has_value(&self) -> bool {
        matches!(self.end, End::Value(_))
    }
}

/// The call of the caller with this `number`, and its retries.
pub(crate) async fn visit(service: Arc<Service>, number: usize, key: u32, patience: Patience) -> Visit {
    let called = Instant::now();
    let now = service.source.now();
    let mut retries = patience.retries;
    loop {
        // The future has room for all forms, which is too much to copy into each task.
        let end = match timeout(patience.deadline, Box::pin(service.call(number, key))).await {
            Ok(Some(value)) => End::Value(now.saturating_sub(value)),
            Ok(None) => End::Error,
            Err(_) => End::GaveUp,
        };
        let visit = Visit { key, patience, called, waited: called.elapsed(), end };
        if visit.has_value() || retries == 0 {
            return visit;
        }
        retries -= 1;
        sleep(BEFORE_RETRY).await;
    }
}

/// The visits that have ended. Aborts the others.
pub(crate) async fn ended(callers: Vec<JoinHandle<Visit>>) -> Vec<Visit> {
    // All at once: otherwise a waiter would take over the load of an aborted caller.
    callers.iter().for_each(JoinHandle::abort);
    let mut visits = Vec::new();
    for caller in callers {
        match caller.await {
            Ok(visit) => visits.push(visit),
            Err(error) => assert!(error.is_cancelled(), "{error}"),
        }
    }
    visits
}
