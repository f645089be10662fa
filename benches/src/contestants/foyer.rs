//! foyer: its in-memory cache with S3-FIFO.

use foyer_memory::{Cache, CacheBuilder, S3FifoConfig};

use crate::contestant::{Contestant, ContestantSpec, Expected};
use crate::workload::{Failure, Ids, MISS_CAPACITY, Record, capacity_for, key, load};

pub(crate) const HIT: &str = "foyer (memory, S3-FIFO) `get`";
pub(crate) const MISS: &str = "foyer (memory, S3-FIFO) `get_or_fetch`";

pub(crate) const HITS: &[ContestantSpec] = &[ContestantSpec { name: HIT, make: hit }];
pub(crate) const MISSES: &[ContestantSpec] = &[ContestantSpec { name: MISS, make: miss }];

type Entries = Cache<String, Record>;

fn build(capacity: usize) -> Entries {
    CacheBuilder::new(capacity).with_eviction_config(S3FifoConfig::default()).build()
}

fn hit(name: &'static str, entries: u64) -> Contestant {
    let cache = build(capacity_for(entries));
    for id in 0..entries {
        cache.insert(key(id).to_string(), Record::of(id));
    }
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, async move |id| {
        cache.get(key(id).as_str()).expect("it was stored").value().clone()
    })
}

fn miss(name: &'static str, _: u64) -> Contestant {
    let cache = build(MISS_CAPACITY);
    Contestant::awaited(name, Ids::Fresh, Expected::Load, async move |id| {
        let loaded = cache.get_or_fetch(key(id).as_str(), || async move { Ok::<_, Failure>(load(id)) });
        loaded.await.expect("the loader does not fail").value().clone()
    })
}
