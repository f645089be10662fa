//! Misses with a trivial loader: time and allocations.
//!
//! No part of our miss dominates: the claim, the loader's frame, the entry, the store and the counters each
//! take a share.

use crate::contestant::Contestant;
use crate::contestants::{self, ours};
use crate::number::{as_f64, short, whole};
use crate::rounds::{Effort, named, nanos_per_operation};
use crate::table::Section;
use crate::workload::MISS_CAPACITY;

const MAX_ALLOCATIONS: f64 = 5.0;

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A miss: trivial loader, two tags, one thread");
    section.note(format!(
        "Every key is new. The caches hold {} entries and are full, so each miss also evicts an entry. Allocations are \
         counted separately from the times.",
        whole(MISS_CAPACITY as u64)
    ));
    let contestants: Vec<Contestant> = contestants::misses().iter().map(|spec| spec.make(0)).collect();
    for contestant in &contestants {
        contestant.run(3 * MISS_CAPACITY as u64);
    }
    let figures = nanos_per_operation(&contestants, effort);
    let reference = named(&figures, contestants::QUICK_CACHE_MISS);
    section.table(&["", "nanoseconds", "× quick_cache", "allocations"]);
    let mut own_allocations = f64::NAN;
    for (contestant, figures) in contestants.iter().zip(&figures) {
        let allocations = allocations(contestant);
        if contestant.name == ours::MISS {
            own_allocations = allocations;
        }
        section.line(vec![
            figures.name.to_owned(),
            short(figures.median()),
            short(figures.ratio(reference)),
            short(allocations),
        ]);
    }
    // Tables grow now and then, which adds a fraction.
    section.require(
        format!("{}: at most {MAX_ALLOCATIONS} allocations", ours::MISS),
        short(own_allocations),
        own_allocations.round() <= MAX_ALLOCATIONS,
    );
    section
}

fn allocations(contestant: &Contestant) -> f64 {
    const CALLS: u64 = 20_000;
    as_f64(contestant.run_and_count_allocations(CALLS)) / as_f64(CALLS)
}
