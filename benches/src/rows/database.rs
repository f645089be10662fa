//! Hits of a prepared database query, compared with `get` of the same key.

use crate::contestant::Contestant;
use crate::contestants::prepared;
use crate::number::{as_f64, short};
use crate::rounds::{Effort, named, nanos_per_operation};
use crate::table::Section;
use crate::workload::SMALL_SET;

/// Number of calls whose allocations are counted.
const CALLS: u64 = 1_000;

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A hit of a prepared database query");
    section.note(
        "All read the same rows with the same keys, `db:user:<id>`. `get` takes the key as text, written to the stack; the \
         prepared query takes the id.",
    );
    let contestants: Vec<Contestant> = prepared::ALL.iter().map(|spec| spec.make(SMALL_SET)).collect();
    let figures = nanos_per_operation(&contestants, effort);
    let get = named(&figures, prepared::GET);
    section.times(&figures, get);
    for spec in &prepared::ALL[1..] {
        let contestant = spec.make(SMALL_SET);
        contestant.run(CALLS);
        let allocations = as_f64(contestant.run_and_count_allocations(CALLS)) / as_f64(CALLS);
        section.require(
            format!("{}: no allocations", spec.name),
            format!("{} per call", short(allocations)),
            allocations == 0.0,
        );
    }
    section
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prepared_hit_allocates_nothing() {
        for spec in &prepared::ALL[1..] {
            let contestant = spec.make(100);
            contestant.run(1_000);
            assert_eq!(contestant.run_and_count_allocations(1_000), 0, "{}", spec.name);
        }
    }
}
