//! What a call costs for the arguments that memoized functions usually have.
//!
//! A long argument costs a hit its fingerprint, and a miss also the SHA-256 of its text, so that an entry
//! keeps at most 1 kB of it. The peers keep the whole key, and compare it.

mod case;
mod functions;
pub(crate) mod limits;
mod recursion;

use hydracache::HydraCache;

use self::case::{Case, Pattern, Who};
use self::functions::CAPACITY;
use crate::contestants::ours::runtime_with_named;
use crate::number::{median, short};
use crate::rounds::Effort;
use crate::table::Section;

/// The title of the section that the project's README and its chart show.
pub(crate) const TITLE: &str = "A call, by its arguments";

/// Misses come after the hits of their function, because they fill the caches of the peers.
const CASES: [Case; 12] = [
    Case::new("a hit without arguments", Pattern::OneKey(20_000), functions::none),
    Case::new("a hit with a number", Pattern::Hits, functions::number).at_most(850),
    Case::new("a hit with a string", Pattern::Hits, functions::string).at_most(1_200),
    Case::new("a hit with a number and a string", Pattern::Hits, functions::pair),
    Case::new("a hit with a struct of five fields", Pattern::Hits, functions::of_struct).at_most(1_650),
    Case::new("a hit with a `String` of 50 kB", Pattern::OneKey(200), functions::long_text).at_most(120_000),
    Case::new("a hit with a `Vec<u8>` of 50 kB", Pattern::OneKey(200), functions::long_bytes)
        .at_most(120_000),
    Case::new("a hit with 1,000 integers", Pattern::OneKey(1_000), functions::long_list).at_most(15_500),
    Case::new("a miss with a number", Pattern::Misses, functions::number).at_most(8_700),
    Case::new("a miss with a `String` of 50 kB", Pattern::LongMisses, functions::new_text),
    Case::new("a `put` with a number", Pattern::Puts, functions::put).at_most(4_400),
    Case::new("a level of a recursion", Pattern::Recursion, recursion::play).at_most(29_000),
];

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new(TITLE);
    section.note(
        "One thread. Hits and puts draw from 25,000 Zipf keys in a cache of 32,768; long arguments have one key, which the \
         caller clones. A string has 20 to 27 bytes, and a value has two strings. Ours has a TTL and a tag, `cached` and moka a TTL, \
         quick_cache neither. The recursion is the edit distance of 60 letters, without TTL or tag: a level is a miss with \
         two hits inside. There, moka uses `get` and `insert`. Elsewhere, moka and quick_cache use `get` for a hit, and their \
         loading call alone for a miss.",
    );
    section.table(&["nanoseconds", "HydraCache", "`cached`", "quick_cache", "moka"]);
    let cache = install();
    for case in &CASES {
        cache.flush().wait_blocking().expect("the cache is local");
        cache.sweep();
        let times = case.run([Who::Ours, Who::Cached, Who::Quick, Who::Moka], effort.rounds.min(41));
        section.line([case.name.to_owned()].into_iter().chain(times.map(median).map(short)).collect());
    }
    section
}

/// Returns the default cache.
fn install() -> HydraCache {
    let [cache, large] =
        [CAPACITY, recursion::CAPACITY].map(|size| HydraCache::local().max_capacity(size as u64).build());
    let runtime = runtime_with_named(cache.clone(), &[("recursion", large)]);
    runtime.install().expect("this row runs in a process of its own");
    cache
}
