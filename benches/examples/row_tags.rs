//! Measures the CPU time of a miss of a list: without row tags, with tags from `result`, and with the derive.
//!
//! With the URL of a Redis server as its argument, the cache also has that tier.

use std::env;
use std::error::Error;
use std::process;
use std::time::Duration;

use hydracache::{HydraCache, HydraCacheEntity, Runtime, cached};
use hydracache_cluster::RedisTier;
use serde::{Deserialize, Serialize};

/// The rows of a list, and how many misses of that list are measured.
const LISTS: [(u64, u64); 3] = [(10, 1_001), (1_000, 101), (30_000, 21)];

/// With the default, a long list could skip the tier.
const TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Row {
    id: u64,
    title: String,
}

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(crate = ::hydracache, entity = "post", collection = "posts")]
struct Post {
    #[hydracache(id)]
    id: u64,
    title: String,
}

#[cached(crate = ::hydracache, tags = ["list:{list}"])]
async fn without_row_tags(list: u64, rows: u64) -> Vec<Row> {
    (0..rows).map(|id| Row { id, title: format!("title {id}") }).collect()
}

#[cached(crate = ::hydracache, tags = ["list:{list}"], for row in result.iter() { tags = ["rows.id:{row.id}"] })]
async fn from_result(list: u64, rows: u64) -> Vec<Row> {
    (0..rows).map(|id| Row { id, title: format!("title {id}") }).collect()
}

#[cached(crate = ::hydracache, only = ["posts", "list:{list}"])]
async fn derived(list: u64, rows: u64) -> Vec<Post> {
    (0..rows).map(|id| Post { id, title: format!("title {id}") }).collect()
}

fn cpu_time() -> Result<Duration, Box<dyn Error>> {
    cfg_select! {
        unix => Ok(Duration::try_from(rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime))?),
        _ => Err("this program measures CPU time only on Unix".into()),
    }
}

/// The CPU time of `miss`, with the work that the cache does after the call has returned.
async fn measure(cache: &HydraCache, miss: impl Future) -> Result<Duration, Box<dyn Error>> {
    let start = cpu_time()?;
    miss.await;
    cache.drain(TIMEOUT).await?;
    Ok(cpu_time()?.saturating_sub(start))
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort();
    times[times.len() / 2]
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut builder = HydraCache::local();
    if let Some(url) = env::args().nth(1) {
        let tier = RedisTier::connect(&url).prefix(format!("row-tags-{}", process::id()));
        builder = builder.tier(tier).tier_timeout(TIMEOUT);
    }
    let cache = builder.build();
    cache.catch_up().await?;
    Runtime::builder().cache(cache.clone()).install()?;

    println!("| rows | no row tags | `for` over `result` | `HydraCacheEntity` |");
    for (rows, misses) in LISTS {
        let mut times = [Vec::new(), Vec::new(), Vec::new()];
        // The three functions take turns, so that a slow moment of the machine affects them alike.
        for list in 0..misses {
            times[0].push(measure(&cache, without_row_tags(list, rows)).await?);
            times[1].push(measure(&cache, from_result(list, rows)).await?);
            times[2].push(measure(&cache, derived(list, rows)).await?);
        }
        let [plain, looped, with_derive] = times.map(median);
        println!("| {rows} | {plain:.1?} | {looped:.1?} | {with_derive:.1?} |");
    }
    let stats = cache.stats();
    println!("{} loads, {} not shared", stats.loads, stats.not_shared);
    Ok(())
}
