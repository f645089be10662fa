//! Reports the tags of reads that no write invalidates. Code without attributes or a trigger may still do so,
//! so `install` refuses none of them.

use super::entity_checks::report;
use super::suspect::Suspect;
use super::{misspelled, promises};
use crate::problem::{ProblemKind, Problems};

/// Reports each such tag. `manual` are the tags of code without attributes.
pub(super) fn check(problems: &Problems, manual: &[String]) {
    for suspect in suspects() {
        if !manual.iter().any(|known| suspect.is_invalidated_by(known)) {
            report(problems, ProblemKind::UnwrittenTag, suspect.site.name(), &suspect.finding);
        }
    }
}

/// Withdraws the reports for the tags that triggers invalidate, which only a running feed knows.
pub(in crate::functions) fn accept_triggers(problems: &Problems, tags: &[&str]) {
    for suspect in suspects() {
        if tags.iter().any(|known| suspect.is_invalidated_by(known)) {
            problems.remove_finding(ProblemKind::UnwrittenTag, suspect.site.name(), suspect.finding);
        }
    }
}

/// A tag in `only` may be misspelled too. It is then reported once, with the spelling of the write.
fn suspects() -> Vec<Suspect> {
    let mut all = misspelled::suspects();
    for promise in promises::suspects() {
        if !all.iter().any(|known| std::ptr::eq(known.site, promise.site) && known.tag == promise.tag) {
            all.push(promise);
        }
    }
    all
}
