//! Follows a statement up through its callers.

use std::collections::{BTreeMap, BTreeSet};

use crate::program::{Program, reachable};
use crate::queries::effects::Transaction;
use crate::source::FunctionId;

/// The functions on each chain of calls from an entry point to `write` in which none is covered. `None` if
/// there is no such chain.
pub(super) fn open_callers(
    program: &Program,
    write: FunctionId,
    is_covered: impl Fn(FunctionId) -> bool,
) -> Option<BTreeSet<FunctionId>> {
    if is_covered(write) {
        return None;
    }
    let mut callees = BTreeMap::<_, Vec<_>>::new();
    let uncovered = reachable([write], |callee| {
        let callers: Vec<_> =
            program.graph.callers[callee].iter().copied().filter(|&caller| !is_covered(caller)).collect();
        for &caller in &callers {
            callees.entry(caller).or_default().push(callee);
        }
        callers
    });
    let entry_points = uncovered.intersection(&program.graph.entry_points).copied();
    let open = reachable(entry_points, |caller| callees.remove(&caller).unwrap_or_default());
    if open.is_empty() { None } else { Some(open) }
}

/// The functions that should get the fix, so that each open chain has one.
pub(super) fn responsible(
    program: &Program,
    write: FunctionId,
    open: &BTreeSet<FunctionId>,
) -> Vec<FunctionId> {
    let mut found = Vec::new();
    reachable([write], |function| {
        if program.graph.entry_points.contains(&function) || !leaves_it_to_callers(program, function) {
            found.push(function);
            return Vec::new();
        }
        program.graph.callers[function].iter().copied().filter(|caller| open.contains(caller)).collect()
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
