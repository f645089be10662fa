//! Bulk loading: one query for all missing keys, and one cache entry per key.
//!
//! ```sh
//! cargo run -p hydracache-examples --bin bulk
//! ```

use std::collections::{BTreeMap, HashMap};
use std::error::Error;
use std::sync::atomic::{AtomicUsize, Ordering};

use hydracache::{HydraCache, Runtime, cached};
use serde::{Deserialize, Serialize};

const AIRPORTS: &str = include_str!("../../data/airports.csv");

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Airport {
    icao: String,
    name: String,
    country: String,
}

/// An in-memory database that counts its queries and the keys in them.
struct Database {
    rows: BTreeMap<String, Airport>,
    queries: AtomicUsize,
    queried_keys: AtomicUsize,
}

impl Database {
    async fn query(&self, codes: &[String]) -> Result<Vec<Airport>, std::io::Error> {
        self.queries.fetch_add(1, Ordering::SeqCst);
        self.queried_keys.fetch_add(codes.len(), Ordering::SeqCst);
        // Yields once, as real I/O does, so that concurrent callers can run.
        tokio::task::yield_now().await;
        Ok(codes.iter().filter_map(|code| self.rows.get(code).cloned()).collect())
    }

    /// Returns the numbers of queries and of queried keys, and resets both.
    fn take_counts(&self) -> (usize, usize) {
        (self.queries.swap(0, Ordering::SeqCst), self.queried_keys.swap(0, Ordering::SeqCst))
    }
}

/// Loads one airport.
#[cached(name = "airport", key = "{icao}", ttl = "10m", skip(database))]
async fn airport(database: &Database, icao: &str) -> Result<Option<Airport>, std::io::Error> {
    Ok(database.query(&[icao.to_owned()]).await?.pop())
}

/// Loads many airports and shares the entries of `airport`. In `entries`, `codes` means one code.
///
/// The map contains `None` for unknown codes, so that they are cached too. A code that is absent from the map
/// is not cached.
#[cached(bulk = codes, entries = airport(codes), skip(database))]
async fn airports(
    database: &Database,
    codes: &[String],
) -> Result<HashMap<String, Option<Airport>>, std::io::Error> {
    let found = database.query(codes).await?;
    let mut all: HashMap<_, _> = codes.iter().map(|code| (code.clone(), None)).collect();
    all.extend(found.into_iter().map(|airport| (airport.icao.clone(), Some(airport))));
    Ok(all)
}

/// Loads many airports into entries of its own.
///
/// The function returns a list, so `by` extracts the key of each value. The result keeps the order of the
/// keys and leaves out unknown codes.
#[cached(name = "stops", bulk = codes, by = |stop| stop.icao.clone(), key = "{codes}", ttl = "1h", skip(database))]
async fn stops(database: &Database, codes: &[String]) -> Result<Vec<Airport>, std::io::Error> {
    database.query(codes).await
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    Runtime::builder().cache(HydraCache::local()).install()?;
    let rows: Result<Vec<Airport>, _> = csv::Reader::from_reader(AIRPORTS.as_bytes()).deserialize().collect();
    let rows = rows?.into_iter().map(|airport| (airport.icao.clone(), airport)).collect();
    let database = Database { rows, queries: AtomicUsize::new(0), queried_keys: AtomicUsize::new(0) };

    println!("A route with 4 stops, of which one is cached and one does not exist:");
    assert!(airport(&database, "EGLL").await?.is_some());
    assert_eq!(database.take_counts(), (1, 1));
    let route = codes(["EGLL", "BIKF", "KJFK", "????"]);
    let found = airports(&database, &route).await?;
    let (queries, keys) = database.take_counts();
    println!("  {queries} query for {keys} of {} stops", route.len());
    assert_eq!((queries, keys, found.len()), (1, 3, 4));
    assert_eq!(found["????"], None);

    println!("`airport` and `airports` share their entries:");
    assert_eq!(airport(&database, "BIKF").await?, found["BIKF"]);
    assert_eq!(airport(&database, "????").await?, None);
    assert_eq!(airport::peek("KJFK").as_ref(), found.get("KJFK"));
    assert_eq!(database.take_counts(), (0, 0));
    airport::invalidate("KJFK").await?;
    airports(&database, &route).await?;
    assert_eq!(database.take_counts(), (1, 1), "only the invalidated key");
    println!("  no query for cached stops, one query for KJFK after its invalidation");

    println!("Concurrent bulk calls share the loads of common keys:");
    let (west, east) = (codes(["EIDW", "BIRK", "CYYZ"]), codes(["EIDW", "EDDF", "CYYZ"]));
    let (one, other) = tokio::join!(airports(&database, &west), airports(&database, &east));
    assert_eq!(one?["EIDW"], other?["EIDW"]);
    let (queries, keys) = database.take_counts();
    println!("  {queries} queries for {keys} different keys, {} keys requested", west.len() + east.len());
    assert_eq!((queries, keys), (2, 4));

    println!("A bulk function can also return a list, in the order of the keys:");
    let listed = stops(&database, &codes(["KJFK", "????", "EGLL"])).await?;
    let names: Vec<_> = listed.iter().map(|stop| stop.name.as_str()).collect();
    println!("  {}", names.join(", "));
    assert_eq!(listed.iter().map(|stop| stop.icao.as_str()).collect::<Vec<_>>(), ["KJFK", "EGLL"]);
    database.take_counts();

    println!("`warm` and `load_each` call a single-key function for many keys, 16 at a time:");
    let some = database.rows.keys().take(100).map(String::as_str);
    let warmed = hydracache::warm(some.clone(), |code| airport(&database, code)).await;
    assert_eq!((warmed.ready, warmed.failed.len()), (100, 0));
    assert_eq!(database.take_counts(), (100, 100));
    let hundred = hydracache::load_each(some, |code| airport(&database, code)).await?;
    assert_eq!((hundred.len(), database.take_counts()), (100, (0, 0)));
    println!("  {} airports were warmed up, then read without a query", hundred.len());

    for problem in Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("bulk: {} keys loaded", airport::stats().loads + stops::stats().loads);
    Ok(())
}

fn codes<const N: usize>(codes: [&str; N]) -> Vec<String> {
    codes.map(str::to_owned).to_vec()
}
