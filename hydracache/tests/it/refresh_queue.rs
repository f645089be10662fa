//! A refresh without a permit waits for one, and keys that hang leave permits to the others.

use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

use futures_util::future::join_all;
use hydracache::testing::ManualClock;
use hydracache::testing::TokioClock;
use hydracache::{CacheOptions, HydraCache, RefreshOptions, Runtime, cached};
use tokio::time::{Instant, sleep};

const SECOND: Duration = Duration::from_secs(1);
const QUERY: Duration = Duration::from_millis(5);
const FOREVER: Duration = Duration::from_hours(24);

fn simulate(test: impl AsyncFnOnce(&Arc<Source>)) {
    let tokio =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    tokio.block_on(async {
        let cache = HydraCache::local().max_capacity(20_000).clock(TokioClock::new());
        let runtime = Runtime::builder().cache(cache).named("side", HydraCache::local()).build().unwrap();
        runtime.scope(test(&Arc::default())).await;
    });
}

#[derive(Default)]
struct Source {
    /// The keys that are slow. A query fails if it takes more than ten seconds.
    delays: Mutex<HashMap<u64, Duration>>,
    running: Arc<()>,
    most_at_once: AtomicUsize,
}

impl Source {
    fn delay(&self, ids: impl IntoIterator<Item = u64>, by: Duration) {
        *self.delays.lock().unwrap() = ids.into_iter().map(|id| (id, by)).collect();
    }

    async fn query(&self, id: u64) -> Result<Instant, String> {
        let running = self.running.clone();
        self.most_at_once.fetch_max(Arc::strong_count(&running) - 1, SeqCst);
        let delay = self.delays.lock().unwrap().get(&id).copied().unwrap_or(QUERY);
        sleep(delay).await;
        if delay > 10 * SECOND { Err("timed out".to_owned()) } else { Ok(Instant::now()) }
    }
}

#[cached(name = "queue.price", key = "{id}", ttl = "10s", stale_while_revalidate = "1h", skip(source))]
async fn price(source: Arc<Source>, id: u64) -> Result<Instant, String> {
    source.query(id).await
}

#[cached(name = "queue.gauge", key = "{id}", ttl = "1m", refresh_ahead = "20s", skip(source))]
async fn gauge(source: Arc<Source>, id: u64) -> Result<Instant, String> {
    source.query(id).await
}

#[cached(
    name = "queue.soft",
    key = "{id}",
    ttl = "1m",
    stale_on_error = "1h",
    soft_timeout = "10ms",
    skip(source)
)]
async fn soft(source: Arc<Source>, id: u64) -> Result<Instant, String> {
    source.query(id).await
}

#[cached(name = "queue.prices", bulk = ids, skip(source), ttl = "10s", stale_while_revalidate = "1h")]
async fn prices(source: Arc<Source>, ids: Vec<u64>) -> Result<HashMap<u64, Instant>, String> {
    let read_at = source.query(ids[0]).await?;
    Ok(ids.into_iter().map(|id| (id, read_at)).collect())
}

async fn price_in_bulk(source: Arc<Source>, id: u64) -> Result<Instant, String> {
    Ok(prices(source, vec![id]).await?[&id])
}

/// Reads the keys one after the other, and returns the age of the oldest answer.
async fn view(
    function: impl AsyncFn(Arc<Source>, u64) -> Result<Instant, String>,
    source: &Arc<Source>,
    ids: impl IntoIterator<Item = u64>,
) -> Duration {
    let mut oldest = Duration::ZERO;
    for id in ids {
        oldest = oldest.max(function(source.clone(), id).await.unwrap().elapsed());
    }
    oldest
}

fn is_budget_reported() -> bool {
    Runtime::current().problems().iter().any(|problem| problem.contains("max_extra_loads"))
}

#[test]
fn a_page_is_refreshed_before_its_next_view() {
    simulate(async |source| {
        for _ in 0..5 {
            assert!(view(price, source, 0..50).await < 121 * SECOND);
            sleep(120 * SECOND).await;
        }
        assert_eq!((price::stats().loads, source.most_at_once.load(SeqCst)), (250, 4));
        assert!(!is_budget_reported());
    });
}

#[test]
fn a_polled_dashboard_never_misses_again() {
    simulate(async |source| {
        for _ in 0..20 {
            view(gauge, source, 0..50).await;
            sleep(15 * SECOND).await;
        }
        assert_eq!(gauge::stats().misses, 50);
    });
}

#[test]
fn a_key_is_queued_once_and_its_miss_does_not_wait_for_the_queue() {
    simulate(async |source| {
        view(price, source, 0..100).await;
        sleep(20 * SECOND).await;
        source.delay(0..99, SECOND / 2);
        for _ in 0..3 {
            view(price, source, 0..100).await;
            sleep(2 * SECOND).await;
        }
        price::invalidate(99).await.unwrap();
        let asked = Instant::now();
        assert_eq!(price(source.clone(), 99).await, Ok(asked + QUERY));
        sleep(60 * SECOND).await;
        assert_eq!((price::stats().deferred_loads, price::stats().loads), (96, 200));
        assert!(is_budget_reported(), "the last ones have waited longer than they live");
    });
}

/// The refreshes of the export take 50 s.
async fn read_a_page_after_an_export(
    function: impl AsyncFn(Arc<Source>, u64) -> Result<Instant, String>,
    source: &Arc<Source>,
) {
    view(&function, source, 0..410).await;
    sleep(20 * SECOND).await;
    source.delay(0..410, SECOND / 2);
    let exported_at = Instant::now();
    view(&function, source, 0..410).await;
    for second in 0..70 {
        let oldest = view(&function, source, 400..410).await;
        assert!(second < 5 || oldest < 15 * SECOND, "{oldest:?} old, {second} s after the export");
        sleep(SECOND).await;
    }
    assert!(view(&function, source, 0..400).await < exported_at.elapsed(), "the export is refreshed too");
    assert_eq!(source.most_at_once.load(SeqCst), 4);
}

#[test]
fn keys_that_are_read_again_pass_those_of_an_export() {
    simulate(async |source| read_a_page_after_an_export(price, source).await);
    simulate(async |source| read_a_page_after_an_export(price_in_bulk, source).await);
}

#[test]
fn the_most_read_key_and_the_longest_waiting_one_take_turns() {
    #[cached(
        name = "queue.ordered",
        key = "{id}",
        ttl = "10s",
        stale_while_revalidate = "1h",
        skip(started, answer)
    )]
    fn ordered(id: u8, started: mpsc::Sender<u8>, answer: Arc<Mutex<()>>) -> u8 {
        started.send(id).unwrap();
        drop(answer.lock());
        id
    }
    let clock = ManualClock::new();
    let cache = HydraCache::local().clock(clock.clone()).max_extra_loads(1);
    let runtime = Runtime::builder().cache(cache).named("side", HydraCache::local()).build().unwrap();
    runtime.sync_scope(|| {
        let (started, loads) = mpsc::channel();
        let answer = Arc::new(Mutex::new(()));
        let unanswered = answer.lock();
        (0..8).for_each(|id| ordered::put(id, id).fire());
        clock.advance(20 * SECOND);
        for ids in [&[0, 1, 2, 3, 4, 5, 6, 7][..], &[7, 6, 5], &[6]] {
            for &id in ids {
                ordered(id, started.clone(), answer.clone());
            }
            clock.advance(2 * SECOND);
        }
        drop(unanswered);
        assert_eq!(loads.iter().take(8).collect::<Vec<_>>(), [0, 6, 1, 5, 2, 7, 3, 4]);
    });
}

#[test]
fn the_queue_is_bounded_and_ends_with_its_runtime() {
    let arguments = Arc::<Source>::default();
    simulate(async |_| {
        (0..10_100).for_each(|id| price::put(id, Instant::now()).fire());
        sleep(20 * SECOND).await;
        view(price, &arguments, 0..10_100).await;
        assert_eq!((Arc::strong_count(&arguments), is_budget_reported()), (1 + 4 + 10_000, true));
    });
    assert_eq!(Arc::strong_count(&arguments), 1);
}

/// The closure of a loader runs when its refresh is queued.
#[test]
fn an_invalidation_is_final_for_a_queued_loader_that_has_read_already() {
    let changes: [fn(&HydraCache); 4] = [
        |cache| cache.remove("9").fire(),
        |cache| cache.expire_key("9").fire(),
        |cache| cache.invalidate_tag("rows").fire(),
        |cache| cache.flush().fire(),
    ];
    for change in changes {
        simulate(async |_| {
            let (cache, row) = (Runtime::current().default_cache().clone(), AtomicU64::new(1));
            for _ in 0..2 {
                sleep(20 * SECOND).await;
                for id in 0..10 {
                    let options = CacheOptions::new().ttl(10 * SECOND).tag("rows");
                    let refresh = RefreshOptions::new().stale_while_revalidate(FOREVER);
                    let read = || std::future::ready(Ok::<_, Infallible>(row.load(SeqCst)));
                    cache.get_or_load_with_refresh(id.to_string(), options, refresh, read).await.unwrap();
                }
            }
            row.store(2, SeqCst);
            change(&cache);
            sleep(SECOND).await;
            assert_eq!(cache.peek::<u64>("9").unwrap(), None);
        });
    }
}

#[test]
fn keys_that_hang_or_fail_do_not_keep_healthy_ones_old() {
    for (dead, delay) in [(5, 30 * SECOND), (10, 30 * SECOND), (10, FOREVER)] {
        simulate(async |source| {
            view(price, source, 0..50).await;
            source.delay(0..dead, delay);
            for _ in 0..100 {
                sleep(3 * SECOND).await;
                view(price, source, 0..dead).await;
                let oldest = view(price, source, dead..50).await;
                assert!(oldest < 20 * SECOND, "{oldest:?} beside {dead} that take {delay:?}");
            }
            assert!(source.most_at_once.load(SeqCst) <= 16);
        });
    }
}

#[test]
fn a_source_that_hangs_gets_eight_loads_and_all_keys_recover() {
    simulate(async |source| {
        view(price, source, 0..50).await;
        for (delay, views) in [(FOREVER, 200), (QUERY, 25)] {
            source.delay(0..50, delay);
            for _ in 0..views {
                sleep(3 * SECOND).await;
                view(price, source, 0..50).await;
            }
        }
        assert!(view(price, source, 0..50).await < 20 * SECOND);
        assert_eq!(source.most_at_once.load(SeqCst), 8);
    });
}

#[test]
fn a_blocking_key_that_hangs_takes_two_threads() {
    #[cached(
        name = "queue.status",
        key = "{host}",
        ttl = "10s",
        stale_while_revalidate = "1h",
        skip(asked, answer)
    )]
    fn status(host: u8, asked: mpsc::Sender<u8>, answer: Arc<Mutex<()>>) -> u8 {
        asked.send(host).unwrap();
        drop(answer.lock());
        host
    }
    let (clock, (asked, loads), hung) = (ManualClock::new(), mpsc::channel(), Arc::new(Mutex::new(())));
    let runtime =
        Runtime::builder().cache(HydraCache::local().clock(clock.clone())).named("side", HydraCache::local());
    runtime.build().unwrap().sync_scope(|| {
        let _never_answers = hung.lock();
        (0..=9).for_each(|host| status::put(host, host).fire());
        for round in 1..=9 {
            clock.advance(40 * SECOND);
            status(0, asked.clone(), hung.clone());
            if round <= 2 {
                assert_eq!(loads.recv(), Ok(0));
            }
            assert!(Arc::strong_count(&hung) <= 1 + 2);
            status(round, asked.clone(), Arc::default());
            assert_eq!(loads.recv(), Ok(round));
        }
    });
}

#[test]
fn loads_that_outlast_their_soft_timeout_stay_within_the_budget_and_all_finish() {
    for (every, most) in [(1, 8), (2, 17)] {
        simulate(async |source| {
            view(soft, source, 0..100).await;
            sleep(1_000 * SECOND).await;
            source.delay((0..100).step_by(every), 4 * SECOND);
            view(soft, source, 0..100).await;
            sleep(200 * SECOND).await;
            assert!(source.most_at_once.load(SeqCst) <= most, "{:?} at once", source.most_at_once);
            assert_eq!(soft::stats().loads, 200);
            assert!(view(soft, source, 0..100).await < 210 * SECOND);
        });
    }
}

#[test]
fn callers_of_healthy_keys_with_a_soft_timeout_are_not_limited() {
    simulate(async |source| {
        view(soft, source, 0..100).await;
        source.delay(0..6, FOREVER);
        for _ in 0..5 {
            sleep(61 * SECOND).await;
            view(soft, source, 0..6).await;
            assert_eq!(view(soft, source, 6..12).await, Duration::ZERO);
            let ages = join_all((12..100).map(|id| view(soft, source, [id]))).await;
            assert_eq!(ages, [Duration::ZERO; 88]);
        }
    });
}

/// Reads 1,000 expired keys, of which each `nth` takes `delay`. Returns how many of the others were stale.
async fn stale_beside_slow_keys(source: &Arc<Source>, nth: usize, delay: Duration) -> usize {
    view(soft, source, 0..1_000).await;
    sleep(100 * SECOND).await;
    source.delay((0..1_000).step_by(nth), delay);
    let mut stale = 0;
    for (at, id) in (0..1_000).enumerate() {
        let age = view(soft, source, [id]).await;
        stale += usize::from(at % nth != 0 && age > Duration::ZERO);
    }
    stale
}

#[test]
fn callers_ask_the_source_while_at_most_a_quarter_of_the_loads_are_late() {
    for (nth, delay) in [(10, 4 * SECOND), (4, 4 * SECOND), (20, FOREVER)] {
        simulate(async |source| {
            assert_eq!(stale_beside_slow_keys(source, nth, delay).await, 0, "one of {nth} takes {delay:?}");
            assert!(source.most_at_once.load(SeqCst) > 17, "the late loads have filled the budget");
        });
    }
}

#[test]
fn a_source_of_which_a_third_is_late_is_spared_until_it_recovers() {
    simulate(async |source| {
        assert!(stale_beside_slow_keys(source, 3, 4 * SECOND).await > 500);
        assert!(source.most_at_once.load(SeqCst) <= 25, "{:?} at once", source.most_at_once);
        source.delay([], QUERY);
        sleep(100 * SECOND).await;
        assert_eq!(stale_beside_slow_keys(source, 10, 4 * SECOND).await, 0);
    });
}
