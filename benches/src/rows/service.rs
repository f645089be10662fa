//! What a call costs in a service: skewed keys, rows with strings, a time to live and a tag, and a cache that
//! is not much larger than its contents. Each peer uses the argument itself as its key.

use std::convert::Infallible;
use std::hint::black_box;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use cached::ConcurrentCachedAsync as _;
use foyer_memory::{CacheBuilder, S3FifoConfig};
use hydracache::HydraCache;
use serde::{Deserialize, Serialize};

use crate::contestant::block_on;
use crate::contestants::ours::runtime_with;
use crate::number::{as_f64, nanos, short, whole};
use crate::rounds::{Effort, Figures};
use crate::table::Section;

const CAPACITY: usize = 32_768;
const TTL: Duration = Duration::from_secs(3600);
const ZIPF: f64 = 0.99;

/// The calls of one round, and the rounds that only fill the caches.
const CALLS: usize = 100_000;
const WARM_UP: usize = 8;

const NAMES: [&str; 5] = ["HydraCache", "quick_cache", "`cached`", "foyer", "moka"];

struct Workload {
    name: &'static str,
    keys: u64,
    /// The share of the calls that invalidate their key.
    writes: f64,
}

const WORKLOADS: [Workload; 3] = [
    Workload { name: "25,000 keys, which all fit", keys: 25_000, writes: 0.0 },
    Workload { name: "100,000 keys", keys: 100_000, writes: 0.0 },
    Workload { name: "25,000 keys, 5 % invalidations", keys: 25_000, writes: 0.05 },
];

#[derive(Clone, Serialize, Deserialize)]
struct Customer {
    id: u64,
    name: String,
    city: String,
}

static LOADS: AtomicU64 = AtomicU64::new(0);

#[allow(clippy::unnecessary_wraps, reason = "the loaders of a service can fail")]
fn load(id: u64) -> Result<Customer, Infallible> {
    LOADS.fetch_add(1, Ordering::Relaxed);
    Ok(Customer { id, name: "Example Trading".to_owned(), city: "Springfield".to_owned() })
}

#[hydracache::cached(crate = ::hydracache, ttl = "1h", tags = ["customer:{id}"])]
async fn customer(id: u64) -> Result<Customer, Infallible> {
    load(id)
}

#[cached::macros::concurrent_cached(max_size = 32768, ttl_secs = 3600)]
async fn peer(id: u64) -> Result<Customer, Infallible> {
    load(id)
}

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A call in a service: Zipf keys, a TTL and a tag");
    section.note(format!(
        "Each cache holds {} entries. Keys follow Zipf {ZIPF}, the value has two strings, and the loader is trivial. The \
         peers use the argument as their key and have no tags; quick_cache and foyer have no TTL either. Times are the \
         mean of hits, misses and invalidations on one thread, as a multiple of quick_cache.",
        whole(CAPACITY as u64)
    ));
    section.table(&[&[""], &NAMES[..], &["quick_cache, ns", "our misses, %"]].concat());
    let cache = HydraCache::local().max_capacity(CAPACITY as u64).build();
    // Installed, because a scope would make each hit slower.
    runtime_with(cache.clone()).install().expect("this row runs in a process of its own");
    for (number, workload) in (0..).zip(&WORKLOADS) {
        cache.flush().fire();
        cache.sweep();
        let (times, misses) = run(workload, number << 32, effort);
        let ratios = times.iter().map(|one| short(one.ratio(&times[1])));
        let cells = [workload.name.to_owned()].into_iter().chain(ratios);
        section.line(cells.chain([short(times[1].median()), short(100.0 * misses)]).collect());
    }
    section
}

/// The nanoseconds of a call in each cache, and the share of ours that loads. The ids begin at `first`.
fn run(workload: &Workload, first: u64, effort: Effort) -> ([Figures; 5], f64) {
    let quick = quick_cache::sync::Cache::new(CAPACITY);
    let foyer: foyer_memory::Cache<u64, Customer> =
        CacheBuilder::new(CAPACITY).with_eviction_config(S3FifoConfig::default()).build();
    let moka = moka::future::Cache::builder().max_capacity(CAPACITY as u64).time_to_live(TTL).build();
    let mut times = NAMES.map(|name| Figures { name, samples: Vec::new() });
    let (mut all_calls, mut loads, rounds) = (calls(workload, first), 0, effort.rounds.min(31));
    for round in 0..WARM_UP + rounds {
        let calls: Vec<_> = all_calls.by_ref().take(CALLS).collect();
        let before = LOADS.load(Ordering::Relaxed);
        let ours = replay(&calls, customer, async |id| drop(customer::invalidate(id).await));
        let loaded = LOADS.load(Ordering::Relaxed) - before;
        let of_round = [
            ours,
            replay(
                &calls,
                async |id| quick.get_or_insert_async(&id, async { load(id) }).await,
                async |id| drop(quick.remove(&id)),
            ),
            replay(&calls, peer, async |id| {
                drop(PEER.get().expect("it has read").async_cache_remove(&id).await);
            }),
            replay(
                &calls,
                async |id| {
                    foyer
                        .get_or_fetch(&id, || async move { load(id) })
                        .await
                        .map(|found| found.value().clone())
                },
                async |id| drop(foyer.remove(&id)),
            ),
            replay(
                &calls,
                async |id| moka.try_get_with(id, async { load(id) }).await,
                async |id| moka.invalidate(&id).await,
            ),
        ];
        if round >= WARM_UP {
            loads += loaded;
            times.iter_mut().zip(of_round).for_each(|(figures, time)| figures.samples.push(time));
        }
    }
    (times, as_f64(loads) / as_f64((rounds * CALLS) as u64))
}

/// The nanoseconds of one call.
fn replay<E>(
    calls: &[(u64, bool)],
    read: impl AsyncFn(u64) -> Result<Customer, E>,
    invalidate: impl AsyncFn(u64),
) -> f64 {
    block_on(async {
        let began = Instant::now();
        for &(id, is_write) in calls {
            if is_write {
                invalidate(id).await;
            } else {
                assert!(black_box(read(id).await).is_ok_and(|found| found.id == id));
            }
        }
        nanos(began.elapsed()) / as_f64(calls.len() as u64)
    })
}

/// An endless, repeatable sequence of ids, each with whether it is invalidated.
fn calls(workload: &Workload, first: u64) -> impl Iterator<Item = (u64, bool)> {
    let weights = (1..=workload.keys).map(|rank| as_f64(rank).powf(-ZIPF));
    let sums: Vec<f64> =
        weights.scan(0.0, |sum, weight| Some(*sum + weight).inspect(|next| *sum = *next)).collect();
    let (mut random, total, writes) =
        (fastrand::Rng::with_seed(first), sums[sums.len() - 1], workload.writes);
    std::iter::repeat_with(move || {
        let drawn = random.f64() * total;
        // The factor keeps popular ids apart.
        (first + 7_919 * sums.partition_point(|sum| *sum < drawn) as u64, random.f64() < writes)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_calls_are_skewed_and_have_their_share_of_writes() {
        let calls: Vec<_> = calls(&WORKLOADS[2], 0).take(10_000).collect();
        let count = |is_so: fn(&&(u64, bool)) -> bool| calls.iter().filter(is_so).count();
        // The first of 25,000 keys has a weight of 8.9 %.
        assert!((800..1_000).contains(&count(|(id, _)| *id == 0)));
        assert!((400..600).contains(&count(|(_, is_write)| *is_write)));
    }
}
