//! A bus in memory that keeps all messages. Each cache has a [`Port`], which can be cut.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use hydracache::bus::{
    CacheInvalidation, CacheInvalidationBus, CacheInvalidationMessage, CacheInvalidationReceive,
    CacheInvalidationReceiver,
};
use hydracache::testing::ManualClock;
use hydracache::{CacheResult, HydraCache, LocalBuilder};
use hydracache_runtime::Clock as _;
use hydracache_runtime::bus_support::CatchUp;
use tokio::sync::watch;

use crate::HUNG;

#[derive(Debug, Clone, Default)]
pub(crate) struct Wire {
    pub(crate) clock: ManualClock,
    state: watch::Sender<State>,
    /// By default, each message has one target.
    max_batch_bytes: Option<usize>,
}

#[derive(Debug, Default)]
struct State {
    messages: Vec<CacheInvalidationMessage>,
    ports: Vec<PortState>,
    /// No message is accepted meanwhile.
    hangs: bool,
    /// How many messages were offered, including those that wait.
    offered: usize,
}

#[derive(Debug, Default)]
struct PortState {
    /// The number of messages that its cache has applied.
    applied: usize,
    /// How many more it may send before it is cut.
    budget: Option<usize>,
    /// When it has last announced each of its open writes.
    open: HashMap<String, Duration>,
}

impl PortState {
    fn is_cut(&self) -> bool {
        self.budget == Some(0)
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Port(Wire, usize);

impl Wire {
    pub(crate) fn with_batches() -> Self {
        Self { max_batch_bytes: Some(1 << 16), ..Self::default() }
    }

    pub(crate) fn port(&self) -> Port {
        self.state.send_modify(|state| {
            state.ports.push(PortState { applied: state.messages.len(), ..PortState::default() });
        });
        Port(self.clone(), self.state.borrow().ports.len() - 1)
    }

    /// The tags of each message so far, except for those that only report a position.
    pub(crate) fn messages(&self) -> Vec<Vec<String>> {
        let state = self.state.borrow();
        let all = state.messages.iter().map(CacheInvalidationMessage::invalidation);
        all.filter(|what| **what != CacheInvalidation::Position).map(tags_in).collect()
    }

    pub(crate) fn open_writes(&self) -> usize {
        self.state.borrow().ports.iter().map(|port| port.open.len()).sum()
    }

    pub(crate) fn set_hanging(&self, hangs: bool) {
        self.state.send_modify(|state| state.hangs = hangs);
    }

    pub(crate) async fn until_offered(&self, count: usize) {
        self.until(|state| state.offered >= count).await;
    }

    /// Waits until each living cache has applied all messages.
    pub(crate) async fn settle(&self) {
        self.until(|state| {
            state.ports.iter().all(|port| port.is_cut() || port.applied == state.messages.len())
        })
        .await;
    }

    /// How long ago a living cache has last renewed an open write, at most.
    pub(crate) fn oldest_renewal(&self) -> Duration {
        let state = self.state.borrow();
        let renewals = state.ports.iter().filter(|port| !port.is_cut()).flat_map(|port| port.open.values());
        renewals.min().map_or_default(|at| self.clock.now().saturating_sub(*at))
    }

    async fn until(&self, holds: impl FnMut(&State) -> bool) {
        self.state.subscribe().wait_for(holds).await.map(drop).unwrap();
    }
}

fn tags_in(what: &CacheInvalidation) -> Vec<String> {
    match what {
        CacheInvalidation::Batch(all) => all.iter().flat_map(tags_in).collect(),
        CacheInvalidation::Tag(tag) => vec![tag.clone()],
        _ => Vec::new(),
    }
}

impl Port {
    pub(crate) fn cache(&self) -> LocalBuilder {
        let local = HydraCache::local().clock(self.0.clock.clone()).tier_timeout(HUNG);
        local.invalidation_bus(self.clone()).announce_writes(true)
    }

    /// To the others, its cache is dead after this many further messages.
    pub(crate) fn cut_after(&self, messages: usize) {
        self.0.state.send_modify(|state| state.ports[self.1].budget = Some(messages));
    }
}

#[async_trait]
impl CacheInvalidationBus for Port {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        let Self(wire, at) = self;
        if *message.invalidation() != CacheInvalidation::Position {
            wire.state.send_modify(|state| state.offered += 1);
            wire.until(|state| !state.hangs).await;
        }
        wire.state.send_modify(|State { messages, ports, .. }| {
            let port = &mut ports[*at];
            if port.is_cut() {
                return;
            }
            port.budget = port.budget.map(|left| left - 1);
            for tag in tags_in(message.invalidation()) {
                match tag.split(':').collect::<Vec<_>>()[..] {
                    ["%pause", "o", id, ..] => _ = port.open.insert(id.to_owned(), wire.clock.now()),
                    ["%pause", "c", id] => _ = port.open.remove(id),
                    _ => {}
                }
            }
            messages.push(message);
        });
        Ok(())
    }

    fn max_batch_bytes(&self) -> Option<usize> {
        self.0.max_batch_bytes
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        Box::new(Receiver { port: self.clone(), next: self.0.state.borrow().ports[self.1].applied })
    }
}

struct Receiver {
    port: Port,
    next: usize,
}

#[async_trait]
impl CacheInvalidationReceiver for Receiver {
    async fn recv(&mut self) -> CacheInvalidationReceive {
        let (Port(wire, at), next) = (&self.port, self.next);
        // A cache asks for a message when it has applied the one before.
        wire.state.send_modify(|state| state.ports[*at].applied = next);
        wire.until(|state| state.messages.len() > next && !state.ports[*at].is_cut()).await;
        self.next += 1;
        CacheInvalidationReceive::Message(wire.state.borrow().messages[next].clone())
    }

    fn catch_up_handle(&self) -> Option<Arc<dyn CatchUp>> {
        Some(Arc::new(self.port.clone()))
    }
}

#[async_trait]
impl CatchUp for Port {
    async fn wait(&self) -> bool {
        let end = self.0.state.borrow().messages.len();
        self.0.until(|state| state.ports[self.1].applied >= end).await;
        true
    }
}
