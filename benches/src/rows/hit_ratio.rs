//! Hit ratios on real traces and on Zipf keys, at several capacities: HydraCache with each of its stores, and
//! other caches.

use ::cached::{Cached as _, LruCache};
use foyer_memory::{
    Cache as Foyer, CacheBuilder, EvictionConfig, LfuConfig, LruConfig, S3FifoConfig, SieveConfig,
};
use hydracache::store::Eviction;
use hydracache::{CacheOptions, HydraCache, cached};
use traces::{OLTP, ORM, P3, Source, Trace, WEB};

use crate::contestant::block_on;
use crate::contestants::ours::runtime_with;
use crate::number::{as_f64, median, whole};
use crate::rounds::Effort;
use crate::table::Section;
use crate::workload::key;
use crate::zipf;

/// How often a trace is replayed through caches with TinyLFU. Their ratio depends on the random hash seed: in
/// six runs of P3 with 262,144 entries, mini-moka had 62.5 to 63.9 percent.
const RUNS_OF_TINY_LFU: usize = 3;

/// Replays a trace through a cache of this capacity and returns the number of hits.
type Replay = fn(&Trace, usize) -> u64;

/// The caches, and how often each replays a trace. The first is HydraCache with its defaults.
const OURS: [(&str, Replay, usize); 4] = [
    ("**`#[cached]`**", |trace, capacity| annotated(trace, capacity, Eviction::Clock), 1),
    ("HydraCache `get` and `put`", manual, 1),
    ("`#[cached]`, `Eviction::S3Fifo`", |trace, capacity| annotated(trace, capacity, Eviction::S3Fifo), 1),
    (
        "`#[cached]`, `Eviction::TinyLfu`",
        |trace, capacity| annotated(trace, capacity, Eviction::TinyLfu),
        RUNS_OF_TINY_LFU,
    ),
];

/// The first is plain LRU.
const PEERS: [(&str, Replay, usize); 8] = [
    ("`cached`, LRU", lru, 1),
    ("foyer, S3-FIFO", |trace, capacity| foyer(trace, capacity, S3FifoConfig::default()), 1),
    ("foyer, LFU", |trace, capacity| foyer(trace, capacity, LfuConfig::default()), 1),
    ("foyer, LRU", |trace, capacity| foyer(trace, capacity, LruConfig::default()), 1),
    ("foyer, SIEVE", |trace, capacity| foyer(trace, capacity, SieveConfig), 1),
    ("quick_cache", quick, 1),
    ("moka (future)", moka, 1),
    ("mini-moka", mini_moka, RUNS_OF_TINY_LFU),
];

const TRACES: [(Source, [usize; 4]); 2] =
    [(OLTP, [1_000, 2_000, 5_000, 10_000]), (P3, [16_384, 65_536, 131_072, 262_144])];

/// Sizes that functions often state.
const SMALL_SIZES: [usize; 4] = [16, 64, 256, 1_024];

/// The Zipf keys of small caches.
const ZIPF_KEYS: u32 = 4_000;
const ZIPF_REQUESTS: usize = 100_000;

/// A named trace, and the capacities at which it is replayed.
type Case = (String, Trace, [usize; 4]);

pub(crate) fn measure(effort: Effort) -> Section {
    compare("Hit ratio on real traces", &read_all(if effort.quick { &TRACES[..1] } else { &TRACES }))
}

pub(crate) fn measure_small(_: Effort) -> Section {
    compare("Hit ratio of small caches", &read_all(&[(ORM, SMALL_SIZES), (WEB, SMALL_SIZES)]))
}

/// Each request is drawn by itself, so a recent key is no more likely than before. That is the worst case for
/// a queue for new entries.
pub(crate) fn measure_zipf(_: Effort) -> Section {
    let cases = [0.8, zipf::EXPONENT].map(|skew| (format!("Zipf {skew}"), zipf_trace(skew), SMALL_SIZES));
    compare("Hit ratio of small caches with Zipf keys", &cases)
}

fn zipf_trace(exponent: f64) -> Trace {
    let ranks = zipf::ranks_with(exponent, ZIPF_KEYS.into(), 1).take(ZIPF_REQUESTS);
    let requests = ranks.map(|rank| rank.try_into().expect("a rank is below the number of keys")).collect();
    Trace { requests, pages: ZIPF_KEYS }
}

fn read_all(sources: &[(Source, [usize; 4])]) -> Vec<Case> {
    let read = |(source, capacities): &(Source, [usize; 4])| {
        (source.name.to_owned(), source.read().expect("the trace is part of the program"), *capacities)
    };
    sources.iter().map(read).collect()
}

fn compare(title: &str, cases: &[Case]) -> Section {
    let mut section = Section::new(title);
    section.note(
        "Percentage of requests that were hits, by trace and capacity in entries. The rows with TinyLFU and mini-moka are \
         medians of three runs, because they depend on a random seed.",
    );
    let mut header = vec![String::new(), "mean".to_owned()];
    for (name, trace, capacities) in cases {
        let (requests, pages) = (whole(trace.requests.len() as u64), whole(u64::from(trace.pages)));
        section.note(format!("{name}: {requests} requests for {pages} keys."));
        header.extend(capacities.map(|capacity| format!("{name} {}", whole(capacity as u64))));
    }
    section.table(&header.iter().map(String::as_str).collect::<Vec<_>>());
    let mut add_line = |(name, play, runs): (&str, Replay, usize)| {
        let ratio = |trace, capacity| median((0..runs).map(|_| percent(trace, capacity, play)).collect());
        let ratios: Vec<f64> = cases
            .iter()
            .flat_map(|(_, trace, capacities)| capacities.map(|capacity| ratio(trace, capacity)))
            .collect();
        let mean = ratios.iter().sum::<f64>() / as_f64(ratios.len() as u64);
        let figures = [&mean].into_iter().chain(&ratios).map(|ratio| format!("{ratio:.2}"));
        section.line([name.to_owned()].into_iter().chain(figures).collect());
        ratios
    };
    let [own, ..] = OURS.map(&mut add_line);
    let [of_lru, ..] = PEERS.map(&mut add_line);
    let leads: Vec<_> = own.iter().zip(of_lru).map(|(own, other)| own - other).collect();
    section.require(
        "ahead of LRU in the mean, and nowhere more than a point behind",
        format!("{leads:.1?}"),
        leads.iter().sum::<f64>() > 0.0 && leads.iter().all(|&lead| lead >= -1.0),
    );
    section
}

fn percent(trace: &Trace, capacity: usize, play: Replay) -> f64 {
    100.0 * as_f64(play(trace, capacity)) / as_f64(trace.requests.len() as u64)
}

#[cached(crate = ::hydracache, name = "trace.read", key = "page:{page}")]
async fn read(page: u32) -> u32 {
    page
}

fn annotated(trace: &Trace, capacity: usize, eviction: Eviction) -> u64 {
    let cache = HydraCache::local().max_capacity(capacity as u64).eviction(eviction).build();
    let runtime = runtime_with(cache.clone()).build().expect("all functions have a cache");
    block_on(runtime.scope(async {
        for &page in &trace.requests {
            read(page).await;
        }
    }));
    cache.stats().hits
}

fn manual(trace: &Trace, capacity: usize) -> u64 {
    let cache = HydraCache::local().max_capacity(capacity as u64).build();
    block_on(async {
        for &page in &trace.requests {
            let text = key(u64::from(page));
            if cache.get::<u32>(text).await.expect("it can be read").is_none() {
                cache.put(text, page, CacheOptions::new()).fire();
            }
        }
    });
    cache.stats().hits
}

fn lru(trace: &Trace, capacity: usize) -> u64 {
    let mut cache = LruCache::builder().max_size(capacity).build().expect("the capacity is not 0");
    count_hits(trace, |_, page| {
        cache.cache_get(&page).is_some() || {
            cache.cache_set(page, page);
            false
        }
    })
}

fn quick(trace: &Trace, capacity: usize) -> u64 {
    let cache: quick_cache::sync::Cache<String, u32> = quick_cache::sync::Cache::new(capacity);
    count_hits(trace, |text, page| {
        cache.get(text).is_some() || {
            cache.insert(text.to_owned(), page);
            false
        }
    })
}

fn mini_moka(trace: &Trace, capacity: usize) -> u64 {
    let cache: mini_moka::sync::Cache<String, u32> =
        mini_moka::sync::Cache::builder().max_capacity(capacity as u64).weigher(|_, _| 1).build();
    count_hits(trace, |text, page| {
        let text = text.to_owned();
        let found = cache.get(&text).is_some();
        if !found {
            cache.insert(text, page);
        }
        found
    })
}

fn foyer(trace: &Trace, capacity: usize, policy: impl Into<EvictionConfig>) -> u64 {
    let builder = CacheBuilder::new(capacity).with_eviction_config(policy);
    let cache: Foyer<String, u32> = builder.build();
    count_hits(trace, |text, page| {
        cache.get(text).is_some() || {
            cache.insert(text.to_owned(), page);
            false
        }
    })
}

fn moka(trace: &Trace, capacity: usize) -> u64 {
    let cache: moka::future::Cache<String, u32> = moka::future::Cache::new(capacity as u64);
    block_on(async {
        let mut hits = 0;
        for &page in &trace.requests {
            let text = key(u64::from(page));
            if cache.get(text.as_str()).await.is_some() {
                hits += 1;
            } else {
                cache.insert(text.to_string(), page).await;
            }
        }
        hits
    })
}

/// Counts the requests that were hits.
fn count_hits(trace: &Trace, mut request: impl FnMut(&str, u32) -> bool) -> u64 {
    trace.requests.iter().filter(|&&page| request(&key(u64::from(page)), page)).count() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_caches_are_ahead_of_lru() {
        for (source, capacity) in [(ORM, 16), (ORM, 64), (WEB, 64)] {
            let trace = source.read().unwrap();
            assert!(manual(&trace, capacity) > lru(&trace, capacity), "{} {capacity}", source.name);
        }
    }

    #[test]
    fn the_trace_p3_has_its_documented_size() {
        let trace = P3.read().unwrap();
        assert_eq!((trace.requests.len(), trace.pages), (3_912_296, 762_543));
        assert_eq!(trace.requests.iter().max(), Some(&762_542));
    }

    #[test]
    fn a_cache_that_holds_all_pages_misses_each_page_once() {
        let requests: Vec<u32> = (0..3_000).map(|request| request * 7 % 100).collect();
        let trace = Trace { requests, pages: 100 };
        for (name, play, _) in OURS.into_iter().chain(PEERS) {
            assert_eq!(play(&trace, 1_000), 2_900, "{name}");
        }
    }
}
