//! What a rule works with in one cell of the table: a source with one row, and the nodes that cache it.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use hydracache::{HydraCache, LocalBuilder, Runtime, choose_source};
use tokio::sync::Notify;

use crate::entrances::{ENTRANCES, Entrance, Seen, Source};
use crate::places::{Nodes, Place, TOKIO, small_thread};
use crate::support::{block_on, until};

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Outcome {
    Value,
    Error,
    /// `None`, or a key that a bulk loader leaves out.
    Absence,
    Bypass,
}

impl Outcome {
    pub(crate) fn seen(self, version: u64) -> Seen {
        match self {
            Self::Value | Self::Bypass => Seen::Row(version),
            Self::Error => Seen::Failed(version),
            Self::Absence => Seen::Nothing,
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Cell {
    /// An index into `ENTRANCES`.
    pub(crate) entrance: usize,
    pub(crate) outcome: Outcome,
    pub(crate) place: Place,
}

impl Cell {
    pub(crate) fn entrance(self) -> &'static Entrance {
        &ENTRANCES[self.entrance]
    }
}

/// The progress of a deep recursion, which has a process of its own.
pub(crate) static LOWEST_LEVEL: AtomicU64 = AtomicU64::new(u64::MAX);

/// The row 0. Each other row is the one before it, read through the cache.
pub(crate) struct OneRow {
    entrance: &'static Entrance,
    state: Mutex<(Outcome, u64)>,
    /// What a replica has, if there is one.
    replica: Option<Mutex<(Outcome, u64)>>,
    /// Whether queries call `choose_source`. Otherwise they read the replica.
    pub(crate) chooses: AtomicBool,
    pub(crate) queries: AtomicU64,
    /// The name of the span around the last query.
    pub(crate) span: Mutex<Option<&'static str>>,
    /// Makes the next query wait for `release` after it has read the row. That query resets it.
    pub(crate) holds: AtomicBool,
    pub(crate) release: Notify,
    replacements: Mutex<Vec<Replacement>>,
}

type Replacement = Box<dyn FnOnce() -> BoxFuture<'static, Seen> + Send>;

impl OneRow {
    /// Changes the row without an invalidation. Returns what a caller should get from now on.
    pub(crate) fn set(&self, outcome: Outcome, version: u64) -> Seen {
        *self.state.lock().unwrap() = (outcome, version);
        outcome.seen(version)
    }

    /// Makes one query do something else than read the row.
    pub(crate) fn instead_of_next_query(
        &self,
        query: impl FnOnce() -> BoxFuture<'static, Seen> + Send + 'static,
    ) {
        self.replacements.lock().unwrap().push(Box::new(query));
    }

    pub(crate) fn replicate(&self) {
        *self.replica.as_ref().unwrap().lock().unwrap() = *self.state.lock().unwrap();
    }
}

impl Source for OneRow {
    fn query(self: Arc<Self>, id: u64) -> BoxFuture<'static, Seen> {
        if id > 0 {
            LOWEST_LEVEL.fetch_min(id, SeqCst);
            return (self.entrance.read)(id - 1);
        }
        let replacement = self.replacements.lock().unwrap().pop();
        if let Some(query) = replacement {
            return query();
        }
        self.queries.fetch_add(1, SeqCst);
        *self.span.lock().unwrap() = tracing::Span::current().metadata().map(tracing::Metadata::name);
        let replica = self.replica.as_ref().unwrap_or(&self.state);
        let source = if self.chooses.load(SeqCst) { choose_source(&self.state, replica) } else { replica };
        let (outcome, version) = *source.lock().unwrap();
        async move {
            if self.holds.swap(false, SeqCst) {
                self.release.notified().await;
            }
            outcome.seen(version)
        }
        .boxed()
    }

    fn bypasses(&self, id: u64) -> bool {
        id == 0 && self.state.lock().unwrap().0 == Outcome::Bypass
    }

    fn lags(&self) -> bool {
        self.replica.is_some()
    }
}

pub(crate) struct World {
    pub(crate) row: Arc<OneRow>,
    pub(crate) nodes: Nodes,
    /// What callers get at first: the outcome of the cell, in version 1.
    pub(crate) old: Seen,
}

impl World {
    pub(crate) fn new(cell: Cell) -> Self {
        Self::with(cell, HydraCache::local(), HydraCache::local())
    }

    pub(crate) fn with(cell: Cell, near: LocalBuilder, far: LocalBuilder) -> Self {
        Self::build(cell, near, far, false)
    }

    pub(crate) fn with_replica(cell: Cell) -> Self {
        Self::build(cell, HydraCache::local(), HydraCache::local(), true)
    }

    fn build(cell: Cell, near: LocalBuilder, far: LocalBuilder, has_replica: bool) -> Self {
        let row = Arc::new(OneRow {
            entrance: cell.entrance(),
            state: Mutex::new((cell.outcome, 1)),
            replica: has_replica.then(|| Mutex::new((cell.outcome, 1))),
            chooses: AtomicBool::new(false),
            queries: AtomicU64::new(0),
            span: Mutex::default(),
            holds: AtomicBool::new(false),
            release: Notify::new(),
            replacements: Mutex::default(),
        });
        let nodes = Nodes::new(cell.place, near, far, &(row.clone() as _));
        Self { row, nodes, old: cell.outcome.seen(1) }
    }

    /// Runs a call on a node, and waits until the other node knows of its effects.
    pub(crate) fn on<T>(&self, node: &Runtime, call: impl Future<Output = T>) -> T {
        let _tokio = TOKIO.enter();
        let output = block_on(node.scope(call));
        self.nodes.deliver();
        output
    }

    pub(crate) fn near<T>(&self, call: impl Future<Output = T>) -> T {
        self.on(&self.nodes.near, call)
    }

    pub(crate) fn far<T>(&self, call: impl Future<Output = T>) -> T {
        self.on(&self.nodes.far, call)
    }

    /// Starts a call, and returns when it has read the row. It goes on at `row.release`.
    pub(crate) fn start_slow(&self, node: &Runtime, call: BoxFuture<'static, Seen>) -> JoinHandle<Seen> {
        self.row.holds.store(true, SeqCst);
        let slow = start(node, call);
        until("the slow load has read the row", || !self.row.holds.load(SeqCst));
        slow
    }
}

/// Starts a call on a thread of its own, because it may block.
pub(crate) fn start(node: &Runtime, call: BoxFuture<'static, Seen>) -> JoinHandle<Seen> {
    let call = node.scope(call);
    small_thread(move || {
        let _tokio = TOKIO.enter();
        block_on(call)
    })
}
