//! The in-process invalidation bus.

use std::ops::RangeInclusive;

use async_trait::async_trait;

use super::log::{Log, Next, Tail};
use super::transport::{CacheInvalidationBus, CacheInvalidationReceive, CacheInvalidationReceiver};
use crate::base::error::CacheResult;
use crate::base::sync::Arc;
use crate::base::time::position::CachePosition;
use crate::invalidation::CacheInvalidationMessage;

/// Default number of messages that a bus keeps.
const DEFAULT_CAPACITY: usize = 4_096;

/// A [`CacheInvalidationBus`] between caches of one process.
///
/// The bus keeps the last `capacity` messages, shared by all subscribers and by
/// [`replay`](CacheInvalidationBus::replay). Publishing never waits for a subscriber. A subscriber that is
/// too slow is told how many messages it missed. A cache sends up to 10,000 messages a second, so with the
/// default capacity a receiver may lag by 0.4 s before it has to flush. Subscriptions close when the bus is
/// dropped.
///
/// Cost: publishing takes a mutex for one insertion. Each subscriber copies the message outside the mutex.
/// Memory is used for the kept messages and for the positions of up to 4,096 publishers.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as bus; }
/// use hydracache::bus::{
///     CacheInvalidation, CacheInvalidationBus, CacheInvalidationMessage, CacheInvalidationReceive,
///     CacheInvalidationReceiver, InMemoryInvalidationBus,
/// };
///
/// # async fn example() -> hydracache_runtime::CacheResult<()> {
/// let bus = InMemoryInvalidationBus::default();
/// let mut receiver = bus.subscribe();
/// let message = CacheInvalidationMessage::new("node-a", 7, 1, CacheInvalidation::Key("user:42".into()));
/// bus.publish(message.clone()).await?;
/// assert!(matches!(receiver.recv().await, CacheInvalidationReceive::Message(received) if received == message));
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct InMemoryInvalidationBus {
    log: Log<Arc<CacheInvalidationMessage>>,
}

impl InMemoryInvalidationBus {
    /// A bus that keeps the last `capacity` messages, at least 1.
    pub fn new(capacity: usize) -> Self {
        Self { log: Log::new(capacity) }
    }
}

impl Default for InMemoryInvalidationBus {
    /// A bus that keeps the last 4,096 messages.
    fn default() -> Self {
        Self::new(DEFAULT_CAPACITY)
    }
}

#[async_trait]
impl CacheInvalidationBus for InMemoryInvalidationBus {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        let message = Arc::new(message);
        self.log.publish(Some(&message), Arc::clone(&message));
        Ok(())
    }

    fn max_batch_bytes(&self) -> Option<usize> {
        Some(super::BATCH_BYTES)
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        Box::new(Receiver(self.log.subscribe()))
    }

    async fn replay(
        &self,
        publisher: &str,
        generation: u64,
        sequences: RangeInclusive<u64>,
    ) -> CacheResult<Option<Vec<CacheInvalidationMessage>>> {
        let read = |message| Some(Arc::unwrap_or_clone(message));
        Ok(self.log.replay(publisher, generation, sequences, read))
    }
}

struct Receiver(Tail<Arc<CacheInvalidationMessage>>);

#[async_trait]
impl CacheInvalidationReceiver for Receiver {
    async fn recv(&mut self) -> CacheInvalidationReceive {
        match self.0.next().await {
            Next::Record(message) => CacheInvalidationReceive::Message(Arc::unwrap_or_clone(message)),
            Next::Lagged(missed) => CacheInvalidationReceive::Lagged(missed),
            Next::Closed => CacheInvalidationReceive::Closed,
        }
    }

    fn positions(&self) -> Vec<CachePosition> {
        self.0.positions().to_vec()
    }
}
