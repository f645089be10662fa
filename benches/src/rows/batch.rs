//! What `batch` gains and costs, compared with the `DataLoader` of async-graphql and with single loads.
//!
//! Unlike with the `DataLoader`, each caller claims its key, and stores its value with a tag.

use std::collections::HashMap;
use std::convert::Infallible;
use std::hint::black_box;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use async_graphql::dataloader::{DataLoader, Loader};
use async_graphql::futures_util::future::join_all;
use hydracache::{HydraCache, Runtime, cached};
use sqlx::PgPool;
use sqlx::postgres::PgPoolOptions;

use crate::contestants::ours::runtime_with;
use crate::number::{as_f64, nanos};
use crate::rounds::{Effort, Figures};
use crate::table::Section;

const POSTGRES: &str = "HYDRACACHE_TEST_POSTGRES";
/// More than all samples ask for, so that each key is new.
const ROWS: u64 = 200_000;

fn trivial(ids: &[u64]) -> HashMap<u64, u64> {
    ids.iter().map(|id| (*id, *id)).collect()
}

#[cached(crate = ::hydracache, name = "batch.numbers", bulk = ids, batch, tags = ["number:{ids}"])]
async fn numbers(ids: &[u64]) -> HashMap<u64, u64> {
    trivial(ids)
}

struct Trivial;

impl Loader<u64> for Trivial {
    type Value = u64;
    type Error = Infallible;

    async fn load(&self, ids: &[u64]) -> Result<HashMap<u64, u64>, Infallible> {
        Ok(trivial(ids))
    }
}

async fn select(pool: &PgPool, ids: &[i64]) -> HashMap<i64, String> {
    let query = sqlx::query_as("select id, name from hydracache_bench_users where id = any($1)").bind(ids);
    query.fetch_all(pool).await.expect("the server runs").into_iter().collect()
}

#[cached(crate = ::hydracache, name = "batch.users", bulk = ids, batch, skip(pool), tags = ["user:{ids}"])]
async fn users(pool: &PgPool, ids: &[i64]) -> HashMap<i64, String> {
    select(pool, ids).await
}

#[cached(crate = ::hydracache, name = "batch.user", skip(pool), tags = ["user:{id}"])]
async fn user(pool: &PgPool, id: i64) -> String {
    let query = sqlx::query_scalar("select name from hydracache_bench_users where id = $1").bind(id);
    query.fetch_one(pool).await.expect("the row exists")
}

struct Users(PgPool);

impl Loader<i64> for Users {
    type Value = String;
    type Error = Infallible;

    async fn load(&self, ids: &[i64]) -> Result<HashMap<i64, String>, Infallible> {
        Ok(select(&self.0, ids).await)
    }
}

#[cached(crate = ::hydracache, name = "batch.refreshed", bulk = ids, batch, ttl = "2s", refresh_ahead = "1s")]
async fn refreshed(ids: &[u64]) -> HashMap<u64, u64> {
    trivial(ids)
}

#[cached(crate = ::hydracache, name = "batch.refreshed_alone", ttl = "2s", refresh_ahead = "1s")]
async fn refreshed_alone(id: u64) -> u64 {
    id
}

fn runtime() -> Runtime {
    runtime_with(HydraCache::local().max_capacity(50_000).build()).build().expect("the settings are right")
}

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("Concurrent misses that share a query");
    section.note(
        "Each key is new, and is asked for by its own call. Ours also stores each value, with a tag. The `DataLoader` of \
         async-graphql has no cache; by default it waits 1 ms for more keys.",
    );
    let tokio =
        tokio::runtime::Builder::new_current_thread().enable_all().build().expect("there is a runtime");
    let rounds = if effort.quick { 11 } else { 301 };
    tokio.block_on(async {
        runtime().scope(with_trivial_source(rounds, &mut section)).await;
        runtime().scope(with_postgres(rounds, &mut section)).await;
        runtime().scope(with_refreshes(effort, &mut section)).await;
    });
    section
}

/// Adds a sample: the nanoseconds of one `join_all` of `count` calls with new ids, in a row of `repeats`.
async fn sample<F: Future>(figures: &mut Figures, count: u64, repeats: u64, call: impl Fn(u64) -> F) {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let row = async || {
        for _ in 0..repeats {
            let first = NEXT.fetch_add(count, Ordering::Relaxed);
            black_box(join_all((first..first + count).map(&call)).await);
        }
    };
    // A warm-up: the contestant before this one may have let the processor sleep.
    row().await;
    let began = Instant::now();
    row().await;
    figures.samples.push(nanos(began.elapsed()) / as_f64(repeats));
}

fn figures<const N: usize>(names: [&'static str; N]) -> [Figures; N] {
    names.map(|name| Figures { name, samples: Vec::new() })
}

async fn with_trivial_source(rounds: usize, section: &mut Section) {
    let usual = DataLoader::new(Trivial, tokio::spawn);
    let eager = DataLoader::new(Trivial, tokio::spawn).delay(Duration::ZERO);
    let lone =
        figures(["`batch`, a lone miss", "`DataLoader`, one key", "`DataLoader` without a delay, one key"]);
    let many =
        figures(["`batch`, 100 keys", "`DataLoader`, 100 keys", "`DataLoader` without a delay, 100 keys"]);
    for (count, repeats, mut all) in [(1, 10, lone), (100, 1, many)] {
        for _ in 0..rounds {
            sample(&mut all[0], count, repeats, numbers::one).await;
            sample(&mut all[1], count, repeats, |id| usual.load_one(id)).await;
            sample(&mut all[2], count, repeats, |id| eager.load_one(id)).await;
        }
        section.times(&all, &all[0]);
    }
}

async fn with_postgres(rounds: usize, section: &mut Section) {
    let Ok(url) = std::env::var(POSTGRES) else {
        return section.note(format!(
            "PostgreSQL was not measured: `{POSTGRES}` is not set. See `cargo xtask servers`."
        ));
    };
    let pool = PgPoolOptions::new().max_connections(10).test_before_acquire(false).connect(&url).await;
    let pool = pool.expect("the server runs");
    let create = "drop table if exists hydracache_bench_users; \
        create table hydracache_bench_users (id bigint primary key, name text); \
        insert into hydracache_bench_users select id, md5(id::text) from generate_series(0, 199999) as id; \
        analyze hydracache_bench_users";
    sqlx::raw_sql(create).execute(&pool).await.expect("the table can be created");
    let loader = DataLoader::new(Users(pool.clone()), tokio::spawn).delay(Duration::ZERO);
    let mut all = figures([
        "`batch`, 100 rows of PostgreSQL",
        "`#[cached]` of one key, a pool of 10",
        "`DataLoader` without a delay",
    ]);
    let row = |id: u64| (id % ROWS).cast_signed();
    for _ in 0..rounds {
        sample(&mut all[0], 100, 1, |id| users::one(&pool, row(id))).await;
        sample(&mut all[1], 100, 1, |id| user(&pool, row(id))).await;
        sample(&mut all[2], 100, 1, |id| loader.load_one(row(id))).await;
    }
    sqlx::raw_sql("drop table hydracache_bench_users").execute(&pool).await.expect("the server runs");
    section.times(&all, &all[0]);
    let (queries, keys) = (users::stats().bulk_queries, users::stats().bulk_keys);
    let is_one = queries == 2 * rounds as u64 && keys == 100 * queries && user::stats().loads == keys;
    section.require("100 cold keys are one query", format!("{queries} queries for {keys} keys"), is_one);
}

/// Reads 10,000 keys in turn, in real time. The first second loads them, and is not counted.
async fn with_refreshes(effort: Effort, section: &mut Section) {
    let (length, began, mut cold) = (if effort.quick { 2 } else { 10 }, Instant::now(), None);
    let queries = || [refreshed::stats().bulk_queries, refreshed_alone::stats().loads];
    while began.elapsed() < Duration::from_secs(length + 1) {
        for first in (0..10_000).step_by(20) {
            for id in first..first + 20 {
                black_box((refreshed::one(id).await, refreshed_alone(id).await));
            }
            tokio::time::sleep(Duration::from_micros(500)).await;
        }
        cold.get_or_insert_with(queries);
    }
    let [merged, alone] = [0, 1].map(|at| queries()[at] - cold.unwrap_or_default()[at]);
    section.note(format!(
        "With `refresh_ahead`, 10,000 keys in use for {length} s, with a TTL of 2 s: {merged} queries with `batch`, and {alone} \
         for a function of one key."
    ));
}
