//! mini-moka: its concurrent cache.
//!
//! It finds string keys only by `&String`, so each key is allocated. It cannot coalesce loads, so a miss is
//! `get` and `insert`.

use mini_moka::sync::{Cache, ConcurrentCacheExt as _};

use crate::contestant::{Contestant, ContestantSpec, Expected};
use crate::workload::{Ids, MISS_CAPACITY, Record, capacity_for, key, load};

pub(crate) const HIT: &str = "mini-moka `get`";

pub(crate) const HITS: &[ContestantSpec] = &[ContestantSpec { name: HIT, make: hit }];
pub(crate) const MISSES: &[ContestantSpec] =
    &[ContestantSpec { name: "mini-moka `get`, `insert`", make: miss }];

fn hit(name: &'static str, entries: u64) -> Contestant {
    let cache: Cache<String, Record> = Cache::new(capacity_for(entries) as u64);
    for id in 0..entries {
        cache.insert(key(id).to_string(), Record::of(id));
    }
    cache.sync();
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, async move |id| {
        cache.get(&key(id).to_string()).expect("it was stored")
    })
}

fn miss(name: &'static str, _: u64) -> Contestant {
    let cache: Cache<String, Record> = Cache::new(MISS_CAPACITY as u64);
    Contestant::awaited(name, Ids::Fresh, Expected::Load, async move |id| {
        let text = key(id).to_string();
        let found = cache.get(&text);
        found.unwrap_or_else(|| {
            let record = load(id);
            cache.insert(text, record.clone());
            record
        })
    })
}
