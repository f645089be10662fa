//! One message in the publish queue, and the callers that wait for it.

use std::time::Instant;

use smallvec::SmallVec;

use crate::invalidation::{CacheInvalidation, CacheInvalidationMessage, Resolver, Ticket, ticket};
use crate::sharing::bus::frame::encoded_len;

/// Estimated memory of a waiting invalidation besides its text, with the second form of a tag.
const OVERHEAD: usize = 100;

/// Estimated memory of the invalidations while they wait.
pub(super) fn memory_of(what: &CacheInvalidation) -> usize {
    encoded_len(what) + overhead_of(what)
}

fn overhead_of(what: &CacheInvalidation) -> usize {
    OVERHEAD * what.each().iter().filter(|one| !one.is_internal()).count()
}

#[derive(Debug)]
pub(super) struct Queued {
    pub(super) message: CacheInvalidationMessage,
    /// The size of the strings in a frame.
    texts: usize,
    /// The bus has seen the message, so its number must keep its meaning.
    pub(super) is_sent: bool,
    /// How many of its invalidations are those of a `put` and go without their mark.
    pub(super) unmarked_puts: u64,
    /// Each with the start of its wait, the oldest first.
    pub(super) resolvers: SmallVec<(Instant, Resolver), 1>,
}

impl Queued {
    pub(super) fn new(message: CacheInvalidationMessage) -> Self {
        Self {
            texts: encoded_len(message.invalidation()),
            message,
            is_sent: false,
            unmarked_puts: 0,
            resolvers: SmallVec::new(),
        }
    }

    pub(super) fn memory(&self) -> usize {
        self.texts + overhead_of(self.message.invalidation())
    }

    /// Whether the message can take `more` bytes of strings. A flush is never part of a batch.
    pub(super) fn has_room_for(&self, more: usize, limit: usize) -> bool {
        let first = self.message.invalidation().each().first();
        !self.is_sent && self.texts + more <= limit && first.is_none_or(|one| one.text().is_some())
    }

    pub(super) fn only_announces(&self) -> bool {
        self.message.invalidation().only_announces()
    }

    pub(super) fn add(&mut self, more: CacheInvalidation) {
        self.texts += encoded_len(&more);
        self.message.add(more);
    }

    /// A new ticket that completes when this message is published.
    pub(super) fn ticket(&mut self) -> Ticket {
        // Most callers of a burst do not wait. Their resolvers would only use memory.
        if self.resolvers.last().is_some_and(|(_, last)| !last.has_ticket()) {
            self.resolvers.pop();
        }
        let (ticket, resolver) = ticket(self.message.position().clone());
        self.resolvers.push((Instant::now(), resolver));
        ticket
    }

    /// Takes the resolvers of the oldest callers, as long as `is_over` holds for the start of their wait.
    pub(super) fn take_resolvers(
        &mut self,
        is_over: impl Fn(Instant) -> bool,
    ) -> impl Iterator<Item = Resolver> {
        let over = self.resolvers.partition_point(|(since, _)| is_over(*since));
        self.resolvers.drain(..over).map(|(_, resolver)| resolver)
    }
}
