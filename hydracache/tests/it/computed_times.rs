//! Durations that are expressions, as a client takes them from its configuration.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::{HydraCache, LoadError, Runtime, cached_impl};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::support::{Desk, finish_refreshes, runtime_over, settle, simulated, with_one_blocking_thread};

const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct Down;

impl From<LoadError> for Down {
    fn from(_: LoadError) -> Self {
        Self
    }
}

#[derive(Default)]
struct Source {
    loads: AtomicU64,
    is_down: AtomicBool,
    /// How often the configuration was read.
    reads: AtomicU64,
    desk: Desk,
}

/// Its configuration has two times. Each method gives them another meaning.
#[derive(Clone)]
struct Client {
    id: u8,
    short: Duration,
    long: Duration,
    source: Arc<Source>,
}

impl Client {
    fn new(id: u8, short: u64, long: u64) -> Self {
        Self { id, short: seconds(short), long: seconds(long), source: Arc::default() }
    }

    /// Returns the number of the load.
    fn fetch(&self) -> Result<u64, Down> {
        let number = self.source.loads.fetch_add(1, SeqCst) + 1;
        if self.source.is_down.load(SeqCst) { Err(Down) } else { Ok(number) }
    }

    fn loads(&self) -> u64 {
        self.source.loads.load(SeqCst)
    }

    fn go_down(&self) {
        self.source.is_down.store(true, SeqCst);
    }

    fn read(&self, time: Duration) -> Duration {
        self.source.reads.fetch_add(1, SeqCst);
        time
    }
}

#[cached_impl(name = "configured", receiver = self.id)]
impl Client {
    #[cached(ttl = "10s", stale_on_error = self.long, retry_after = self.short)]
    async fn awaited(&self) -> Result<u64, Down> {
        self.fetch()
    }

    #[cached(ttl = "10s", stale_on_error = self.long, retry_after = self.short)]
    fn blocking(&self) -> Result<u64, Down> {
        self.fetch()
    }

    #[cached(bulk = ids, ttl = "10s", stale_on_error = self.long, retry_after = self.short)]
    async fn bulk(&self, ids: &[u8]) -> Result<HashMap<u8, u64>, Down> {
        Ok(HashMap::from([(ids[0], self.fetch()?)]))
    }

    #[cached(bulk = ids, batch, ttl = "10s", stale_on_error = self.long, retry_after = self.short)]
    async fn merged(&self, ids: &[u8]) -> Result<HashMap<u8, u64>, Down> {
        Ok(HashMap::from([(ids[0], self.fetch()?)]))
    }

    #[cached(ttl = "100s", refresh_ahead = self.short, stale_while_revalidate = self.long)]
    async fn refreshed(&self) -> Result<u64, Down> {
        self.fetch()
    }

    #[cached(ttl = "100s", refresh_ahead = self.short, stale_while_revalidate = self.long)]
    fn refreshed_blocking(&self) -> Result<u64, Down> {
        self.fetch()
    }

    #[cached(bulk = ids, ttl = "100s", refresh_ahead = self.short, stale_while_revalidate = self.long)]
    async fn refreshed_bulk(&self, ids: &[u8]) -> Result<HashMap<u8, u64>, Down> {
        self.source.desk.load(&[]).await.map_err(|_| Down)?;
        Ok(HashMap::from([(ids[0], self.fetch()?)]))
    }

    #[cached(ttl = "1h", none = self.short, errors = self.long)]
    fn missing(&self) -> Result<Option<u64>, Down> {
        self.fetch().map(|_| None)
    }

    #[cached(bulk = ids, ttl = "1h", none = self.short)]
    fn missing_bulk(&self, ids: &[u8]) -> HashMap<u8, u64> {
        self.source.loads.fetch_add(ids.len() as u64, SeqCst);
        HashMap::new()
    }

    #[cached(ttl = "10s", stale_on_error = "1h", adopt = "clone", soft_timeout = self.short, load_timeout = self.long)]
    async fn timed(&self, page: u8) -> Result<u64, Down> {
        if self.source.is_down.load(SeqCst) {
            sleep(seconds(100)).await;
        }
        Ok(page.into())
    }

    #[cached(wait_timeout = self.short, hedge = false)]
    async fn first_is_slow(&self) -> Result<u64, Down> {
        let number = self.fetch()?;
        sleep(seconds(if number == 1 { 20 } else { 0 })).await;
        Ok(number)
    }

    #[cached(
        ttl = self.read(seconds(60)), idle = self.read(seconds(600)), none = self.read(self.short),
        errors = self.read(self.short), refresh_ahead = self.read(self.short),
        stale_while_revalidate = self.read(self.short), stale_on_error = self.read(self.long),
        retry_after = self.read(self.short), soft_timeout = self.read(self.short),
        load_timeout = self.read(self.long), wait_timeout = self.read(self.long), adopt = "clone",
    )]
    async fn with_all(&self, id: u8) -> Result<Option<u64>, Down> {
        tokio::task::yield_now().await;
        self.fetch().map(|number| (id != 0).then_some(number))
    }
}

/// The kinds of function that have a stale window.
const KINDS: [&str; 4] = ["async", "blocking", "bulk", "batch"];

impl Client {
    async fn with_stale_window(&self, kind: &str) -> Result<u64, Down> {
        match kind {
            "async" => self.awaited().await,
            "blocking" => self.blocking(),
            "bulk" => Ok(self.bulk(&[1]).await?[&1]),
            _ => Ok(self.merged(&[1]).await?[&1]),
        }
    }

    async fn with_refreshes(&self, kind: &str) -> Result<u64, Down> {
        match kind {
            "async" => self.refreshed().await,
            "blocking" => self.refreshed_blocking(),
            _ => Ok(self.refreshed_bulk(&[1]).await?[&1]),
        }
    }
}

/// Runs a test with a manual clock and these settings. The test must cause no problem.
fn with_settings(settings: Value, test: impl AsyncFnOnce(&ManualClock)) {
    let clock = ManualClock::new();
    let builder = Runtime::builder().cache(HydraCache::local().clock(clock.clone()));
    let builder =
        builder.named("side", HydraCache::local()).config(serde_json::from_value(settings).unwrap());
    let runtime = builder.build().unwrap();
    with_one_blocking_thread(runtime.scope(test(&clock)));
    assert_eq!(runtime.problems(), [""; 0]);
}

fn with_clock(test: impl AsyncFnOnce(&ManualClock)) {
    with_settings(json!({}), test);
}

/// Calls once a second for 100 seconds. Returns the number of calls that got a value.
async fn answers(clock: &ManualClock, call: impl AsyncFn() -> Result<u64, Down>) -> u32 {
    let mut count = 0;
    for _ in 0..100 {
        count += u32::from(call().await.is_ok());
        finish_refreshes().await;
        clock.advance(seconds(1));
    }
    count
}

#[test]
fn each_client_has_its_own_stale_window_and_back_off() {
    for kind in KINDS {
        with_clock(async |clock| {
            for (client, expected) in [
                (Client::new(1, 5, 20), (20, 1 + 4 + 80)),
                (Client::new(2, 50, 3600), (100, 1 + 2)),
                (Client::new(3, 0, 3600), (100, 1 + 100)),
                (Client::new(4, 5, 0), (0, 1 + 100)),
            ] {
                client.with_stale_window(kind).await.unwrap();
                client.go_down();
                clock.advance(seconds(10));
                Runtime::current().default_cache().sweep();
                let stale = answers(clock, async || client.with_stale_window(kind).await).await;
                assert_eq!((stale, client.loads()), expected, "{kind}, client {}", client.id);
            }
        });
    }
}

#[test]
fn each_client_refreshes_in_its_own_windows() {
    for kind in &KINDS[..3] {
        with_clock(async |clock| {
            for (client, age, expected) in [
                (Client::new(1, 10, 10), 80, [1, 1]),
                (Client::new(2, 30, 10), 80, [1, 2]),
                (Client::new(3, 10, 10), 130, [2, 2]),
                (Client::new(4, 10, 60), 130, [1, 2]),
                (Client::new(5, 0, 0), 99, [1, 1]),
            ] {
                client.with_refreshes(kind).await.unwrap();
                clock.advance(seconds(age));
                let at_once = client.with_refreshes(kind).await.unwrap();
                finish_refreshes().await;
                let later = client.with_refreshes(kind).await.unwrap();
                assert_eq!([at_once, later], expected, "{kind}, client {}", client.id);
            }
        });
    }
}

#[test]
fn a_lowered_window_applies_from_the_next_failed_load() {
    with_clock(async |clock| {
        let before = Client::new(1, 15, 3600);
        before.awaited().await.unwrap();
        let lowered = Client { long: seconds(20), ..before.clone() };
        lowered.go_down();
        clock.advance(seconds(10));
        assert_eq!(answers(clock, async || lowered.awaited().await).await, 20);
    });
    with_clock(async |clock| {
        let before = Client::new(1, 0, 3600);
        before.refreshed().await.unwrap();
        let lowered = Client { long: seconds(20), ..before.clone() };
        lowered.go_down();
        clock.advance(seconds(100));
        assert_eq!(answers(clock, async || lowered.refreshed().await).await, 20);
    });
}

#[test]
fn a_value_that_is_put_gets_the_window_of_its_client() {
    with_clock(async |clock| {
        let client = Client::new(1, 5, 3600);
        Client::blocking_cache().put(&client, 7).await.unwrap();
        client.go_down();
        clock.advance(seconds(600));
        Runtime::current().default_cache().sweep();
        assert_eq!(client.blocking(), Ok(7));
    });
}

#[test]
fn a_setting_wins_over_an_expression() {
    for (setting, expected) in [("1h", 100), ("30s", 30), ("0", 0)] {
        with_settings(
            json!({"functions": {"configured.awaited": {"stale_on_error": setting}}}),
            async |clock| {
                let client = Client::new(1, 7, 60);
                client.awaited().await.unwrap();
                client.go_down();
                clock.advance(seconds(10));
                assert_eq!(answers(clock, async || client.awaited().await).await, expected, "{setting}");
            },
        );
    }
}

#[test]
fn a_bulk_refresh_may_wait_for_its_turn_within_a_computed_window() {
    with_settings(json!({"caches": {"default": {"max_extra_loads": 1}}}), async |clock| {
        let desk = Desk::closed();
        let client = Client {
            source: Arc::new(Source { desk: desk.clone(), ..Source::default() }),
            ..Client::new(1, 0, 3600)
        };
        desk.open(2);
        for advance in [100, 90] {
            for id in [1, 2] {
                client.refreshed_bulk(&[id]).await.unwrap();
            }
            settle().await;
            clock.advance(seconds(advance));
        }
        desk.open(2);
        settle().await;
        assert_eq!((desk.loads(), Client::refreshed_bulk_cache().stats().deferred_loads), (4, 1));
    });
}

#[test]
fn each_client_has_its_own_lifetimes_for_absences_and_errors() {
    with_clock(async |clock| {
        for (id, time, expected) in [(1, 5, 20), (2, 50, 2), (3, 0, 100)] {
            let single = Client::new(id, time, 1);
            let bulk = Client::new(id, time, 1);
            let failing = Client::new(id + 10, 1, time);
            failing.go_down();
            for _ in 0..100 {
                let _ = (single.missing(), bulk.missing_bulk(&[1]), failing.missing());
                clock.advance(seconds(1));
            }
            assert_eq!([single.loads(), bulk.loads(), failing.loads()], [expected; 3], "{time} s");
        }
    });
}

#[test]
fn each_client_has_its_own_timeouts() {
    simulated(HydraCache::local(), async || {
        for (client, expected) in [
            (Client::new(1, 1, 4), [(true, 1), (false, 4)]),
            (Client::new(2, 3, 9), [(true, 3), (false, 9)]),
            (Client::new(3, 0, 0), [(true, 100), (true, 100)]),
        ] {
            client.timed(0).await.unwrap();
            client.go_down();
            sleep(seconds(11)).await;
            for (page, expected) in (0..).zip(expected) {
                let began = Instant::now();
                let has_value = client.timed(page).await.is_ok();
                assert_eq!((has_value, began.elapsed().as_secs()), expected, "client {}", client.id);
            }
        }
    });
}

#[test]
fn each_client_has_its_own_wait_timeout_and_zero_is_the_default() {
    simulated(HydraCache::local(), async || {
        for (client, expected) in [(Client::new(1, 3, 0), (Ok(2), 3)), (Client::new(2, 0, 0), (Ok(1), 20))] {
            let began = Instant::now();
            let waiter = async { (client.first_is_slow().await, began.elapsed().as_secs()) };
            assert_eq!(tokio::join!(biased; client.first_is_slow(), waiter).1, expected);
        }
    });
}

#[test]
fn a_load_evaluates_each_expression_once_and_a_hit_none() {
    with_clock(async |clock| {
        let client = Client::new(1, 10, 600);
        for outcome in ["a value", "a stale value after a failure"] {
            client.with_all(1).await.unwrap();
            assert_eq!(client.source.reads.swap(0, SeqCst), 11, "{outcome}");
            for _ in 0..100 {
                client.with_all(1).await.unwrap();
            }
            assert_eq!(client.source.reads.load(SeqCst), 0, "{outcome}");
            client.go_down();
            clock.advance(seconds(100));
        }
    });
}

#[test]
fn with_all_other_times_at_zero_values_are_still_cached_and_loads_shared() {
    with_clock(async |clock| {
        let client = Client::new(1, 0, 0);
        let loads_of_three_calls = async |id| {
            let before = client.loads();
            let _ = tokio::join!(client.with_all(id), client.with_all(id));
            let _ = client.with_all(id).await;
            client.loads() - before
        };
        assert_eq!([loads_of_three_calls(1).await, loads_of_three_calls(0).await], [1, 2]);
        client.go_down();
        assert_eq!(loads_of_three_calls(2).await, 2);
        clock.advance(seconds(60));
        assert_eq!(client.with_all(1).await, Err(Down));
    });
}

#[test]
fn a_negative_time_that_was_cast_to_u64_never_means_for_ever() {
    let runtime = runtime_over(HydraCache::local().build());
    runtime.sync_scope(|| {
        let wrapped = (-5_i64).cast_unsigned();
        for client in [Client::new(1, wrapped, 1), Client::new(2, 1, wrapped)] {
            for _ in 0..2 {
                let _ = (client.blocking(), client.missing());
            }
            assert_eq!(client.loads(), 4, "client {}", client.id);
        }
    });
    let problems = runtime.problems();
    assert_eq!(problems.len(), 2, "{problems:?}");
    assert!(problems.iter().all(|problem| problem.contains("cast to `u64`")), "{problems:?}");
}
