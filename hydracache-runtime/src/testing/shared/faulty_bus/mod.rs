//! A bus for tests that produces faults on request.

use std::collections::VecDeque;
use std::future::{Future, poll_fn};
use std::mem;
use std::ops::RangeInclusive;
use std::pin::Pin;
use std::task::Poll;

use async_trait::async_trait;
use event_listener::Event;

use crate::base::error::{CacheResult, Error};
use crate::base::sync::{Arc, AtomicU64, Ordering, PlainMutex};
use crate::invalidation::{CacheInvalidation, CacheInvalidationMessage, CachePosition};
use crate::sharing::bus::{CacheInvalidationBus, CacheInvalidationReceive, CacheInvalidationReceiver};

/// A [`CacheInvalidationBus`] for tests. It wraps another bus and produces the requested faults.
///
/// Faults apply to the next published invalidations, in order. [`Position`](CacheInvalidation::Position)
/// messages and the tags that the cache adds to a write are not affected, except by [`hold`](Self::hold).
///
/// ```
/// # mod hydracache { pub use {hydracache_runtime as bus, hydracache_runtime::*}; }
/// use hydracache::testing::FaultyBus;
/// use hydracache::bus::{
///     CacheInvalidation, CacheInvalidationBus, CacheInvalidationMessage, CacheInvalidationReceive,
///     CacheInvalidationReceiver, InMemoryInvalidationBus,
/// };
///
/// # async fn example() -> hydracache_runtime::CacheResult<()> {
/// let bus = FaultyBus::new(InMemoryInvalidationBus::default());
/// let mut receiver = bus.subscribe();
/// let message = |sequence| CacheInvalidationMessage::new("node-a", 7, sequence, CacheInvalidation::Flush);
/// bus.drop_next(1);
/// bus.publish(message(1)).await?;
/// bus.publish(message(2)).await?;
/// assert!(matches!(receiver.recv().await, CacheInvalidationReceive::Message(got) if got == message(2)));
/// assert_eq!(bus.replay("node-a", 7, 1..=1).await?, Some(vec![message(1)]));
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct FaultyBus<B> {
    bus: B,
    faults: PlainMutex<Faults>,
    receiving: Arc<Receiving>,
}

/// Faults that apply to the next published messages.
#[derive(Debug, Default)]
struct Faults {
    fail: u64,
    fail_late: u64,
    lose: u64,
    drop: u64,
    duplicate: u64,
    swap: u64,
    /// Messages that wait for the next one to be published first.
    overtaken: Vec<CacheInvalidationMessage>,
    holds: bool,
    held: VecDeque<CacheInvalidationMessage>,
    fail_replays: u64,
}

/// Faults on the receiving side.
#[derive(Debug, Default)]
struct Receiving {
    dropped: PlainMutex<Vec<CacheInvalidationMessage>>,
    /// How often all subscriptions were closed.
    closings: AtomicU64,
    closed: Event,
}

impl<B> FaultyBus<B> {
    /// Wraps `bus`. Without requested faults it behaves the same.
    pub fn new(bus: B) -> Self {
        Self { bus, faults: PlainMutex::default(), receiving: Arc::default() }
    }

    /// The wrapped bus.
    pub fn inner(&self) -> &B {
        &self.bus
    }

    /// Drops the next `n` messages for all subscribers. [`replay`](CacheInvalidationBus::replay) still
    /// returns them, if the wrapped bus keeps them.
    pub fn drop_next(&self, n: u64) {
        self.faults.lock().drop += n;
    }

    /// Loses the next `n` messages completely, although `publish` returns `Ok`.
    pub fn lose_next(&self, n: u64) {
        self.faults.lock().lose += n;
    }

    /// Publishes the next message twice.
    pub fn duplicate_next(&self) {
        self.faults.lock().duplicate += 1;
    }

    /// Publishes the next message after the one that follows it.
    pub fn swap_next(&self) {
        self.faults.lock().swap += 1;
    }

    /// Makes the next `n` calls of `publish` fail without publishing.
    pub fn fail_next(&self, n: u64) {
        self.faults.lock().fail += n;
    }

    /// Makes the next `n` calls of `publish` return an error although the message is published.
    pub fn fail_late_next(&self, n: u64) {
        self.faults.lock().fail_late += n;
    }

    /// Makes the next `n` replays fail.
    pub fn fail_replays(&self, n: u64) {
        self.faults.lock().fail_replays += n;
    }

    /// Holds back all messages from now on, although `publish` returns `Ok`.
    pub fn hold(&self) {
        self.faults.lock().holds = true;
    }

    /// Closes all current subscriptions, including those in `recv`. New ones can be created.
    pub fn close_receivers(&self) {
        self.receiving.closings.fetch_add(1, Ordering::SeqCst);
        self.receiving.closed.notify(usize::MAX);
    }
}

impl<B: CacheInvalidationBus> FaultyBus<B> {
    /// Publishes all messages that were held back, in order, and cancels [`hold`](Self::hold).
    ///
    /// # Errors
    ///
    /// The errors of the wrapped bus. The failed message and all later ones are still held back.
    pub async fn release(&self) -> CacheResult<()> {
        loop {
            let next = self.faults.lock().next_held();
            let Some(message) = next else { return Ok(()) };
            if let Err(error) = self.bus.publish(message.clone()).await {
                self.faults.lock().held.push_front(message);
                return Err(error);
            }
        }
    }
}

impl Faults {
    /// Applies the requested faults to `message`. Returns the messages to publish now in its place.
    fn passed_on(
        &mut self,
        message: CacheInvalidationMessage,
        receiving: &Receiving,
    ) -> Vec<CacheInvalidationMessage> {
        let mut passed = vec![message];
        if is_affected(&passed[0]) {
            if take(&mut self.lose) {
                return Vec::new();
            }
            if take(&mut self.drop) {
                receiving.dropped.lock().push(passed[0].clone());
            }
            if take(&mut self.duplicate) {
                passed.push(passed[0].clone());
            }
            if !self.overtaken.is_empty() {
                passed.append(&mut self.overtaken);
            } else if take(&mut self.swap) {
                self.overtaken = mem::take(&mut passed);
            }
        }
        if self.holds {
            self.held.extend(mem::take(&mut passed));
        }
        passed
    }

    /// The next message that was held back. If there is none, holding stops.
    fn next_held(&mut self) -> Option<CacheInvalidationMessage> {
        self.held.extend(mem::take(&mut self.overtaken));
        let next = self.held.pop_front();
        self.holds = next.is_some();
        next
    }
}

/// Uses up one of the requested faults. Returns `false` if none is left.
fn take(count: &mut u64) -> bool {
    if *count == 0 {
        return false;
    }
    *count -= 1;
    true
}

fn requested_fault() -> Error {
    Error::Backend("this error was requested by the test")
}

#[async_trait]
impl<B: CacheInvalidationBus> CacheInvalidationBus for FaultyBus<B> {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        let (passed, fails) = {
            let mut faults = self.faults.lock();
            let affected = is_affected(&message);
            if affected && take(&mut faults.fail) {
                return Err(requested_fault());
            }
            let fails = affected && take(&mut faults.fail_late);
            (faults.passed_on(message, &self.receiving), fails)
        };
        for message in passed {
            self.bus.publish(message).await?;
        }
        if fails { Err(requested_fault()) } else { Ok(()) }
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        let faults = Arc::clone(&self.receiving);
        let closings = faults.closings.load(Ordering::SeqCst);
        Box::new(Receiver { inner: self.bus.subscribe(), faults, closings })
    }

    async fn replay(
        &self,
        publisher: &str,
        generation: u64,
        sequences: RangeInclusive<u64>,
    ) -> CacheResult<Option<Vec<CacheInvalidationMessage>>> {
        if take(&mut self.faults.lock().fail_replays) {
            return Err(requested_fault());
        }
        self.bus.replay(publisher, generation, sequences).await
    }
}

struct Receiver {
    inner: Box<dyn CacheInvalidationReceiver>,
    faults: Arc<Receiving>,
    /// The value of `closings` when this subscription began.
    closings: u64,
}

impl Receiver {
    fn is_closed(&self) -> bool {
        self.faults.closings.load(Ordering::SeqCst) != self.closings
    }
}

#[async_trait]
impl CacheInvalidationReceiver for Receiver {
    async fn recv(&mut self) -> CacheInvalidationReceive {
        loop {
            // Listening comes before the check, so that a closing between the two is not missed.
            let mut closed = self.faults.closed.listen();
            if self.is_closed() {
                return CacheInvalidationReceive::Closed;
            }
            let mut receiving = self.inner.recv();
            let received = poll_fn(|context| {
                // Checked first, so that no message is received after closing.
                if Pin::new(&mut closed).poll(context).is_ready() {
                    return Poll::Ready(None);
                }
                receiving.as_mut().poll(context).map(Some)
            })
            .await;
            match received {
                // The test has asked to drop this message.
                Some(CacheInvalidationReceive::Message(message))
                    if self.faults.dropped.lock().contains(&message) => {}
                Some(received) => return received,
                // The subscriptions were closed, which the next round reports.
                None => {}
            }
        }
    }

    fn positions(&self) -> Vec<CachePosition> {
        self.inner.positions()
    }
}

/// Whether faults apply to the message. They spare those that the cache sends by itself, which a test does
/// not count.
fn is_affected(message: &CacheInvalidationMessage) -> bool {
    *message.invalidation() != CacheInvalidation::Position && !message.invalidation().is_internal()
}

#[cfg(test)]
mod tests;
