//! Hits of other value types. Aims: a hit costs a 64-byte hit plus the clone; a hit of an `Arc` does not
//! depend on its size.

use crate::contestant::Contestant;
use crate::contestants::values;
use crate::rounds::{Effort, Figures, named, nanos_per_operation};
use crate::table::Section;

/// Largest ratio of two times that count as equal.
const SAME: f64 = 1.15;

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("Hits of other value types: text, 8 KiB, `Arc`");
    let contestants: Vec<Contestant> = values::ALL.iter().map(|spec| spec.make(0)).collect();
    let figures = nanos_per_operation(&contestants, effort);
    let record = named(&figures, values::RECORD);
    section.times(&figures, record);
    for (own, clone) in [(values::BYTES, values::CLONE_BYTES), (values::TEXT, values::CLONE_TEXT)] {
        let own = named(&figures, own);
        let allowed = Figures::sum("allowed", &[named(&figures, clone), record]);
        section.at_most(format!("{}: its clone plus a 64-byte hit", own.name), 1.0, own.ratio(&allowed), "×");
    }
    let (large, small) = (named(&figures, values::SHARED), named(&figures, values::SHARED_SMALL));
    section.at_most("`Arc` of 8 KiB: as fast as one of 64 bytes", SAME, large.ratio(small), "×");
    section
}
