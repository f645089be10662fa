//! What a second tier on Redis costs, compared with plain commands of the same client.
//!
//! Our hit sends four commands where the plain read sends two: it also asks for the remaining time to live,
//! and for reports of changes.

use std::collections::HashMap;
use std::hint::black_box;
use std::time::Instant;

use hydracache::{HydraCache, Runtime, cached};
use hydracache_cluster::RedisTier;
use redis::Pipeline;
use redis::aio::MultiplexedConnection;

use crate::contestants::ours::runtime_with;
use crate::number::{as_f64, nanos};
use crate::redis_server::Server;
use crate::rounds::{Effort, Figures};
use crate::table::Section;
use crate::workload::{Failure, Record};

const MANY: u64 = 1_000;

#[cached(crate = ::hydracache, name = "tier.near", key = "user:{id}", tags = ["users"])]
async fn near(id: u64) -> Result<Record, Failure> {
    Ok(Record::of(id))
}

#[cached(crate = ::hydracache, name = "tier.far", key = "user:{id}", tags = ["users"], tier_only)]
async fn far(id: u64) -> Result<Record, Failure> {
    Ok(Record::of(id))
}

#[cached(crate = ::hydracache, name = "tier.many", tags = ["users"], bulk = ids, tier_only)]
async fn many(ids: &[u64]) -> Result<HashMap<u64, Record>, Failure> {
    Ok(ids.iter().map(|id| (*id, Record::of(*id))).collect())
}

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A second tier on Redis");
    let Some(server) = Server::start() else {
        section.note("Not measured: there is no `redis-server` in `PATH`.");
        return section;
    };
    let runtime =
        tokio::runtime::Builder::new_multi_thread().enable_all().build().expect("there are threads");
    runtime.block_on(measure_with(&server.url, effort, &mut section));
    section
}

/// A runtime with this default cache.
fn runtime(cache: HydraCache) -> Runtime {
    runtime_with(cache).build().expect("the settings are right")
}

async fn measure_with(url: &str, effort: Effort, section: &mut Section) {
    section.note(
        "The server runs on this machine. The value contains no entity, so a hit takes one round trip. \
         The plain commands ask the same client for as many names, which do not exist: \
         a value, and the markers of its key, its tag, its function and its cache.",
    );
    let cache = HydraCache::local().tier(RedisTier::connect(url)).build();
    let (plain, tiered) = (runtime(HydraCache::local().build()), runtime(cache.clone()));
    let client = redis::Client::open(url).expect("the URL is right");
    let connection = client.get_multiplexed_async_connection().await.expect("the server runs");
    let rounds = if effort.quick { 5 } else { 31 };
    let calls = if effort.quick { 20_000 } else { 200_000 };
    let hits = async |runtime: &Runtime| {
        runtime
            .scope(async {
                for _ in 0..calls {
                    let _ = black_box(near(1).await);
                }
            })
            .await;
    };
    let names = ["`#[cached]` async, without a tier", "`#[cached]` async, with a tier, in memory"];
    let memory =
        in_turns(names, rounds, calls, async || hits(&plain).await, async || hits(&tiered).await).await;

    // The first calls store the values in the tier.
    tiered.scope(async { (far(1).await, many(&ids()).await) }).await.1.expect("it does not fail");
    while cache.tier_status().expect("it has a tier").stores < MANY + 2 {
        tokio::task::yield_now().await;
    }
    let calls = if effort.quick { 200 } else { 2_000 };
    let bare_hits = async || {
        for _ in 0..calls {
            run(&connection, 1).await;
        }
    };
    let tier_hits = async || {
        tiered
            .scope(async {
                for _ in 0..calls {
                    let _ = black_box(far(1).await);
                }
            })
            .await;
    };
    let names = ["`GET` with `MGET`", "a hit in the tier"];
    let single = in_turns(names, rounds, calls, bare_hits, tier_hits).await;
    let names = ["1,000 × `GET` with `MGET` in one pipeline", "1,000 keys of a bulk function, in the tier"];
    let bulk = async || drop(black_box(tiered.scope(many(&ids())).await));
    let bulk = in_turns(names, rounds, 1, async || run(&connection, MANY).await, bulk).await;
    let loads = cache.stats().loads;

    for figures in [&memory, &single, &bulk] {
        section.times(figures, &figures[0]);
    }
    section.require("all values come from the tier", format!("{loads} loads"), loads == MANY + 2);
}

fn ids() -> Vec<u64> {
    (0..MANY).collect()
}

/// Reads values and their markers with plain commands.
async fn run(connection: &MultiplexedConnection, values: u64) {
    let mut commands = Pipeline::new();
    for id in 0..values {
        let marker = |kind: &str| format!("{{plain}}:{kind}:user:{id}");
        commands.cmd("GET").arg(marker("value")).cmd("MGET");
        commands.arg([marker("key"), marker("tag"), marker("function"), marker("cache")].as_slice());
    }
    let answers = connection.clone().send_packed_commands(&commands, 0, commands.len()).await;
    black_box(answers.expect("the server runs"));
}

/// Measures two kinds of calls in turns, in nanoseconds for each of `calls`.
async fn in_turns(
    names: [&'static str; 2],
    rounds: usize,
    calls: u64,
    first: impl AsyncFn(),
    second: impl AsyncFn(),
) -> [Figures; 2] {
    let mut samples = [Vec::new(), Vec::new()];
    // The first round warms up.
    for _ in 0..=rounds {
        let begin = Instant::now();
        first().await;
        let between = Instant::now();
        second().await;
        samples[0].push(nanos(between - begin) / as_f64(calls));
        samples[1].push(nanos(between.elapsed()) / as_f64(calls));
    }
    let [first, second] = samples.map(|samples| samples[1..].to_vec());
    [Figures { name: names[0], samples: first }, Figures { name: names[1], samples: second }]
}
