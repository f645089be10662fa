//! Limits how long a cache keeps old values while its bus cannot be read.

use std::sync::Weak;
use std::time::Duration;

use super::guard::with_engine;
use crate::base::platform::Instant;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::sleep::system_sleep;
use crate::engine::{Engine, Initiator};
use crate::event::Count;
use crate::lease::ReaderLease;
use crate::problem::{Finding, ProblemKind, report};
use crate::sharing::bus::ReadProgress;

/// The progress of the current subscription, if its transport reports one.
pub(super) type Progress = Arc<PlainMutex<Option<ReadProgress>>>;

/// Flushes the cache once for each `max_lag` in which nothing was read. So no value is older than that, and
/// the source still has a cache in front of it.
pub(super) async fn limit(engine: Weak<Engine>, progress: Progress, lease: ReaderLease) {
    let mut has_warned = false;
    let mut reported = None;
    let mut while_hidden = None;
    loop {
        let Some(current) = progress.lock().clone() else { return };
        let confirmed = current.confirmed();
        // This is read before the flush, because a renewal promises that the flush came after its time.
        let now = Instant::now();
        // A late confirmation does not revive an expired lease: its messages may not be applied yet.
        if lease.left().is_zero() {
            flush(&engine, &current, has_warned);
            has_warned = true;
            lease.renew(now, current.max_lag());
        } else {
            // Each outage gets one warning.
            if current.problem().is_none() {
                has_warned = false;
            }
            lease.renew(confirmed, current.max_lag());
        }
        let hidden = current.hidden_outbox();
        if hidden != reported {
            replace_hidden_outbox(&engine, hidden.as_ref(), &mut while_hidden);
            reported = hidden;
        }
        system_sleep(lease.left().min(current.interval() / 2)).await;
    }
}

/// While the outbox is hidden, the cache receives nothing. `lease` then holds an expired one, so that the
/// cache does not answer.
fn replace_hidden_outbox(engine: &Weak<Engine>, finding: Option<&Finding>, lease: &mut Option<ReaderLease>) {
    with_engine(engine, |engine| {
        *lease = finding.map(|_| engine.leases.add_reader(Duration::ZERO));
        engine.reporter().problems().remove(ProblemKind::HiddenOutbox, "bus");
        if let Some(finding) = finding {
            report!(engine.reporter().problems(), ProblemKind::HiddenOutbox, "bus", finding = finding);
        }
    });
}

fn flush(engine: &Weak<Engine>, progress: &ReadProgress, has_warned: bool) {
    with_engine(engine, |engine| {
        if !has_warned {
            warn(engine, progress);
        }
        engine.tally.count(None, Count::BusFlush);
        engine.writer().flush(Initiator::Bus);
    });
}

fn warn(engine: &Engine, progress: &ReadProgress) {
    let (what, fix) = if progress.refusal().is_some() {
        ("has accepted no message", "check the server")
    } else {
        ("could not be read", "unless the process was paused, check the connection and the login")
    };
    tracing::warn!(
        cache = engine.config().name,
        problem = progress.problem(),
        "the invalidation bus {what} for {:.1?}, so the cache is flushed that often; {fix}",
        progress.max_lag()
    );
}
