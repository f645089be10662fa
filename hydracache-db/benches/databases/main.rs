//! Measures what caching costs on real databases, side by side with plain sqlx.
//!
//! ```sh
//! cargo bench -p hydracache-db --features sqlx-sqlite,sqlx-postgres,sqlx-mysql --bench databases -- commits
//! ```
//!
//! The servers come from `HYDRACACHE_TEST_POSTGRES` and `HYDRACACHE_TEST_MARIADB`. Use servers that flush
//! each commit: those of `cargo xtask servers` do not. Without a name, all measurements run: `commits`,
//! `latency`, `relay`, `misses`, `triggers`, `trigger_options`.
#![allow(clippy::unwrap_used, reason = "a benchmark stops at an error")]
#![allow(clippy::cast_precision_loss, reason = "the numbers are small")]

mod commits;
mod database;
mod misses;
mod relay;
mod triggers;

use database::Server;

fn main() {
    let names: Vec<String> = std::env::args().skip(1).filter(|word| !word.starts_with("--")).collect();
    let wanted = |name: &str| names.is_empty() || names.iter().any(|wanted| wanted == name);
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        if wanted("misses") {
            Box::pin(misses::measure()).await;
        }
        if let Some(pool) = run::<sqlx::Postgres>("HYDRACACHE_TEST_POSTGRES", &wanted).await {
            if wanted("triggers") {
                triggers::measure(&pool).await;
            }
            if wanted("trigger_options") {
                triggers::measure_options(&pool).await;
            }
        }
        run::<sqlx::MySql>("HYDRACACHE_TEST_MARIADB", &wanted).await;
    });
}

async fn run<DB: Server>(variable: &str, wanted: &impl Fn(&str) -> bool) -> Option<sqlx::Pool<DB>> {
    if !["commits", "latency", "relay", "triggers", "trigger_options"].into_iter().any(wanted) {
        return None;
    }
    let Ok(url) = std::env::var(variable) else {
        println!("{}: {variable} is not set", DB::NAME);
        return None;
    };
    let pool = DB::prepare(&url).await;
    if wanted("commits") {
        commits::throughput(&pool).await;
    }
    if wanted("latency") {
        commits::latency(&pool).await;
    }
    if wanted("relay") {
        relay::measure(&pool).await;
    }
    Some(pool)
}
