//! Waits until the invalidations of other processes have arrived.

use std::mem::DropGuard;

use crate::base::error::CacheResult;
use crate::base::platform::Instant;
use crate::base::sync::Arc;
use crate::engine::{Engine, Fact, Fallback};
use crate::sharing::announcements::{catch_up_in_cluster, invalidate_heard_writes};
use crate::sharing::bus_worker::Link;
use crate::sharing::{link, tier_protocol};

/// Returns `false` if it has needed the fallback.
pub(in crate::cache) async fn catch_up(engine: &Arc<Engine>, fallback: Fallback) -> CacheResult<bool> {
    let _wait = record_wait(engine);
    let Some(link) = link(engine) else { return Ok(true) };
    let began = Instant::now();
    // A second tier and a cluster also publish through a bus, but need not wait for its messages.
    let has_caught_up = if engine.has_second_tier() {
        tier_protocol::catch_up(engine, fallback).await
    } else if engine.config().sharing.lease.is_some() {
        fallback == Fallback::GiveUp || catch_up_in_cluster(engine)
    } else {
        let has_all = link.catch_up(engine, fallback).await?;
        if fallback == Fallback::Flush {
            invalidate_heard_writes(engine);
        }
        has_all
    };
    if has_caught_up {
        link.catch_up_failures.succeeded();
    } else if link.catch_up_failures.failed(began) {
        warn_of_failures(&engine.config().name, link, fallback);
    }
    Ok(has_caught_up)
}

/// Tells the observer of the cache how long the result has lived, so a cancelled caller counts too. `None` if
/// nobody observes the cache, or if it has no server to wait for.
fn record_wait(engine: &Engine) -> Option<impl Drop> {
    let observer = engine.reporter().observer()?;
    let is_in_cluster = engine.config().sharing.lease.is_some();
    let has_server = engine.has_second_tier() || (engine.has_bus() && !is_in_cluster);
    let record =
        move |began| observer.record(engine, &Fact::CatchUp { nanos: engine.now().nanos_since(began) });
    has_server.then(|| DropGuard::new(engine.now(), record))
}

fn warn_of_failures(cache: &str, link: &Link, fallback: Fallback) {
    let consequence = match fallback {
        Fallback::Flush => "`catch_up` keeps flushing the cache, which `try_catch_up` would not do",
        Fallback::GiveUp => "`try_catch_up` keeps returning `false`, so clients may not see their own writes",
    };
    tracing::warn!(
        cache,
        problem = link.progress().and_then(|progress| progress.problem()),
        "{consequence}; check the server and the login, or raise `tier_timeout` if the server is only slow"
    );
}
