//! A bus under test and a publisher with a unique name.

use std::future::Future;
use std::hash::{BuildHasher, RandomState};
use std::ops::RangeInclusive;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use crate::invalidation::{CacheInvalidation, CacheInvalidationMessage, CachePosition};
use crate::sharing::bus::{CacheInvalidationBus, CacheInvalidationReceive, CacheInvalidationReceiver};

/// Creates a bus that keeps this many messages.
pub type Make<'a> = &'a dyn Fn(usize) -> Arc<dyn CacheInvalidationBus>;

/// How long an operation may take before the test fails.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The time at which a test fails because the bus is stuck.
#[derive(Debug, Clone, Copy)]
pub(super) struct Deadline(Instant);

impl Deadline {
    pub(super) fn new() -> Self {
        Self(Instant::now() + TIMEOUT)
    }

    /// The remaining time. Panics if there is none.
    pub(super) fn left(self) -> Duration {
        let left = self.0.checked_duration_since(Instant::now());
        left.expect("the bus did not respond within 30 seconds")
    }
}

/// Runs a future on this thread, outside any async runtime.
pub(super) fn run<F: Future>(future: F) -> F::Output {
    let mut future = pin!(future);
    let (parker, unparker) = parking::pair();
    let waker = Waker::from(unparker);
    let mut context = Context::from_waker(&waker);
    let deadline = Deadline::new();
    loop {
        if let Poll::Ready(output) = future.as_mut().poll(&mut context) {
            return output;
        }
        parker.park_timeout(deadline.left());
    }
}

/// A bus under test and one generation of a publisher.
#[derive(Clone)]
pub(super) struct Bench {
    pub(super) bus: Arc<dyn CacheInvalidationBus>,
    pub(super) publisher: String,
    pub(super) generation: u64,
}

impl Bench {
    pub(super) fn new(make: Make<'_>, capacity: usize) -> Self {
        Self::of(make(capacity))
    }

    /// A new publisher on the same bus.
    pub(super) fn of(bus: Arc<dyn CacheInvalidationBus>) -> Self {
        // Both are random, because several tests may share one backend.
        let name = RandomState::new().hash_one(0);
        let generation = RandomState::new().hash_one(0);
        Self { bus, publisher: format!("node-{name:016x}"), generation }
    }

    /// This publisher after a restart.
    pub(super) fn restarted(&self) -> Self {
        Self { generation: self.generation.wrapping_add(1), ..self.clone() }
    }

    pub(super) fn message(&self, sequence: u64, what: CacheInvalidation) -> CacheInvalidationMessage {
        CacheInvalidationMessage::new(&self.publisher, self.generation, sequence, what)
    }

    /// The message that [`publish`](Self::publish) publishes under this number.
    pub(super) fn numbered(&self, sequence: u64) -> CacheInvalidationMessage {
        self.message(sequence, CacheInvalidation::Key(format!("key:{sequence}")))
    }

    pub(super) async fn publish_message(&self, message: CacheInvalidationMessage) {
        self.bus.publish(message).await.expect("the bus accepts the message");
    }

    pub(super) async fn publish(&self, sequences: RangeInclusive<u64>) {
        for sequence in sequences {
            self.publish_message(self.numbered(sequence)).await;
        }
    }

    /// The numbers of the messages that the bus replays, or `None` if it cannot. Also checks their contents.
    pub(super) async fn replay(&self, sequences: RangeInclusive<u64>) -> Option<Vec<u64>> {
        let replayed = self.bus.replay(&self.publisher, self.generation, sequences).await;
        let messages = replayed.expect("the bus can replay messages")?;
        for message in &messages {
            assert_eq!(*message, self.numbered(message.sequence()), "another message was replayed");
        }
        Some(messages.iter().map(CacheInvalidationMessage::sequence).collect())
    }

    pub(super) fn subscribe(&self) -> Reader {
        Reader { receiver: self.bus.subscribe(), publisher: self.publisher.clone() }
    }
}

/// A subscription that ignores the messages of other tests.
pub(super) struct Reader {
    pub(super) receiver: Box<dyn CacheInvalidationReceiver>,
    publisher: String,
}

/// What a reader receives.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Got {
    Message(CacheInvalidationMessage),
    Lagged(u64),
}

impl Reader {
    pub(super) async fn next(&mut self) -> Got {
        loop {
            let received = self.receiver.recv().await;
            if let Some(got) = self.of_this_test(received) {
                return got;
            }
        }
    }

    /// Filters out the messages of other tests.
    pub(super) fn of_this_test(&self, received: CacheInvalidationReceive) -> Option<Got> {
        match received {
            CacheInvalidationReceive::Message(message) if message.publisher() == self.publisher => {
                Some(Got::Message(message))
            }
            CacheInvalidationReceive::Message(_) => None,
            CacheInvalidationReceive::Lagged(missed) => Some(Got::Lagged(missed)),
            CacheInvalidationReceive::Undecodable(error) => panic!("received undecodable bytes: {error}"),
            CacheInvalidationReceive::Closed => panic!("the subscription ended before its bus was dropped"),
        }
    }

    pub(super) async fn next_message(&mut self) -> CacheInvalidationMessage {
        match self.next().await {
            Got::Message(message) => message,
            Got::Lagged(missed) => panic!("{missed} messages were lost although the bus had room for them"),
        }
    }

    /// Asserts that exactly these messages come next.
    pub(super) async fn expect(&mut self, bench: &Bench, sequences: RangeInclusive<u64>) {
        for sequence in sequences {
            assert_eq!(self.next_message().await, bench.numbered(sequence));
        }
    }

    /// The position of each generation of this publisher, or `None` if the bus does not know positions.
    pub(super) fn positions(&self) -> Option<Vec<CachePosition>> {
        let mut positions = self.receiver.positions();
        if positions.is_empty() {
            return None;
        }
        positions.retain(|position| position.publisher() == self.publisher);
        positions.sort_by_key(CachePosition::generation);
        Some(positions)
    }
}
