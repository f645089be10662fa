//! The bounded log behind the in-process buses, and behind the stream of cluster members.
//!
//! Subscribers read it at their own pace, and replays read it too. Publishers never wait: a subscriber that
//! is overtaken continues with the oldest message and is told how many it missed.

use std::collections::VecDeque;
use std::fmt;
use std::ops::RangeInclusive;

use event_listener::Event;

use super::gap::is_whole;
use super::heads::Heads;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::position::CachePosition;
use crate::invalidation::CacheInvalidationMessage;

/// A log of messages in the form `F`. After it is dropped, subscribers read the rest and then receive
/// `Closed`.
pub(crate) struct Log<F>(Arc<Shared<F>>);

struct Shared<F> {
    capacity: usize,
    state: PlainMutex<State<F>>,
    changed: Event,
}

struct State<F> {
    records: VecDeque<Record<F>>,
    /// How many records were removed from the front.
    gone: u64,
    heads: Heads,
    closed: bool,
}

pub(crate) struct Record<F> {
    /// The position of the message, if it can be replayed.
    position: Option<CachePosition>,
    form: F,
}

impl<F: Clone> Log<F> {
    pub(crate) fn new(capacity: usize) -> Self {
        let state = State { records: VecDeque::new(), gone: 0, heads: Heads::default(), closed: false };
        let capacity = capacity.max(1);
        Self(Arc::new(Shared { capacity, state: PlainMutex::new(state), changed: Event::new() }))
    }

    /// Appends a record and wakes the readers. `message` is its content, unless it is undecodable or of
    /// another cluster.
    pub(super) fn publish(&self, message: Option<&CacheInvalidationMessage>, form: F) {
        let displaced = self.append(message, form);
        self.wake_readers();
        // Freed after releasing the lock.
        drop(displaced);
    }

    /// Wakes readers that wait for a record. Their wakers run here, so do not call this under a lock.
    pub(crate) fn wake_readers(&self) {
        self.0.changed.notify(usize::MAX);
    }

    /// Appends a record without waking the readers. Returns the record that had to make room.
    pub(crate) fn append(&self, message: Option<&CacheInvalidationMessage>, form: F) -> Option<Record<F>> {
        let mut state = self.0.state.lock();
        let mut position = None;
        if let Some(message) = message
            && message.is_sequenced()
        {
            // A position message counts too: it announces a publisher that has not published anything yet.
            state.heads.advance(message.position());
            // Only a message with a number of its own can be replayed.
            if message.is_numbered() {
                position = Some(message.position().clone());
            }
        }
        state.records.push_back(Record { position, form });
        let displaced = if state.records.len() > self.0.capacity { state.records.pop_front() } else { None };
        state.gone += u64::from(displaced.is_some());
        displaced
    }

    /// Starts reading after the last record.
    pub(crate) fn subscribe(&self) -> Tail<F> {
        let state = self.0.state.lock();
        Tail { next: state.end(), positions: state.heads.all(), shared: Arc::clone(&self.0) }
    }

    /// The messages of a range, if all are available. See `CacheInvalidationBus::replay`. O(kept records).
    pub(super) fn replay(
        &self,
        publisher: &str,
        generation: u64,
        sequences: RangeInclusive<u64>,
        read: impl FnMut(F) -> Option<CacheInvalidationMessage>,
    ) -> Option<Vec<CacheInvalidationMessage>> {
        let state = self.0.state.lock();
        let head = state.heads.of(publisher, generation)?;
        let start = *sequences.start();
        let end = head.min(*sequences.end());
        // The caller knows of a later message than this log does, so the log cannot say what is missing.
        if start > head.saturating_add(1) {
            return None;
        }
        let requested = |position: &CachePosition| {
            (start..=end).contains(&position.sequence())
                && position.generation() == generation
                && position.publisher() == publisher
        };
        let records = state.records.iter().filter_map(|record| match &record.position {
            Some(position) if requested(position) => Some((position.sequence(), record.form.clone())),
            _ => None,
        });
        let mut found: Vec<_> = records.collect();
        drop(state);
        // A message that was published twice or late is duplicated or out of order in the log.
        found.sort_by_key(|(sequence, _)| *sequence);
        found.dedup_by_key(|(sequence, _)| *sequence);
        let messages = found.into_iter().map(|(_, form)| form).map(read).collect::<Option<Vec<_>>>()?;
        if is_whole(start..=end, &messages) { Some(messages) } else { None }
    }
}

impl<F> Drop for Log<F> {
    fn drop(&mut self) {
        self.0.state.lock().closed = true;
        self.0.changed.notify(usize::MAX);
    }
}

impl<F> fmt::Debug for Log<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = self.0.state.lock();
        f.debug_struct("Log")
            .field("capacity", &self.0.capacity)
            .field("records", &state.records.len())
            .field("gone", &state.gone)
            .finish_non_exhaustive()
    }
}

impl<F> State<F> {
    /// The number of the next record.
    fn end(&self) -> u64 {
        self.gone + self.records.len() as u64
    }
}

/// A reader of a log.
pub(crate) struct Tail<F> {
    shared: Arc<Shared<F>>,
    next: u64,
    positions: Vec<CachePosition>,
}

/// The next record or status for a reader.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Next<F> {
    Record(F),
    Lagged(u64),
    Closed,
}

impl<F: Clone> Tail<F> {
    /// Waits for the next record. Cancel safe: dropping the future loses no record.
    pub(crate) async fn next(&mut self) -> Next<F> {
        loop {
            if let Some(next) = self.try_next() {
                return next;
            }
            let changed = self.shared.changed.listen();
            // Checked again: a record added before `listen` wakes nobody.
            if let Some(next) = self.try_next() {
                return next;
            }
            changed.await;
        }
    }

    /// The next record or status. `None` if the reader must wait.
    fn try_next(&mut self) -> Option<Next<F>> {
        let state = self.shared.state.lock();
        let Some(ahead) = self.next.checked_sub(state.gone) else {
            let missed = state.gone - self.next;
            self.next = state.gone;
            return Some(Next::Lagged(missed));
        };
        let record = usize::try_from(ahead).ok().and_then(|ahead| state.records.get(ahead));
        match record {
            Some(record) => {
                self.next += 1;
                Some(Next::Record(record.form.clone()))
            }
            None if state.closed => Some(Next::Closed),
            None => None,
        }
    }

    /// The positions of all publishers when this reader started, or nothing if they are not all known.
    pub(super) fn positions(&self) -> &[CachePosition] {
        &self.positions
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;
    use crate::invalidation::CacheInvalidation;
    use crate::sharing::bus::heads::MAX_HEADS;

    fn message(publisher: &str, sequence: u64) -> CacheInvalidationMessage {
        CacheInvalidationMessage::new(publisher, 7, sequence, CacheInvalidation::Key("k".into()))
    }

    fn publish(log: &Log<CacheInvalidationMessage>, message: CacheInvalidationMessage) {
        log.publish(Some(&message), message.clone());
    }

    fn replay(log: &Log<CacheInvalidationMessage>, sequences: RangeInclusive<u64>) -> Option<Vec<u64>> {
        let messages = log.replay("a", 7, sequences, Some)?;
        Some(messages.iter().map(CacheInvalidationMessage::sequence).collect())
    }

    #[test]
    fn replay_removes_duplicates_and_restores_the_order() {
        let log = Log::new(16);
        for sequence in [1, 3, 2, 2, 4] {
            publish(&log, message("a", sequence));
        }
        assert_eq!(replay(&log, 1..=u64::MAX), Some(vec![1, 2, 3, 4]));
        assert_eq!(replay(&log, 2..=3), Some(vec![2, 3]));
        assert_eq!(replay(&log, 5..=u64::MAX), Some(vec![]));
        assert_eq!(replay(&log, 6..=u64::MAX), None);
        publish(&log, message("a", 6));
        assert_eq!(replay(&log, 4..=6), None, "message 5 is missing");
    }

    #[test]
    fn a_position_message_makes_its_publisher_known() {
        let log = Log::new(16);
        let position =
            |sequence| CacheInvalidationMessage::new("a", 7, sequence, CacheInvalidation::Position);
        assert_eq!(replay(&log, 1..=u64::MAX), None);
        publish(&log, position(0));
        assert_eq!(replay(&log, 1..=u64::MAX), Some(vec![]));
        publish(&log, message("a", 1));
        publish(&log, position(1));
        assert_eq!(replay(&log, 1..=u64::MAX), Some(vec![1]));
        publish(&log, position(3));
        assert_eq!(replay(&log, 2..=3), None, "messages 2 and 3 were published but not received");
        assert_eq!(log.subscribe().positions(), [CachePosition::new("a", 7, 3)]);
    }

    #[test]
    fn an_absurdly_high_number_costs_nothing() {
        let log = Log::new(16);
        publish(&log, message("a", 1));
        publish(&log, message("a", u64::MAX));
        assert_eq!(replay(&log, 1..=u64::MAX), None);
        assert_eq!(replay(&log, u64::MAX..=u64::MAX), Some(vec![u64::MAX]));
    }

    #[test]
    fn positions_are_returned_for_all_publishers_or_for_none() {
        let log = Log::new(1);
        for n in 0..MAX_HEADS {
            publish(&log, message(&format!("node-{n}"), 5));
        }
        assert_eq!(log.subscribe().positions().len(), MAX_HEADS);
        publish(&log, message("node-0", 6));
        publish(&log, message("one more", 1));
        assert!(log.subscribe().positions().is_empty());
        assert_eq!(log.replay("node-0", 7, 7..=u64::MAX, Some), Some(vec![]), "it published recently");
        assert_eq!(
            log.replay("node-1", 7, 6..=u64::MAX, Some),
            None,
            "it published least recently and was forgotten"
        );
    }

    #[test]
    fn a_reader_reads_the_rest_of_a_dropped_log() {
        let log = Log::new(16);
        let mut tail = log.subscribe();
        publish(&log, message("a", 1));
        assert_eq!(tail.next().now_or_never(), Some(Next::Record(message("a", 1))));
        assert_eq!(tail.next().now_or_never(), None);
        publish(&log, message("a", 2));
        drop(log);
        assert_eq!(tail.next().now_or_never(), Some(Next::Record(message("a", 2))));
        assert_eq!(tail.next().now_or_never(), Some(Next::Closed));
        assert_eq!(tail.next().now_or_never(), Some(Next::Closed));
    }

    #[test]
    fn an_overtaken_reader_continues_with_the_oldest_record() {
        let log = Log::new(2);
        let mut tail = log.subscribe();
        for sequence in 1..=5 {
            publish(&log, message("a", sequence));
        }
        assert_eq!(tail.next().now_or_never(), Some(Next::Lagged(3)));
        assert_eq!(tail.next().now_or_never(), Some(Next::Record(message("a", 4))));
        publish(&log, message("a", 6));
        publish(&log, message("a", 7));
        assert_eq!(tail.next().now_or_never(), Some(Next::Lagged(1)));
        assert_eq!(tail.next().now_or_never(), Some(Next::Record(message("a", 6))));
    }
}
