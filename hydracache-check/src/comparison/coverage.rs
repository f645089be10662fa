//! Follows a statement up through its callers.

use std::collections::{BTreeMap, BTreeSet};

use crate::program::{Program, reachable};
use crate::queries::effects::{Task, Transaction};
use crate::source::FunctionId;

/// The chains of calls from an entry point to a statement in which no function is covered.
pub(super) struct Open<'a> {
    pub(super) functions: BTreeSet<FunctionId>,
    /// A chain also begins at a task, because the callers of its function cannot cover it.
    pub(super) tasks: BTreeMap<FunctionId, &'a Task>,
}

/// `None` if the statement at this line is always covered.
pub(super) fn open_callers<'a>(
    program: &Program<'a>,
    write: FunctionId,
    line: usize,
    is_covered: impl Fn(FunctionId, Option<&Task>) -> bool,
) -> Option<Open<'a>> {
    let mut tasks = BTreeMap::new();
    let mut is_open = |function: FunctionId, runs_it: &dyn Fn(&Task) -> bool| {
        let task = program.effects[function]
            .tasks
            .iter()
            .find(|task| runs_it(task) && !is_covered(function, Some(task)));
        tasks.extend(task.map(|task| (function, task)));
        task.is_some() || !is_covered(function, None)
    };
    if !is_open(write, &|task| task.lines.contains(&line)) {
        return None;
    }
    let mut callees = BTreeMap::<_, Vec<_>>::new();
    let uncovered = reachable([write], |callee| {
        let mut callers = program.graph.callers[callee].clone();
        callers.retain(|&caller| is_open(caller, &|task| task.callees.contains(&callee)));
        for &caller in &callers {
            callees.entry(caller).or_default().push(callee);
        }
        callers
    });
    let entry_points = uncovered.intersection(&program.graph.entry_points).chain(tasks.keys()).copied();
    let functions = reachable(entry_points, |caller| callees.remove(&caller).unwrap_or_default());
    if functions.is_empty() { None } else { Some(Open { functions, tasks }) }
}

/// The functions that should get the fix, so that each open chain has one.
pub(super) fn responsible(program: &Program, write: FunctionId, open: &Open) -> Vec<FunctionId> {
    let mut found = Vec::new();
    reachable([write], |function| {
        let begins_chain =
            program.graph.entry_points.contains(&function) || open.tasks.contains_key(&function);
        if begins_chain || !leaves_it_to_callers(program, function) {
            found.push(function);
            return Vec::new();
        }
        program.graph.callers[function]
            .iter()
            .copied()
            .filter(|caller| open.functions.contains(caller))
            .collect()
    });
    found
}

fn leaves_it_to_callers(program: &Program, function: FunctionId) -> bool {
    let invalidates = |function| program.invalidations(function).next().is_some();
    let mut attributes = program.invalidations(function).flat_map(|write| &write.attributes);
    match program.effects[function].transaction {
        _ if attributes.any(|attribute| attribute.at() == "commit") => false,
        Transaction::Unfinished => true,
        Transaction::Possible if runs_in_transaction(program, function) => true,
        // The fix follows the program's habit, and goes where its other invalidations are.
        _ => {
            !invalidates(function)
                && program.graph.callers[function].iter().any(|&caller| invalidates(caller))
        }
    }
}

/// Whether a caller may pass its transaction as the function's connection.
fn runs_in_transaction(program: &Program, function: FunctionId) -> bool {
    let lenders = reachable([function], |borrower| match program.effects[borrower].transaction {
        Transaction::Possible => program.graph.callers[borrower].clone(),
        _ => Vec::new(),
    });
    lenders.iter().any(|&lender| {
        !matches!(program.effects[lender].transaction, Transaction::None | Transaction::Possible)
    })
}
