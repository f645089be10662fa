//! `missing_invalidation`: a write changes what a cached query returns, and nothing invalidates that.
//!
//! `gaps` in `comparison/mod.rs` finds them, and `report/advice.rs` words their fixes.

use std::collections::{BTreeMap, BTreeSet};

use super::{Run, join};
use crate::comparison::Finding;
use crate::model::effects::{ALL, Change, Kind};
use crate::source::FunctionId;

/// One change of one statement, with all the reads that it leaves stale.
pub(crate) struct Headline<'a> {
    pub(crate) file: &'a str,
    pub(crate) line: usize,
    pub(crate) reads: BTreeSet<FunctionId>,
    write: FunctionId,
    action: String,
}

/// `update users set name = $1`, if a cached function has `select name from users`.
pub(crate) fn headlines<'a>(run: &Run<'a>, finding: &Finding) -> Vec<Headline<'a>> {
    let mut reads = BTreeMap::<_, BTreeSet<_>>::new();
    for gap in &finding.gaps {
        let change = &gap.concern.change;
        // What a statement does by itself comes before its cascades.
        let place = (run.program.file_of(gap.write), gap.line, change.cascade_of.is_some());
        reads.entry((place, action(change), gap.write)).or_default().insert(gap.concern.read);
    }
    let all = reads.into_iter();
    all.map(|(((file, line, _), action, write), reads)| Headline { file, line, reads, write, action })
        .collect()
}

impl Headline<'_> {
    pub(crate) fn text(&self, run: &Run, responsible: FunctionId) -> String {
        let caller = if self.write == responsible {
            String::new()
        } else {
            format!("its caller {} ", run.quoted(responsible))
        };
        let reads: BTreeSet<_> = self.reads.iter().map(|&read| run.quoted(read)).collect();
        format!(
            "{}: {} {}, but {caller}does not invalidate {} [missing_invalidation]",
            run.plan.place(self.file, self.line),
            run.quoted(self.write),
            self.action,
            join(reads, ", ")
        )
    }
}

fn action(Change { table, kind, cascade_of, made_by, .. }: &Change) -> String {
    let action = match kind {
        Kind::Insert => format!("inserts into `{table}`"),
        Kind::Delete => format!("deletes from `{table}`"),
        Kind::Update(set) if set.contains(ALL) => format!("updates `{table}`"),
        Kind::Update(set) => {
            format!("updates {}", join(set.iter().map(|column| format!("`{table}.{column}`")), ", "))
        }
    };
    match (made_by, cascade_of) {
        (Some(code), _) => format!("{action} (through the {code})"),
        (None, Some(parent)) => format!("{action} (a cascade from `{parent}`)"),
        (None, None) => action,
    }
}
