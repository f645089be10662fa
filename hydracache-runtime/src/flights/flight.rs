//! A flight: how the result of a load reaches the callers that wait for it.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, fence};

use event_listener::EventListener;

use crate::entry::Entry;
use crate::error::{Error, SharedError};
use crate::event::MissReason;
use crate::sync::{Arc, Event, Ordering};

/// What the waiters of a load share. Most loads have no waiter, and so no flight.
pub(crate) struct Flight {
    result: OnceLock<FlightResult>,
    news: Event,
    /// The number of callers that wait, besides the one that runs the loader.
    pub(crate) waiters: AtomicU64,
}

impl Flight {
    pub(crate) fn new() -> Self {
        Self { result: OnceLock::new(), news: Event::new(), waiters: AtomicU64::new(0) }
    }

    /// The result, or a listener that wakes when there is one or other news.
    pub(crate) fn result_or_wait(&self) -> Result<&FlightResult, EventListener> {
        if let Some(result) = self.result.get() {
            return Ok(result);
        }
        let listener = self.news.listen();
        // Either this waiter sees the news, or the other side sees this flight and its listener.
        fence(Ordering::SeqCst);
        self.result.get().ok_or(listener)
    }

    /// The number of waiters that sleep.
    pub(crate) fn waiting(&self) -> usize {
        self.news.total_listeners()
    }

    /// Wakes all waiters. Call it after the news can be seen.
    pub(crate) fn wake(&self) {
        self.news.notify(usize::MAX);
    }

    pub(crate) fn finish(&self, result: FlightResult) {
        let _ = self.result.set(result);
        self.wake();
    }
}

/// The result of a flight, as the waiters see it.
pub(crate) enum FlightResult {
    /// A value. It may or may not have been stored.
    Value(Arc<Entry>),
    /// The loader failed. Contains a copy of the error if it can be copied.
    Failed(Option<SharedError>),
    /// The cache ended the load, for example at the load timeout.
    Refused(Error),
    /// A bulk loader returned nothing for the key.
    Absent,
    /// The loader panicked.
    Panicked,
    /// There is no result, because the leader was dropped.
    Abandoned,
}

impl FlightResult {
    /// Whether the loader has returned it.
    pub(crate) fn is_answer(&self) -> bool {
        matches!(self, Self::Value(_) | Self::Failed(_) | Self::Absent)
    }

    /// Why the key is absent after a load with this result, if nothing was stored. `has_entry`: there was
    /// something to store.
    pub(crate) fn absence(&self, has_entry: bool) -> Option<MissReason> {
        match self {
            Self::Value(_) if has_entry => Some(MissReason::Overtaken),
            Self::Value(_) | Self::Absent => Some(MissReason::NotStored),
            Self::Failed(_) | Self::Refused(_) | Self::Panicked => Some(MissReason::Error),
            // The caller was cancelled, which says nothing about the key.
            Self::Abandoned => None,
        }
    }
}
