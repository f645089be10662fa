//! Mistakes that a service can make, planted in this one. The table in the documentation of the audit says
//! which mode finds which, and the test checks that table.

use std::time::Duration;

use hydracache::audit::Audit;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime, cache_put, cached, invalidates};
use sqlx::SqlitePool;

use crate::model::Airport;
use crate::repository::{Airports, RENAME};
use crate::testing::loaded;

const DELETE: &str = "DELETE FROM airports WHERE icao = ?1";
const NAME: &str = "SELECT name FROM airports WHERE icao = ?1";

/// The service, and the airport that one case changes.
#[derive(Clone)]
struct Case {
    airports: Airports,
    pool: SqlitePool,
    airport: Airport,
}

impl Case {
    fn icao(&self) -> &str {
        &self.airport.icao
    }

    /// A code that no airport has.
    fn new_code(&self) -> String {
        format!("_{}", self.icao())
    }

    async fn execute(&self, sql: &'static str, values: &[&str]) {
        let query = values.iter().fold(sqlx::query(sql).bind(self.icao()), |query, value| query.bind(*value));
        query.execute(&self.pool).await.unwrap();
    }

    async fn rename(&self) {
        self.execute(RENAME, &["Renamed", "renamed"]).await;
    }

    async fn change_code(&self) {
        self.execute("UPDATE airports SET icao = ?2 WHERE icao = ?1", &[&self.new_code()]).await;
    }
}

#[cached(skip(pool), tags = ["airport:{icao}"])]
async fn name(pool: &SqlitePool, icao: &str) -> Result<String, sqlx::Error> {
    sqlx::query_scalar(NAME).bind(icao).fetch_one(pool).await
}

#[cached(skip(pool), tags = ["airport:{icao}"], expected_error = |error| matches!(error, sqlx::Error::RowNotFound))]
async fn marked_name(pool: &SqlitePool, icao: &str) -> Result<String, sqlx::Error> {
    name::uncached(pool, icao).await
}

#[cached(skip(pool), ttl = "1h")]
async fn timed_name(pool: &SqlitePool, icao: &str) -> Result<String, sqlx::Error> {
    name::uncached(pool, icao).await
}

#[cached(skip(pool), tags = ["gates:{icao}"])]
async fn gates(pool: &SqlitePool, icao: &str) -> Result<Vec<String>, sqlx::Error> {
    sqlx::query_scalar("SELECT name FROM gates WHERE icao = ?1 ORDER BY place")
        .bind(icao)
        .fetch_all(pool)
        .await
}

#[derive(Debug, Clone)]
struct Page {
    icao: String,
    limit: usize,
}

#[cached(key = "{page.icao}", skip(pool), tags = ["gates:{page.icao}"])]
async fn gate_page(pool: &SqlitePool, page: &Page) -> Result<Vec<String>, sqlx::Error> {
    Ok(gates::uncached(pool, &page.icao).await?.into_iter().take(page.limit).collect())
}

#[invalidates(tags = ["airports:{case.icao()}"])]
async fn with_wrong_tag(case: &Case) {
    case.rename().await;
}

#[invalidates(tags = ["airport:{case.airport.city}"])]
async fn with_wrong_id(case: &Case) {
    case.rename().await;
}

#[invalidates(tags = ["airport:{case.icao()}"])]
async fn only_the_airport(case: &Case, sql: &'static str, values: &[&str]) {
    case.execute(sql, values).await;
}

#[invalidates(tags = ["country:{case.airport.country}"])]
async fn only_the_list(case: &Case) {
    case.execute(DELETE, &[]).await;
}

#[invalidates(tags = ["airport:{case.new_code()}"])]
async fn only_the_new_code(case: &Case) {
    case.change_code().await;
}

#[invalidates(tags = ["airport:{case.icao()}"])]
async fn only_the_old_code(case: &Case) {
    case.change_code().await;
}

#[invalidates(tags = ["country:{case.airport.country}"])]
async fn only_the_country(case: &Case) {
    case.change_code().await;
}

#[cache_put(name(case.icao()))]
async fn with_wrong_value(case: &Case) -> String {
    case.rename().await;
    " Renamed ".to_owned()
}

async fn before_commit(case: &Case) {
    let mut transaction = case.pool.begin().await.unwrap();
    sqlx::query(RENAME)
        .bind(case.icao())
        .bind("Renamed")
        .bind("renamed")
        .execute(&mut *transaction)
        .await
        .unwrap();
    Airports::airport_cache().invalidate(case.icao()).await.unwrap();
    read_airport(case).await;
    transaction.commit().await.unwrap();
}

async fn read_airport(case: &Case) {
    case.airports.airport(case.icao()).await.unwrap();
}

/// The read of a mistake. Its errors are those that the dry run passes on.
async fn read(mistake: &str, case: &Case, is_after: bool) {
    let (pool, icao) = (&case.pool, case.icao());
    match mistake {
        "a list that the write leaves out" => drop(case.airports.of_country(&case.airport.country).await),
        "a new row in a search" => drop(case.airports.search(&case.new_code()).await),
        "a new row behind a cached `None`" => drop(case.airports.airport(&case.new_code()).await),
        "a deleted row, now an error" | "a `cache_put` of another value" => drop(name(pool, icao).await),
        "a renamed key, now an `expected_error`" => drop(marked_name(pool, icao).await),
        "a cascade in the database" | "only the order of a list changes" => drop(gates(pool, icao).await),
        "a field that the key lacks" => {
            drop(gate_page(pool, &Page { icao: icao.to_owned(), limit: if is_after { 1 } else { 2 } }).await);
        }
        "a value of a bulk call" => drop(case.airports.by_code(&[icao.to_owned()]).await),
        "a value that only its `ttl` protects" => drop(timed_name(pool, icao).await),
        _ => read_airport(case).await,
    }
}

async fn write(mistake: &str, case: &Case) {
    match mistake {
        "a write without an attribute" => case.rename().await,
        "a misspelled tag" | "a value of a bulk call" | "a value that only its `ttl` protects" => {
            with_wrong_tag(case).await;
        }
        "a tag with the wrong id" => with_wrong_id(case).await,
        "a list that the write leaves out" => only_the_airport(case, RENAME, &["Renamed", "renamed"]).await,
        "a new row in a search" => only_the_old_code(case).await,
        "a new row behind a cached `None`" => only_the_country(case).await,
        "a deleted row, now `None`" | "a deleted row, now an error" => only_the_list(case).await,
        "a renamed key, now an `expected_error`" => only_the_new_code(case).await,
        "a cascade in the database" => only_the_airport(case, DELETE, &[]).await,
        "a field that the key lacks" => {}
        "an invalidation before the commit" => before_commit(case).await,
        "a `cache_put` of another value" => drop(with_wrong_value(case).await),
        "only the order of a list changes" => {
            only_the_airport(case, "UPDATE gates SET place = -place WHERE icao = ?1", &[]).await;
        }
        _ => panic!("the table has the row `{mistake}`, which is not planted"),
    }
}

/// Whether the audit has found the mistake before any further read, and whether it has after some.
async fn finds(audit: Audit, mistake: &'static str, case: Case, is_test: bool) -> [bool; 2] {
    let clock = ManualClock::new();
    let cache = HydraCache::local().clock(clock.clone()).audit(audit).build();
    let runtime = Runtime::builder().cache(cache.clone()).build().unwrap();
    let has_found = move || cache.audit_report().unwrap().outdated > 0;
    case.execute("INSERT INTO gates VALUES (?1, 'A', 1), (?1, 'B', 2)", &[]).await;
    let traffic = async || {
        name(&case.pool, "EGLL").await.unwrap();
        clock.advance(Duration::from_secs(1));
    };
    let calls = async {
        read(mistake, &case, false).await;
        write(mistake, &case).await;
        let (after_write, mut has_failed) = (has_found(), false);
        for _ in 0..if is_test { 1 } else { 5 } {
            let (case, runtime) = (case.clone(), runtime.clone());
            has_failed |=
                tokio::spawn(async move { runtime.scope(read(mistake, &case, true)).await }).await.is_err();
            traffic().await;
        }
        assert!(is_test || !has_failed, "{mistake}");
        // An accepted value is counted, but fails no test.
        [after_write && has_failed, if is_test { has_failed } else { has_found() }]
    };
    runtime.scope(calls).await
}

#[tokio::test]
async fn each_mode_finds_what_the_documentation_says() {
    let page = include_str!("../../../../docs/reference/audit.md");
    let table = page.lines().skip_while(|line| !line.starts_with("| mistake |")).skip(2);
    let rows: Vec<Vec<&str>> =
        table.map_while(|line| Some(line.strip_prefix('|')?.split('|').map(str::trim).collect())).collect();
    let mistakes: Vec<_> =
        rows.iter().flat_map(|row| row[0].split("; ").map(move |mistake| (mistake, row))).collect();
    assert!(mistakes.len() >= 12);
    let (airports, database) = loaded().await;
    let pool = database.pool();
    let gates = "CREATE TABLE gates (icao TEXT REFERENCES airports (icao) ON DELETE CASCADE ON UPDATE CASCADE, name TEXT, place INT)";
    sqlx::query(gates).execute(&pool).await.unwrap();
    let unused = "SELECT * FROM airports WHERE country = 'DE' AND iata IS NOT NULL";
    let mut unused = sqlx::query_as::<_, Airport>(unused).fetch_all(&pool).await.unwrap().into_iter();
    let mut case =
        || Case { airports: airports.clone(), pool: pool.clone(), airport: unused.next().unwrap() };
    for (mistake, row) in mistakes {
        let [after_write, on_hit] = finds(Audit::test(), mistake, case(), true).await;
        let [_, in_dry_run] = finds(Audit::dry_run(), mistake, case(), false).await;
        let [_, in_sample] = finds(Audit::one_in(1), mistake, case(), false).await;
        let documented: Vec<bool> = row[1..5].iter().map(|cell| cell.starts_with("yes")).collect();
        assert_eq!(documented, [on_hit, after_write, in_dry_run, in_sample], "{mistake}");
    }
}
