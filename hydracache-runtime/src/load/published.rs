//! A `refresh` returns only when other processes know that older values are outdated, as an invalidation
//! does.

use std::pin::Pin;
use std::task::{Context, Poll};

use super::call::Call;
use crate::base::error::CacheResult;
use crate::base::secrets::masked;
use crate::engine::{Engine, LoadMode};
use crate::invalidation::receipt::WriteReceipt;

pub(super) struct Publishing(Box<WriteReceipt>);

impl Publishing {
    /// Whether the call must wait after its commit.
    #[inline]
    pub(super) fn applies_to(call: &Call) -> bool {
        call.mode() == LoadMode::ForceReload
    }

    /// Begins to wait for the latest invalidation of the cache. `None` if nothing is left to wait for. A
    /// blocking call waits here, because only a receipt knows whether the bus needs the blocked thread.
    #[cold]
    pub(super) fn begin(engine: &Engine, is_blocking: bool) -> Option<Self> {
        let ticket = engine.remote()?.last_ticket()?;
        let receipt = WriteReceipt::with_ticket(Ok(()), Some(ticket));
        if is_blocking {
            log_failure(receipt.wait_blocking());
            return None;
        }
        Some(Self(Box::new(receipt)))
    }

    pub(super) fn poll(&mut self, context: &mut Context<'_>) -> Poll<()> {
        Pin::new(&mut self.0).poll(context).map(log_failure)
    }
}

/// A `refresh` has its value even if the publication fails, so the failure is only logged.
fn log_failure(published: CacheResult<()>) {
    if let Err(error) = published {
        // The queue warns once for the whole outage.
        tracing::debug!(error = %masked(&error), "other processes may keep the value from before a `refresh` for a while");
    }
}
