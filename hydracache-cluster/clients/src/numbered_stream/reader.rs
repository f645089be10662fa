//! Passes the messages of a stream on to one subscription, and reports losses.

use std::sync::Arc;
use std::time::Instant;

use hydracache_runtime::bus_support::MadeBefore;
use hydracache_runtime::{CacheInvalidationMessage, CacheInvalidationReceive, CacheResult, ReadProgress};
use tokio::sync::{Notify, mpsc};

use super::{Place, Seen, Stamp};

/// A message as the stream has it.
pub(crate) struct Entry {
    /// The place after it.
    pub(crate) place: Place,
    pub(crate) stamp: Option<Stamp>,
    pub(crate) message: CacheResult<CacheInvalidationMessage>,
}

/// How far a cache has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Applied {
    /// It has applied each message before this place, or has flushed instead.
    pub(crate) place: Place,
    /// For how many losses it has flushed. Numbers can be compared only while this stays the same.
    pub(crate) losses: u64,
}

/// What a reader sends to its subscription.
pub(super) struct Delivery {
    /// `None` if only the place has changed.
    pub(super) what: Option<CacheInvalidationReceive>,
    pub(super) made_before: Option<MadeBefore>,
    /// What holds when the cache has handled it.
    pub(super) then: Applied,
}

pub(crate) struct Reader {
    deliveries: mpsc::Sender<Delivery>,
    /// The place after the last message that was passed on, or that a reported loss covers.
    last: Place,
    losses: u64,
    /// When the subscription began.
    #[cfg_attr(not(feature = "redis"), expect(dead_code, reason = "NATS does not look for a start"))]
    pub(crate) began: Instant,
    /// An attempt to read has failed.
    pub(crate) has_failed: bool,
    /// Notified when another connection has found that the stream was lost.
    pub(crate) alarm: Arc<Notify>,
    pub(crate) progress: ReadProgress,
}

impl Reader {
    pub(super) fn new(deliveries: mpsc::Sender<Delivery>, last: Place, progress: ReadProgress) -> Self {
        let began = Instant::now();
        Self { deliveries, last, losses: 0, began, has_failed: false, alarm: Arc::default(), progress }
    }

    pub(crate) fn last(&self) -> Place {
        self.last
    }

    /// Whether it has reported a loss.
    #[cfg(feature = "redis")]
    pub(crate) fn has_lost(&self) -> bool {
        self.losses > 0
    }

    /// Continues at a place before which the cache has missed nothing.
    pub(crate) async fn move_to(&mut self, place: Place) {
        self.last = place;
        self.deliver(None, None).await;
    }

    /// Reports a loss, and continues at `end`. The flush of the cache covers all messages before that place.
    pub(crate) async fn lose(&mut self, seen: &Seen, end: Place) {
        let missed = end.number.saturating_sub(self.last.number).max(1);
        seen.reset(end);
        self.last = end;
        self.losses += 1;
        self.deliver(Some(CacheInvalidationReceive::Lagged(missed)), None).await;
    }

    /// Passes on the next message. Reports a loss first if numbers are missing before it.
    pub(crate) async fn pass_on(&mut self, seen: &Seen, entry: Entry) {
        let mut made_before = MadeBefore::now();
        if let Some(earlier) =
            entry.stamp.and_then(|stamp| Instant::now().checked_sub(stamp.invalidation_age))
        {
            made_before.earlier = earlier;
        }
        let before = entry.place.number.saturating_sub(1);
        if before > self.last.number {
            self.lose(seen, Place { number: before, hash: None, ..entry.place }).await;
        }
        self.last = entry.place;
        seen.record(entry.place);
        self.deliver(Some(received(entry)), Some(made_before)).await;
    }

    /// Passes on a message from before the reader's place, which was in the stream at `moment`. The cache
    /// takes the position of its publisher from it.
    pub(crate) async fn recall(&self, entry: Entry, moment: Instant) {
        self.deliver(Some(received(entry)), Some(MadeBefore { message: moment, earlier: moment })).await;
    }

    async fn deliver(&self, what: Option<CacheInvalidationReceive>, made_before: Option<MadeBefore>) {
        let then = Applied { place: self.last, losses: self.losses };
        // An error means that the cache no longer listens. Then this task exits too.
        let _ = self.deliveries.send(Delivery { what, made_before, then }).await;
    }
}

fn received(entry: Entry) -> CacheInvalidationReceive {
    match entry.message {
        Ok(message) => CacheInvalidationReceive::Message(message),
        Err(error) => CacheInvalidationReceive::Undecodable(error),
    }
}
