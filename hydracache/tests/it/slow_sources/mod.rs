//! Sources that take longer than the default wait timeout, in simulated time.

mod failures;
mod random;
mod turns;

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use futures_util::future::join_all;
use hydracache::HydraCache;
use tokio::time::{Instant, sleep};

use crate::support::{Down, simulated};

/// The seconds of a load that never ends.
const HANGS: u64 = 1_000_000;

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

fn simulate<T>(test: impl AsyncFnOnce() -> T) -> T {
    simulated(HydraCache::local(), test)
}

/// The seconds and the outcome of a load.
type Step = (u64, Result<u64, Down>);

/// A source that follows a script. The last step repeats.
#[derive(Clone)]
struct Source {
    script: Arc<[Step]>,
    loads: Arc<AtomicUsize>,
}

impl Source {
    fn new(script: &[Step]) -> Self {
        Self { script: script.into(), loads: Arc::default() }
    }

    async fn load(&self) -> Result<u64, Down> {
        let at = self.loads.fetch_add(1, SeqCst).min(self.script.len() - 1);
        let (takes, outcome) = self.script[at].clone();
        sleep(seconds(takes)).await;
        outcome
    }

    fn loads(&self) -> usize {
        self.loads.load(SeqCst)
    }
}

/// Makes this many calls at once. Returns their results with their whole seconds, the fastest first.
async fn at_once<F>(callers: usize, call: impl Fn() -> F) -> Vec<(u64, F::Output)>
where
    F: Future<Output: Send> + Send + 'static,
{
    let began = Instant::now();
    let timed = |call: F| async move {
        let result = call.await;
        (began.elapsed().as_secs(), result)
    };
    let tasks = join_all((0..callers).map(|_| tokio::spawn(timed(call())))).await;
    let mut all: Vec<_> = tasks.into_iter().map(Result::unwrap).collect();
    all.sort_by_key(|(took, _)| *took);
    all
}

/// Starts a call, and lets it run until it waits.
async fn start<F: Future<Output: Send> + Send + 'static>(call: F) -> tokio::task::JoinHandle<F::Output> {
    let task = tokio::spawn(call);
    sleep(Duration::from_millis(1)).await;
    task
}
