//! Follows a statement up through its callers.

use std::collections::{BTreeMap, BTreeSet};

use crate::program::{Lending, Moment, Program, reachable};
use crate::queries::effects::Task;
use crate::source::FunctionId;

/// The chains of calls from an entry point to a statement in which no function is covered.
pub(super) struct Open<'a> {
    /// Where the chains end: at the statement, or at the commit of its transaction.
    pub(super) ends: Vec<Step>,
    pub(super) functions: BTreeSet<FunctionId>,
    /// A chain also begins at a task, because the callers of its function cannot cover it.
    pub(super) tasks: BTreeMap<FunctionId, &'a Task>,
    /// The functions between the statement and such a commit.
    pub(super) borrowers: BTreeSet<FunctionId>,
}

/// A function, and the part of it that makes the write.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Step {
    pub(super) function: FunctionId,
    pub(super) cause: Cause,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cause {
    Statement { line: usize },
    Callee(FunctionId),
}

impl Cause {
    pub(super) fn is_in(self, task: &Task) -> bool {
        match self {
            Self::Statement { line } => task.lines.contains(&line),
            Self::Callee(callee) => task.callees.contains(&callee),
        }
    }
}

/// `None` if the statement at this line is always covered.
pub(super) fn open_callers<'a>(
    program: &Program<'a>,
    write: FunctionId,
    line: usize,
    is_covered: impl Fn(FunctionId, Moment) -> bool,
) -> Option<Open<'a>> {
    let mut tasks = BTreeMap::new();
    let mut is_open = |Step { function, cause }: Step| {
        let mut own = program.effects[function].tasks.iter();
        let task = own.find(|task| cause.is_in(task) && !is_covered(function, Moment::InTask(task)));
        tasks.extend(task.map(|task| (function, task)));
        task.is_some() || !is_covered(function, Moment::Return)
    };
    let (borrowers, mut ends) = commits_of(program, write, &is_covered);
    ends.insert(0, Step { function: write, cause: Cause::Statement { line } });
    ends.retain(|&end| is_open(end));

    let mut callees = BTreeMap::<_, Vec<_>>::new();
    let uncovered = reachable(ends.iter().map(|end| end.function), |callee| {
        let mut callers = program.graph.callers[callee].clone();
        callers.retain(|&caller| is_open(Step { function: caller, cause: Cause::Callee(callee) }));
        for &caller in &callers {
            callees.entry(caller).or_default().push(callee);
        }
        callers
    });
    let entry_points = uncovered.intersection(&program.graph.entry_points).chain(tasks.keys()).copied();
    let functions = reachable(entry_points, |caller| callees.remove(&caller).unwrap_or_default());
    ends.retain(|end| functions.contains(&end.function));
    if ends.is_empty() { None } else { Some(Open { ends, functions, tasks, borrowers }) }
}

/// The functions that return before the write is committed, and the callers that commit it.
///
/// Each of those callers must be covered again. A read before its commit would cache the old row.
fn commits_of(
    program: &Program,
    write: FunctionId,
    is_covered: &impl Fn(FunctionId, Moment) -> bool,
) -> (BTreeSet<FunctionId>, Vec<Step>) {
    let mut commits = Vec::new();
    let mut borrowers = BTreeSet::new();
    reachable([write], |callee| {
        let mut lenders = Vec::new();
        if !program.commits.is_certainly_inside(callee) || is_covered(callee, Moment::BeforeCommit) {
            return lenders;
        }
        borrowers.insert(callee);
        for &caller in &program.graph.callers[callee] {
            let Some(lending) = program.commits.lending(caller, callee) else { continue };
            // A `DbCache` transaction repeats the invalidations of the writes inside it.
            if program.commits.of_db_cache(caller).is_some() {
                continue;
            }
            lenders.push(caller);
            if lending == Lending::Own {
                commits.push(Step { function: caller, cause: Cause::Callee(callee) });
            }
        }
        lenders
    });
    (borrowers, commits)
}
