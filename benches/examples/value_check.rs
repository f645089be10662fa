//! Stores lists in Redis, so that valgrind can count what the check of each value costs. The cache compares a
//! decoded value with its original through `PartialEq`, and through the text of `Debug`.
//!
//! The arguments are the URL of a server, and `debug` or `partial-eq`.

use std::env;
use std::error::Error;
use std::process;
use std::time::Duration;

use hydracache::{HydraCache, Runtime, cached};
use hydracache_cluster::RedisTier;
use serde::{Deserialize, Serialize};

const LISTS: u64 = 1_000;
const ROWS: u64 = 20;

/// Under valgrind, the default would let misses skip the tier.
const TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Printed {
    id: u64,
    title: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Compared {
    id: u64,
    title: String,
}

fn title(id: u64) -> String {
    format!("{id:0100}")
}

#[cached(crate = ::hydracache, ttl = "1m")]
async fn printed(list: u64) -> Vec<Printed> {
    (0..ROWS).map(|id| Printed { id, title: title(list + id) }).collect()
}

#[cached(crate = ::hydracache, ttl = "1m")]
async fn compared(list: u64) -> Vec<Compared> {
    (0..ROWS).map(|id| Compared { id, title: title(list + id) }).collect()
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let (url, has_partial_eq) = match &arguments[..] {
        [url, check] if check == "debug" => (url, false),
        [url, check] if check == "partial-eq" => (url, true),
        _ => return Err("usage: value_check REDIS_URL debug|partial-eq".into()),
    };
    // Otherwise `Debug` would be compared too.
    hydracache::value::share_anyway::<Compared>();
    let tier = RedisTier::connect(url).prefix(format!("value-check-{}", process::id()));
    let cache = HydraCache::local().tier(tier).tier_timeout(TIMEOUT).build();
    cache.catch_up().await?;
    Runtime::builder().cache(cache.clone()).install()?;
    for list in 0..LISTS {
        if has_partial_eq {
            compared(list).await;
        } else {
            printed(list).await;
        }
        cache.drain(TIMEOUT).await?;
    }
    let stats = cache.stats();
    println!("{} loads, {} not shared", stats.loads, stats.not_shared);
    Ok(())
}
