//! Limits how long a cache keeps old values while its bus cannot be read.

use std::sync::Weak;

use super::guard::with_engine;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::sleep::system_sleep;
use crate::engine::{Engine, Initiator};
use crate::event::Count;
use crate::sharing::bus::ReadProgress;

/// The progress of the current subscription, if its transport reports one.
pub(super) type Progress = Arc<PlainMutex<Option<ReadProgress>>>;

/// Flushes the cache once for each `max_lag` in which nothing was read. So no value is older than that, and
/// the source still has a cache in front of it.
pub(super) async fn limit(engine: Weak<Engine>, progress: Progress) {
    loop {
        let Some(current) = progress.lock().clone() else { return };
        let (lag, max_lag) = (current.lag(), current.max_lag());
        if let Some(left) = max_lag.checked_sub(lag) {
            system_sleep(left).await;
            continue;
        }
        with_engine(&engine, |engine| {
            tracing::warn!(
                cache = engine.config().name,
                problem = current.problem(),
                "the invalidation bus could not be read for {lag:.1?}, so the cache is flushed; check the \
                 connection and the login"
            );
            engine.count(None, Count::BusFlush);
            engine.flush(Initiator::Bus);
        });
        system_sleep(max_lag).await;
    }
}
