//! Without the `sharing` feature, there is no other process to catch up with, or to send anything to.

use std::time::Duration;

use crate::base::error::CacheResult;
use crate::base::time::sleep::{first_of, system_sleep};
use crate::engine::{Engine, Fallback, RunningRefreshes};

pub(super) async fn catch_up(_: &Engine, _: Fallback) -> CacheResult<bool> {
    Ok(true)
}

pub(super) async fn drain_process(refreshes: RunningRefreshes, timeout: Duration) -> CacheResult<()> {
    if !refreshes.is_empty() {
        first_of(refreshes.ended(), system_sleep(timeout)).await;
    }
    Ok(())
}

pub(super) async fn drain_cache(
    _: &Engine,
    refreshes: RunningRefreshes,
    timeout: Duration,
) -> CacheResult<()> {
    drain_process(refreshes, timeout).await
}
