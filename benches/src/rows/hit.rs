//! Hits among few entries: the attribute beside calls with a string key.

use crate::allocator::Watch;
use crate::contestant::Contestant;
use crate::contestants::{self, ours};
use crate::number::{as_f64, short, whole};
use crate::rounds::{Effort, named, nanos_per_operation};
use crate::table::Section;
use crate::workload::SMALL_SET;

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A hit by a string key: 64-byte value, two tags, one thread");
    section.note(format!(
        "{} entries, which stay in the caches of the CPU. All calls without an attribute use the same string key, written \
         to the stack; `cached` converts it to a `String`. Only HydraCache has tags.",
        whole(SMALL_SET)
    ));
    let contestants: Vec<Contestant> = contestants::hits().iter().map(|spec| spec.make(SMALL_SET)).collect();
    let figures = nanos_per_operation(&contestants, effort);
    let quick = named(&figures, contestants::QUICK_CACHE_HIT);
    section.times(&figures, quick);
    judge_allocations(&mut section);
    section
}

fn judge_allocations(section: &mut Section) {
    const CALLS: u64 = 1_000;
    // `get_or_load` is left out: its options are created before the call, and their tags are on the heap.
    for spec in ours::HITS.iter().filter(|spec| spec.name != ours::GET_OR_LOAD) {
        let contestant = spec.make(SMALL_SET);
        contestant.run(CALLS);
        let allocations = as_f64(contestant.run_and_count_allocations(CALLS)) / as_f64(CALLS);
        section.require(
            format!("{}: no allocations", spec.name),
            format!("{} per call", short(allocations)),
            allocations == 0.0,
        );
    }
    // Check that the counter works; otherwise the zeros above prove nothing.
    let watch = Watch::start();
    let before = watch.allocations();
    drop(std::hint::black_box(Box::new(before)));
    assert_eq!(watch.allocations(), before + 1, "allocations are counted");
}
