//! Requests that arrive at a steady rate, whether or not earlier ones have their answer. So a slow source
//! gets a backlog, which a loop of calls never builds up.

use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use fastrand::Rng;
use futures_util::future::join_all;
use hydracache::{Runtime, cached};
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use crate::meter::{Figures, Meter};
use crate::simulation::{HANGS, simulate};

const SECONDS: u32 = 90;
const SLOW_QUERY: Duration = Duration::from_secs(3);

/// The `ttl`, and a margin for the answers that wait for a load.
const FRESH: Duration = Duration::from_millis(10_200);

#[derive(Clone, Copy)]
pub(crate) struct Traffic {
    has_soft_timeout: bool,
    requests_a_second: u32,
    keys: u32,
    is_zipf: bool,
    query_millis: u64,
    /// Of the queries.
    slow_percent: u32,
    /// Of the keys.
    hung_percent: u32,
    connections: usize,
    /// Further keys, which one job reads once.
    scanned_keys: u32,
    scan_pause: Duration,
}

const REFRESHED: Traffic = Traffic {
    has_soft_timeout: false,
    requests_a_second: 100,
    keys: 1_000,
    is_zipf: false,
    query_millis: 100,
    slow_percent: 0,
    hung_percent: 0,
    connections: Semaphore::MAX_PERMITS,
    scanned_keys: 0,
    scan_pause: Duration::ZERO,
};

pub(crate) const LIGHT: Traffic = Traffic { keys: 100, ..REFRESHED };
pub(crate) const OVERLOAD: Traffic = Traffic { requests_a_second: 200, query_millis: 200, ..REFRESHED };
pub(crate) const ZIPF_OVERLOAD: Traffic = Traffic { is_zipf: true, query_millis: 400, ..OVERLOAD };
pub(crate) const EXPORT: Traffic =
    Traffic { requests_a_second: 10, keys: 10, scanned_keys: 3_000, ..REFRESHED };
pub(crate) const CRAWLER: Traffic =
    Traffic { requests_a_second: 20, keys: 50, scan_pause: Duration::from_millis(10), ..EXPORT };
pub(crate) const ZIPF: Traffic = Traffic { is_zipf: true, query_millis: 20, ..REFRESHED };
pub(crate) const FEW_KEYS: Traffic = Traffic { query_millis: 20, ..LIGHT };
pub(crate) const SOFT: Traffic =
    Traffic { has_soft_timeout: true, requests_a_second: 200, query_millis: 20, ..REFRESHED };

impl Traffic {
    pub(crate) fn slow(self, slow_percent: u32) -> Self {
        Self { slow_percent, ..self }
    }

    pub(crate) fn hung(self, hung_percent: u32) -> Self {
        Self { hung_percent, ..self }
    }

    pub(crate) fn pool(self, connections: usize) -> Self {
        Self { connections, ..self }
    }

    /// The figures leave out the answers of the scan, and those of keys that hang.
    pub(crate) fn run(self) -> Figures {
        simulate(async {
            let source = Arc::new(Source::new(self));
            warm(&source).await;
            tokio::spawn(Runtime::current().scope(scan(Arc::clone(&source))));
            let mut random = Rng::with_seed(1);
            let mut requests = Vec::new();
            for _ in 0..self.requests_a_second * SECONDS {
                sleep(Duration::from_secs(1) / self.requests_a_second).await;
                let key = self.draw_key(&mut random);
                let request = spawn_request(&source, key);
                if !self.hangs(key) {
                    requests.push(request);
                }
            }
            let answers: Vec<_> = join_all(requests).await.into_iter().map(Result::unwrap).collect();
            figures(&answers, &source)
        })
    }

    #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is at most `keys`")]
    fn draw_key(self, random: &mut Rng) -> u32 {
        if self.is_zipf {
            f64::from(self.keys).powf(random.f64()) as u32
        } else {
            random.u64(..u64::from(self.keys)) as u32
        }
    }

    /// The keys that hang are spread evenly.
    fn hangs(self, key: u32) -> bool {
        key * 37 % 100 < self.hung_percent
    }
}

struct Source {
    traffic: Traffic,
    /// Until then, each query is healthy and none is counted.
    is_warm: AtomicBool,
    pool: Semaphore,
    random: Mutex<Rng>,
    meter: Meter,
    start: Instant,
}

impl Source {
    fn new(traffic: Traffic) -> Self {
        Self {
            traffic,
            is_warm: AtomicBool::new(false),
            pool: Semaphore::new(traffic.connections),
            random: Mutex::new(Rng::with_seed(2)),
            meter: Meter::default(),
            start: Instant::now(),
        }
    }

    /// Returns when the source was read, since its start.
    async fn query(&self, key: u32) -> Duration {
        let usual = Duration::from_millis(self.traffic.query_millis);
        if !self.is_warm.load(SeqCst) {
            sleep(usual).await;
            return self.start.elapsed();
        }
        let _running = self.meter.load();
        let is_slow = self.random.lock().unwrap().u64(..100) < self.traffic.slow_percent.into();
        let _connection = self.pool.acquire().await.unwrap();
        let time = if self.traffic.hangs(key) {
            HANGS
        } else if is_slow {
            SLOW_QUERY
        } else {
            usual
        };
        sleep(time).await;
        self.start.elapsed()
    }
}

#[cached(skip(source), ttl = "10s", stale_while_revalidate = "1h")]
async fn quote(source: Arc<Source>, key: u32) -> Result<Duration, String> {
    Ok(source.query(key).await)
}

#[cached(skip(source), ttl = "10s", stale_on_error = "1h", soft_timeout = "100ms")]
async fn stock(source: Arc<Source>, key: u32) -> Result<Duration, String> {
    Ok(source.query(key).await)
}

struct Answer {
    age: Duration,
    waited: Duration,
}

async fn request(source: Arc<Source>, key: u32) -> Answer {
    let began = Instant::now();
    let start = source.start;
    let read_at =
        if source.traffic.has_soft_timeout { stock(source, key).await } else { quote(source, key).await };
    Answer { age: (start + read_at.unwrap()).elapsed(), waited: began.elapsed() }
}

fn spawn_request(source: &Arc<Source>, key: u32) -> JoinHandle<Answer> {
    tokio::spawn(Runtime::current().scope(request(Arc::clone(source), key)))
}

/// Loads all keys within one `ttl`, so that they do not expire together. Those of the scan come first.
async fn warm(source: &Arc<Source>) {
    const STEPS: u32 = 100;
    let keys = source.traffic.keys + source.traffic.scanned_keys;
    for step in 0..STEPS {
        for key in (0..keys).filter(|key| (keys - 1 - key) * STEPS / keys == step) {
            spawn_request(source, key);
        }
        sleep(Duration::from_millis(100)).await;
    }
    sleep(Duration::from_secs(1)).await;
    source.is_warm.store(true, SeqCst);
}

async fn scan(source: Arc<Source>) {
    let Traffic { keys, scanned_keys, scan_pause, .. } = source.traffic;
    sleep(Duration::from_secs(12)).await;
    for key in keys..keys + scanned_keys {
        request(Arc::clone(&source), key).await;
        if !scan_pause.is_zero() {
            sleep(scan_pause).await;
        }
    }
}

fn figures(answers: &[Answer], source: &Source) -> Figures {
    let ages = || answers.iter().map(|answer| answer.age);
    let mean_millis = |sum: Duration| u64::try_from(sum.as_millis()).unwrap() / answers.len() as u64;
    let stale = ages().filter(|age| *age > FRESH).count();
    let mut figures = vec![
        ("mean age, ms", mean_millis(ages().sum())),
        ("oldest answer, s", ages().max().unwrap().as_secs()),
        ("stale answers in 1,000", (1_000 * stale / answers.len()) as u64),
        source.meter.loads(),
        ("most loads at once", source.meter.most_tokens()),
    ];
    if source.traffic.has_soft_timeout {
        figures.push(("mean wait, ms", mean_millis(answers.iter().map(|answer| answer.waited).sum())));
    }
    figures
}
