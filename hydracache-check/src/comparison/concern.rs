//! Decides whether a change matters to a read, and whether a function invalidates the read for it.

use hydracache_runtime::check_support::Row;

use crate::program::{Invalidations, Program, Read};
use crate::queries::effects::{ALL, Change, Kind, Task, Use, overlap};
use crate::source::FunctionId;

#[derive(Clone)]
pub(crate) struct Concern<'a> {
    pub(crate) read: FunctionId,
    /// An update has only the columns that the read uses.
    pub(crate) change: Change,
    /// The read's mentions of the table that the change matters to.
    pub(super) uses: Vec<&'a Use>,
}

impl<'a> Concern<'a> {
    pub(super) fn of(program: &Program<'a>, change: &Change, read: FunctionId) -> Option<Self> {
        let uses: Vec<_> =
            program.reads[&read].uses.iter().copied().filter(|used| matters(change, used)).collect();
        if uses.is_empty() {
            return None;
        }
        let mut change = change.clone();
        if let Kind::Update(set) = &mut change.kind {
            set.retain(|column| {
                column == ALL
                    || uses.iter().any(|used| used.columns.contains(ALL) || used.columns.contains(column))
            });
        }
        Some(Self { read, change, uses })
    }

    /// How the changed row relates to the values of the read, or of a cached function that it calls.
    pub(super) fn row_for(&self, cached: &Read) -> Row {
        let rows = self.uses.iter().filter(|used| may_add_row(&self.change, used)).map(|used| {
            let chooses_rows = used.chooses_rows && cached.body.contains(&self.read);
            if chooses_rows || cached.main_table == Some(&used.table) { Row::New } else { Row::NewInside }
        });
        rows.max().unwrap_or(Row::Contained)
    }

    pub(super) fn is_covered_by(&self, program: &Program, function: FunctionId, task: Option<&Task>) -> bool {
        // A loader that writes, as in "find or create", returns what it has written.
        (function == self.read && task.is_none())
            || program.invalidations_in(function, task).any(|write| self.is_invalidated_by(program, write))
    }

    fn is_invalidated_by(&self, program: &Program, write: &Invalidations) -> bool {
        write.trusted.is_some()
            || program.reads[&self.read].follows.iter().any(|id| {
                let cached = &program.reads[id];
                let row = self.row_for(cached);
                write.functions.contains(id)
                    || write.attributes.iter().any(|attribute| cached.links.is_target_of(attribute))
                    || write.tags.iter().any(|tag| cached.links.is_invalidated_by(tag, row))
            })
    }
}

fn matters(change: &Change, used: &Use) -> bool {
    change.table == used.table
        && match &change.kind {
            Kind::Delete => true,
            Kind::Insert => !used.by_key,
            Kind::Update(set) => overlap(set, &used.columns),
        }
}

/// Whether the change may make a row pass the query's filter.
fn may_add_row(change: &Change, used: &Use) -> bool {
    match &change.kind {
        Kind::Insert => true,
        // A cascade only takes a row away from its parent.
        Kind::Update(set) => change.cascade_of.is_none() && overlap(set, &used.filters) && !is_only_key(used),
        Kind::Delete => false,
    }
}

fn is_only_key(used: &Use) -> bool {
    used.by_key && used.filters.len() == 1 && used.filters == used.selectors
}
