//! A write waits until other processes have its invalidations.

use crate::audit::{replay_after_write, replay_after_write_blocking};
use crate::base::error::CacheResult;
use crate::invalidation::receipt::WriteReceipt;

/// Invalidations that were applied in this process.
#[derive(Debug)]
#[must_use = "wait for it"]
pub struct Published(pub(super) Vec<WriteReceipt>);

impl Published {
    /// Waits for other processes. An error is logged and does not change the result of the function.
    pub async fn wait(self) {
        self.wait_before_write().await;
        replay_after_write().await;
    }

    /// The same for `at = "before"`.
    pub async fn wait_before_write(self) {
        for applied in self.0 {
            log_failure(applied.await);
        }
    }

    /// The same in a blocking function.
    pub fn wait_blocking(self) {
        self.wait_blocking_before_write();
        replay_after_write_blocking();
    }

    /// The same for `at = "before"`.
    pub fn wait_blocking_before_write(self) {
        self.0.into_iter().map(WriteReceipt::wait_blocking).for_each(log_failure);
    }

    /// Returns without waiting.
    pub(super) fn fire(self) {
        self.0.into_iter().for_each(WriteReceipt::fire);
    }
}

fn log_failure(published: CacheResult<()>) {
    if let Err(error) = published {
        tracing::warn!(%error, "an invalidation after a write is not complete");
    }
}
