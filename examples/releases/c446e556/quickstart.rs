//! First steps with `#[cached]`: cache an async function, count its hits and loads, invalidate an entry.
//!
//! ```sh
//! cargo run -p hydracache-examples --bin quickstart
//! ```
//!
//! The function to cache is slow: it searches a CSV file with 28,298 airports line by line.

use std::error::Error;
use std::time::{Duration, Instant};

use hydracache::{HydraCache, Runtime, Source, cached};
use serde::{Deserialize, Serialize};

const AIRPORTS: &str = include_str!("../../data/airports.csv");

/// A cached value needs `Clone`, because a hit returns a clone.
///
/// With the traits of serde, a cache can also send it to other processes as bytes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Airport {
    icao: String,
    name: String,
    country: String,
}

/// Searches the file for one airport.
///
/// The key contains only `icao`, which selects the airport. `file` is the data source and not part of the
/// key.
///
/// This program counts its searches, so `hedge = false` forbids a second one beside a search that is
/// unusually slow.
#[cached(name = "airports.find", skip(file), ttl = "10m", hedge = false)]
async fn find_airport(file: &str, icao: &str) -> Result<Option<Airport>, csv::Error> {
    // Yields once, as real I/O does, so that concurrent callers can run.
    tokio::task::yield_now().await;
    for airport in csv::Reader::from_reader(file.as_bytes()).deserialize() {
        let airport: Airport = airport?;
        if airport.icao == icao {
            return Ok(Some(airport));
        }
    }
    Ok(None)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    // Configure the cache once, at start-up. Without this line, cached functions use a default cache.
    Runtime::builder().cache(HydraCache::local().max_capacity(10_000)).install()?;

    println!("The first call searches the file, the second call is a hit:");
    let (first, load_time) = timed(|| find_airport(AIRPORTS, "EGLL")).await;
    let (second, hit_time) = timed(|| find_airport(AIRPORTS, "EGLL")).await;
    let (first, second) = (first?, second?);
    assert_eq!(first.as_ref().map(|airport| airport.country.as_str()), Some("GB"));
    assert_eq!(first, second);
    assert_eq!((find_airport::stats().loads, find_airport::stats().hits), (1, 1));
    println!("  search: {load_time:?}, hit: {hit_time:?}");

    println!("`None` is cached as well (negative caching):");
    for _ in 0..2 {
        assert_eq!(find_airport(AIRPORTS, "????").await?, None);
    }
    println!("  4 calls, {} searches", find_airport::stats().loads);
    assert_eq!(find_airport::stats().loads, 2);

    println!("1,000 concurrent callers of one key share one search (single-flight):");
    let callers: Vec<_> = (0..1_000).map(|_| tokio::spawn(find_airport(AIRPORTS, "KJFK"))).collect();
    for caller in callers {
        assert!(caller.await??.is_some());
    }
    println!("  {} searches so far", find_airport::stats().loads);
    assert_eq!(find_airport::stats().loads, 3);

    println!("Errors are not cached; the caller gets the original error:");
    let broken = "icao,name,country\nEDDF,Frankfurt\n";
    let error = find_airport(broken, "EDDF").await.expect_err("the line has no country");
    println!("  {error}");
    assert!(find_airport(AIRPORTS, "EDDF").await?.is_some(), "the next call searches again");

    println!("`find_airport::…` reads and invalidates entries by the arguments in their key:");
    assert_eq!(find_airport::peek("EGLL"), Some(first));
    assert!(find_airport::invalidate("EGLL").await?, "the entry existed");
    let found = find_airport::fetch(AIRPORTS, "EGLL").await?;
    assert_eq!(found.source, Source::Loaded);
    println!("  after invalidate(\"EGLL\"), the source of the value is {:?}", found.source);

    println!("The registry lists all cached functions of the program:");
    for function in Runtime::current().registry().functions() {
        let (name, key) = (function.name(), function.key_template());
        println!("  {name}: key {key}, defined at {}:{}", function.file(), function.line());
    }
    let stats = find_airport::stats();
    for problem in Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("quickstart: {} hits, {} loads", stats.hits, stats.loads);
    assert_eq!(stats.loads, 6);
    Ok(())
}

/// Awaits a call and measures how long it takes.
async fn timed<F: Future>(call: impl FnOnce() -> F) -> (F::Output, Duration) {
    let begin = Instant::now();
    let value = call().await;
    (value, begin.elapsed())
}
