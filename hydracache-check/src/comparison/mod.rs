//! Step 5: finds each write that changes a cached query's result without invalidating it.
//!
//! `concern.rs` decides whether a change matters to a read, `coverage.rs` whether something invalidates the
//! read, and `fixes.rs` what would.

mod concern;
mod coverage;
mod fixes;

use std::collections::{BTreeMap, BTreeSet};

use self::concern::Concern;
pub(crate) use self::fixes::{Fix, fixes};
use crate::exceptions::{Allowed, Exceptions};
use crate::program::{Invalidations, Program};
use crate::queries::effects::{Change, Kind, Task};
use crate::source::FunctionId;

/// A change that leaves a read stale.
pub(crate) struct Gap<'a> {
    /// The function with the statement.
    pub(crate) write: FunctionId,
    pub(crate) line: usize,
    /// The function that should invalidate: the write, or one of its callers.
    pub(crate) responsible: FunctionId,
    /// The task in which the responsible function runs the write.
    pub(crate) task: Option<&'a Task>,
    pub(crate) concern: Concern<'a>,
}

impl Gap<'_> {
    /// What the responsible function already invalidates after the write.
    pub(crate) fn invalidations<'p>(&self, program: &'p Program) -> impl Iterator<Item = &'p Invalidations> {
        program.invalidations_in(self.responsible, self.task)
    }
}

pub(crate) fn gaps<'a>(program: &Program<'a>, exceptions: &Exceptions) -> Vec<Gap<'a>> {
    let readers = readers_by_table(program);
    let mut gaps = Vec::new();
    for (write, effects) in program.effects.iter().enumerate() {
        for statement in &effects.statements {
            for change in &statement.changes {
                for &read in readers.get(&*change.table).into_iter().flatten() {
                    let Some((concern, open)) =
                        compare(program, exceptions, write, statement.line, change, read)
                    else {
                        continue;
                    };
                    for responsible in coverage::responsible(program, write, &open) {
                        let task = open.tasks.get(&responsible).copied();
                        gaps.push(Gap {
                            write,
                            line: statement.line,
                            responsible,
                            task,
                            concern: concern.clone(),
                        });
                    }
                }
            }
        }
    }
    gaps
}

/// A read with a computed tag cannot be compared. The report says so.
fn readers_by_table<'a>(program: &Program<'a>) -> BTreeMap<&'a str, BTreeSet<FunctionId>> {
    let mut readers = BTreeMap::<_, BTreeSet<_>>::new();
    for (&id, read) in program.reads.iter().filter(|(_, read)| !read.has_computed_tag()) {
        for used in &read.uses {
            readers.entry(&*used.table).or_default().insert(id);
        }
    }
    readers
}

/// What is left of a change after the exceptions, and the functions that run it without an invalidation.
fn compare<'a>(
    program: &Program<'a>,
    exceptions: &Exceptions,
    write: FunctionId,
    line: usize,
    change: &Change,
    read: FunctionId,
) -> Option<(Concern<'a>, coverage::Open<'a>)> {
    let concern = Concern::of(program, change, read)?;
    let open = coverage::open_callers(program, write, line, |function, task| {
        concern.is_covered_by(program, function, task)
    })?;
    if exceptions.allows(&Allowed::Read(read)) || exceptions.allows(&Allowed::Table(change.table.clone())) {
        return None;
    }

    let mut rest = concern.change;
    if let Kind::Update(set) = &mut rest.kind {
        set.retain(|column| {
            !exceptions.allows(&Allowed::Column { table: change.table.clone(), column: column.clone() })
        });
    }
    let concern = Concern::of(program, &rest, read)?;
    let open = coverage::open_callers(program, write, line, |function, task| {
        !open.functions.contains(&function)
            || concern.is_covered_by(program, function, task)
            || exceptions.allows(&Allowed::Write(function))
            || exceptions.allows(&Allowed::Pair { write: function, read })
    })?;
    Some((concern, open))
}
