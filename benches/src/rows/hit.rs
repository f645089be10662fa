//! Hits on one thread, compared with a minimal hit and with other caches.

use crate::allocator::Watch;
use crate::contestant::{Contestant, ContestantSpec};
use crate::contestants::{self, ours, parts};
use crate::number::{as_f64, short, whole};
use crate::rounds::{Effort, Figures, named, nanos_per_operation};
use crate::table::Section;
use crate::workload::{LARGE_SET, SMALL_SET, TINY_SET};

/// How much longer a hit may take if the entry can expire.
const TTL_NANOS: f64 = 10.0;

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A hit: 64-byte value, two tags, one thread");
    section.note(format!(
        "{} entries, requested in scattered order. Direct `get` calls use the same text key, written to the stack. The \
         forms of `cached` convert it to a `String`, except the first one, whose key is the number. Only the two \
         HydraCaches have tags.",
        whole(SMALL_SET)
    ));
    let figures = among(&contestants::hits(), SMALL_SET, effort);
    section.times(&figures, named(&figures, parts::NO_TTL));
    judge_peers(&mut section, &figures);
    let own = named(&figures, ours::ASYNC);
    judge_ttl(&mut section, &figures);
    let by_text = named(&figures, ours::BY_TEXT);
    section.at_most(format!("{}: 1.5 × the number", by_text.name), 1.5, by_text.ratio(own), "×");
    let public = named(&figures, contestants::PUBLIC_ATTRIBUTE).ratio(own);
    section.at_least("8 × faster than the attribute of the public hydracache", 8.0, public, "×");
    let quick = named(&figures, contestants::QUICK_CACHE_HIT);
    for (manual, factor) in [(ours::GET, 1.0), (ours::GET_OR_LOAD_WITH, 2.0)] {
        let ratio = named(&figures, manual).ratio(quick);
        section.at_most(format!("{manual}: {factor} × {}", quick.name), factor, ratio, "×");
    }
    judge_allocations(&mut section);
    section
}

/// Measures hits among so few entries that memory access takes no time.
pub(crate) fn measure_few_entries(effort: Effort) -> Section {
    let mut section = Section::new("A hit among few entries");
    section.note(format!("{TINY_SET} entries, one thread."));
    let figures = among(&contestants::multi_core_hits(), TINY_SET, effort);
    section.times(&figures, named(&figures, parts::NO_TTL));
    judge_peers(&mut section, &figures);
    judge_ttl(&mut section, &figures);
    section
}

/// Measures hits among so many entries that most of the time is spent on memory access.
pub(crate) fn measure_many_entries(effort: Effort) -> Section {
    let mut section = Section::new("A hit among many entries");
    section.note(format!(
        "{} entries, more than fit into the CPU caches, so the times depend mostly on memory access.",
        whole(LARGE_SET)
    ));
    let figures = among(&contestants::multi_core_hits(), LARGE_SET, effort);
    section.times(&figures, named(&figures, parts::NO_TTL));
    let quick = named(&figures, contestants::QUICK_CACHE_HIT);
    let own = named(&figures, ours::ASYNC);
    section.at_most(format!("{}: not slower than {}", own.name, quick.name), 1.0, own.ratio(quick), "×");
    section
}

fn among(specs: &[ContestantSpec], entries: u64, effort: Effort) -> Vec<Figures> {
    let contestants: Vec<Contestant> = specs.iter().map(|spec| spec.make(entries)).collect();
    nanos_per_operation(&contestants, effort)
}

fn judge_peers(section: &mut Section, figures: &[Figures]) {
    let own = named(figures, ours::ASYNC);
    let fastest = |names: &[&str]| {
        let figures = figures.iter().filter(|figures| names.contains(&figures.name));
        figures.min_by(|one, other| one.median().total_cmp(&other.median())).expect("they were measured")
    };
    let aims = [
        ("the fastest form of `cached`", 1.0, fastest(&contestants::forms_of_cached())),
        ("the fastest cache with eviction", 2.0, fastest(&contestants::WITH_EVICTION)),
    ];
    for (who, factor, peer) in aims {
        let aim = format!("{}: {factor} × as fast as {who}, {}", own.name, peer.name);
        section.at_least(aim, factor, peer.ratio(own), "×");
    }
}

fn judge_ttl(section: &mut Section, figures: &[Figures]) {
    let cost = named(figures, ours::ASYNC_TTL).median() - named(figures, ours::ASYNC).median();
    section.at_most("a TTL costs 10 ns", TTL_NANOS, cost, "ns");
}

fn judge_allocations(section: &mut Section) {
    const CALLS: u64 = 1_000;
    // `get_or_load` is left out: its options are created before the call, and their tags are on the heap.
    for spec in ours::HITS.iter().filter(|spec| spec.name != ours::GET_OR_LOAD) {
        let contestant = spec.make(SMALL_SET);
        contestant.run(CALLS);
        let allocations = as_f64(contestant.run_and_count_allocations(CALLS)) / as_f64(CALLS);
        section.holds(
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
