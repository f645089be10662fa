//! HydraCache with sqlx: cached queries, and transactions that invalidate entries on commit.
//!
//! ```sh
//! cargo run -p hydracache-examples --bin sqlx_sqlite
//! ```

use std::error::Error;

use hydracache::{HydraCache, cached, invalidates};
use hydracache_db::sqlx::{DbCache, DbTransaction, HydraCacheEntity, sqlx};
use serde::{Deserialize, Serialize};
use sqlx::sqlite::{SqlitePool, SqlitePoolOptions, SqliteRow};
use sqlx::{FromRow, Row, Sqlite, Transaction};

const AIRPORTS: &str = include_str!("../../data/airports.csv");

/// `HydraCacheEntity` defines the key and the tags: `airport:EGLL` for one row, `airports` for lists.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "airport", collection = "airports")]
struct Airport {
    #[hydracache(id)]
    icao: String,
    name: String,
    country: String,
}

impl FromRow<'_, SqliteRow> for Airport {
    fn from_row(row: &SqliteRow) -> sqlx::Result<Self> {
        Ok(Self { icao: row.try_get("icao")?, name: row.try_get("name")?, country: row.try_get("country")? })
    }
}

/// A typical repository: a connection pool and methods around queries. Only the field `cache` is new.
struct Repository {
    pool: SqlitePool,
    cache: DbCache,
}

impl Repository {
    /// Reads a row by its id. `None` is cached as well. Callers still get the error type of sqlx.
    async fn find(&self, icao: &str) -> sqlx::Result<Option<Airport>> {
        let query = sqlx::query_as("select icao, name, country from airports where icao = $1").bind(icao);
        Ok(self.cache.for_entity::<Airport>(icao.to_owned()).sqlx_optional(&self.pool, query).await?)
    }

    /// Reads a list. It has the tag `airports`, so a write to any airport invalidates it.
    async fn of_country(&self, country: &str) -> sqlx::Result<Vec<Airport>> {
        let query =
            sqlx::query_as("select icao, name, country from airports where country = $1").bind(country);
        let read = self.cache.collection::<Airport>("airports").key(format!("airports:{country}"));
        Ok(read.sqlx_all(&self.pool, query).await?)
    }

    /// Updates a row in a transaction.
    ///
    /// `commit` invalidates the entries before it returns. A failed transaction invalidates nothing.
    async fn rename(&self, icao: &str, name: &str) -> hydracache_db::Result<()> {
        let mut tx = self.cache.begin(&self.pool).await?;
        let update = sqlx::query("update airports set name = $1 where icao = $2").bind(name).bind(icao);
        update.execute(&mut *tx).await?;
        tx.invalidates_entity::<Airport>(icao.to_owned());
        tx.commit().await
    }
}

/// `#[cached]` functions work beside the repository.
#[cached(key = "{country}", skip(pool))]
async fn count(pool: &SqlitePool, country: &str) -> sqlx::Result<i64> {
    sqlx::query_scalar("select count(*) from airports where country = $1").bind(country).fetch_one(pool).await
}

/// `at = commit(tx)` delays the invalidation until the caller commits the transaction.
#[invalidates(count(country), at = commit(tx))]
async fn close(tx: &mut DbTransaction<Transaction<'_, Sqlite>>, country: &str) -> sqlx::Result<()> {
    sqlx::query("delete from airports where country = $1").bind(country).execute(&mut **tx).await?;
    tx.invalidates_collection("airports");
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let pool = SqlitePoolOptions::new().max_connections(1).connect("sqlite::memory:").await?;
    fill(&pool).await?;
    let cache = DbCache::new(HydraCache::local().build(), "airports");
    let airports = Repository { pool, cache };
    let stats = || airports.cache.cache().stats();

    println!("The second read is a hit, also for a row that does not exist:");
    let heathrow = airports.find("EGLL").await?.ok_or("EGLL is missing")?;
    assert_eq!(airports.find("EGLL").await?.as_ref(), Some(&heathrow));
    assert_eq!((airports.find("????").await?, airports.find("????").await?), (None, None));
    println!("  {:?}: {} loads, {} hits", heathrow.name, stats().loads, stats().hits);
    assert_eq!((stats().loads, stats().hits), (2, 2));

    airports.find("KJFK").await?;
    println!("  {} airports in IS", airports.of_country("IS").await?.len());

    println!("After a commit, reads of changed data load again; other entries stay cached:");
    let loads = stats().loads;
    airports.rename("EGLL", "Heathrow").await?;
    println!("  EGLL is {:?}", airports.find("EGLL").await?.map(|airport| airport.name));
    airports.of_country("IS").await?;
    airports.find("KJFK").await?;
    assert_eq!(stats().loads, loads + 2, "the airport and the list were loaded again");

    println!("A rollback invalidates nothing:");
    let mut tx = airports.cache.begin(&airports.pool).await?;
    sqlx::query("delete from airports").execute(&mut *tx).await?;
    tx.invalidates_collection("airports");
    tx.rollback().await?;
    airports.find("EGLL").await?;
    assert_eq!(stats().loads, loads + 2);

    println!("`#[invalidates(…, at = commit(tx))]` waits for the commit as well:");
    let before = count(&airports.pool, "IS").await?;
    let mut tx = airports.cache.begin(&airports.pool).await?;
    close(&mut tx, "IS").await?;
    assert_eq!(count::peek("IS"), Some(before), "the transaction is still open");
    tx.commit().await?;
    println!("  {before} airports in IS, then {}", count(&airports.pool, "IS").await?);
    assert_eq!(count::peek("IS"), Some(0));

    let stats = stats();
    for problem in hydracache::Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("sqlx_sqlite: {} hits, {} loads", stats.hits, stats.loads);
    Ok(())
}

/// Creates the table and inserts the airports.
async fn fill(pool: &SqlitePool) -> Result<(), Box<dyn Error>> {
    let table = "create table airports (icao text primary key, name text not null, country text not null)";
    sqlx::query(table).execute(pool).await?;
    let mut tx = pool.begin().await?;
    for airport in csv::Reader::from_reader(AIRPORTS.as_bytes()).deserialize() {
        let Airport { icao, name, country } = airport?;
        let insert =
            sqlx::query("insert into airports values ($1, $2, $3)").bind(icao).bind(name).bind(country);
        insert.execute(&mut *tx).await?;
    }
    Ok(tx.commit().await?)
}
