//! What a miss costs on SQLite, compared with the same query of plain sqlx.

use std::time::Instant;

use hydracache_db::{CacheEntity, DbCache, HydraCache};
use serde::{Deserialize, Serialize};
use sqlx::sqlite::{SqlitePool, SqlitePoolOptions, SqliteRow};
use sqlx::{QueryBuilder, Row};

const ROUNDS: usize = 41;

/// The number of single reads in a round.
const READS: i64 = 500;

/// The number of ids in a bulk read.
const IDS: i64 = 1_000;

#[derive(Clone, Serialize, Deserialize)]
struct User {
    id: i64,
    name: String,
}

impl CacheEntity for User {
    type Id = i64;
    const ENTITY: &'static str = "user";

    fn cache_id(&self) -> Option<&i64> {
        Some(&self.id)
    }
}

impl sqlx::FromRow<'_, SqliteRow> for User {
    fn from_row(row: &SqliteRow) -> sqlx::Result<Self> {
        Ok(Self { id: row.try_get("id")?, name: row.try_get("name")? })
    }
}

async fn pool() -> (SqlitePool, tempfile::TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let url = format!("sqlite://{}?mode=rwc", folder.path().join("data.db").display());
    let pool = SqlitePoolOptions::new().max_connections(4).connect(&url).await.unwrap();
    sqlx::raw_sql("create table users (id integer primary key, name text not null)")
        .execute(&pool)
        .await
        .unwrap();
    sqlx::raw_sql(
        "with recursive ids (id) as (select 1 union all select id + 1 from ids where id < 10000) \
         insert into users select id, 'user ' || id from ids",
    )
    .execute(&pool)
    .await
    .unwrap();
    (pool, folder)
}

const ONE: &str = "select id, name from users where id = ?";

async fn plain_reads(pool: &SqlitePool) {
    for id in 1..=READS {
        let user: Option<User> = sqlx::query_as(ONE).bind(id).fetch_optional(pool).await.unwrap();
        assert!(user.is_some());
    }
}

async fn misses(pool: &SqlitePool, users: &DbCache) {
    for id in 1..=READS {
        let query = sqlx::query_as(ONE).bind(id);
        assert!(users.for_entity::<User>(id).sqlx_optional(pool, query).await.unwrap().is_some());
    }
}

fn many(ids: Vec<i64>) -> QueryBuilder<sqlx::Sqlite> {
    let mut query = QueryBuilder::new("select id, name from users where id in (");
    let mut list = query.separated(", ");
    for id in ids {
        list.push_bind(id);
    }
    query.push(")");
    query
}

async fn plain_many(pool: &SqlitePool) {
    let users: Vec<User> = many((1..=IDS).collect()).build_query_as().fetch_all(pool).await.unwrap();
    assert_eq!(users.len(), 1_000);
}

async fn many_misses(pool: &SqlitePool, users: &DbCache) {
    let found = users.for_entities::<User>(1..=IDS).sqlx_many(pool, many).await.unwrap();
    assert_eq!(found.len(), 1_000);
}

/// The median of the times in microseconds, and the median of the ratio of both.
fn compare(plain: Vec<f64>, cached: Vec<f64>) -> (f64, f64, f64) {
    let median = |mut values: Vec<f64>| {
        values.sort_by(f64::total_cmp);
        values[values.len() / 2]
    };
    let ratios = cached.iter().zip(&plain).map(|(cached, plain)| cached / plain).collect();
    (median(plain), median(cached), median(ratios))
}

async fn timed(work: impl Future<Output = ()>) -> f64 {
    let started = Instant::now();
    work.await;
    started.elapsed().as_secs_f64() * 1e6
}

pub(crate) async fn measure() {
    let (pool, _folder) = pool().await;
    let users = DbCache::new(HydraCache::local().build(), "db");
    let (mut plain, mut missed) = (Vec::new(), Vec::new());
    let (mut plain_bulk, mut missed_bulk) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        plain.push(timed(plain_reads(&pool)).await);
        users.clear().await.unwrap();
        missed.push(Box::pin(timed(misses(&pool, &users))).await);
        plain_bulk.push(timed(plain_many(&pool)).await);
        users.clear().await.unwrap();
        missed_bulk.push(timed(many_misses(&pool, &users)).await);
    }
    let reads = READS as f64;
    let (plain, missed, ratio) = compare(plain, missed);
    println!(
        "SQLite: a read takes {:.1} us, a miss {:.1} us: {ratio:.2} times",
        plain / reads,
        missed / reads
    );
    let (plain, missed, ratio) = compare(plain_bulk, missed_bulk);
    println!("SQLite: {IDS} rows take {plain:.0} us, with `load_many` {missed:.0} us: {ratio:.2} times");
}
