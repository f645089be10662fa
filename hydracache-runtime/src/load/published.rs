//! A `refresh` returns only when the second tier knows that older values are outdated, as an invalidation
//! does.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use super::call::Call;
use crate::engine::{Engine, LoadMode};
use crate::invalidation::Ticket;

pub(super) struct Publishing(Ticket);

impl Publishing {
    /// Whether the call must wait after its commit.
    #[inline]
    pub(super) fn applies_to(call: &Call) -> bool {
        call.mode() == LoadMode::ForceReload && call.own.engine.holds_copies()
    }

    /// `None` if the tier has everything.
    #[cold]
    pub(super) fn begin(engine: &Engine) -> Option<Self> {
        engine.remote()?.last_ticket().map(Self)
    }

    pub(super) fn poll(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if let Err(error) = ready!(Pin::new(&mut self.0).poll(context)) {
            // The queue warns once for the whole outage.
            tracing::debug!(%error, "other processes may keep the value from before a `refresh` for a while");
        }
        Poll::Ready(())
    }
}
