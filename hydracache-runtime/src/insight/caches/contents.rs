//! [`Contents`]: which functions use the memory of a cache, and which entries are the largest.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use smol_str::SmolStr;

use crate::base::sync::{Arc, PlainMutex};
use crate::engine::{Census, Counts, Engine, EntryState};
use crate::entry::EntryFacts;
use crate::insight::numbers::float;
use crate::insight::writes::ledger::Ledger;
use crate::key::StoreKey;
use crate::observe::Tracer as _;

/// How many large entries are listed.
const LARGEST: usize = 10;

/// How many keys of each namespace are kept as examples.
const EXAMPLES: usize = 32;

/// Sizes are measured for this long. The remaining entries count as the mean of their namespace.
const MEASURING: Duration = Duration::from_millis(10);

/// The result is used again for at least this long.
const MIN_AGE: Duration = Duration::from_secs(1);

/// The result is also used again for this many times as long as it took, so that looking costs at most 2 % of
/// a core.
pub(super) const COST: u32 = 50;

/// What a cache contains.
#[derive(Debug, Default)]
pub(crate) struct Contents {
    pub(crate) counts: Counts,
    pub(crate) bytes: u64,
    /// The entries of each function and typed view, by their escaped namespace. Entries without one are under
    /// an empty text.
    pub(crate) by_namespace: HashMap<SmolStr, Share>,
    /// The largest first.
    pub(crate) largest: Vec<Largest>,
}

/// The part of one namespace.
#[derive(Debug, Default)]
pub(crate) struct Share {
    pub(crate) entries: u64,
    pub(crate) bytes: u64,
    /// How many of the entries were measured before the time for that ran out.
    measured: u64,
    pub(crate) examples: Vec<StoreKey>,
}

#[derive(Debug, Clone)]
pub(crate) struct Largest {
    pub(crate) key: StoreKey,
    pub(crate) bytes: u64,
    /// In nanoseconds.
    pub(crate) age: u64,
    pub(crate) entry: EntryFacts,
}

/// The latest [`Contents`] of a cache.
#[derive(Debug, Default)]
pub(crate) struct KnownContents(PlainMutex<Option<Known>>);

#[derive(Debug)]
struct Known {
    contents: Arc<Contents>,
    until: Instant,
}

impl KnownContents {
    /// The contents, at most a few seconds old. Otherwise visits every entry: O(entries).
    pub(crate) fn of(&self, engine: &Engine) -> Arc<Contents> {
        // Held while the entries are visited, so that simultaneous requests share the work.
        let mut known = self.0.lock();
        let began = Instant::now();
        if let Some(known) = &*known
            && began < known.until
        {
            return Arc::clone(&known.contents);
        }
        let contents = Arc::new(Contents::of(engine, MEASURING));
        let now = Instant::now();
        let until = now + MIN_AGE.max((now - began) * COST);
        *known = Some(Known { contents: Arc::clone(&contents), until });
        contents
    }
}

impl Contents {
    /// Visits every entry. Sizes are measured only for the time `measuring`, and estimated after that.
    fn of(engine: &Engine, measuring: Duration) -> Self {
        let began = Instant::now();
        let now = engine.now();
        let mut contents = Self::default();
        let mut census = Census::default();
        let ledger = Ledger::of(engine);
        engine.inspector().visit(|key, entry, state| {
            census.add(entry, state);
            // The sweeper removes a dead entry within a moment.
            if state == EntryState::Dead {
                // The reports then know its write at once, and need not wait for the sweeper.
                if !engine.validity.is_valid(entry) {
                    ledger.found_invalid(key, entry);
                }
                return;
            }
            let namespace = entry.tags.namespace_name();
            // `entry` would need an owned name for each entry of the cache.
            if !contents.by_namespace.contains_key(namespace) {
                contents.by_namespace.insert(namespace.into(), Share::default());
            }
            let share = contents.by_namespace.get_mut(namespace).expect("it was just inserted");
            share.entries += 1;
            let facts = entry.facts();
            let age = now.nanos_since(entry.created);
            if share.examples.len() < EXAMPLES {
                share.examples.push(key.to_owned());
            }
            // The first entry of a namespace is measured even after the time is over, so that each has a
            // mean.
            if share.measured > 0 && began.elapsed() > measuring {
                return;
            }
            let bytes = engine.inspector().size_of(key.as_str(), entry);
            share.measured += 1;
            share.bytes += bytes;
            contents.record_size(bytes, || Largest { key: key.to_owned(), bytes, age, entry: facts });
        });
        contents.counts = census.counts();
        // The entries that were not measured count as the mean of their namespace.
        for share in contents.by_namespace.values_mut() {
            let mean = float(share.bytes) / float(share.measured.max(1));
            #[allow(
                clippy::cast_possible_truncation,
                clippy::cast_sign_loss,
                reason = "an estimated size in bytes"
            )]
            let all = (mean * float(share.entries)) as u64;
            share.bytes = all;
            contents.bytes += all;
        }
        contents
    }

    /// Adds an entry to the largest ones if it belongs there.
    fn record_size(&mut self, bytes: u64, entry: impl FnOnce() -> Largest) {
        let rank = self.largest.partition_point(|known| known.bytes >= bytes);
        if rank < LARGEST {
            self.largest.truncate(LARGEST - 1);
            self.largest.insert(rank, entry());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cache::HydraCache;
    use crate::entry::options::CacheOptions;

    #[test]
    fn memory_is_divided_among_namespaces() {
        for cache in [HydraCache::local().build(), HydraCache::local().max_bytes(10 << 20).build()] {
            let (users, texts) = (cache.typed::<u64>("users"), cache.typed::<String>("texts"));
            for id in 0..30 {
                users.put(id.to_string(), id, CacheOptions::new()).fire();
            }
            for length in 0..30 {
                texts.put(length.to_string(), "x".repeat(1_000 * length), CacheOptions::new()).fire();
            }
            cache.put("raw", 1_u8, CacheOptions::new()).fire();
            cache.invalidate_key("users:3").fire();
            let contents = Contents::of(&cache.engine, Duration::MAX);
            assert_eq!((contents.counts.live, contents.counts.stale, contents.counts.dead), (60, 0, 0));
            let share = |namespace| &contents.by_namespace[namespace];
            assert_eq!((share("users").entries, share("texts").entries, share("").entries), (29, 30, 1));
            assert!((435_000..470_000).contains(&share("texts").bytes), "{}", share("texts").bytes);
            assert_eq!(contents.bytes, contents.by_namespace.values().map(|share| share.bytes).sum::<u64>());
            let largest: Vec<_> = contents.largest.iter().map(|entry| entry.key.as_str()).collect();
            assert_eq!((largest.len(), &largest[..2]), (LARGEST, &["texts:29", "texts:28"][..]));
        }
    }

    #[test]
    fn the_entries_are_not_visited_for_each_request() {
        let (cache, known) = (HydraCache::local().build(), KnownContents::default());
        assert_eq!(known.of(&cache.engine).counts.live, 0);
        cache.put("key", 1_u8, CacheOptions::new()).fire();
        assert_eq!(known.of(&cache.engine).counts.live, 0, "still the first result");
    }
}
