//! The recipes of the reference, in simulated time.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use hydracache::nested::untracked;
use hydracache::prelude::*;
use hydracache::testing::ManualClock;
use sha2::{Digest as _, Sha256};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout};

type Error = Arc<std::io::Error>;
type PullError = LoadError;

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn the_code_of_the_page_is_tested_here() {
    super::assert_contains_blocks(
        concat!(include_str!("recipes.rs"), include_str!("../../src/bin/api_client/client.rs")),
        include_str!("../../../docs/reference/recipes.md"),
    );
}

/// Runs a test with a cache whose clock follows the paused time of tokio, in steps of a tenth of a second.
fn simulate(test: impl Future<Output = ()>) {
    let clock = ManualClock::new();
    let runtime = Runtime::builder().cache(HydraCache::local().clock(clock.clone())).build().unwrap();
    let _scope = runtime.enter();
    let tokio =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    tokio.spawn(async move {
        loop {
            sleep(SECOND / 10).await;
            clock.advance(SECOND / 10);
        }
    });
    tokio.block_on(test);
}

/// The time of a source that is slower than its callers.
const SLOW: Duration = Duration::from_secs(3);

/// Starts 100 calls, one each second, whose callers give up after 2 s. Returns how many succeed.
async fn served_of_100_hasty_callers<T, E>(call: impl AsyncFn() -> Result<T, E>) -> usize {
    let callers = (0..100).map(async |second| {
        sleep(second * (SECOND + SECOND / 100)).await;
        matches!(timeout(2 * SECOND, call()).await, Ok(Ok(_)))
    });
    join_all(callers).await.into_iter().filter(|is_served| *is_served).count()
}

#[derive(Clone)]
struct Tokens {
    access: String,
    refresh: String,
}

static EXCHANGES: AtomicU64 = AtomicU64::new(0);
static EXCHANGE_SECONDS: AtomicU64 = AtomicU64::new(70);
static PROVIDER_IS_DOWN: AtomicBool = AtomicBool::new(false);
static FAILED_EXCHANGES: AtomicU64 = AtomicU64::new(0);

/// Accepts only the latest refresh token, and only once.
async fn exchange(refresh_token: &str) -> Result<Tokens, Error> {
    if PROVIDER_IS_DOWN.load(SeqCst) {
        FAILED_EXCHANGES.fetch_add(1, SeqCst);
        return Err(Arc::new(std::io::ErrorKind::ConnectionRefused.into()));
    }
    let number = EXCHANGES.fetch_add(1, SeqCst);
    assert_eq!(refresh_token.len() as u64, number, "a token was used twice or lost");
    sleep(Duration::from_secs(EXCHANGE_SECONDS.load(SeqCst))).await;
    Ok(Tokens { access: number.to_string(), refresh: format!("{refresh_token}x") })
}

static REFRESH_TOKEN: Mutex<String> = Mutex::const_new(String::new());

#[cached(
    ttl = "50m",
    stale_while_revalidate = "9m",
    retry_after = "10s",
    errors = "10s",
    adopt = true,
    hedge = false,
    audit = false,
    memory_only
)]
async fn access_token() -> Result<String, Error> {
    let task = tokio::spawn(async {
        let mut refresh_token = REFRESH_TOKEN.lock().await;
        let tokens = exchange(&refresh_token).await?;
        *refresh_token = tokens.refresh;
        Ok(tokens.access)
    });
    task.await.expect("the exchange does not panic")
}

/// The number of calls that get a token within 2 s, out of one a second for two minutes.
async fn served_in_two_minutes() -> usize {
    let mut served = 0;
    for _ in 0..120 {
        served += usize::from(matches!(timeout(2 * SECOND, access_token()).await, Ok(Ok(_))));
        sleep(SECOND + SECOND / 20).await;
    }
    served
}

// One test, because the recipe keeps its refresh token in a static.
#[test]
fn no_refresh_token_is_sent_twice_or_lost_and_a_valid_token_outlasts_an_outage() {
    simulate(async {
        timeout(SECOND, access_token()).await.unwrap_err();
        let overtake = async {
            sleep(80 * SECOND).await;
            access_token::invalidate().fire();
        };
        let (tokens, ()) = tokio::join!(try_join_all((0..20).map(|_| access_token())), overtake);
        tokens.unwrap();
        assert_eq!(REFRESH_TOKEN.lock().await.len() as u64, EXCHANGES.load(SeqCst));

        // Those loads have waited for the lock, so get a token whose age is known.
        access_token::refresh().await.unwrap();
        PROVIDER_IS_DOWN.store(true, SeqCst);
        sleep(Duration::from_mins(51)).await;
        assert_eq!((served_in_two_minutes().await, FAILED_EXCHANGES.swap(0, SeqCst)), (120, 12));
        // The access token is now over an hour old.
        sleep(Duration::from_mins(7)).await;
        assert_eq!((served_in_two_minutes().await, FAILED_EXCHANGES.swap(0, SeqCst)), (0, 12));

        PROVIDER_IS_DOWN.store(false, SeqCst);
        sleep(10 * SECOND).await;
        access_token().await.unwrap();
    });
    simulate(async {
        EXCHANGE_SECONDS.store(SLOW.as_secs(), SeqCst);
        let before = EXCHANGES.load(SeqCst);
        assert_eq!(
            (served_of_100_hasty_callers(access_token).await, EXCHANGES.load(SeqCst) - before),
            (99, 1)
        );
    });
}

#[derive(Clone)]
struct Page {
    max_age: Duration,
    no_store: bool,
}

static REQUESTS: AtomicU64 = AtomicU64::new(0);
static DOWNLOADS: AtomicU64 = AtomicU64::new(0);

async fn conditional_get(url: &str, known: Option<Page>) -> Result<Page, Error> {
    REQUESTS.fetch_add(1, SeqCst);
    DOWNLOADS.fetch_add(known.is_none().into(), SeqCst);
    if url == "/slow" {
        sleep(SLOW).await;
    }
    let max_age = if url == "/max-age=0" { Duration::ZERO } else { 55 * SECOND };
    Ok(Page { max_age, no_store: url == "/no-store" })
}

/// Only a store, which `page` fills.
#[cached(idle = "1d")]
async fn previous(url: &str) -> Option<Page> {
    None
}

#[cached(ttl = |page| page.max_age, unless = |page| page.no_store || page.max_age.is_zero(), adopt = "clone")]
async fn page(url: &str) -> Result<Page, Error> {
    let known = untracked(previous::find(url)).await.flatten();
    let page = conditional_get(url, known).await?;
    previous::fill(url, if page.no_store { None } else { Some(page.clone()) }).fire();
    Ok(page)
}

#[test]
fn an_expired_page_is_revalidated() {
    simulate(async {
        for (url, expected) in [("/max-age=55", (5, 1)), ("/max-age=0", (30, 1)), ("/no-store", (30, 30))] {
            for _ in 0..30 {
                page(url).await.unwrap();
                sleep(10 * SECOND).await;
            }
            assert_eq!((REQUESTS.swap(0, SeqCst), DOWNLOADS.swap(0, SeqCst)), expected, "{url}");
        }
        assert_eq!(Runtime::current().problems(), [""; 0]);
    });
    a_caller_expires_with_the_page_unless_it_opts_out();
    simulate(async {
        DOWNLOADS.store(0, SeqCst);
        let served = served_of_100_hasty_callers(async || page("/slow").await).await;
        // The first download is hedged when its caller leaves. The page expires once, and is revalidated.
        assert_eq!((served, page::stats().loads, DOWNLOADS.load(SeqCst)), (97, 3, 2));
    });
}

/// No test of its own, because it shares the counters of requests.
fn a_caller_expires_with_the_page_unless_it_opts_out() {
    #[cached(ttl = "1h")]
    async fn title(url: &str) -> bool {
        page(url).await.is_ok()
    }
    #[cached(ttl = "1h", inherit_ttl = false)]
    async fn summary(url: &str) -> bool {
        page(url).await.is_ok()
    }
    simulate(async {
        for (url, loads) in [("/max-age=55", (2, 1)), ("/max-age=0", (2 + 8, 2))] {
            for _ in 0..8 {
                assert!(title(url).await && summary(url).await);
                sleep(10 * SECOND).await;
            }
            assert_eq!((title::stats().loads, summary::stats().loads), loads, "{url}");
        }
    });
}

async fn run_pull(image: &str) -> Result<(), PullError> {
    sleep(if image == "small" { SLOW } else { 100 * SECOND }).await;
    Ok(())
}

#[cached(ttl = |took| *took + Duration::from_secs(5), hedge = false, adopt = "clone", load_timeout = "1h")]
async fn pull(image: &str) -> Result<Duration, PullError> {
    let began = Instant::now();
    run_pull(image).await?;
    Ok(began.elapsed())
}

#[test]
fn a_slow_command_runs_once_and_is_reused_after_its_end() {
    simulate(async {
        timeout(SECOND / 2, pull("debian")).await.unwrap_err();
        try_join_all((0..20).map(|_| pull("debian"))).await.unwrap();
        assert_eq!(pull::stats().loads, 1);
        sleep(4 * SECOND).await;
        assert!(pull::peek("debian").is_some());
        sleep(2 * SECOND).await;
        assert!(pull::peek("debian").is_none());
    });
}

#[test]
fn a_command_that_is_slower_than_its_callers_still_serves_most_of_them() {
    simulate(async {
        let served = served_of_100_hasty_callers(async || pull("small").await).await;
        assert_eq!((served, pull::stats().loads), (87, 13));
    });
}

/// Zero while the server is down.
static VERSION: AtomicU64 = AtomicU64::new(1);

async fn download_settings() -> Result<u64, Error> {
    sleep(SLOW).await;
    match VERSION.load(SeqCst) {
        0 => Err(Arc::new(std::io::ErrorKind::ConnectionRefused.into())),
        version => Ok(version),
    }
}

#[cached(ttl = "60s", refresh_ahead = "20%", stale_while_revalidate = "365d", adopt = true, max_capacity = 1)]
async fn settings() -> Result<u64, Error> {
    download_settings().await
}

async fn keep_warm() {
    loop {
        let _ = settings().await;
        sleep(Duration::from_secs(5)).await;
    }
}

#[test]
fn a_warm_value_never_makes_a_caller_wait() {
    simulate(async {
        tokio::spawn(keep_warm());
        // The first caller gives up, and so does the one that hedges its load.
        assert_eq!(served_of_100_hasty_callers(settings).await, 98);
        for (version, expected) in [(2, 2), (0, 2), (0, 2), (3, 3)] {
            VERSION.store(version, SeqCst);
            sleep(97 * SECOND).await;
            assert_eq!(timeout(Duration::ZERO, settings()).await.unwrap().unwrap(), expected);
        }
    });
}

static SENT: AtomicU64 = AtomicU64::new(0);

#[cached(ttl = "10m")]
async fn provider_settings() {}

async fn exchange_for_user(refresh_token: &str) -> Result<Tokens, Error> {
    provider_settings().await;
    SENT.fetch_add(1, SeqCst);
    sleep(if refresh_token == "quick" { SECOND / 10 } else { 5 * SECOND }).await;
    Ok(Tokens { access: String::new(), refresh: format!("{refresh_token}x") })
}

#[cached(
    key = hex::encode(Sha256::digest(&refresh_token)), ttl = "30s", errors = "30s",
    adopt = true, hedge = false, independent, max_capacity = 10_000, memory_only, audit = false
)]
async fn redeem(refresh_token: String) -> Result<Tokens, Error> {
    exchange_for_user(&refresh_token).await
}

#[test]
fn the_refresh_token_of_a_user_is_sent_once_within_30_seconds() {
    simulate(async {
        let tab = |token: &str| redeem(token.to_owned());
        tab("quick").await.unwrap();
        SENT.store(0, SeqCst);
        try_join_all([tab("slow"), tab("slow")]).await.unwrap();
        assert_eq!(SENT.swap(0, SeqCst), 1, "a slow provider");

        let (closed, open) = tokio::join!(biased; timeout(SECOND, tab("closed")), tab("closed"));
        assert!(closed.is_err() && open.is_ok());
        assert_eq!(SENT.swap(0, SeqCst), 1, "the first tab closes");

        let invalidate = async {
            sleep(SECOND).await;
            provider_settings::invalidate().fire();
            tab("nested").await
        };
        tokio::try_join!(tab("nested"), invalidate).unwrap();
        provider_settings::invalidate().fire();
        tab("nested").await.unwrap();
        assert_eq!(SENT.swap(0, SeqCst), 1, "the settings change");

        sleep(26 * SECOND).await;
        tab("nested").await.unwrap();
        assert_eq!(SENT.swap(0, SeqCst), 1, "30 s later");

        // It is sent again after each 30 s, and takes 5 s. The callers of the first 3 s give up.
        let served = served_of_100_hasty_callers(async || tab("hasty").await).await;
        assert_eq!((served, SENT.swap(0, SeqCst)), (88, 4), "callers that give up");
    });
}

#[cached(skip(began), ttl = until_midnight(*began))]
async fn menu(began: &Instant) -> u64 {
    let day = began.elapsed().as_secs() / 100;
    sleep(SECOND).await;
    day
}

/// A day has 100 s here.
fn until_midnight(began: Instant) -> Duration {
    Duration::from_secs((began.elapsed().as_secs() / 100 + 1) * 100).saturating_sub(began.elapsed())
}

#[test]
fn a_ttl_that_is_an_expression_ends_with_the_day_on_which_its_load_began() {
    simulate(async {
        let began = Instant::now();
        sleep(99 * SECOND + SECOND / 2).await;
        assert_eq!([menu(&began).await, menu(&began).await], [0, 1]);
    });
}

#[test]
fn an_error_without_clone_triples_the_wait() {
    async fn time_out() -> std::io::Error {
        sleep(5 * SECOND).await;
        std::io::ErrorKind::TimedOut.into()
    }

    #[cached]
    async fn bare() -> Result<(), std::io::Error> {
        Err(time_out().await)
    }

    #[cached]
    async fn in_an_arc() -> Result<(), Error> {
        Err(time_out().await.into())
    }

    simulate(async {
        let began = Instant::now();
        join_all((0..5).map(|_| in_an_arc())).await;
        assert_eq!(began.elapsed().as_secs(), 5);
        join_all((0..5).map(|_| bare())).await;
        assert_eq!(began.elapsed().as_secs(), 5 + 15);
    });
}
