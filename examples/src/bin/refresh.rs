//! Expiry: refresh-ahead, stale-while-revalidate, stale-on-error, and a load timeout.
//!
//! ```sh
//! cargo run -p hydracache-examples --bin refresh
//! ```
//!
//! The program uses a manual clock, so that hours pass at once.

use std::error::Error;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::{Cached, HydraCache, LoadError, Runtime, Source, cached};

/// A weather station that returns a new reading on each call. It can also fail or hang.
#[derive(Clone, Default)]
struct Station(Arc<StationData>);

#[derive(Default)]
struct StationData {
    readings: AtomicU64,
    state: AtomicU64,
}

const WORKING: u64 = 0;
const FAILING: u64 = 1;
const HANGING: u64 = 2;

#[derive(Debug, Clone)]
enum WeatherError {
    Failed,
    Cache(LoadError),
}

/// Converts errors of the cache, such as a load timeout, into the error type of the cached function.
impl From<LoadError> for WeatherError {
    fn from(error: LoadError) -> Self {
        Self::Cache(error)
    }
}

impl std::fmt::Display for WeatherError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Failed => f.write_str("the station failed"),
            Self::Cache(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for WeatherError {}

impl Station {
    fn set_state(&self, state: u64) {
        self.0.state.store(state, Ordering::SeqCst);
    }

    fn readings(&self) -> u64 {
        self.0.readings.load(Ordering::SeqCst)
    }
}

/// Returns the current observation. The settings of its entries:
///
/// - `ttl`: a value is fresh for 10 minutes.
/// - `refresh_ahead`: a hit in the last 2 of these minutes starts a load in the background.
/// - `stale_while_revalidate`: for 30 minutes after expiry, a call returns the old value and starts a load in
///   the background.
/// - `stale_on_error`: for 6 hours after expiry, a call returns the old value if the load fails.
/// - `retry_after`: after a failed load, the next attempt waits 1 minute.
/// - `load_timeout`: a load that takes longer than 5 seconds fails.
#[cached(
    name = "weather.observation",
    key = "{icao}",
    ttl = "10m",
    refresh_ahead = "2m",
    stale_while_revalidate = "30m",
    stale_on_error = "6h",
    retry_after = "1m",
    load_timeout = "5s",
    skip(station)
)]
async fn observation(station: Station, icao: &str) -> Result<u64, WeatherError> {
    let reading = station.0.readings.fetch_add(1, Ordering::SeqCst) + 1;
    let _ = icao;
    match station.0.state.load(Ordering::SeqCst) {
        WORKING => Ok(reading),
        FAILING => Err(WeatherError::Failed),
        _ => std::future::pending().await,
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let clock = ManualClock::new();
    Runtime::builder().cache(HydraCache::local().clock(clock.clone())).install()?;
    let station = Station::default();
    let read = async |when: &str| {
        let found = observation::fetch(station.clone(), "EGLL").await;
        if let Ok(Cached { value, source, age, .. }) = &found {
            println!("  {when:<32} observation {value}, {source:?}, {} min old", age.as_secs() / 60);
        }
        found
    };

    println!("Refresh-ahead: a hit shortly before expiry loads the next value in the background:");
    assert_eq!(read("at the beginning").await?.source, Source::Loaded);
    clock.advance(minutes(7));
    assert_eq!(read("after 7 minutes").await?.value, 1);
    clock.advance(minutes(2));
    assert_eq!(read("after 9 minutes").await?.value, 1);
    finish_background_loads().await;
    assert_eq!(station.readings(), 2, "the hit started a background load");
    assert_eq!(read("right after that").await?.value, 2);

    println!("Stale-while-revalidate: after expiry, a call returns the old value and starts a load:");
    clock.advance(minutes(25));
    let stale = read("25 minutes later").await?;
    assert_eq!((stale.value, stale.source), (2, Source::Stale));
    finish_background_loads().await;
    assert_eq!(read("right after that").await?.value, 3);

    println!(
        "Stale-on-error: if the load fails, a call returns the old value. The next attempt waits 1 minute:"
    );
    station.set_state(FAILING);
    clock.advance(minutes(60));
    assert_eq!(read("an hour later, failing").await?.value, 3);
    assert_eq!(read("right after that").await?.value, 3);
    assert_eq!(station.readings(), 4, "one load for both calls");
    clock.advance(minutes(2));
    assert_eq!(read("two minutes later, still failing").await?.value, 3);
    assert_eq!(station.readings(), 5);

    println!("After 6 hours the old value is no longer used, and the caller gets the error:");
    clock.advance(minutes(6 * 60));
    let error = read("six hours later").await.expect_err("the old value is too old");
    std::assert_matches!(error, WeatherError::Failed);
    println!("  {error}");

    println!("An invalidated value is never returned, even if the load fails:");
    station.set_state(WORKING);
    assert_eq!(read("the station works again").await?.source, Source::Loaded);
    observation::invalidate("EGLL").await?;
    station.set_state(FAILING);
    std::assert_matches!(read("invalidated, and failing").await, Err(WeatherError::Failed));
    println!("  the caller got the error");

    println!("Load timeout: the caller gets an error of the function's own type:");
    station.set_state(HANGING);
    let call = tokio::spawn(observation(station.clone(), "KJFK"));
    finish_background_loads().await;
    clock.advance(Duration::from_secs(5));
    let error = call.await?.expect_err("the station does not answer");
    std::assert_matches!(error, WeatherError::Cache(_));
    println!("  {error}");

    for problem in Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("refresh: {} station readings", station.readings());
    assert_eq!(station.readings(), 9);
    Ok(())
}

fn minutes(minutes: u64) -> Duration {
    Duration::from_secs(minutes * 60)
}

/// Yields until the background loads have finished.
async fn finish_background_loads() {
    for _ in 0..20 {
        tokio::task::yield_now().await;
    }
}
