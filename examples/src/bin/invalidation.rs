//! Invalidation by writes: `#[invalidates]`, `#[cache_put]`, tags, and protection against stale loads.
//!
//! ```sh
//! cargo run -p hydracache-examples --bin invalidation
//! ```

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::{Arc, Mutex, PoisonError};

use hydracache::{CacheEntity, HydraCache, HydraCacheEntity, Runtime, cache_put, cached_impl, invalidates};
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

const AIRPORTS: &str = include_str!("../../data/airports.csv");

/// `HydraCacheEntity` defines the tag of an airport: `airport:<icao>`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "airport", collection = "airports")]
struct Airport {
    #[hydracache(id)]
    icao: String,
    name: String,
    country: String,
}

#[derive(Debug, PartialEq)]
struct NoSuchAirport;

/// An in-memory table. The optional gate delays `find`, as a slow network would.
struct Table {
    rows: Mutex<BTreeMap<String, Airport>>,
    gate: Option<Arc<Gate>>,
}

#[derive(Default)]
struct Gate {
    reached: Notify,
    opened: Notify,
}

#[cached_impl(name = "table")]
impl Table {
    /// Reads one airport. The program has one table, so the receiver is not part of the key.
    #[cached(receiver = skip, tags = ["airport:{icao}"])]
    async fn find(&self, icao: &str) -> Option<Airport> {
        let found = self.row(icao);
        if let Some(gate) = &self.gate {
            gate.reached.notify_one();
            gate.opened.notified().await;
        }
        found
    }

    /// Reads all airports of a country. `only` keeps it cached while other countries are written.
    #[cached(receiver = skip, only = ["airports", "airports_of:{country}"])]
    async fn of_country(&self, country: &str) -> Vec<Airport> {
        self.rows().values().filter(|airport| airport.country == country).cloned().collect()
    }

    /// Counts the airports. Only `add` invalidates the count, because renaming does not change it.
    #[cached(receiver = skip)]
    async fn count(&self) -> usize {
        self.rows().len()
    }

    /// Invalidates the airport, and the list that contains it.
    ///
    /// The tag is known before the body runs. It is invalidated even if the body panics or its future is
    /// dropped, because the write may have happened by then. After an `Err` too.
    #[invalidates(tags = ["airport:{airport.icao}"])]
    async fn rename(&self, airport: &Airport, name: &str) -> Result<(), NoSuchAirport> {
        let mut rows = self.rows();
        name.clone_into(&mut rows.get_mut(&airport.icao).ok_or(NoSuchAirport)?.name);
        Ok(())
    }

    /// Invalidates every entry of `count` with `all(…)`, and the list that gains the airport by its tag.
    ///
    /// `when` receives the value in `Ok`. If it returns `false`, nothing is invalidated.
    #[invalidates(all(Self::count), tags = ["airport:{airport.icao}", "airports_of:{airport.country}"], when = |added| *added)]
    async fn add(&self, airport: Airport) -> Result<bool, NoSuchAirport> {
        Ok(self.rows().insert(airport.icao.clone(), airport).is_none())
    }

    /// Stores the written airport as the result of `find`, so the next read is a hit.
    #[cache_put(Self::find(&airport.icao) = Some(airport.clone()))]
    #[invalidates(tags = ["airport:{airport.icao}", "airports_of:{airport.country}"])]
    async fn replace(&self, airport: &Airport) -> Result<(), NoSuchAirport> {
        self.rows().insert(airport.icao.clone(), airport.clone());
        Ok(())
    }

    fn row(&self, icao: &str) -> Option<Airport> {
        self.rows().get(icao).cloned()
    }

    fn rows(&self) -> std::sync::MutexGuard<'_, BTreeMap<String, Airport>> {
        self.rows.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let cache = HydraCache::local().build();
    Runtime::builder().cache(cache.clone()).install()?;
    let rows: Result<Vec<Airport>, _> = csv::Reader::from_reader(AIRPORTS.as_bytes()).deserialize().collect();
    let rows = rows?.into_iter().map(|airport| (airport.icao.clone(), airport)).collect();
    let table = Table { rows: Mutex::new(rows), gate: None };

    println!("After a write, the next read returns the new value, and so do lists with the airport:");
    let heathrow = table.find("EGLL").await.ok_or("EGLL is missing")?;
    table.of_country("GB").await;
    let icelandic = table.of_country("IS").await.len();
    assert_eq!(table.rename(&heathrow, "Heathrow").await, Ok(()));
    let renamed = table.find("EGLL").await.ok_or("EGLL is gone")?;
    println!("  EGLL was {:?} and is now {:?}", heathrow.name, renamed.name);
    assert_eq!(renamed.name, "Heathrow");
    assert!(table.of_country("GB").await.contains(&renamed));
    assert_eq!(Table::of_country_cache().stats().loads, 3, "the list of GB was loaded again");
    assert_eq!(Table::of_country_cache().peek("IS").map(|list| list.len()), Some(icelandic));

    println!("A write that returns an error invalidates as well, because it may have happened:");
    let nowhere = Airport { icao: "????".to_owned(), ..heathrow.clone() };
    assert_eq!(table.find("????").await, None);
    assert_eq!(table.rename(&nowhere, "Nowhere").await, Err(NoSuchAirport));
    assert_eq!(Table::find_cache().peek("????"), None);
    println!("  the cached `None` of ???? is loaded again");

    println!("`when` checks the result: replacing an existing airport does not invalidate the count.");
    let all = table.count().await;
    // A row that is saved again must come from the source, not from the cache.
    let current = table.row("EGLL").ok_or("EGLL is gone")?;
    assert_eq!(table.add(current.clone()).await, Ok(false));
    assert_eq!(Table::count_cache().peek(), Some(all));
    assert_eq!(table.add(Airport { icao: "ZZZZ".to_owned(), ..current.clone() }).await, Ok(true));
    assert_eq!(table.count().await, all + 1);
    println!("  {all} airports, then {}", all + 1);

    println!("`#[cache_put]` stores the written value, so the next read is a hit:");
    let loads = Table::find_cache().stats().loads;
    table
        .replace(&Airport { name: heathrow.name.clone(), ..current })
        .await
        .map_err(|_| "EGLL cannot be replaced")?;
    assert_eq!(table.find("EGLL").await, Some(heathrow.clone()));
    assert_eq!(Table::find_cache().stats().loads, loads);
    println!("  EGLL is {:?} again, without a load", heathrow.name);

    println!("`invalidate_tag` is for writes outside of annotated functions; the derive builds the tag:");
    cache.invalidate_tag(Airport::entity_tag(&heathrow.icao)).await?;
    assert_eq!(Table::find_cache().peek("EGLL"), None);

    println!("A slow read that began before a write does not store its old value:");
    let gate = Arc::new(Gate::default());
    let slow = Arc::new(Table { gate: Some(Arc::clone(&gate)), ..table });
    let reading = tokio::spawn({
        let slow = Arc::clone(&slow);
        async move { slow.find("EGLL").await }
    });
    gate.reached.notified().await;
    slow.rename(&heathrow, "London").await.map_err(|_| "EGLL is gone")?;
    gate.opened.notify_one();
    let slow_read = reading.await?.ok_or("EGLL is gone")?;
    gate.opened.notify_one();
    let after = slow.find("EGLL").await.ok_or("EGLL is gone")?;
    println!("  the slow read returned {:?}, the next read returned {:?}", slow_read.name, after.name);
    assert_eq!(after.name, "London");

    let write_attributes = Runtime::current().registry().invalidators().count();
    for problem in Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("invalidation: {write_attributes} write attributes, no stale reads");
    Ok(())
}
