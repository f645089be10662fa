//! A minimal hit, as a lower bound, and each of its parts alone.
//!
//! The parts: write the key to the stack, find the shared value in quick_cache, clone the value. With a TTL,
//! also read the clock.

use std::hint::black_box;
use std::sync::Arc;
use std::time::{Duration, Instant};

use quick_cache::sync::Cache;
use smol_str::SmolStr;

use crate::contestant::{Contestant, ContestantSpec, Expected};
use crate::workload::{Ids, Record, capacity_for, key};

pub(crate) const NO_TTL: &str = "minimal hit";
pub(crate) const WITH_TTL: &str = "minimal hit with clock read";

/// The separately measured parts.
pub(crate) const ALONE: [&str; 3] = [
    "part: write the key to the stack",
    "part: quick_cache `get` of a shared value",
    "part: clone the value",
];
pub(crate) const CLOCK: &str = "part: `Instant::now`";

pub(crate) const HITS: &[ContestantSpec] = &[
    ContestantSpec { name: NO_TTL, make: without_ttl },
    ContestantSpec { name: WITH_TTL, make: with_ttl },
    ContestantSpec { name: ALONE[0], make: formatting },
    ContestantSpec { name: ALONE[1], make: lookup },
    ContestantSpec { name: ALONE[2], make: clone },
    ContestantSpec { name: CLOCK, make: clock },
];

fn filled<T>(entries: u64, value: impl Fn(u64) -> T) -> Cache<SmolStr, Arc<T>> {
    let cache = Cache::new(capacity_for(entries));
    for id in 0..entries {
        cache.insert(key(id).as_str().into(), Arc::new(value(id)));
    }
    cache
}

fn without_ttl(name: &'static str, entries: u64) -> Contestant {
    let cache = filled(entries, Record::of);
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, async move |id| {
        let shared = cache.get(key(id).as_str()).expect("it was stored");
        Record::clone(&shared)
    })
}

/// Stores the expiry time with the value and compares it with the clock.
fn with_ttl(name: &'static str, entries: u64) -> Contestant {
    let end = Instant::now() + Duration::from_hours(24);
    let cache = filled(entries, |id| (Record::of(id), end));
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, async move |id| {
        let shared = cache.get(key(id).as_str()).expect("it was stored");
        assert!(Instant::now() < shared.1, "it has not expired");
        shared.0.clone()
    })
}

fn formatting(name: &'static str, entries: u64) -> Contestant {
    Contestant::blocking(name, Ids::Stored(entries), Expected::Hit, key)
}

fn lookup(name: &'static str, entries: u64) -> Contestant {
    let cache = filled(entries, Record::of);
    let keys: Vec<_> = (0..entries).map(key).collect();
    Contestant::blocking(name, Ids::Stored(entries), Expected::Hit, move |id| {
        let at = usize::try_from(id).expect("there are as many keys as entries");
        cache.get(keys[at].as_str()).expect("it was stored")
    })
}

fn clone(name: &'static str, entries: u64) -> Contestant {
    let values: Vec<_> = (0..entries).map(|id| Arc::new(Record::of(id))).collect();
    Contestant::blocking(name, Ids::Stored(entries), Expected::Hit, move |id| {
        let at = usize::try_from(id).expect("there are as many values as entries");
        Record::clone(black_box(&values[at]))
    })
}

fn clock(name: &'static str, entries: u64) -> Contestant {
    Contestant::blocking(name, Ids::Stored(entries), Expected::Hit, |_| Instant::now())
}
