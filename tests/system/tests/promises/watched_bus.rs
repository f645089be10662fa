//! A bus that knows when its subscribers have applied what was published.
//!
//! The counters of a cache cannot tell: they count an invalidation just before it takes effect.

use std::mem;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use hydracache::CacheResult;
use hydracache::bus::{
    CacheInvalidation, CacheInvalidationBus, CacheInvalidationMessage, CacheInvalidationReceive,
    CacheInvalidationReceiver, CachePosition,
};

#[derive(Debug)]
pub(crate) struct WatchedBus {
    bus: Arc<dyn CacheInvalidationBus>,
    subscribers: AtomicUsize,
    pub(crate) after_message: Arc<AfterMessage>,
    /// Counts each invalidation once for each subscriber that has not applied it.
    unapplied: Arc<AtomicUsize>,
}

impl WatchedBus {
    pub(crate) fn new(bus: Arc<dyn CacheInvalidationBus>) -> Self {
        Self {
            bus,
            subscribers: AtomicUsize::new(0),
            unapplied: Arc::default(),
            after_message: Arc::default(),
        }
    }

    pub(crate) fn is_applied(&self) -> bool {
        self.unapplied.load(SeqCst) == 0
    }
}

#[async_trait]
impl CacheInvalidationBus for WatchedBus {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        if invalidates(&message) {
            self.unapplied.fetch_add(self.subscribers.load(SeqCst), SeqCst);
        }
        self.bus.publish(message).await
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        self.subscribers.fetch_add(1, SeqCst);
        Box::new(Receiver {
            of_bus: self.bus.subscribe(),
            unapplied: self.unapplied.clone(),
            applies: false,
            after_message: self.after_message.clone(),
        })
    }
}

struct Receiver {
    of_bus: Box<dyn CacheInvalidationReceiver>,
    unapplied: Arc<AtomicUsize>,
    applies: bool,
    after_message: Arc<AfterMessage>,
}

#[async_trait]
impl CacheInvalidationReceiver for Receiver {
    /// A cache asks for the next message when it has applied the last one.
    async fn recv(&mut self) -> CacheInvalidationReceive {
        if mem::take(&mut self.applies) {
            self.after_message.run();
            self.unapplied.fetch_sub(1, SeqCst);
        }
        let received = self.of_bus.recv().await;
        self.applies =
            matches!(&received, CacheInvalidationReceive::Message(message) if invalidates(message));
        received
    }

    fn positions(&self) -> Vec<CachePosition> {
        self.of_bus.positions()
    }
}

fn invalidates(message: &CacheInvalidationMessage) -> bool {
    *message.invalidation() != CacheInvalidation::Position
}

type Work = Box<dyn Fn() + Send + Sync>;

/// What a test does between two messages to a bus or a tier.
#[derive(Default)]
pub(crate) struct AfterMessage(Mutex<Option<Work>>);

impl AfterMessage {
    pub(crate) fn set(&self, work: Option<Work>) {
        *self.0.lock().unwrap() = work;
    }

    /// On another thread, so that the work is no part of the write.
    pub(crate) fn run(&self) {
        if let Some(work) = &*self.0.lock().unwrap() {
            std::thread::scope(|scope| scope.spawn(work).join().unwrap());
        }
    }
}

impl std::fmt::Debug for AfterMessage {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("AfterMessage")
    }
}
