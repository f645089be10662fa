//! The raft log as an invalidation bus: what a cache publishes becomes an entry, and every cache executes the
//! entries in their order.

use std::collections::VecDeque;
use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use bytes::Bytes;
use hydracache_runtime::bus_support::{BusConnection, masked};
use hydracache_runtime::{
    CacheInvalidation, CacheInvalidationBus, CacheInvalidationFrame, CacheInvalidationMessage,
    CacheInvalidationReceive, CacheInvalidationReceiver, CacheResult,
};
use tokio::sync::{mpsc, oneshot};

use super::inputs::{Input, Inputs, Waker, stopped};
use super::leader_contact::LeaderContact;
use crate::core::Invalidations;

/// About 10,000 tags, so that the backlog of an outage is one entry of the log. The protocol replaces more
/// than 1 MiB by a flush.
const BATCH_BYTES: usize = 256 << 10;

/// The invalidations of some log entries, for one cache.
///
/// It is dropped when the cache has executed them, or exists no more. Then all clones of `done` are gone, and
/// the protocol reports the entries as applied.
struct Delivery {
    messages: VecDeque<CacheInvalidationMessage>,
    #[allow(dead_code, reason = "it acts when it is dropped")]
    done: Arc<Done>,
}

struct Done {
    is_done: Arc<AtomicBool>,
    waker: Waker,
}

impl Drop for Done {
    fn drop(&mut self) {
        self.is_done.store(true, Ordering::Release);
        self.waker.wake();
    }
}

/// The caches of this process that receive invalidations.
#[derive(Default)]
pub(super) struct Subscriptions(Mutex<Vec<mpsc::UnboundedSender<Delivery>>>);

impl fmt::Debug for Subscriptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Subscriptions").finish_non_exhaustive()
    }
}

impl Subscriptions {
    /// Delivers invalidations to the threads of all caches. When they have executed them, the result is set
    /// and `waker` called.
    pub(super) fn deliver(
        &self,
        cluster: &str,
        invalidations: &Invalidations,
        waker: &Waker,
    ) -> Arc<AtomicBool> {
        let is_done = Arc::new(AtomicBool::new(invalidations.is_empty()));
        if !invalidations.is_empty() {
            let messages = messages(cluster, invalidations);
            let done = Arc::new(Done { is_done: Arc::clone(&is_done), waker: waker.clone() });
            let mut caches = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            caches.retain(|cache| {
                cache.send(Delivery { messages: messages.clone(), done: Arc::clone(&done) }).is_ok()
            });
        }
        is_done
    }

    fn subscribe(&self) -> Receiver {
        let (cache, deliveries) = mpsc::unbounded_channel();
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push(cache);
        Receiver { deliveries, current: None }
    }
}

/// Messages without numbers: the log is complete, so caches need not look for gaps. They also execute their
/// own invalidations again, because a value that another node has loaded in between may be older.
fn messages(cluster: &str, invalidations: &Invalidations) -> VecDeque<CacheInvalidationMessage> {
    let flush = || CacheInvalidationMessage::unsequenced(cluster, CacheInvalidation::Flush);
    let Invalidations::Listed(list) = invalidations else { return VecDeque::from([flush()]) };
    let read = |bytes: &Bytes| match CacheInvalidationFrame::decode_for(cluster, bytes) {
        Ok(message) => {
            let invalidation = message.invalidation().clone();
            // By the generation, a cache knows its own messages, which spare the values that it has written.
            CacheInvalidationMessage::new(message.publisher(), message.generation(), 0, invalidation)
        }
        Err(error) => {
            tracing::warn!(error = %masked(&error), "an invalidation of the cluster could not be read; the cache is flushed");
            flush()
        }
    };
    list.iter().map(read).collect()
}

struct Receiver {
    deliveries: mpsc::UnboundedReceiver<Delivery>,
    current: Option<Delivery>,
}

#[async_trait]
impl CacheInvalidationReceiver for Receiver {
    async fn recv(&mut self) -> CacheInvalidationReceive {
        loop {
            // The cache calls this only when it has executed the previous message.
            match self.current.as_mut().map(|delivery| delivery.messages.pop_front()) {
                Some(Some(message)) => return CacheInvalidationReceive::Message(message),
                Some(None) => self.current = None,
                None => match self.deliveries.recv().await {
                    Some(delivery) => self.current = Some(delivery),
                    None => return CacheInvalidationReceive::Closed,
                },
            }
        }
    }
}

/// The bus of one process.
#[derive(Debug)]
pub(super) struct LogBus {
    pub(super) cluster: String,
    pub(super) inputs: Inputs,
    pub(super) leader_contact: Arc<LeaderContact>,
    pub(super) subscriptions: Arc<Subscriptions>,
    /// Its last invalidation is not confirmed, so more may be queued in its cache.
    pub(super) is_behind: AtomicBool,
    /// The number of such buses in this node.
    pub(super) buses_behind: Arc<AtomicUsize>,
}

#[async_trait]
impl CacheInvalidationBus for LogBus {
    /// Returns when the invalidation is final on all nodes.
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        if *message.invalidation() == CacheInvalidation::Position {
            return Ok(());
        }
        let invalidation = CacheInvalidationFrame::new(&self.cluster, message).encode()?;
        if !self.is_behind.swap(true, Ordering::SeqCst) {
            self.buses_behind.fetch_add(1, Ordering::SeqCst);
        }
        let (done, confirmed) = oneshot::channel();
        self.inputs.send(Input::Invalidate { invalidation, done })?;
        confirmed.await.unwrap_or_else(|_| Err(stopped()))?;
        if self.is_behind.swap(false, Ordering::SeqCst) {
            self.buses_behind.fetch_sub(1, Ordering::SeqCst);
        }
        Ok(())
    }

    fn announces_writes(&self) -> bool {
        true
    }

    fn max_batch_bytes(&self) -> Option<usize> {
        Some(BATCH_BYTES)
    }

    fn connection(&self) -> Option<Arc<dyn BusConnection>> {
        Some(Arc::clone(&self.leader_contact) as _)
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        Box::new(self.subscriptions.subscribe())
    }
}
