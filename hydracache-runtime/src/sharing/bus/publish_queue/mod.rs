//! The publish queue: invalidations that this cache has done but not published yet.

use std::collections::VecDeque;
use std::mem;
use std::time::{Duration, Instant};

use event_listener::Event;
use smallvec::SmallVec;
use smol_str::SmolStr;

use super::frame::encoded_len;
use crate::base::error::{Error, ErrorKind};
use crate::base::sync::PlainMutex;
use crate::base::time::position::CachePosition;
use crate::invalidation::{CacheInvalidation, CacheInvalidationMessage};
use crate::invalidation::{Resolver, Ticket, ticket};

/// The maximum memory of waiting invalidations: about 120,000 of them with 40-byte strings.
const MAX_BYTES: usize = 16 << 20;
/// Estimated memory of a waiting invalidation besides its text.
const OVERHEAD: usize = 100;
/// With this many waiting messages, new invalidations share messages.
const BATCH_FROM: usize = 64;
/// The maximum size of the strings in a batch. Small enough for transports with short messages: a `NOTIFY` of
/// PostgreSQL carries 8,000 bytes.
const MAX_BATCH_BYTES: usize = 5 << 10;

/// Numbers invalidations and keeps them in order until the bus has accepted them.
///
/// The publisher takes the [`head`](Self::head), publishes it, and calls [`confirm`](Self::confirm) or
/// [`failed`](Self::failed). The head stays in place until it is confirmed, so messages are never reordered.
///
/// When many messages wait, the last one absorbs new invalidations and becomes a batch. So a burst needs
/// few messages, and receivers can keep up. Each message has one number, however many invalidations it
/// contains.
///
/// The waiting invalidations use at most [`MAX_BYTES`]. The next one replaces all of them, and itself, by one
/// flush with the highest number. Receivers see a gap, which the flush covers.
#[derive(Debug)]
pub(crate) struct PublishQueue {
    publisher: SmolStr,
    generation: u64,
    state: PlainMutex<State>,
    work: Event,
    progress: Event,
}

#[derive(Debug, Default)]
struct State {
    queue: VecDeque<Queued>,
    /// The memory of the queue, estimated.
    bytes: usize,
    /// The last assigned number.
    assigned: u64,
    /// The last published number.
    confirmed: u64,
    replaced: u64,
    closed: bool,
    /// The error of the last attempt, until an attempt succeeds.
    broken: Option<Error>,
    /// When the running call of the bus began.
    attempt: Option<Instant>,
}

#[derive(Debug)]
struct Queued {
    message: CacheInvalidationMessage,
    /// The size of the strings in a frame.
    texts: usize,
    resolvers: SmallVec<[Resolver; 1]>,
}

impl Queued {
    fn new(message: CacheInvalidationMessage, resolvers: SmallVec<[Resolver; 1]>) -> Self {
        Self { texts: encoded_len(message.invalidation()), message, resolvers }
    }

    fn bytes(&self) -> usize {
        self.texts + OVERHEAD * self.message.invalidation().each().len()
    }

    /// Whether the message can take up another invalidation.
    fn has_room_for(&self, more: &CacheInvalidation) -> bool {
        let fits = self.texts + encoded_len(more) <= MAX_BATCH_BYTES;
        fits && more.text().is_some()
            && self.message.invalidation().each().iter().all(|one| one.text().is_some())
    }

    fn add(&mut self, more: CacheInvalidation, resolver: Resolver) {
        self.texts += encoded_len(&more);
        self.message.add(more);
        self.add_resolver(resolver);
    }

    /// Another ticket for the message. It fails at once if the bus is `broken`.
    fn ticket(&mut self, broken: Option<Error>) -> Ticket {
        let (ticket, resolver) = ticket(self.message.position().clone());
        match broken {
            Some(error) => resolver.failed(&error),
            None => self.add_resolver(resolver),
        }
        ticket
    }

    fn add_resolver(&mut self, resolver: Resolver) {
        // Most callers of a burst do not wait. Their resolvers would only use memory.
        if self.resolvers.last().is_some_and(|last| !last.has_ticket()) {
            self.resolvers.pop();
        }
        self.resolvers.push(resolver);
    }
}

impl PublishQueue {
    /// An empty queue. The first message gets the number 1.
    pub(crate) fn new(publisher: &str, generation: u64) -> Self {
        let (work, progress) = (Event::new(), Event::new());
        Self { publisher: publisher.into(), generation, state: PlainMutex::default(), work, progress }
    }

    /// Queues an invalidation that was already done in this process. The ticket completes when it is
    /// published.
    pub(crate) fn push(&self, invalidation: CacheInvalidation) -> Ticket {
        let mut state = self.state.lock();
        let bytes = encoded_len(&invalidation) + OVERHEAD * invalidation.each().len();
        let is_full = state.bytes + bytes > MAX_BYTES;
        let is_batched = !is_full
            && state.queue.len() >= BATCH_FROM
            && state.queue.back().is_some_and(|last| last.has_room_for(&invalidation));
        state.assigned += u64::from(!is_batched);
        let (ticket, resolver) = ticket(CachePosition::new(&self.publisher, self.generation, state.assigned));
        let displaced = if is_full {
            let flush = self.message(state.assigned, CacheInvalidation::Flush);
            Some(state.replace_all(flush, resolver, invalidation.count()))
        } else {
            state.bytes += bytes;
            match state.queue.back_mut().filter(|_| is_batched) {
                Some(last) => last.add(invalidation, resolver),
                None => {
                    let message = self.message(state.assigned, invalidation);
                    state.queue.push_back(Queued::new(message, SmallVec::from_buf([resolver])));
                }
            }
            None
        };
        if let Some(error) = state.broken.clone() {
            // A message before it failed and is retried after a pause. Callers do not wait for that. Those of
            // the earlier messages know it already.
            for resolver in state.queue.back_mut().into_iter().flat_map(|last| mem::take(&mut last.resolvers))
            {
                resolver.failed(&error);
            }
        }
        drop(state);
        self.work.notify(usize::MAX);
        // Up to 16 MiB are freed after releasing the lock.
        drop(displaced);
        ticket
    }

    /// A ticket for a message whose publication begins after this call. It queues one without invalidations,
    /// unless another one waits behind the head. So a burst of barriers takes no memory.
    pub(crate) fn push_barrier(&self) -> Ticket {
        let mut state = self.state.lock();
        let (waiting, broken) = (state.queue.len(), state.broken.clone());
        if let Some(last) = state.queue.back_mut().filter(|_| waiting > 1) {
            return last.ticket(broken);
        }
        drop(state);
        self.push(CacheInvalidation::Batch(Vec::new()))
    }

    /// Whether more than barriers wait.
    pub(crate) fn has_invalidations(&self) -> bool {
        self.state.lock().queue.iter().any(|queued| queued.message.invalidation().count() > 0)
    }

    /// A ticket for the last waiting message. `None` if all messages are published.
    pub(crate) fn last_ticket(&self) -> Option<Ticket> {
        let mut state = self.state.lock();
        let broken = state.broken.clone();
        Some(state.queue.back_mut()?.ticket(broken))
    }

    /// The message to publish next.
    pub(crate) fn head(&self) -> Option<CacheInvalidationMessage> {
        self.state.lock().queue.front().map(|queued| queued.message.clone())
    }

    /// Records that the bus accepted the message with this number, and resolves its tickets.
    pub(crate) fn confirm(&self, sequence: u64) {
        let mut state = self.state.lock();
        state.confirmed = state.confirmed.max(sequence);
        state.broken = None;
        // If a flush has replaced the message in the meantime, the flush resolves the tickets.
        let is_head = state.queue.front().is_some_and(|queued| queued.message.sequence() == sequence);
        let published = if is_head { state.queue.pop_front() } else { None };
        state.bytes -= published.as_ref().map_or(0, Queued::bytes);
        drop(state);
        for resolver in published.iter().flat_map(|queued| &queued.resolvers) {
            resolver.published();
        }
        self.progress.notify(usize::MAX);
    }

    /// Waits until all messages that are queued now are published, also through failed attempts.
    ///
    /// Cancel safe.
    pub(crate) fn wait_until_published(&self) -> impl Future<Output = ()> {
        let last = self.state.lock().assigned;
        async move {
            loop {
                let progress = self.progress.listen();
                if self.state.lock().confirmed >= last {
                    return;
                }
                progress.await;
            }
        }
    }

    /// Records that the bus did not accept the message with this number. It stays the head.
    ///
    /// The tickets of all waiting messages fail, because none can be published before the head. Exception: if
    /// the bus can never carry the message, a flush with the same number replaces it, and the tickets stay
    /// open.
    pub(crate) fn failed(&self, sequence: u64, error: &Error) {
        let mut state = self.state.lock();
        if error.kind() == ErrorKind::Encode && state.flush_instead(sequence) {
            return;
        }
        let resolvers = state.break_with(error);
        drop(state);
        for resolver in resolvers {
            resolver.failed(error);
        }
    }

    /// Records when a call of the bus began, or that it has returned.
    pub(crate) fn set_attempt(&self, began: Option<Instant>) {
        self.state.lock().attempt = began;
    }

    /// As [`failed`](Self::failed), if messages wait for a call of the bus that is older than `timeout`.
    /// Returns whether the bus has worked until now.
    pub(crate) fn fail_if_stalled(&self, timeout: Duration) -> bool {
        let mut state = self.state.lock();
        let is_stalled = state.attempt.is_some_and(|began| began.elapsed() >= timeout);
        if !is_stalled || state.queue.is_empty() || state.broken.is_some() {
            return false;
        }
        let error = Self::stalled(timeout);
        let resolvers = state.break_with(&error);
        drop(state);
        for resolver in resolvers {
            resolver.failed(&error);
        }
        true
    }

    /// The error for a call of the bus that has not returned.
    pub(crate) fn stalled(timeout: Duration) -> Error {
        Error::Backend(format!("the invalidation bus has not returned from `publish` within {timeout:?}"))
    }

    /// Waits until there is a message to publish. Returns `false` if the queue is empty and closed.
    ///
    /// Cancel safe.
    pub(crate) async fn wait_for_work(&self) -> bool {
        loop {
            let work = self.work.listen();
            {
                let state = self.state.lock();
                if !state.queue.is_empty() {
                    return true;
                }
                if state.closed {
                    return false;
                }
            }
            work.await;
        }
    }

    /// Waits until the queue is closed.
    pub(crate) async fn wait_until_closed(&self) {
        loop {
            let work = self.work.listen();
            if self.state.lock().closed {
                return;
            }
            work.await;
        }
    }

    /// Closes the queue: no more messages will be pushed.
    pub(crate) fn close(&self) {
        self.state.lock().closed = true;
        self.work.notify(usize::MAX);
    }

    /// A message with the last published number, so that receivers notice the loss of the last message.
    pub(crate) fn position(&self) -> CacheInvalidationMessage {
        self.message(self.state.lock().confirmed, CacheInvalidation::Position)
    }

    /// The number of waiting invalidations.
    pub(crate) fn len(&self) -> u64 {
        self.state.lock().len()
    }

    /// Why the bus did not accept the last message. `None` if it did.
    pub(crate) fn failure(&self) -> Option<Error> {
        self.state.lock().broken.clone()
    }

    /// The number of invalidations replaced by a flush, because too many waited or the bus could not carry
    /// them.
    pub(crate) fn replaced(&self) -> u64 {
        self.state.lock().replaced
    }

    fn message(&self, sequence: u64, invalidation: CacheInvalidation) -> CacheInvalidationMessage {
        CacheInvalidationMessage::new(&self.publisher, self.generation, sequence, invalidation)
    }
}

impl State {
    fn len(&self) -> u64 {
        self.queue.iter().map(|queued| queued.message.invalidation().count()).sum()
    }

    /// Records a failure. Returns the resolvers of all waiting messages.
    fn break_with(&mut self, error: &Error) -> Vec<Resolver> {
        self.broken = Some(error.clone());
        self.queue.iter_mut().flat_map(|queued| mem::take(&mut queued.resolvers)).collect()
    }

    /// Replaces all waiting messages and `more` invalidations by one flush, which takes over their tickets.
    fn replace_all(
        &mut self,
        flush: CacheInvalidationMessage,
        resolver: Resolver,
        more: u64,
    ) -> VecDeque<Queued> {
        self.replaced += self.len() + more;
        let mut displaced = mem::take(&mut self.queue);
        let waiting = displaced.iter_mut().flat_map(|queued| mem::take(&mut queued.resolvers));
        // Keeps only resolvers whose ticket still exists, so that memory stays bounded.
        let mut resolvers: SmallVec<[Resolver; 1]> = waiting.filter(Resolver::has_ticket).collect();
        resolvers.push(resolver);
        let flush = Queued::new(flush, resolvers);
        self.bytes = flush.bytes();
        self.queue.push_back(flush);
        displaced
    }

    /// Replaces the head by a flush. Returns `false` if it is another message or already a flush.
    fn flush_instead(&mut self, sequence: u64) -> bool {
        let Some(head) = self.queue.front_mut() else { return false };
        let position: &CachePosition = head.message.position();
        if position.sequence() != sequence || *head.message.invalidation() == CacheInvalidation::Flush {
            return false;
        }
        let flush = CacheInvalidation::Flush;
        let flush =
            CacheInvalidationMessage::new(position.publisher(), position.generation(), sequence, flush);
        self.replaced += head.message.invalidation().count();
        self.bytes -= head.bytes();
        *head = Queued::new(flush, mem::take(&mut head.resolvers));
        self.bytes += head.bytes();
        true
    }
}

#[cfg(test)]
mod tests;
