//! Shared by all tests: an isolated runtime for each test, and a data source for loaders.

use std::future::Future;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::task::Waker;

use hydracache::store::Eviction;
use hydracache::testing::TokioClock;
use hydracache::{HydraCache, LocalBuilder, Runtime};
use tokio::sync::Semaphore;

/// The built-in stores of this build.
pub(crate) const EVICTIONS: [Eviction; if cfg!(feature = "eviction") { 3 } else { 1 }] = cfg_select! {
    feature = "eviction" => [Eviction::Clock, Eviction::S3Fifo, Eviction::TinyLfu],
    _ => [Eviction::Clock],
};

/// Runs a test in a runtime with a default cache and a second one named `side`.
pub(crate) async fn isolated<F: Future>(test: F) -> F::Output {
    runtime().scope(test).await
}

/// Like [`isolated`], for blocking tests.
pub(crate) fn isolated_sync<R>(test: impl FnOnce() -> R) -> R {
    runtime().sync_scope(test)
}

fn runtime() -> Runtime {
    runtime_over(HydraCache::local().build())
}

/// A runtime with this default cache and a second one named `side`.
pub(crate) fn runtime_over(default: HydraCache) -> Runtime {
    let side = HydraCache::local().name("side").standalone();
    Runtime::builder().cache(default).named("side", side.build()).build().unwrap()
}

/// Waits until `to` has applied all that `from` has published.
pub(crate) async fn deliver(from: &Runtime, to: &Runtime) {
    let mut events = to.default_cache().subscribe_tag("fence");
    from.default_cache().invalidate_tag("fence").await.unwrap();
    while events.recv().await.unwrap().tag() != Some("fence") {}
}

/// Runs the spawned tasks until they all wait.
pub(crate) async fn settle() {
    for _ in 0..20 {
        tokio::task::yield_now().await;
    }
}

/// Runs a test in a tokio runtime whose blocking jobs run in order.
pub(crate) fn with_one_blocking_thread<F: Future>(test: F) -> F::Output {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_time().max_blocking_threads(1).build().unwrap().block_on(test)
}

/// Waits for async and blocking refreshes, inside [`with_one_blocking_thread`].
pub(crate) async fn finish_refreshes() {
    tokio::task::spawn_blocking(|| ()).await.unwrap();
    settle().await;
}

/// Runs a test in simulated time, with its own caches. Spawned tasks use them too.
pub(crate) fn simulated<T>(cache: LocalBuilder, test: impl AsyncFnOnce() -> T) -> T {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_time().start_paused(true).build().unwrap().block_on(async {
        let _scope = runtime_over(cache.clock(TokioClock::new()).build()).enter();
        test().await
    })
}

/// A data source that records its loads, and lets them wait while it is closed.
#[derive(Debug, Clone, Default)]
pub(crate) struct Desk(Arc<State>);

#[derive(Debug)]
struct State {
    asked: Mutex<Vec<Vec<u64>>>,
    waiting: AtomicUsize,
    most: AtomicUsize,
    is_closed: AtomicBool,
    fails: AtomicBool,
    gate: Semaphore,
}

impl Default for State {
    fn default() -> Self {
        Self {
            asked: Mutex::default(),
            waiting: AtomicUsize::new(0),
            most: AtomicUsize::new(0),
            is_closed: AtomicBool::new(false),
            fails: AtomicBool::new(false),
            gate: Semaphore::new(0),
        }
    }
}

/// The error of a failed load.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Down;

impl Desk {
    /// A closed source: loads wait for [`open`](Self::open).
    pub(crate) fn closed() -> Self {
        let desk = Self::default();
        desk.0.is_closed.store(true, Ordering::SeqCst);
        desk
    }

    /// Lets this many loads continue.
    pub(crate) fn open(&self, loads: usize) {
        self.0.gate.add_permits(loads);
    }

    /// Makes loads fail or succeed.
    pub(crate) fn fail(&self, fails: bool) {
        self.0.fails.store(fails, Ordering::SeqCst);
    }

    /// One load of these ids.
    pub(crate) async fn load(&self, ids: &[u64]) -> Result<(), Down> {
        self.0.asked.lock().unwrap().push(ids.to_vec());
        let waiting = self.0.waiting.fetch_add(1, Ordering::SeqCst) + 1;
        self.0.most.fetch_max(waiting, Ordering::SeqCst);
        if self.0.is_closed.load(Ordering::SeqCst) {
            self.0.gate.acquire().await.unwrap().forget();
        }
        self.0.waiting.fetch_sub(1, Ordering::SeqCst);
        if self.0.fails.load(Ordering::SeqCst) { Err(Down) } else { Ok(()) }
    }

    /// The requested ids of each load, in order.
    pub(crate) fn asked(&self) -> Vec<Vec<u64>> {
        self.0.asked.lock().unwrap().clone()
    }

    /// The number of loads.
    pub(crate) fn loads(&self) -> usize {
        self.0.asked.lock().unwrap().len()
    }

    /// The highest number of loads that waited at the same time.
    pub(crate) fn most_at_once(&self) -> usize {
        self.0.most.load(Ordering::SeqCst)
    }
}

pub(crate) fn poll_once<F: Future + Unpin>(future: &mut F) -> std::task::Poll<F::Output> {
    std::pin::Pin::new(future).poll(&mut std::task::Context::from_waker(Waker::noop()))
}

/// The warnings that `work` logs on this thread.
pub(crate) fn warnings(work: impl FnOnce()) -> Vec<String> {
    // The first runtime of a process warns of functions with the same name.
    drop(Runtime::builder().build());
    test_tools::log::warnings(work)
}
