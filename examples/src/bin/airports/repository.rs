//! The repository: cached methods, each with one indexed SQL query.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use hydracache::{CacheEntity, cached_impl, invalidates};
use sqlx::sqlite::SqliteRow;
use sqlx::{QueryBuilder, Row, Sqlite, SqlitePool};

use crate::geography;
use crate::model::{Airport, AirportName, Neighbour};

/// Reads and updates airports. Counts its database queries.
#[derive(Clone, Debug)]
pub(crate) struct Airports {
    pool: SqlitePool,
    queries: Arc<AtomicU64>,
}

const AIRPORT: &str = "SELECT * FROM airports WHERE icao = ?1";

/// Finds prefixes with ranges instead of `LIKE`: ranges use an index and need no escaping of `%` and `_`.
/// Matching codes come before matching names.
const SEARCH: &str = "
    SELECT * FROM airports
    WHERE (icao >= ?1 AND icao < ?2) OR (iata >= ?1 AND iata < ?2)
       OR (folded_name >= ?3 AND folded_name < ?4)
    ORDER BY CASE WHEN icao >= ?1 AND icao < ?2 THEN 0 WHEN iata >= ?1 AND iata < ?2 THEN 1 ELSE 2 END, icao
    LIMIT 20";

/// The R*Tree finds the airports in a cube around the position. The chord then keeps those within the radius.
/// `CROSS JOIN` fixes the join order: the airport, the R*Tree, the rows found.
const NEARBY: &str = "
    SELECT icao, name, country, chord_squared FROM (
        SELECT near.icao, near.name, near.country,
               (near.x - here.x) * (near.x - here.x) + (near.y - here.y) * (near.y - here.y)
                   + (near.z - here.z) * (near.z - here.z) AS chord_squared
        FROM airports AS here
        CROSS JOIN positions AS spot ON spot.x_high >= here.x - ?2 AND spot.x_low <= here.x + ?2
                                    AND spot.y_high >= here.y - ?2 AND spot.y_low <= here.y + ?2
                                    AND spot.z_high >= here.z - ?2 AND spot.z_low <= here.z + ?2
        CROSS JOIN airports AS near ON near.id = spot.id
        WHERE here.icao = ?1 AND near.id <> here.id
    )
    WHERE chord_squared <= ?2 * ?2
    ORDER BY chord_squared, icao
    LIMIT 25";

pub(crate) const RENAME: &str = "UPDATE airports SET name = ?2, folded_name = ?3 WHERE icao = ?1";

/// Counts the airports of every country, which reads the whole index.
const RANK: &str = "
    SELECT 1 + count(*) FROM (SELECT count(*) AS airports FROM airports GROUP BY country)
    WHERE airports > (SELECT count(*) FROM airports WHERE country = ?1)";

/// The beginning of a query for many codes. `with_codes` appends a parameter for each code.
const BY_CODE: &str = "SELECT * FROM airports WHERE icao IN (";

const OF_COUNTRY: &str =
    "SELECT icao, iata, name FROM airports WHERE country = ?1 AND iata IS NOT NULL ORDER BY icao";

/// Each cached method declares its tags, which `rename` invalidates. `ttl` is the default of all methods.
///
/// `receiver = skip` says that all repositories return the same: a process has one database. Tests use
/// `#[hydracache::test]`, which gives each of them its own caches.
#[cached_impl(name = "airports", ttl = "10m")]
impl Airports {
    pub(crate) fn new(pool: SqlitePool) -> Self {
        Self { pool, queries: Arc::default() }
    }

    /// The number of queries so far, as a shared counter.
    pub(crate) fn queries(&self) -> Arc<AtomicU64> {
        Arc::clone(&self.queries)
    }

    /// Finds an airport by its ICAO code in upper case.
    ///
    /// A hit in the last 20 % of the TTL starts a load in the background. If the database fails, callers get
    /// the old value for up to one hour after expiry.
    #[cached(
        receiver = skip,
        key = "airport:{icao}",
        tags = ["airport:{icao}"],
        refresh_ahead = "20%",
        stale_on_error = "1h"
    )]
    pub(crate) async fn airport(&self, icao: &str) -> Result<Option<Airport>, sqlx::Error> {
        self.count();
        sqlx::query_as(AIRPORT).bind(icao).fetch_optional(&self.pool).await
    }

    /// Finds many airports with one query for all that are not cached. Shares the entries of `airport`.
    ///
    /// The map contains `None` for unknown codes, so that they are cached too.
    #[cached(bulk = codes, entries = Self::airport(codes), receiver = skip)]
    pub(crate) async fn by_code(
        &self,
        codes: &[String],
    ) -> Result<HashMap<String, Option<Airport>>, sqlx::Error> {
        self.count();
        let found: Vec<Airport> = with_codes(codes).build_query_as().fetch_all(&self.pool).await?;
        let mut all: HashMap<_, _> = codes.iter().map(|code| (code.clone(), None)).collect();
        all.extend(found.into_iter().map(|airport| (airport.icao.clone(), Some(airport))));
        Ok(all)
    }

    /// Finds at most 20 airports by a prefix of their ICAO code, IATA code or name, in any case.
    ///
    /// Every result has the tag `names`, because a new name can add an airport to any result.
    #[cached(receiver = skip, key = "search:{prefix.to_lowercase()}", only = ["names"])]
    pub(crate) async fn search(&self, prefix: &str) -> Result<Vec<Airport>, sqlx::Error> {
        self.count();
        // The query gets only what the key has.
        let name = prefix.to_lowercase();
        let code = name.to_uppercase();
        let (code_end, name_end) = (upper_bound(&code), upper_bound(&name));
        let search = sqlx::query_as(SEARCH).bind(code).bind(code_end).bind(name).bind(name_end);
        search.fetch_all(&self.pool).await
    }

    /// Lists the airports of a country that have an IATA code.
    ///
    /// The list can be long. With an `Arc`, a hit does not copy it; `memory_only` is required for types
    /// without serde.
    #[cached(receiver = skip, key = "country:{country}", tags = ["country:{country}"], memory_only)]
    pub(crate) async fn of_country(&self, country: &str) -> Result<Arc<[AirportName]>, sqlx::Error> {
        self.count();
        let found: Vec<AirportName> = sqlx::query_as(OF_COUNTRY).bind(country).fetch_all(&self.pool).await?;
        Ok(found.into())
    }

    /// Finds the nearest 25 other airports within the radius, nearest first. The list is empty for an unknown
    /// code.
    ///
    /// The tags depend on the loaded value: one for each airport in the list.
    #[cached(
        receiver = skip,
        key = "nearby:{icao}:{radius_km}",
        tags = |near| near.iter().map(|airport| Airport::entity_tag(&airport.icao))
    )]
    pub(crate) async fn nearby(&self, icao: &str, radius_km: u32) -> Result<Vec<Neighbour>, sqlx::Error> {
        self.count();
        let chord = geography::chord(f64::from(radius_km));
        sqlx::query(NEARBY).bind(icao).bind(chord).try_map(neighbour).fetch_all(&self.pool).await
    }

    /// Ranks a country by its number of airports: 1 is the country with the most.
    ///
    /// The time to live is far too short, on purpose: the actuator page reports it and suggests a fix.
    #[cached(receiver = skip, key = "rank:{country}", ttl = "1s")]
    pub(crate) async fn rank(&self, country: &str) -> Result<u32, sqlx::Error> {
        self.count();
        sqlx::query_scalar(RANK).bind(country).fetch_one(&self.pool).await
    }

    /// Renames an airport. Returns `false` if it no longer exists.
    ///
    /// Invalidates the airport, lists that contain it, the list of its country, and all searches. The method
    /// takes the whole airport instead of its code, so that all tags are known before the query runs. They
    /// are then invalidated even if the request is cancelled during the query.
    #[invalidates(tags = ["airport:{airport.icao}", "country:{airport.country}", "names"])]
    pub(crate) async fn rename(&self, airport: &Airport, name: &str) -> Result<bool, sqlx::Error> {
        self.count();
        let rename = sqlx::query(RENAME).bind(&airport.icao).bind(name).bind(name.to_lowercase());
        Ok(rename.execute(&self.pool).await?.rows_affected() > 0)
    }

    /// Lists all ICAO codes in alphabetical order, for the replay.
    pub(crate) async fn codes(&self) -> Result<Vec<String>, sqlx::Error> {
        self.count();
        sqlx::query_scalar("SELECT icao FROM airports ORDER BY icao").fetch_all(&self.pool).await
    }

    fn count(&self) {
        self.queries.fetch_add(1, Ordering::Relaxed);
    }
}

fn with_codes(codes: &[String]) -> QueryBuilder<Sqlite> {
    let mut query = QueryBuilder::new(BY_CODE);
    let mut list = query.separated(", ");
    for code in codes {
        list.push_bind(code);
    }
    list.push_unseparated(")");
    query
}

fn neighbour(row: SqliteRow) -> Result<Neighbour, sqlx::Error> {
    let chord_squared = row.try_get("chord_squared")?;
    Ok(Neighbour {
        icao: row.try_get("icao")?,
        name: row.try_get("name")?,
        country: row.try_get("country")?,
        distance_km: geography::distance_km(chord_squared),
    })
}

/// The upper bound of a prefix search: no name contains the highest code point.
fn upper_bound(prefix: &str) -> String {
    format!("{prefix}{}", char::MAX)
}

#[cfg(test)]
mod tests;
