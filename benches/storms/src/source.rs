//! The source of all tables. It behaves as the weather says, and counts its requests.

use std::collections::BTreeMap;
use std::future::pending;
use std::mem::DropGuard;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep, timeout};

/// The time of a healthy request.
pub(crate) const USUAL: Duration = Duration::from_millis(100);

/// Longer than any simulation.
pub(crate) const FOR_EVER: Duration = Duration::from_secs(100_000);

/// How long a source needs to refuse a request.
pub(crate) const AT_ONCE: Duration = Duration::from_millis(5);

/// The key that all callers want, in the tables with one key.
pub(crate) const HOT_KEY: u32 = 0;

/// The timeout of a request in the README and in the HTTP guide.
pub(crate) const PRINTED_TIMEOUT: Duration = Duration::from_secs(5);

/// How many callers disconnect, if any do.
pub(crate) const DISCONNECTS: usize = 5;

const RESTART: Duration = Duration::from_millis(500);
const SLOW_TAIL: Duration = Duration::from_secs(30);

/// When the request of a value began, by [`Source::now`].
pub(crate) type Value = Duration;

pub(crate) type Failure = &'static str;

/// What happens to the requests that the source serves in bad weather.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Weather {
    Healthy,
    Takes(Duration),
    /// [`HOT_KEY`] takes this time, even before and after the weather.
    SlowKey(Duration),
    TenTimesSlower,
    /// Three requests in a hundred hold their connection for 30 s, or until they are dropped.
    SlowTail,
    /// Requests are answered when the weather ends.
    Pause,
    FailsAfter(Duration),
    FirstHangs,
    /// Requests get no answer, and hold no connection.
    Hangs,
    /// Requests get no answer, and hold their connection until they are dropped.
    DeadConnections,
    /// The requests of the first half second hang, and later ones are refused.
    Restarts,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Server {
    Unlimited,
    /// Serves one request after the other. A request that is dropped frees the connection.
    OneConnection,
    /// Has this many connections. Healthy requests vary by half of [`USUAL`]. A request that is dropped
    /// leaves the queue, but ordinary work that has begun keeps its connection to the end.
    Pool(usize),
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Conditions {
    pub(crate) weather: Weather,
    pub(crate) lasts: Duration,
    pub(crate) server: Server,
    /// The client's timeout for a request.
    pub(crate) timeout: Duration,
}

/// The requests since the weather began.
#[derive(Debug, Clone, Default)]
pub(crate) struct Requests {
    pub(crate) by_key: BTreeMap<u32, usize>,
    pub(crate) hung: usize,
    /// For each request: how long after the start of the weather it began, and how many were open then.
    starts: Vec<(Duration, usize)>,
    open: usize,
}

impl Requests {
    pub(crate) fn count(&self) -> usize {
        self.starts.len()
    }

    /// The most requests at a time, until the weather had this `age`.
    pub(crate) fn at_once_before(&self, age: Duration) -> usize {
        self.starts.iter().filter(|(began, _)| *began < age).map(|(_, open)| *open).max().unwrap_or(0)
    }

    pub(crate) fn at_once(&self) -> usize {
        self.at_once_before(FOR_EVER)
    }
}

#[derive(Debug)]
pub(crate) struct Source {
    conditions: Conditions,
    created: Instant,
    /// Before this time, the source is healthy.
    weather_began: OnceLock<Instant>,
    /// The tasks of all callers, if some of them disconnect.
    callers: OnceLock<Vec<AbortHandle>>,
    connections: Arc<Semaphore>,
    random: Mutex<fastrand::Rng>,
    requests: Mutex<Requests>,
}

impl Source {
    pub(crate) fn new(conditions: Conditions) -> Self {
        let connections = match conditions.server {
            Server::Unlimited => Semaphore::MAX_PERMITS,
            Server::OneConnection => 1,
            Server::Pool(size) => size,
        };
        Self {
            conditions,
            created: Instant::now(),
            weather_began: OnceLock::new(),
            callers: OnceLock::new(),
            connections: Arc::new(Semaphore::new(connections)),
            random: Mutex::new(fastrand::Rng::with_seed(3)),
            requests: Mutex::default(),
        }
    }

    pub(crate) fn now(&self) -> Duration {
        self.created.elapsed()
    }

    /// Returns the present time.
    pub(crate) fn begin_weather(&self) -> Instant {
        *self.weather_began.get_or_init(Instant::now)
    }

    /// Aborts the `callers` of the first [`DISCONNECTS`] requests, each during its request.
    pub(crate) fn disconnect_first_of(&self, callers: Vec<AbortHandle>) {
        self.callers.set(callers).expect("a source has one crowd");
    }

    pub(crate) fn requests(&self) -> MutexGuard<'_, Requests> {
        self.requests.lock().expect("nothing panics under this lock")
    }

    /// `caller` is the number of the caller that makes the request.
    pub(crate) async fn request(&self, caller: usize, key: u32) -> Result<Value, Failure> {
        let began = self.now();
        let _open = self.open(key);
        self.schedule_disconnect(caller);
        timeout(self.conditions.timeout, self.serve(key)).await.map_err(|_| "timed out")??;
        Ok(began)
    }

    /// Counts a request as open, until it ends or is dropped.
    fn open(&self, key: u32) -> DropGuard<&Self, fn(&Self)> {
        let mut requests = self.requests();
        requests.open += 1;
        if let Some(began) = self.weather_began.get() {
            let start = (began.elapsed(), requests.open);
            requests.starts.push(start);
            *requests.by_key.entry(key).or_default() += 1;
        }
        DropGuard::new(self, |source| source.requests().open -= 1)
    }

    fn schedule_disconnect(&self, caller: usize) {
        if let Some(callers) = self.callers.get()
            && self.requests().count() <= DISCONNECTS
        {
            let caller = callers[caller].clone();
            tokio::spawn(async move {
                sleep(USUAL / 2).await;
                caller.abort();
            });
        }
    }

    /// The weather of this moment, and its age.
    fn weather(&self) -> (Weather, Duration) {
        let Conditions { weather, lasts, .. } = self.conditions;
        match self.weather_began.get().map(Instant::elapsed) {
            Some(age) if age < lasts => (weather, age),
            _ if matches!(weather, Weather::SlowKey(_)) => (weather, Duration::ZERO),
            _ => (Weather::Healthy, Duration::ZERO),
        }
    }

    async fn serve(&self, key: u32) -> Result<(), Failure> {
        let is_first = self.requests().count() == 1;
        match self.weather() {
            (Weather::Hangs, _) => self.hang().await,
            (Weather::FirstHangs, _) if is_first => self.hang().await,
            (Weather::Restarts, age) if age < RESTART => self.hang().await,
            (Weather::Restarts, _) => fail_after(AT_ONCE).await,
            (Weather::FailsAfter(time), _) => fail_after(time).await,
            _ => self.work(key).await,
        }
    }

    /// Waits for a connection. The weather after that wait decides how long the work takes.
    async fn work(&self, key: u32) -> Result<(), Failure> {
        let connection = Arc::clone(&self.connections).acquire_owned().await.expect("it is never closed");
        let has_pool = matches!(self.conditions.server, Server::Pool(_));
        let usual = if has_pool { Duration::from_millis(self.random().u64(50..150)) } else { USUAL };
        let (weather, age) = self.weather();
        let is_in_tail = weather == Weather::SlowTail && self.random().u32(0..100) < 3;
        let takes = match weather {
            Weather::DeadConnections => return self.hang().await,
            Weather::SlowTail if is_in_tail => SLOW_TAIL,
            Weather::Takes(time) => time,
            Weather::SlowKey(time) if key == HOT_KEY => time,
            Weather::TenTimesSlower => 10 * usual,
            Weather::Pause => self.conditions.lasts.saturating_sub(age) + usual,
            _ => usual,
        };
        if has_pool && !is_in_tail {
            tokio::spawn(hold(connection, takes)).await.expect("a sleep does not panic");
        } else {
            hold(connection, takes).await;
        }
        Ok(())
    }

    fn random(&self) -> MutexGuard<'_, fastrand::Rng> {
        self.random.lock().expect("nothing panics under this lock")
    }

    async fn hang(&self) -> Result<(), Failure> {
        self.requests().hung += 1;
        pending().await
    }
}

async fn hold(_connection: OwnedSemaphorePermit, time: Duration) {
    sleep(time).await;
}

async fn fail_after(time: Duration) -> Result<(), Failure> {
    sleep(time).await;
    Err("down")
}
