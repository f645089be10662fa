//! The announcements of writes in the queue. They give way to invalidations, and a write waits for its open
//! only while the bus confirms opens quickly.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use super::queued::Queued;
use super::{MAX_BYTES, PublishQueue};
use crate::invalidation::{CacheInvalidation, Ticket};

/// Writes are not opened while more bytes wait, so that announcements leave the room to invalidations.
const MAX_BYTES_FOR_OPENS: usize = MAX_BYTES / 8;

/// The waiting messages that open writes, and how fast the bus confirms such messages.
#[derive(Debug, Default)]
pub(super) struct Opens {
    /// The number of each message, and when its first open was added. The oldest comes first.
    waiting: VecDeque<(u64, Instant)>,
    /// How long the last confirmation of an open has taken.
    last_took: Duration,
}

impl Opens {
    /// Records that the last message of the queue, which has this number, has got an open.
    fn add(&mut self, number: u64) {
        if self.waiting.back().is_none_or(|(last, _)| *last != number) {
            self.waiting.push_back((number, Instant::now()));
        }
    }

    /// Whether opens take `timeout` or longer at the moment.
    fn are_slower_than(&self, timeout: Duration) -> bool {
        let oldest = self.waiting.front().map_or_default(|(_, since)| since.elapsed());
        oldest.max(self.last_took) >= timeout
    }

    /// Records that the bus has accepted the head of the queue, which has this number.
    pub(super) fn confirm(&mut self, number: u64) {
        if let Some((_, since)) = self.waiting.pop_front_if(|(first, _)| *first == number) {
            self.last_took = since.elapsed();
        }
    }

    /// Forgets the messages up to this number, because a flush has replaced them.
    pub(super) fn forget_up_to(&mut self, number: u64) {
        self.waiting.retain(|(waiting, _)| *waiting > number);
    }
}

impl PublishQueue {
    /// Queues the opens of writes, unless the bus fails or lags. Returns the number of their last message.
    pub(crate) fn push_opens(&self, opens: CacheInvalidation) -> Option<u64> {
        let mut state = self.state.lock();
        if state.broken.is_some() || state.bytes > MAX_BYTES_FOR_OPENS {
            return None;
        }
        self.append(&mut state, opens);
        let number = state.queue.back()?.message.sequence();
        state.opens.add(number);
        drop(state);
        self.work.notify(usize::MAX);
        Some(number)
    }

    /// Queues the close of a write. Each has had an open, so they need no limit of their own.
    pub(crate) fn push_close(&self, close: CacheInvalidation) {
        self.append(&mut self.state.lock(), close);
        self.work.notify(usize::MAX);
    }

    /// A ticket for the message with this number. `None` if that is published, or if opens take `timeout` or
    /// longer at the moment.
    pub(crate) fn ticket_of_open(&self, number: u64, timeout: Duration) -> Option<Ticket> {
        let mut state = self.state.lock();
        if number <= state.confirmed || state.broken.is_some() || state.opens.are_slower_than(timeout) {
            return None;
        }
        let ticket = state.queue.iter_mut().find(|queued| queued.message.sequence() >= number)?.ticket();
        drop(state);
        self.work.notify(usize::MAX);
        Some(ticket)
    }

    /// Waits until more is queued than one message of announcements for which nobody waits. Cancel safe.
    pub(crate) async fn wait_until_urgent(&self) {
        loop {
            let work = self.work.listen();
            if self.is_urgent() {
                return;
            }
            work.await;
        }
    }

    pub(crate) fn is_urgent(&self) -> bool {
        let state = self.state.lock();
        let can_wait = |head: &Queued| !head.is_sent && head.resolvers.is_empty() && head.only_announces();
        state.closed || state.queue.len() > 1 || !state.queue.front().is_some_and(can_wait)
    }
}
