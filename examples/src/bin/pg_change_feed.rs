//! Change feed for PostgreSQL: a write by any client, such as `psql`, invalidates cached rows.
//!
//! ```sh
//! cargo run -p hydracache-examples --features postgres --bin pg_change_feed -- postgres://postgres@127.0.0.1:5432/postgres
//! ```
//!
//! The program creates the schema `hydracache_example`, prints an `update` to run in `psql`, and reads the
//! row once a second until you stop it. With `--once`, it runs the `update` itself and exits.

use std::error::Error;
use std::time::Duration;

use hydracache::HydraCache;
use hydracache_db::sqlx::{DbCache, HydraCacheEntity, sqlx};
use hydracache_db::{outbox, postgres};
use lexopt::Arg::{Long, Value};
use lexopt::ValueExt as _;
use serde::{Deserialize, Serialize};
use sqlx::postgres::{PgConnectOptions, PgPool, PgPoolOptions};
use sqlx::{AssertSqlSafe, Connection, PgConnection};

const SCHEMA: &str = "hydracache_example";

/// The triggers are generated from `table` and from the column marked with `id`.
#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "airport", collection = "airports", table = "hydracache_example.airports")]
struct Airport {
    #[hydracache(id)]
    icao: String,
    name: String,
}

struct Airports {
    pool: PgPool,
    cache: DbCache,
}

impl Airports {
    async fn name(&self, icao: &str) -> hydracache_db::Result<String> {
        let query = sqlx::query_as("select icao, name from airports where icao = $1").bind(icao);
        let (_, name): (String, String) =
            self.cache.entity("airport", icao).collection_tag("airports").sqlx_one(&self.pool, query).await?;
        Ok(name)
    }

    fn loads(&self) -> u64 {
        self.cache.cache().stats().loads
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut once = false;
    let mut url = None;
    let mut arguments = lexopt::Parser::from_env();
    while let Some(argument) = arguments.next()? {
        match argument {
            Long("once") => once = true,
            Value(value) if url.is_none() => url = Some(value.string()?),
            _ => return Err(argument.unexpected().into()),
        }
    }
    let url = url.ok_or("pass the URL of a server, such as postgres://postgres@127.0.0.1:5432/postgres")?;
    let pool = create_schema(&url).await?;
    let airports = Airports { pool, cache: DbCache::new(HydraCache::local().build(), "airports") };
    let feed = postgres::change_feed(airports.pool.clone()).apply_to(&airports.cache).start().await?;

    airports.name("EGLL").await?;
    airports.name("EGLL").await?;
    println!("EGLL is {:?}: {} load, then a hit", airports.name("EGLL").await?, airports.loads());
    let update = format!("update {SCHEMA}.airports set name = 'Heathrow' where icao = 'EGLL'");
    if once {
        // A separate connection, not connected to the cache, as `psql` would be.
        let mut other_client = PgConnection::connect(&url).await?;
        sqlx::raw_sql(AssertSqlSafe(update.as_str())).execute(&mut other_client).await?;
        feed.caught_up().await?;
        println!("another client ran: {update}");
        assert_eq!(airports.name("EGLL").await?, "Heathrow");
        println!("pg_change_feed: {} loads, {} change", airports.loads(), feed.status().applied);
        feed.stop().await;
        return Ok(());
    }
    println!("Run this command, or any other change to the table:\n\n    psql {url} -c \"{update}\"\n");
    let mut seen = airports.loads();
    loop {
        let name = airports.name("EGLL").await?;
        if airports.loads() > seen {
            seen = airports.loads();
            println!("EGLL is {name:?}: loaded again after a change");
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Creates a schema with a table, an outbox, and the triggers that write changes to the outbox.
async fn create_schema(url: &str) -> Result<PgPool, Box<dyn Error>> {
    let options: PgConnectOptions = url.parse()?;
    let pool = PgPoolOptions::new().connect_with(options.options([("search_path", SCHEMA)])).await?;
    let setup = format!(
        "drop schema if exists {SCHEMA} cascade; create schema {SCHEMA}; \
         create table airports (icao text primary key, name text not null); \
         insert into airports values ('EGLL', 'London Heathrow Airport'), ('KJFK', 'John F Kennedy International Airport')"
    );
    sqlx::raw_sql(AssertSqlSafe(setup)).execute(&pool).await?;
    outbox::migrate(&pool).await?;
    let triggers = postgres::triggers::<Airport>()?.outbox_schema(SCHEMA);
    println!("The migration that creates the triggers:\n\n{triggers}");
    sqlx::raw_sql(AssertSqlSafe(triggers.to_string())).execute(&pool).await?;
    Ok(pool)
}
