//! Step 6: decides which fixes can be written, and in the fix mode writes them into the source.
//!
//! | file | job |
//! |---|---|
//! | `places.rs` | where a function begins in its file, and how its crate refers to `hydracache` |
//! | `options.rs` | the options that an attribute already has |
//! | `insertions.rs` | the text to insert for an attribute or a tag |
//! | `files.rs` | changes the files, unless something else has |

mod files;
mod insertions;
mod options;
mod places;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use self::files::Snapshot;
use self::insertions::Insertion;
pub(crate) use self::insertions::options_of_new_attribute;
pub(crate) use self::places::{Places, Unwritable};
use crate::comparison::{Finding, Obstacle};
use crate::program::Program;
use crate::source::{FileId, FunctionId};

/// Why the fix mode leaves a finding to the user.
#[derive(Clone, Copy)]
pub(crate) enum Refusal {
    Obstacle(Obstacle),
    /// The write or one of its reads.
    Unwritable(FunctionId, Unwritable),
    Counter,
    /// Each of its reads has tags by hand.
    TagsByHand,
}

pub(crate) fn refusal(places: &Places, finding: &Finding) -> Option<Refusal> {
    let unwritable = |id: FunctionId, why: Option<Unwritable>| Some(Refusal::Unwritable(id, why?));
    if let Some(obstacle) = finding.obstacle {
        return Some(Refusal::Obstacle(obstacle));
    }
    if finding.written.is_empty() {
        return Some(if finding.is_counter() { Refusal::Counter } else { Refusal::TagsByHand });
    }
    let mut reads = finding.written.of_reads.keys();
    unwritable(finding.function, places.why_no_attribute(finding.function))
        .or_else(|| reads.find_map(|&read| unwritable(read, places.why_no_tags(read))))
        .or(finding.is_counter().then_some(Refusal::Counter))
}

/// Writes each fix that nothing refuses, and returns the functions that it has changed.
pub(crate) fn apply(
    program: &Program,
    places: &Places,
    findings: &[Finding],
    snapshot: Snapshot,
) -> Result<BTreeSet<FunctionId>, String> {
    let mut of_functions = Vec::new();
    let mut of_reads = BTreeMap::<_, BTreeSet<_>>::new();
    for finding in findings.iter().filter(|finding| refusal(places, finding).is_none()) {
        let write = finding.function;
        of_functions.push((write, insertions::for_write(program, places, write, &finding.written.tags)));
        for (&read, tags) in &finding.written.of_reads {
            of_reads.entry(read).or_default().extend(tags.iter().cloned());
        }
    }
    of_functions
        .extend(of_reads.iter().map(|(&read, tags)| (read, insertions::for_read(program, read, tags))));

    let mut changed = BTreeSet::new();
    let mut of_files = BTreeMap::<FileId, Vec<Insertion>>::new();
    for (function, insertion) in of_functions {
        let Some(insertion) = insertion else { continue };
        changed.insert(function);
        of_files.entry(program.source.functions[function].file).or_default().push(insertion);
    }
    if !changed.is_empty() {
        files::ensure_built_from_source(program)?;
        snapshot.insert(program.source, &of_files)?;
    }
    Ok(changed)
}
