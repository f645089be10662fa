//! HydraCache with Diesel: cached queries, and transactions that invalidate entries on commit.
//!
//! ```sh
//! cargo run -p hydracache-examples --features diesel --bin diesel_sqlite
//! ```

use std::error::Error;
use std::sync::atomic::{AtomicUsize, Ordering};

use diesel::connection::{InstrumentationEvent, SimpleConnection, set_default_instrumentation};
use diesel::prelude::*;
use diesel::r2d2::{ConnectionManager, Pool};
use hydracache::{HydraCache, HydraCacheEntity};
use hydracache_db::diesel::DbCache;
use schema::airports;
use serde::{Deserialize, Serialize};

const AIRPORTS: &str = include_str!("../../data/airports.csv");

type BoxError = Box<dyn Error + Send + Sync>;
type Connections = Pool<ConnectionManager<SqliteConnection>>;

mod schema {
    diesel::table! {
        airports (icao) { icao -> Text, name -> Text, country -> Text, }
    }
}

/// A row of the table. `HydraCacheEntity` defines its key, `airport:EGLL`, and the tag of its country.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Queryable, Insertable, HydraCacheEntity)]
#[diesel(table_name = airports)]
#[hydracache(entity = "airport", tags = ["country:{country}"])]
struct Airport {
    #[hydracache(id)]
    icao: String,
    name: String,
    country: String,
}

#[derive(Clone)]
struct Airports {
    pool: Connections,
    cache: DbCache,
}

impl Airports {
    /// Reads one row. On a miss, the closure runs on Tokio's blocking thread pool, so it gets its own
    /// connection.
    async fn find(&self, icao: &str) -> hydracache_db::Result<Option<Airport>> {
        let (pool, code) = (self.pool.clone(), icao.to_owned());
        let read = self.cache.for_entity::<Airport>(icao.to_owned());
        read.diesel_optional(move || {
            let connection = &mut pool.get()?;
            Ok::<_, BoxError>(airports::table.find(code).first(connection).optional()?)
        })
        .await
    }

    async fn of_country(&self, country: &str) -> hydracache_db::Result<Vec<Airport>> {
        let (pool, country) = (self.pool.clone(), country.to_owned());
        let read = self.cache.cached().key(format!("in:{country}")).tag(format!("country:{country}"));
        read.diesel_all(move || {
            let of_country = airports::table.filter(airports::country.eq(country));
            Ok::<_, BoxError>(of_country.order(airports::icao).load(&mut pool.get()?)?)
        })
        .await
    }

    /// Updates a row in a Diesel transaction.
    ///
    /// `invalidations` collects keys and tags. They are invalidated after the commit; a rollback discards
    /// them.
    async fn rename(&self, icao: &str, name: &str) -> Result<(), BoxError> {
        let (Self { pool, cache }, icao, name) = (self.clone(), icao.to_owned(), name.to_owned());
        let renaming = move || {
            cache.transaction(&mut pool.get()?, |connection, invalidations| {
                let row = airports::table.find(&icao);
                let country: String = row.select(airports::country).first(connection)?;
                diesel::update(row).set(airports::name.eq(&name)).execute(connection)?;
                invalidations.invalidates_entity::<Airport>(icao);
                invalidations.invalidates_tag(format!("country:{country}"));
                if name.is_empty() { Err("an airport has a name".into()) } else { Ok(()) }
            })
        };
        tokio::task::spawn_blocking(renaming).await?
    }
}

/// Number of queries that read the table.
static QUERIES: AtomicUsize = AtomicUsize::new(0);

fn count(event: InstrumentationEvent<'_>) {
    if let InstrumentationEvent::StartQuery { query, .. } = event {
        QUERIES.fetch_add(usize::from(query.to_string().contains("FROM `airports`")), Ordering::SeqCst);
    }
}

fn queries() -> usize {
    QUERIES.load(Ordering::SeqCst)
}

fn open(file: &std::path::Path) -> Result<Connections, BoxError> {
    let pool = Connections::new(ConnectionManager::new(file.to_str().ok_or("the path is not valid UTF-8")?))?;
    let mut connection = pool.get()?;
    connection.batch_execute("create table airports (icao text primary key, name text, country text)")?;
    let rows = csv::Reader::from_reader(AIRPORTS.as_bytes()).into_deserialize();
    connection.transaction(|connection| {
        for airport in rows {
            diesel::insert_into(airports::table).values::<Airport>(airport?).execute(connection)?;
        }
        Ok(pool)
    })
}

#[tokio::main]
async fn main() -> Result<(), BoxError> {
    set_default_instrumentation(|| Some(Box::new(count)))?;
    let folder = tempfile::tempdir()?;
    let pool = open(&folder.path().join("airports.sqlite"))?;
    let service = Airports { pool, cache: DbCache::new(HydraCache::local().build(), "airports") };

    println!("1,000 concurrent requests for 4 different codes:");
    let codes = ["EGLL", "KJFK", "EDDF", "????"];
    let requests = (0..1_000).map(|request| {
        let service = service.clone();
        tokio::spawn(async move { service.find(codes[request % codes.len()]).await })
    });
    let mut found = 0;
    for request in requests.collect::<Vec<_>>() {
        found += usize::from(request.await??.is_some());
    }
    println!("  {found} found an airport, the database ran {} queries", queries());
    assert_eq!((found, queries()), (750, 4), "`None` is cached for `????`");

    println!("After a commit, the next reads return the new name:");
    let british = service.of_country("GB").await?.len();
    service.rename("EGLL", "Heathrow").await?;
    let heathrow = service.find("EGLL").await?.ok_or("EGLL is gone")?;
    assert_eq!(heathrow.name, "Heathrow");
    assert!(service.of_country("GB").await?.contains(&heathrow));
    println!(
        "  the new name {:?} is also in the list of {british} airports in {}",
        heathrow.name, heathrow.country
    );

    println!("A rollback invalidates nothing:");
    let before = queries();
    let error = service.rename("EGLL", "").await.expect_err("an empty name is rejected");
    assert_eq!(service.find("EGLL").await?, Some(heathrow));
    assert_eq!(service.of_country("GB").await?.len(), british);
    println!("  \"{error}\"; {} query, inside the transaction", queries() - before);
    assert_eq!(queries() - before, 1);

    for problem in hydracache::Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("diesel_sqlite: {} loads for 1005 reads", service.cache.cache().stats().loads);
    Ok(())
}
