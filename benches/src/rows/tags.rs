//! Invalidation of a tag: time for few and many entries, and memory that is released.

use std::time::Instant;

use hydracache::{CacheOptions, HydraCache};

use crate::allocator::Watch;
use crate::contestant::block_on;
use crate::number::{as_f64, median, nanos, short, whole};
use crate::rounds::Effort;
use crate::table::Section;
use crate::workload::{Record, capacity_for, key};

/// The number of entries, and how many of them share one tag.
#[derive(Debug, Clone, Copy)]
struct Size {
    entries: u64,
    entries_per_tag: u64,
}

fn sizes(effort: Effort) -> [Size; 3] {
    let entries = if effort.quick { 100_000 } else { 1_000_000 };
    [1, entries / 100, entries].map(|entries_per_tag| Size { entries, entries_per_tag })
}

/// Number of additional tags that are invalidated before the timed calls.
const WARM_UP: u64 = 100;

fn warm_up(number: u64) -> String {
    format!("warm-up:{number}")
}

fn tag(size: Size, number: u64) -> String {
    format!("group:{}:{number}", size.entries_per_tag)
}

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("Invalidating a tag");
    let sizes = sizes(effort);
    let entries = sizes[0].entries;
    section.note(format!(
        "{} entries, each with one tag. Times are medians of single calls and include the clock reads.",
        whole(entries)
    ));
    section.table(&["entries with the tag", "ns", "calls"]);
    let mut own = Vec::new();
    for size in sizes {
        let outcome = ours(size, effort);
        section.line(vec![
            whole(size.entries_per_tag),
            short(median(outcome.times.clone())),
            outcome.times.len().to_string(),
        ]);
        own.push(outcome);
    }
    section.note(
        "Heap bytes per entry: after the fill, and after all tags were invalidated and `sweep` was called. The \
         last column shows the rest if each entry is removed by its key instead.",
    );
    section.table(&["entries with the tag", "filled", "swept", "removed one by one"]);
    for (size, outcome) in sizes.iter().zip(&own) {
        let per_entry = |bytes: i64| short(as_f64(bytes.max(0).cast_unsigned()) / as_f64(entries));
        section.line(vec![
            whole(size.entries_per_tag),
            per_entry(outcome.filled),
            per_entry(outcome.swept),
            per_entry(outcome.removed),
        ]);
    }
    for (size, outcome) in sizes.iter().zip(&own) {
        let entries_per_tag = whole(size.entries_per_tag);
        section.require(
            format!("entries per tag = {entries_per_tag}: memory is released"),
            format!("{} bytes are left, {} if removed one by one", outcome.swept, outcome.removed),
            outcome.swept <= outcome.removed + outcome.filled / 100,
        );
    }
    section
}

/// The measurements of HydraCache.
#[derive(Debug)]
struct Outcome {
    /// Nanoseconds of each call.
    times: Vec<f64>,
    /// Heap bytes after the fill, after `sweep`, and after removal by key.
    filled: i64,
    swept: i64,
    removed: i64,
}

fn ours(size: Size, effort: Effort) -> Outcome {
    let tags = size.entries / size.entries_per_tag;
    let names: Vec<String> = (0..tags).map(|number| tag(size, number)).collect();
    // With few tags, fill the cache several times to get more samples.
    let fills = if tags > 10 || effort.quick { 1 } else { 5 };
    let mut outcome = Outcome { times: Vec::new(), filled: 0, swept: 0, removed: 0 };
    for _ in 0..fills {
        let watch = Watch::start();
        let before = watch.live_bytes();
        let cache = filled(size);
        outcome.filled = watch.live_bytes() - before;
        outcome.times.reserve(names.len());
        let names_and_times = watch.live_bytes() - before - outcome.filled;
        // Warm up: the first calls after a long fill are slower, because their code is not in the CPU caches.
        for number in 0..WARM_UP {
            cache.invalidate_tag(warm_up(number)).local().expect("the tag is short");
        }
        for name in &names {
            let start = Instant::now();
            cache.invalidate_tag(name).local().expect("the tag is short");
            outcome.times.push(nanos(start.elapsed()));
        }
        cache.sweep();
        outcome.swept = watch.live_bytes() - before - names_and_times;
        let left = block_on(cache.diagnostics());
        assert_eq!((left.live_entries, left.dead_entries), (0, 0), "every tag was invalidated and swept");
    }
    let watch = Watch::start();
    let before = watch.live_bytes();
    let cache = filled(size);
    for id in 0..size.entries {
        assert!(cache.remove(key(id)).local().expect("the key is short"), "the entry was there");
    }
    for number in 0..WARM_UP {
        cache.remove(warm_up(number)).local().expect("the key is short");
    }
    cache.sweep();
    outcome.removed = watch.live_bytes() - before;
    outcome
}

fn filled(size: Size) -> HydraCache {
    let cache = HydraCache::local().max_capacity(capacity_for(size.entries) as u64).build();
    for id in 0..size.entries {
        let options = CacheOptions::new().tag(tag(size, id / size.entries_per_tag));
        cache.put(key(id), Record::of(id), options).local().expect("a small value is stored");
    }
    for number in 0..WARM_UP {
        let options = CacheOptions::new().tag(warm_up(number));
        cache.put(warm_up(number), Record::of(number), options).local().expect("a small value is stored");
    }
    cache
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_tag_is_invalidated_and_its_entries_are_swept() {
        let size = Size { entries: 20_000, entries_per_tag: 200 };
        // `ours` asserts that no entry is left. Bytes are not compared, because other tests use the heap at
        // the same time.
        assert_eq!(ours(size, Effort::QUICK).times.len(), 100);
    }
}
