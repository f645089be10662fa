//! Sources that are slow or hang, and callers that give up, in simulated time. `benches/storms` has a table
//! of such cases beside moka.

mod cancelled;
mod failures;
mod given_up;
mod hedges;
mod incidents;
mod pile_ups;
mod random;
mod storms;
mod turns;

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use futures_util::future::join_all;
use hydracache::HydraCache;
use tokio::time::{Instant, sleep};

use crate::support::{Down, simulated};

/// The time of a load that never ends, in seconds or milliseconds.
const HANGS: u64 = 10_000_000;

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

fn simulate<T>(test: impl AsyncFnOnce() -> T) -> T {
    simulated(HydraCache::local(), test)
}

/// The time and the outcome of a load.
type Step = (u64, Result<u64, Down>);

/// A source that follows a script. The last step repeats.
#[derive(Clone)]
struct Source {
    script: Arc<[Step]>,
    unit: fn(u64) -> Duration,
    loads: Arc<AtomicUsize>,
}

impl Source {
    /// The times are in seconds.
    fn new(script: &[Step]) -> Self {
        Self { script: script.into(), unit: seconds, loads: Arc::default() }
    }

    fn in_millis(script: &[Step]) -> Self {
        Self { unit: millis, ..Self::new(script) }
    }

    async fn load(&self) -> Result<u64, Down> {
        let at = self.loads.fetch_add(1, SeqCst).min(self.script.len() - 1);
        let (takes, outcome) = self.script[at].clone();
        sleep((self.unit)(takes)).await;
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

/// Makes this many calls, `pause` milliseconds apart. `call` gets the number of its caller.
async fn one_by_one<F>(callers: u64, pause: u64, call: impl Fn(u64) -> F) -> Vec<F::Output>
where
    F: Future<Output: Send> + Send + 'static,
{
    let mut tasks = Vec::new();
    for caller in 0..callers {
        tasks.push(tokio::spawn(call(caller)));
        sleep(millis(pause)).await;
    }
    join_all(tasks).await.into_iter().map(Result::unwrap).collect()
}

/// How many of the `results` of [`at_once`] are equal to `result`.
fn count<T: PartialEq>(results: &[(u64, T)], result: T) -> usize {
    results.iter().filter(|(_, other)| *other == result).count()
}

/// Starts a call, and lets it run until it waits.
async fn start<F: Future<Output: Send> + Send + 'static>(call: F) -> tokio::task::JoinHandle<F::Output> {
    let task = tokio::spawn(call);
    sleep(Duration::from_millis(1)).await;
    task
}
