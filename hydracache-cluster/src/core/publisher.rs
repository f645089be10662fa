//! The invalidations of this process: sent to the leader in batches, and repeated until they are final.

use std::time::Duration;

use bytes::Bytes;

use super::invalidations::Invalidations;
use super::lease::Recipient;
use super::message::Message;
use super::timing::{CONFIRM_WITHIN, RESEND};
use crate::registry::ProcessId;

/// The size of the waiting invalidations in bytes. If there are more, the next batch invalidates everything
/// instead. So a long time without a leader neither fills the memory nor loses an invalidation.
const MAX_WAITING: usize = 1024 * 1024;

/// Sends one batch at a time. What arrives meanwhile is the next one.
#[derive(Debug)]
pub(super) struct Publisher {
    process: ProcessId,
    waiting: Batch,
    sent: Option<Sent>,
    next_number: u64,
}

/// A batch on its way to the leader.
#[derive(Debug)]
struct Sent {
    number: u64,
    /// When it was sent last, and to whom.
    last: Option<(Duration, Recipient)>,
    batch: Batch,
}

#[derive(Debug)]
struct Batch {
    invalidations: Invalidations,
    bytes: usize,
    /// Callers that wait, and until when.
    tickets: Vec<(u64, Duration)>,
}

impl Default for Batch {
    fn default() -> Self {
        Self { invalidations: Invalidations::NONE, bytes: 0, tickets: Vec::new() }
    }
}

impl Publisher {
    pub(super) fn new(process: ProcessId) -> Self {
        Self { process, waiting: Batch::default(), sent: None, next_number: 1 }
    }

    /// Adds an invalidation. `ticket` is returned when it is final, or when its time is over.
    pub(super) fn add(&mut self, ticket: u64, invalidation: Bytes, now: Duration) {
        let batch = &mut self.waiting;
        batch.tickets.push((ticket, now + CONFIRM_WITHIN));
        batch.bytes += invalidation.len() + size_of::<Bytes>();
        let more = if batch.bytes > MAX_WAITING {
            Invalidations::Everything
        } else {
            Invalidations::Listed(vec![invalidation])
        };
        batch.invalidations.extend(more);
    }

    /// The message that is due, if any. The caller sends it to `to`. A new leader gets it at once.
    pub(super) fn message(&mut self, to: Recipient, now: Duration) -> Option<Message> {
        if self.sent.is_none() && !self.waiting.invalidations.is_empty() {
            let batch = std::mem::take(&mut self.waiting);
            self.sent = Some(Sent { number: self.next_number, last: None, batch });
            self.next_number += 1;
        }
        let sent = self.sent.as_mut()?;
        if sent.last.is_some_and(|(at, before)| before == to && now < at + RESEND) {
            return None;
        }
        sent.last = Some((now, to));
        let invalidations = sent.batch.invalidations.clone();
        Some(Message::Invalidate { process: self.process, batch: sent.number, invalidations })
    }

    /// A batch is final. Returns the tickets of the callers that still wait for it.
    pub(super) fn confirmed(&mut self, batch: u64) -> Vec<u64> {
        let sent = self.sent.take_if(|sent| sent.number == batch);
        sent.into_iter().flat_map(|sent| sent.batch.tickets).map(|(ticket, _)| ticket).collect()
    }

    /// Returns the tickets whose time is over. Their invalidations are still repeated.
    pub(super) fn expired(&mut self, now: Duration) -> Vec<u64> {
        let sent = self.sent.as_mut().map(|sent| &mut sent.batch);
        let mut expired = Vec::new();
        for batch in sent.into_iter().chain([&mut self.waiting]) {
            // They are in the order of their times.
            let over = batch.tickets.partition_point(|(_, until)| *until <= now);
            expired.extend(batch.tickets.drain(..over).map(|(ticket, _)| ticket));
        }
        expired
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Duration = Duration::from_secs(1);
    const LEADER: Recipient = (1, 7);

    fn publisher() -> Publisher {
        Publisher::new(ProcessId(1))
    }

    fn sent(publisher: &mut Publisher, now: Duration) -> Option<(u64, Invalidations)> {
        publisher.message(LEADER, now).map(|message| match message {
            Message::Invalidate { batch, invalidations, .. } => (batch, invalidations),
            other => panic!("{other:?}"),
        })
    }

    fn listed(names: &[&'static str]) -> Invalidations {
        Invalidations::Listed(names.iter().map(|name| Bytes::from_static(name.as_bytes())).collect())
    }

    #[test]
    fn what_arrives_while_a_batch_is_sent_is_the_next_batch() {
        let mut publisher = publisher();
        for (ticket, name) in [(1, "a"), (2, "b")] {
            publisher.add(ticket, Bytes::from_static(name.as_bytes()), START);
        }
        assert_eq!(sent(&mut publisher, START), Some((1, listed(&["a", "b"]))));
        publisher.add(3, Bytes::from_static(b"c"), START);
        assert_eq!(sent(&mut publisher, START), None);
        assert_eq!(publisher.confirmed(1), [1, 2]);
        assert_eq!(publisher.confirmed(1), [0; 0], "a repeated confirmation");
        assert_eq!(sent(&mut publisher, START), Some((2, listed(&["c"]))));
    }

    #[test]
    fn a_batch_is_repeated_after_a_while_and_for_a_new_leader() {
        let mut publisher = publisher();
        publisher.add(1, Bytes::new(), START);
        assert!(sent(&mut publisher, START).is_some());
        assert!(sent(&mut publisher, START + RESEND / 2).is_none());
        assert!(publisher.message((2, 8), START + RESEND / 2).is_some());
        assert!(publisher.message((2, 8), START + RESEND).is_none());
        assert!(publisher.message((2, 8), START + RESEND * 2).is_some());
    }

    #[test]
    fn a_caller_stops_waiting_but_its_invalidation_is_still_repeated() {
        let mut publisher = publisher();
        publisher.add(1, Bytes::new(), START);
        assert!(sent(&mut publisher, START).is_some());
        publisher.add(2, Bytes::new(), START + RESEND);
        assert_eq!(publisher.expired(START + CONFIRM_WITHIN), [1]);
        assert_eq!(publisher.expired(START + CONFIRM_WITHIN + RESEND), [2]);
        std::assert_matches!(sent(&mut publisher, START + CONFIRM_WITHIN), Some((1, _)));
        assert_eq!(publisher.confirmed(1), [0; 0]);
        std::assert_matches!(sent(&mut publisher, START + CONFIRM_WITHIN), Some((2, _)));
    }

    #[test]
    fn too_many_waiting_invalidations_become_one_for_everything() {
        let mut publisher = publisher();
        let half = Bytes::from(vec![0; MAX_WAITING / 2]);
        for ticket in 1..=3 {
            publisher.add(ticket, half.clone(), START);
        }
        assert_eq!(sent(&mut publisher, START), Some((1, Invalidations::Everything)));
        assert_eq!(publisher.confirmed(1), [1, 2, 3]);
    }
}
