//! HydraCache with SeaORM: cached queries, and a transaction that invalidates entries on commit.
//!
//! ```sh
//! cargo run -p hydracache-examples --features sea-orm --bin sea_orm_sqlite
//! ```

use std::error::Error;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use hydracache::HydraCache;
use hydracache_db::sea_orm::{DbCache, SeaOrmSelect, sea_orm};
use sea_orm::entity::prelude::*;
use sea_orm::{ConnectOptions, Database, QueryOrder};
use serde::{Deserialize, Serialize};

const AIRPORTS: &str = include_str!("../../data/airports.csv");

#[allow(unreachable_pub, reason = "the derives of SeaORM make everything public")]
mod airports {
    use super::{Deserialize, Serialize, sea_orm};
    use sea_orm::entity::prelude::*;

    /// A row of the table. Cached rows need `Serialize` and `Deserialize`.
    #[derive(Debug, Clone, PartialEq, DeriveEntityModel, Serialize, Deserialize)]
    #[sea_orm(table_name = "airports")]
    pub struct Model {
        #[sea_orm(primary_key, auto_increment = false)]
        pub icao: String,
        pub name: String,
        pub country: String,
    }

    #[derive(Copy, Clone, Debug, EnumIter, DeriveRelation)]
    pub enum Relation {}

    impl ActiveModelBehavior for ActiveModel {}
}
use airports::{ActiveModel, Column, Entity as Airports, Model as Airport};

/// A typical service. Each method reads through the cache.
struct Service {
    db: DatabaseConnection,
    cache: DbCache,
}

type CacheResult<T> = hydracache_db::Result<T>;

impl Service {
    /// Reads one row. The key is derived from the SQL statement, the tag is `airports:EGLL`.
    async fn airport(&self, icao: &str) -> CacheResult<Option<Airport>> {
        Airports::find_by_id(icao).cached(&self.cache).one(&self.db).await
    }

    /// Reads a list. Every write to the table invalidates it.
    async fn of_country(&self, country: &str) -> CacheResult<Vec<Airport>> {
        let query = Airports::find().filter(Column::Country.eq(country)).order_by_asc(Column::Icao);
        query.cached(&self.cache).with_name("airports-of-country").all(&self.db).await
    }

    /// Runs any other SeaORM call in a closure. The key and the tag are then explicit.
    async fn count(&self) -> CacheResult<u64> {
        let db = self.db.clone();
        let read = self.cache.collection("airports").key("airports:count");
        read.sea_one(|| async move { Airports::find().count(&db).await }).await
    }

    /// Updates a row. The invalidation happens on commit.
    async fn rename(&self, icao: &str, name: &str) -> CacheResult<()> {
        let mut tx = self.cache.begin(&self.db).await?;
        let rename = Airports::update_many().col_expr(Column::Name, Expr::value(name));
        rename.filter(Column::Icao.eq(icao)).exec(&*tx).await?;
        tx.invalidates_row::<Airports>(icao);
        tx.commit().await
    }
}

/// Creates an in-memory database with the airports of the CSV file.
async fn database() -> Result<DatabaseConnection, Box<dyn Error>> {
    let mut options = ConnectOptions::new("sqlite::memory:");
    // With `sqlite::memory:`, each connection has its own database, so the pool must have only one.
    options.max_connections(1).sqlx_logging(false);
    let db = Database::connect(options).await?;
    db.execute_unprepared(
        "create table airports (icao text primary key, name text not null, country text not null)",
    )
    .await?;
    let rows: Vec<Airport> =
        csv::Reader::from_reader(AIRPORTS.as_bytes()).deserialize().collect::<Result<_, _>>()?;
    for some in rows.chunks(2_000) {
        Airports::insert_many(some.iter().cloned().map(ActiveModel::from)).exec(&db).await?;
    }
    Ok(db)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut db = database().await?;
    let queries = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&queries);
    db.set_metric_callback(move |query| {
        counter.fetch_add(usize::from(query.statement.sql.starts_with("SELECT")), Ordering::Relaxed);
    });
    let cache = DbCache::new(HydraCache::local().build(), "service");
    let service = Service { db, cache };
    let query_count = || queries.load(Ordering::Relaxed);

    println!("1,000 rounds of three reads: an airport, the list of a country, the number of airports:");
    let all = Airports::find().order_by_asc(Column::Icao).all(&service.db).await?;
    let visited: Vec<_> = all.iter().step_by(all.len() / 19).collect();
    let before = query_count();
    for round in 0..1_000 {
        let airport = visited[round % visited.len()];
        assert_eq!(service.airport(&airport.icao).await?.as_ref(), Some(airport));
        assert!(service.of_country("IS").await?.iter().all(|airport| airport.country == "IS"));
        assert_eq!(service.count().await?, all.len() as u64);
    }
    println!("  3000 reads, {} queries", query_count() - before);

    println!("`None` is cached as well:");
    assert_eq!(service.airport("????").await?, None);
    assert_eq!(service.airport("????").await?, None);

    println!("A commit invalidates the changed row and all lists; other rows stay cached:");
    service.rename("BIRK", "Reykjavik, downtown").await?;
    let icelandic = service.of_country("IS").await?;
    assert!(icelandic.iter().any(|airport| airport.name == "Reykjavik, downtown"));
    let renamed = service.airport("BIRK").await?.ok_or("BIRK is missing")?;
    println!("  {} is now {}", renamed.icao, renamed.name);
    let queries_before_hit = query_count();
    assert_eq!(service.airport(&visited[1].icao).await?.as_ref(), Some(visited[1]));
    assert_eq!(query_count(), queries_before_hit, "the row is still cached");

    let stats = service.cache.cache().stats();
    for problem in hydracache::Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("sea_orm_sqlite: {} reads, {} queries", stats.hits + stats.misses, query_count() - before);
    Ok(())
}
