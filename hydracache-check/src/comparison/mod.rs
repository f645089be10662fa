//! Step 5: finds each write that changes a cached query's result without invalidating it.
//!
//! | file | job |
//! |---|---|
//! | `concern.rs`, `lookups.rs` | whether a change matters to a read |
//! | `coverage.rs` | whether something invalidates the read |
//! | `placement.rs` | which function should |
//! | `written.rs` | with which tags, if the read has none by hand |
//! | `ids.rs`, `template.rs` | with which ids, and whether the ids in the source are still right |
//! | `wrong_ids.rs` | whether a tag by hand has the wrong argument |
//! | `fixes/` | the advice for a read with tags by hand |
//! | `plan.rs` | one finding for each function |

mod concern;
mod coverage;
mod fixes;
mod ids;
mod lookups;
mod placement;
mod plan;
mod template;
mod written;
mod wrong_ids;

use std::collections::{BTreeMap, BTreeSet};

use self::concern::Concern;
pub(crate) use self::fixes::UNKNOWN_ID;
use self::lookups::Lookups;
pub(crate) use self::placement::Obstacle;
pub(crate) use self::plan::{Additions, Finding, findings};
use crate::exceptions::{Allowed, Exceptions};
use crate::program::{Invalidations, Moment, Program};
use crate::queries::completion::Task;
use crate::queries::effects::{Change, Kind, Statement};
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
    pub(crate) obstacle: Option<Obstacle>,
    /// A callee that does invalidate the read, but before the commit.
    pub(crate) too_early: Option<FunctionId>,
    /// The statement only counts up or sets times.
    pub(crate) only_counts: bool,
    pub(crate) concern: Concern<'a>,
}

impl Gap<'_> {
    /// What the responsible function already invalidates after the write.
    pub(crate) fn invalidations<'p>(&self, program: &'p Program) -> impl Iterator<Item = &'p Invalidations> {
        program.invalidations_at(self.responsible, self.task.map_or(Moment::Return, Moment::InTask))
    }

    /// The cached function that gets the read's tags.
    pub(crate) fn owner(&self, program: &Program) -> FunctionId {
        program.owner_of_entries(self.concern.read)
    }
}

pub(crate) fn gaps<'a>(program: &Program<'a>, exceptions: &Exceptions) -> Vec<Gap<'a>> {
    let mut comparison = Comparison { program, exceptions, lookups: Lookups::of(program) };
    let mut gaps = comparison.gaps_of(program.reads.keys().copied());

    // A read that gets its first tag must also follow inserts. Otherwise a second run would write more.
    let added = comparison.lookups.add_tagged(program, gaps.iter().map(|gap| gap.owner(program)));
    gaps.retain(|gap| !added.contains(&gap.concern.read));
    gaps.extend(comparison.gaps_of(added.into_iter()));
    gaps
}

struct Comparison<'c, 'a> {
    program: &'c Program<'a>,
    exceptions: &'c Exceptions<'c>,
    lookups: Lookups,
}

impl<'a> Comparison<'_, 'a> {
    fn gaps_of(&self, reads: impl Iterator<Item = FunctionId>) -> Vec<Gap<'a>> {
        let readers = readers_by_table(self.program, reads);
        let mut gaps = Vec::new();
        for (write, effects) in self.program.effects.iter().enumerate() {
            for statement in &effects.statements {
                for change in &statement.changes {
                    for &read in readers.get(&*change.table).into_iter().flatten() {
                        gaps.extend(self.gaps_of_change(write, statement, change, read));
                    }
                }
            }
        }
        gaps
    }

    fn gaps_of_change(
        &self,
        write: FunctionId,
        statement: &Statement,
        change: &Change,
        read: FunctionId,
    ) -> Vec<Gap<'a>> {
        let program = self.program;
        let line = statement.line;
        let Some((concern, open)) = self.compare(write, line, change, read) else { return Vec::new() };
        let only_counts = only_counts(program, statement, change);
        let is_early = |id: &FunctionId| concern.is_covered_by(program, *id, Moment::Return);
        let too_early = open.borrowers.iter().copied().find(is_early);
        let is_by_hand = program.reads[&program.owner_of_entries(read)].has_tags_by_hand;
        let mut gaps = Vec::new();
        for (responsible, obstacle) in placement::responsible(program, &open, is_by_hand) {
            let task = open.tasks.get(&responsible).copied();
            let concern = concern.clone();
            gaps.push(Gap { write, line, responsible, task, obstacle, too_early, only_counts, concern });
        }
        gaps
    }

    /// What is left of a change after the exceptions, and the functions that run it without an invalidation.
    fn compare(
        &self,
        write: FunctionId,
        line: usize,
        change: &Change,
        read: FunctionId,
    ) -> Option<(Concern<'a>, coverage::Open<'a>)> {
        let Self { program, exceptions, lookups } = self;
        let concern = Concern::of(program, lookups, change, read)?;
        let needs_proof = program.reads[&program.owner_of_entries(read)].has_only_written_tags();
        let open = coverage::open_callers(program, write, line, needs_proof, |function, moment| {
            concern.is_covered_by(program, function, moment)
        })?;
        if exceptions.allows(&Allowed::Read(read)) || exceptions.allows(&Allowed::Table(change.table.clone()))
        {
            return None;
        }

        let mut rest = concern.change;
        if let Kind::Update(set) = &mut rest.kind {
            set.retain(|column| {
                !exceptions.allows(&Allowed::Column { table: change.table.clone(), column: column.clone() })
            });
        }
        let concern = Concern::of(program, lookups, &rest, read)?;
        let open = coverage::open_callers(program, write, line, needs_proof, |function, moment| {
            let is_borrower = matches!(moment, Moment::BeforeCommit) && open.borrowers.contains(&function);
            (!is_borrower && !open.functions.contains(&function))
                || concern.is_covered_by(program, function, moment)
                || exceptions.allows(&Allowed::Write(function))
                || exceptions.allows(&Allowed::Pair { write: function, read })
        })?;
        Some((concern, open))
    }
}

/// A read with a computed tag cannot be compared. The report says so.
fn readers_by_table<'a>(
    program: &Program<'a>,
    reads: impl Iterator<Item = FunctionId>,
) -> BTreeMap<&'a str, BTreeSet<FunctionId>> {
    let mut readers = BTreeMap::<_, BTreeSet<_>>::new();
    for id in reads.filter(|id| !program.reads[id].has_computed_tag()) {
        for used in &program.reads[&id].uses {
            readers.entry(&*used.table).or_default().insert(id);
        }
    }
    readers
}

fn only_counts(program: &Program, statement: &Statement, change: &Change) -> bool {
    let Kind::Update(set) = &change.kind else { return false };
    let table = program.schema.tables.get(&change.table);
    let is_automatic = |column: &String| table.is_some_and(|table| table.timestamps.contains(column));
    set.iter().all(|column| statement.counters.contains(column) || is_automatic(column))
}
