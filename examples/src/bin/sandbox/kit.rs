//! Shared by the sandbox and exported tests: virtual time, a source with faults, traced reads.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Waker;
use std::time::Duration;

use hydracache::HydraCache;
use hydracache::clock::{Alarm, Clock};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::Instant;

/// What the source has under a key. `None` if there is no such row.
pub(crate) type Row = Option<String>;

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The time of a tokio runtime. A paused runtime jumps to its next timer when all tasks wait.
#[derive(Debug, Clone)]
pub(crate) struct RuntimeClock {
    runtime: Handle,
    origin: Instant,
}

impl RuntimeClock {
    pub(crate) fn start() -> Self {
        Self { runtime: Handle::current(), origin: Instant::now() }
    }
}

impl Clock for RuntimeClock {
    fn now(&self) -> Duration {
        // The sweeper asks from a thread of its own.
        let _inside = self.runtime.enter();
        self.origin.elapsed()
    }

    fn wake_at(&self, at: Duration, waker: Waker) -> Alarm {
        let at = self.origin + at;
        let timer = self.runtime.spawn(async move {
            tokio::time::sleep_until(at).await;
            waker.wake();
        });
        Alarm::new(move || timer.abort())
    }
}

/// Lets other tasks run without letting time pass. Tokio runs 61 in a turn, so this suffices for 1,000.
pub(crate) async fn settle() {
    for _ in 0..40 {
        tokio::task::yield_now().await;
    }
}

/// What the cache stands in front of. Clones are the same source.
#[derive(Clone, Default)]
pub(crate) struct Source(Arc<Mutex<SourceState>>);

#[derive(Default)]
pub(crate) struct SourceState {
    pub(crate) rows: BTreeMap<String, String>,
    pub(crate) load_time: Duration,
    pub(crate) fails: bool,
    pub(crate) hangs: watch::Sender<bool>,
    pub(crate) calls: u64,
}

impl Source {
    pub(crate) fn state(&self) -> MutexGuard<'_, SourceState> {
        lock(&self.0)
    }

    pub(crate) fn row(&self, key: &str) -> Row {
        self.state().rows.get(key).cloned()
    }

    pub(crate) fn write(&self, key: &str, value: &str) {
        self.state().rows.insert(key.to_owned(), value.to_owned());
    }

    pub(crate) fn recover(&self) {
        let mut state = self.state();
        state.fails = false;
        state.hangs.send_replace(false);
    }

    /// Brings a row that was read to its caller. The row can change meanwhile, as in a real database.
    pub(crate) async fn deliver(self, row: Row) -> Result<Row, String> {
        let (load_time, fails, mut hangs) = {
            let mut state = self.state();
            state.calls += 1;
            (state.load_time, state.fails, state.hangs.subscribe())
        };
        if !load_time.is_zero() {
            tokio::time::sleep(load_time).await;
        }
        hangs.wait_for(|hangs| !hangs).await.expect("`self` keeps the sender");
        if fails { Err("the source fails".to_owned()) } else { Ok(row) }
    }
}

/// Runs a read, and infers the source of its answer from the counters.
///
/// All callers must share one thread. If the read has to wait, `waits` learns whether it runs the loader.
pub(crate) async fn traced<T>(
    cache: &HydraCache,
    read: impl Future<Output = T>,
    waits: impl FnOnce(bool),
) -> (T, &'static str) {
    // The first one that applies is the answer.
    const SOURCES: [&str; 4] = ["stale", "cache", "loader", "joined"];
    let counters = || {
        let stats = cache.stats();
        let stale = stats.stale_served + stats.stale_on_error_served;
        [stale, stats.hits, stats.loads + stats.bypassed, stats.joins]
    };
    let (mut read, mut waits, mut first) = (Box::pin(read), Some(waits), SOURCES.len());
    let answer = poll_fn(|context| {
        let (before, polled, after) = (counters(), read.as_mut().poll(context), counters());
        first = (0..first).find(|at| after[*at] > before[*at]).unwrap_or(first);
        if let Some(waits) = waits.take().filter(|_| polled.is_pending()) {
            waits(SOURCES.get(first) == Some(&"loader"));
        }
        polled
    })
    .await;
    (answer, SOURCES.get(first).unwrap_or(&"tier"))
}
