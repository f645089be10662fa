//! Heap memory per entry.
//!
//! Each of our entries has its own allocation, with the times and versions for expiry and invalidation. Its
//! tags are only names, so a unique tag costs no more than a shared one.

use foyer_memory::{Cache as Foyer, CacheBuilder, S3FifoConfig};
use hydracache::store::Eviction;
use hydracache::{CacheOptions, HydraCache, HydraCacheEntity};
use mini_moka::sync::ConcurrentCacheExt as _;

use crate::allocator::Watch;
use crate::contestant::block_on;
use crate::contestants::ours::runtime_with;
use crate::number::{as_f64, short, whole};
use crate::rounds::Effort;
use crate::table::Section;
use crate::workload::{Record, capacity_for, key};

/// Fills a cache with this many entries. Returns the cache and the number of entries that it holds.
type Fill = fn(u64) -> (Box<dyn Send>, u64);

const FILLS: [(&str, Fill); 9] = [
    ("HydraCache, one shared tag", |entries| {
        ours(entries, Eviction::Clock, |_| CacheOptions::new().tag("all"))
    }),
    ("HydraCache, one unique tag per entry", |entries| {
        ours(entries, Eviction::Clock, |id| CacheOptions::new().tag(format!("user:{id}")))
    }),
    ("`#[cached]`, one shared tag, the default name", |entries| annotated(entries, |id| _ = record(id))),
    ("`#[cached]`, a derived entity with a collection", |entries| annotated(entries, |id| _ = customer(id))),
    ("HydraCache, one shared tag, TinyLFU", |entries| {
        ours(entries, Eviction::TinyLfu, |_| CacheOptions::new().tag("all"))
    }),
    ("quick_cache", quick),
    ("foyer (memory, S3-FIFO)", foyer),
    ("moka (future)", moka),
    ("mini-moka", mini_moka),
];

pub(crate) fn measure(effort: Effort) -> Section {
    let entries: u64 = if effort.quick { 100_000 } else { 1_000_000 };
    let mut section = Section::new(format!("Memory per entry at {} entries", whole(entries)));
    section.note(
        "Heap bytes including tables, for a 64-byte value and a key of 18 to 23 bytes. The capacity is 1.5 times the number \
         of entries, so no cache evicts.",
    );
    section.table(&["", "bytes per entry", "entries held"]);
    for (name, fill) in FILLS {
        let (bytes, held) = bytes_per_entry(fill, entries);
        section.line(vec![name.to_owned(), short(bytes), whole(held)]);
    }
    section
}

/// Measures the bytes per entry. Returns them and the number of entries.
fn bytes_per_entry(fill: Fill, entries: u64) -> (f64, u64) {
    let watch = Watch::start();
    let before = watch.live_bytes();
    let (cache, held) = fill(entries);
    let bytes = watch.live_bytes() - before;
    drop(cache);
    (as_f64(bytes.max(0).cast_unsigned()) / as_f64(held), held)
}

fn ours(entries: u64, eviction: Eviction, options: fn(u64) -> CacheOptions) -> (Box<dyn Send>, u64) {
    let cache = HydraCache::local().max_capacity(capacity_for(entries) as u64).eviction(eviction).build();
    for id in 0..entries {
        cache.put(key(id), Record::of(id), options(id)).local().expect("a small value is stored");
    }
    let held = block_on(cache.diagnostics()).live_entries;
    (Box::new(cache), held)
}

#[hydracache::cached(crate = ::hydracache, tags = ["all"])]
fn record(id: u64) -> Record {
    Record::of(id)
}

/// As large as a [`Record`]. The derive gives its entry the tags.
#[derive(Clone, HydraCacheEntity)]
#[hydracache(crate = ::hydracache, entity = "customer", collection = "customers")]
struct Customer {
    #[hydracache(id)]
    id: u64,
    _fields: [u64; 7],
}

#[hydracache::cached(crate = ::hydracache, only = [])]
fn customer(id: u64) -> Customer {
    Customer { id, _fields: [id; 7] }
}

fn annotated(entries: u64, call: fn(u64)) -> (Box<dyn Send>, u64) {
    let cache = HydraCache::local().max_capacity(capacity_for(entries) as u64).build();
    let runtime = runtime_with(cache.clone()).build().expect("all functions have a cache");
    runtime.sync_scope(|| (0..entries).for_each(call));
    let held = block_on(cache.diagnostics()).live_entries;
    (Box::new(cache), held)
}

fn quick(entries: u64) -> (Box<dyn Send>, u64) {
    let cache: quick_cache::sync::Cache<String, Record> =
        quick_cache::sync::Cache::new(capacity_for(entries));
    for id in 0..entries {
        cache.insert(key(id).to_string(), Record::of(id));
    }
    let held = cache.len() as u64;
    (Box::new(cache), held)
}

fn foyer(entries: u64) -> (Box<dyn Send>, u64) {
    let builder = CacheBuilder::new(capacity_for(entries)).with_eviction_config(S3FifoConfig::default());
    let cache: Foyer<String, Record> = builder.build();
    for id in 0..entries {
        cache.insert(key(id).to_string(), Record::of(id));
    }
    let held = cache.entries() as u64;
    (Box::new(cache), held)
}

fn moka(entries: u64) -> (Box<dyn Send>, u64) {
    let cache: moka::future::Cache<String, Record> = moka::future::Cache::new(capacity_for(entries) as u64);
    block_on(async {
        for id in 0..entries {
            cache.insert(key(id).to_string(), Record::of(id)).await;
        }
        cache.run_pending_tasks().await;
    });
    let held = cache.entry_count();
    (Box::new(cache), held)
}

fn mini_moka(entries: u64) -> (Box<dyn Send>, u64) {
    let cache: mini_moka::sync::Cache<String, Record> =
        mini_moka::sync::Cache::new(capacity_for(entries) as u64);
    for id in 0..entries {
        cache.insert(key(id).to_string(), Record::of(id));
    }
    cache.sync();
    let held = cache.entry_count();
    (Box::new(cache), held)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_cache_holds_all_entries() {
        // Bytes are not compared: other tests use the heap at the same time.
        for (name, fill) in FILLS {
            assert_eq!(bytes_per_entry(fill, 5_000).1, 5_000, "{name}");
        }
    }
}
