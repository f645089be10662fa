//! Annotated functions that read SQLite through a `DbCache`, and the audit of such reads.

use hydracache::{HydraCache, HydraCacheEntity, Source, cached};
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};
use sqlx::Row as _;
use sqlx::sqlite::{SqlitePool, SqlitePoolOptions, SqliteRow};

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "city", collection = "cities")]
struct City {
    #[hydracache(id)]
    id: i64,
    name: String,
}

impl sqlx::FromRow<'_, SqliteRow> for City {
    fn from_row(row: &SqliteRow) -> sqlx::Result<Self> {
        Ok(Self { id: row.try_get("id")?, name: row.try_get("name")? })
    }
}

#[derive(Debug, Clone, Copy)]
enum Read {
    One,
    List,
    Many,
}

const READS: [Read; 3] = [Read::One, Read::List, Read::Many];

#[derive(Clone)]
struct Cities {
    pool: SqlitePool,
    db: DbCache,
}

impl Cities {
    /// A database with Bombay as city 1. Its cache is not that of the annotated function.
    async fn new() -> Self {
        let pool = SqlitePoolOptions::new().max_connections(1).connect("sqlite::memory:").await.unwrap();
        let table = "create table cities (id integer primary key, name text not null);
                     insert into cities values (1, 'Bombay')";
        sqlx::raw_sql(table).execute(&pool).await.unwrap();
        Self { pool, db: DbCache::new(HydraCache::local().build(), "db") }
    }

    async fn find(&self, how: Read, id: i64) -> Option<City> {
        let Self { pool, db } = self.clone();
        match how {
            Read::One => {
                let query = sqlx::query_as("select * from cities where id = $1").bind(id);
                db.for_entity::<City>(id).sqlx_optional(&pool, query).await.unwrap()
            }
            Read::List => {
                let all = db.for_collection::<City>().sqlx_all(&pool, sqlx::query_as("select * from cities"));
                all.await.unwrap().into_iter().find(|city| city.id == id)
            }
            Read::Many => {
                let load = |ids: Vec<i64>| {
                    let pool = pool.clone();
                    let query = "select * from cities where id in (select value from json_each($1))";
                    async move { sqlx::query_as(query).bind(format!("{ids:?}")).fetch_all(&pool).await }
                };
                db.for_entities::<City>([id, 9]).load_many(load).await.unwrap().remove(&id)
            }
        }
    }

    async fn save(&self, id: i64, name: &str, commits: bool) {
        let mut tx = self.db.begin(&self.pool).await.unwrap();
        let save = sqlx::query("replace into cities values ($1, $2)").bind(id).bind(name);
        save.execute(&mut *tx).await.unwrap();
        tx.invalidates_entity::<City>(id);
        if commits { tx.commit().await } else { tx.rollback().await }.unwrap();
    }
}

#[cached(key = (how as u8, id), skip(cities))]
async fn sign(cities: &Cities, how: Read, id: i64) -> String {
    cities.find(how, id).await.map_or_else(String::new, |city| city.name.to_uppercase())
}

async fn follows_transactions(cities: &Cities, how: Read) {
    let expect = async |id, text: &str, source| {
        let found = sign::fetch(cities, how, id).await;
        assert_eq!((found.value.as_str(), found.source), (text, source), "{how:?}");
    };
    expect(1, "BOMBAY", Source::Loaded).await;
    cities.save(1, "Mumbai", false).await;
    expect(1, "BOMBAY", Source::Hit).await;
    cities.save(1, "Mumbai", true).await;
    expect(1, "MUMBAI", Source::Loaded).await;
    // This time the inner read is a hit, and finds no row.
    cities.find(how, 2).await;
    expect(2, "", Source::Loaded).await;
    expect(2, "", Source::Hit).await;
    cities.save(2, "Chennai", true).await;
    expect(2, "CHENNAI", Source::Loaded).await;
    expect(1, "MUMBAI", if matches!(how, Read::List) { Source::Loaded } else { Source::Hit }).await;
}

#[hydracache::test(audit = false)]
async fn a_commit_reaches_the_functions_that_have_read_its_rows() {
    for how in READS {
        follows_transactions(&Cities::new().await, how).await;
    }
}

#[hydracache::test(audit(grace = "0s"))]
async fn the_same_holds_in_one_cache_and_the_audit_has_no_complaint() {
    let cache = hydracache::Runtime::current().default_cache().clone();
    for how in READS {
        let db = DbCache::new(cache.clone(), format!("{how:?}"));
        follows_transactions(&Cities { db, ..Cities::new().await }, how).await;
    }
    assert!(cache.audit_report().unwrap().checked > 0);
}

#[tokio::test]
async fn the_audit_names_the_transaction_that_has_forgotten_a_row() {
    for how in READS {
        let audit = hydracache::audit::Audit::test().grace(std::time::Duration::ZERO);
        let db = DbCache::new(HydraCache::local().audit(audit).build(), "db");
        let cities = Cities { db, ..Cities::new().await };
        cities.find(how, 1).await;
        let mut tx = cities.db.begin(&cities.pool).await.unwrap();
        sqlx::query("update cities set name = 'Mumbai'").execute(&mut *tx).await.unwrap();
        tx.invalidates_tag("maps");
        let place = format!("{}:{}", file!(), line!() - 1);
        tx.commit().await.unwrap();
        let read = tokio::spawn(async move { drop(cities.find(how, 1).await) });
        let message: String = *read.await.unwrap_err().into_panic().downcast().unwrap();
        let key = if matches!(how, Read::List) { "cities" } else { "city:1" };
        let cure = format!("invalidates_key({key:?})");
        for part in [r#".name: cached "Bombay", source "Mumbai""#, &place, "maps`", &cure, "`cities`"] {
            assert!(message.contains(part), "{how:?}: no `{part}` in: {message}");
        }
    }
}

impl Cities {
    async fn name_in_transaction(&self) -> String {
        let mut tx = self.db.begin(&self.pool).await.unwrap();
        let read = self.db.for_entity::<City>(1).cached_in_transaction();
        let city = read.sqlx_optional(&mut tx, sqlx::query_as("select * from cities")).await.unwrap();
        tx.rollback().await.unwrap();
        city.unwrap().name
    }
}

#[cached(skip(cities))]
async fn capital(cities: &Cities) -> String {
    let mut tx = cities.db.begin(&cities.pool).await.unwrap();
    let read = cities.db.for_entity::<City>(1).sqlx_optional(&mut tx, sqlx::query_as("select * from cities"));
    read.await.unwrap().unwrap().name
}

#[hydracache::test(audit = false)]
async fn a_function_depends_on_rows_that_it_has_read_in_a_transaction() {
    let cities = Cities::new().await;
    assert_eq!(capital(&cities).await, "Bombay");
    assert_eq!(capital::fetch(&cities).await.source, Source::Hit);
    cities.save(1, "Mumbai", true).await;
    assert_eq!(capital(&cities).await, "Mumbai");
}

#[tokio::test]
async fn a_dry_run_gives_a_transaction_no_cached_row() {
    let db = DbCache::new(HydraCache::local().audit(hydracache::audit::Audit::dry_run()).build(), "db");
    let cities = Cities { db, ..Cities::new().await };
    let all = sqlx::query_as("select * from cities");
    cities.db.for_entity::<City>(1).sqlx_optional(&cities.pool, all).await.unwrap();
    sqlx::query("update cities set name = 'Mumbai'").execute(&cities.pool).await.unwrap();
    assert_eq!(cities.name_in_transaction().await, "Mumbai");
}
