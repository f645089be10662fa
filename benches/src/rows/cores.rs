//! Throughput of hits on all cores, and its growth from one thread.

use std::thread;

use crate::contestant::{Contestant, ContestantSpec};
use crate::contestants::{self, ours, parts};
use crate::number::{as_f64, short};
use crate::rounds::{Effort, Figures, named, throughput};
use crate::table::Section;
use crate::workload::SMALL_SET;

/// How the title of the section begins that the chart shows.
pub(crate) const TITLE: &str = "Hits on all cores";

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new(format!("{TITLE}: {} threads", cores()));
    section.note("Millions of hits per second, all threads together. Each thread reads all 1,000 entries.");
    let (alone, all) = on_all_cores(&mut section, &contestants::multi_core_hits(), SMALL_SET, effort);
    judge(&mut section, &alone, &all, 2.0);
    section
}

/// Measures the hits of one key. Its lock and its reference count limit caches in which all threads write to
/// them.
pub(crate) fn measure_hot_key(effort: Effort) -> Section {
    let mut section = Section::new(format!("One hot key on all cores: {} threads", cores()));
    section.note("Millions of hits per second, all threads together. All threads read the same entry.");
    let specs = [contestants::multi_core_hits(), ours::SAME_OR_OWN_KEY.to_vec()].concat();
    let (alone, all) = on_all_cores(&mut section, &specs, 1, effort);
    judge(&mut section, &alone, &all, 4.0);
    let [same, own] = ours::SAME_OR_OWN_KEY.map(|spec| named(&all, spec.name));
    section.at_least("the same key on each thread: as fast as a key for each", 0.95, same.ratio(own), "×");
    section
}

fn cores() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

/// Measures and lists the throughput of one thread and of all threads.
fn on_all_cores(
    section: &mut Section,
    specs: &[ContestantSpec],
    entries: u64,
    effort: Effort,
) -> (Vec<Figures>, Vec<Figures>) {
    let contestants: Vec<Contestant> = specs.iter().map(|spec| spec.make(entries)).collect();
    let alone = throughput(&contestants, 1, effort);
    let all = throughput(&contestants, cores(), effort);
    let reference = named(&all, parts::NO_TTL);
    let all_threads = format!("{} threads, M/s", cores());
    section.table(&["", "1 thread, M/s", &all_threads, "growth", "× minimal hit"]);
    for (alone, all) in alone.iter().zip(&all) {
        section.line(vec![
            all.name.to_owned(),
            short(alone.median()),
            short(all.median()),
            short(growth(alone, all)),
            short(all.ratio(reference)),
        ]);
    }
    (alone, all)
}

/// The throughput of all threads divided by that of one thread.
fn growth(alone: &Figures, all: &Figures) -> f64 {
    all.median() / alone.median()
}

/// `factor` is the aim in comparison with the fastest other cache.
fn judge(section: &mut Section, alone: &[Figures], all: &[Figures], factor: f64) {
    let own = named(all, ours::ASYNC);
    let peers = contestants::peers();
    let fastest = all
        .iter()
        .filter(|figures| peers.contains(&figures.name))
        .max_by(|one, other| one.median().total_cmp(&other.median()))
        .expect("other caches were measured");
    let aim = format!("{}: {factor} × the fastest other cache, {}", own.name, fastest.name);
    section.at_least(aim, factor, own.ratio(fastest), "×");
    section.at_least(
        format!("{}: throughput grows with cores", own.name),
        0.95 * as_f64(cores() as u64),
        growth(named(alone, ours::ASYNC), own),
        "×",
    );
}
