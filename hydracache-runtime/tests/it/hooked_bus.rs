//! Buses for tests: one with a hook for every method, one that accepts messages only on request, and one
//! whose calls never return.

use std::fmt;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use async_trait::async_trait;
use hydracache_runtime::{
    CacheInvalidation, CacheInvalidationBus, CacheInvalidationMessage, CacheInvalidationReceive,
    CacheInvalidationReceiver, CachePosition, CacheResult, Error, InMemoryInvalidationBus,
};
use tokio::sync::{Semaphore, oneshot};

use crate::support::soon;

pub(crate) type Message = CacheInvalidationMessage;
type Hook<T, R> = Arc<dyn Fn(T) -> R + Send + Sync>;

/// An in-process bus with a hook for every step. Hooks may change messages, lie or panic.
pub(crate) struct HookedBus {
    inner: InMemoryInvalidationBus,
    publish: Hook<Message, CacheResult<Vec<Message>>>,
    receive: Hook<CacheInvalidationReceive, Vec<CacheInvalidationReceive>>,
    positions: Hook<Vec<CachePosition>, Vec<CachePosition>>,
    replay: Hook<Option<Vec<Message>>, CacheResult<Option<Vec<Message>>>>,
    subscribe: Hook<u64, bool>,
    subscriptions: AtomicU64,
}

impl HookedBus {
    /// A bus without hooks.
    pub(crate) fn new() -> Self {
        Self {
            inner: InMemoryInvalidationBus::new(10_000),
            publish: Arc::new(|message| Ok(vec![message])),
            receive: Arc::new(|received| vec![received]),
            positions: Arc::new(|positions| positions),
            replay: Arc::new(Ok),
            subscribe: Arc::new(|_| true),
            subscriptions: AtomicU64::new(0),
        }
    }

    /// Replaces a published message.
    pub(crate) fn publishing(
        mut self,
        hook: impl Fn(Message) -> CacheResult<Vec<Message>> + Send + Sync + 'static,
    ) -> Self {
        self.publish = Arc::new(hook);
        self
    }

    /// Replaces a received message.
    pub(crate) fn receiving(
        mut self,
        hook: impl Fn(CacheInvalidationReceive) -> Vec<CacheInvalidationReceive> + Send + Sync + 'static,
    ) -> Self {
        self.receive = Arc::new(hook);
        self
    }

    /// Replaces the positions at which a subscription begins.
    pub(crate) fn beginning(
        mut self,
        hook: impl Fn(Vec<CachePosition>) -> Vec<CachePosition> + Send + Sync + 'static,
    ) -> Self {
        self.positions = Arc::new(hook);
        self
    }

    /// Replaces the result of a replay.
    pub(crate) fn replaying(
        mut self,
        hook: impl Fn(Option<Vec<Message>>) -> CacheResult<Option<Vec<Message>>> + Send + Sync + 'static,
    ) -> Self {
        self.replay = Arc::new(hook);
        self
    }

    /// Decides whether a subscription is open. The hook receives the number of earlier subscriptions.
    pub(crate) fn subscribing(mut self, hook: impl Fn(u64) -> bool + Send + Sync + 'static) -> Self {
        self.subscribe = Arc::new(hook);
        self
    }

    /// The number of subscriptions so far.
    pub(crate) fn subscriptions(&self) -> u64 {
        self.subscriptions.load(Ordering::SeqCst)
    }
}

impl fmt::Debug for HookedBus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Bent").finish_non_exhaustive()
    }
}

#[async_trait]
impl CacheInvalidationBus for HookedBus {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        for message in (self.publish)(message)? {
            self.inner.publish(message).await?;
        }
        Ok(())
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        let open = (self.subscribe)(self.subscriptions.fetch_add(1, Ordering::SeqCst));
        Box::new(BentReceiver {
            inner: open.then(|| self.inner.subscribe()),
            waiting: Vec::new(),
            receive: Arc::clone(&self.receive),
            positions: Arc::clone(&self.positions),
        })
    }

    async fn replay(
        &self,
        publisher: &str,
        generation: u64,
        sequences: RangeInclusive<u64>,
    ) -> CacheResult<Option<Vec<CacheInvalidationMessage>>> {
        (self.replay)(self.inner.replay(publisher, generation, sequences).await?)
    }
}

struct BentReceiver {
    inner: Option<Box<dyn CacheInvalidationReceiver>>,
    waiting: Vec<CacheInvalidationReceive>,
    receive: Hook<CacheInvalidationReceive, Vec<CacheInvalidationReceive>>,
    positions: Hook<Vec<CachePosition>, Vec<CachePosition>>,
}

#[async_trait]
impl CacheInvalidationReceiver for BentReceiver {
    async fn recv(&mut self) -> CacheInvalidationReceive {
        loop {
            if !self.waiting.is_empty() {
                return self.waiting.remove(0);
            }
            let Some(inner) = &mut self.inner else { return CacheInvalidationReceive::Closed };
            self.waiting = (self.receive)(inner.recv().await);
        }
    }

    fn positions(&self) -> Vec<CachePosition> {
        (self.positions)(self.inner.as_ref().map_or_default(|inner| inner.positions()))
    }
}

/// A switch: while it is on, publishing fails.
#[derive(Debug, Clone, Default)]
pub(crate) struct Outage(Arc<AtomicBool>);

impl Outage {
    pub(crate) fn begin(&self) {
        self.0.store(true, Ordering::SeqCst);
    }

    pub(crate) fn end(&self) {
        self.0.store(false, Ordering::SeqCst);
    }

    pub(crate) fn lasts(&self) -> bool {
        self.0.load(Ordering::SeqCst)
    }
}

/// A bus that rejects all messages during an outage.
pub(crate) fn with_outages() -> (Arc<HookedBus>, Outage) {
    let outage = Outage::default();
    let switch = outage.clone();
    let bus = HookedBus::new().publishing(move |message| {
        if switch.lasts() { Err(Error::Backend("the bus has an outage")) } else { Ok(vec![message]) }
    });
    (Arc::new(bus), outage)
}

/// A bus that accepts only a given number of invalidations.
#[derive(Debug)]
pub(crate) struct Gated {
    inner: Arc<dyn CacheInvalidationBus>,
    gate: Semaphore,
}

impl Gated {
    pub(crate) fn new() -> Arc<Self> {
        Self::before(Arc::new(InMemoryInvalidationBus::default()))
    }

    pub(crate) fn before(inner: Arc<dyn CacheInvalidationBus>) -> Arc<Self> {
        Arc::new(Self { inner, gate: Semaphore::new(0) })
    }

    pub(crate) fn let_pass(&self, invalidations: usize) {
        self.gate.add_permits(invalidations);
    }
}

#[async_trait]
impl CacheInvalidationBus for Gated {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        if *message.invalidation() != CacheInvalidation::Position {
            self.gate.acquire().await.expect("the semaphore is never closed").forget();
        }
        self.inner.publish(message).await
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        self.inner.subscribe()
    }

    async fn replay(
        &self,
        publisher: &str,
        generation: u64,
        sequences: RangeInclusive<u64>,
    ) -> CacheResult<Option<Vec<CacheInvalidationMessage>>> {
        self.inner.replay(publisher, generation, sequences).await
    }
}

/// How a call never returns.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Endless {
    /// The future stays pending.
    Pends,
    /// The call blocks the thread that polls it.
    Blocks,
}

/// The connection of one cache to a bus, on which some calls never return.
#[derive(Debug)]
pub(crate) struct Stuck {
    inner: Arc<dyn CacheInvalidationBus>,
    publish: Option<Endless>,
    replay: Option<Endless>,
    /// Has a permit for each call that will never return.
    begun: Arc<Semaphore>,
    /// Dropped together with the bus.
    _alive: oneshot::Sender<()>,
}

/// Observes a bus that is stuck.
#[derive(Debug)]
pub(crate) struct Fate {
    begun: Arc<Semaphore>,
    end: oneshot::Receiver<()>,
}

impl Stuck {
    /// Wraps `inner` so that `publish` or `replay` never returns.
    pub(crate) fn new(
        inner: Arc<dyn CacheInvalidationBus>,
        publish: Option<Endless>,
        replay: Option<Endless>,
    ) -> (Arc<Self>, Fate) {
        let (alive, end) = oneshot::channel();
        let begun = Arc::new(Semaphore::new(0));
        let fate = Fate { begun: Arc::clone(&begun), end };
        (Arc::new(Self { inner, publish, replay, begun, _alive: alive }), fate)
    }

    async fn maybe_never(&self, endless: Option<Endless>) {
        if endless.is_some() {
            self.begun.add_permits(1);
        }
        match endless {
            None => {}
            Some(Endless::Pends) => std::future::pending().await,
            Some(Endless::Blocks) => loop {
                std::thread::park();
            },
        }
    }
}

impl Fate {
    /// Waits until a call is stuck.
    pub(crate) async fn stuck(&self) {
        soon(self.begun.acquire()).await.expect("the semaphore is never closed").forget();
    }

    /// Waits until the bus is dropped.
    pub(crate) async fn gone(self) {
        soon(self.end).await.expect_err("the sender is dropped without sending");
    }
}

#[async_trait]
impl CacheInvalidationBus for Stuck {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        self.maybe_never(self.publish).await;
        self.inner.publish(message).await
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        self.inner.subscribe()
    }

    async fn replay(
        &self,
        publisher: &str,
        generation: u64,
        sequences: RangeInclusive<u64>,
    ) -> CacheResult<Option<Vec<CacheInvalidationMessage>>> {
        self.maybe_never(self.replay).await;
        self.inner.replay(publisher, generation, sequences).await
    }
}
