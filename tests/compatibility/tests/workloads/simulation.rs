//! A source and a cache in simulated time: tokio's paused clock jumps to the next timer when all tasks wait.

use std::cell::Cell;
use std::sync::{Arc, Mutex};
use std::task::Waker;
use std::time::Duration;

use hydracache::clock::{Alarm, Clock};
use hydracache::{HydraCache, Runtime};
use tokio::runtime::Handle;
use tokio::time::{Instant, sleep, sleep_until};

use crate::meter::{Figure, Figures, Meter};

// How long the query of a dead key takes to fail.
pub(crate) const REFUSES: Duration = Duration::from_millis(1);
pub(crate) const TIMES_OUT: Duration = Duration::from_secs(30);
pub(crate) const HANGS: Duration = Duration::from_hours(24);

/// Runs a workload with a cache that has the default settings.
#[tokio::main(flavor = "current_thread", start_paused = true)]
pub(crate) async fn simulate(workload: impl Future<Output = Figures>) -> Figures {
    let clock = TokioClock { tokio: Handle::current(), origin: Instant::now() };
    Runtime::builder().cache(HydraCache::local().clock(clock)).build().unwrap().scope(workload).await
}

#[derive(Debug)]
struct TokioClock {
    tokio: Handle,
    origin: Instant,
}

impl Clock for TokioClock {
    fn now(&self) -> Duration {
        // Otherwise the sweeper's thread would read the real time.
        let _entered = self.tokio.enter();
        self.origin.elapsed()
    }

    fn wake_at(&self, at: Duration, waker: Waker) -> Alarm {
        let at = self.origin + at;
        let timer = self.tokio.spawn(async move {
            sleep_until(at).await;
            waker.wake();
        });
        Alarm::new(move || timer.abort())
    }
}

/// When the source was read, since its start.
pub(crate) type Reading = Result<Duration, String>;

#[derive(Clone, Copy, Default)]
pub(crate) struct Health {
    pub(crate) query_time: Duration,
    /// The keys below it fail.
    pub(crate) dead_keys: u64,
    pub(crate) failure_time: Duration,
}

#[derive(Clone)]
pub(crate) struct Source {
    pub(crate) meter: Arc<Meter>,
    health: Arc<Mutex<Health>>,
    start: Instant,
}

impl Source {
    pub(crate) fn with_query_time(millis: u64) -> Self {
        let health = Health { query_time: Duration::from_millis(millis), ..Health::default() };
        Self { meter: Arc::default(), health: Arc::new(health.into()), start: Instant::now() }
    }

    pub(crate) fn change(&self, change: impl FnOnce(&mut Health)) {
        change(&mut self.health.lock().unwrap());
    }

    pub(crate) async fn query(&self, key: u64) -> Reading {
        let (_running, health) = (self.meter.load(), *self.health.lock().unwrap());
        if key < health.dead_keys {
            sleep(health.failure_time).await;
            return Err("the host does not answer".to_owned());
        }
        sleep(health.query_time).await;
        Ok(self.start.elapsed())
    }

    pub(crate) fn most_loads(&self) -> Figure {
        ("most loads at once", self.meter.most_tokens())
    }
}

/// What the callers have seen.
#[derive(Default)]
pub(crate) struct Callers {
    oldest: Cell<Duration>,
    waited: Cell<Duration>,
}

impl Callers {
    pub(crate) async fn watch(&self, source: &Source, call: impl Future<Output = Reading>) {
        let began = Instant::now();
        let read_at = source.start + call.await.unwrap();
        self.oldest.update(|oldest| oldest.max(read_at.elapsed()));
        self.waited.update(|waited| waited + began.elapsed());
    }

    pub(crate) fn oldest_seconds(&self) -> u64 {
        self.oldest.get().as_secs()
    }

    pub(crate) fn figures(&self, source: &Source) -> Figures {
        vec![
            ("oldest answer, s", self.oldest_seconds()),
            ("callers waited, ms", self.waited.get().as_millis().try_into().unwrap()),
            source.meter.loads(),
            source.most_loads(),
        ]
    }
}
