//! Compares recorded calls with the findings of the check.

use std::collections::{BTreeMap, BTreeSet};

use crate::recording::{Call, Effects};

/// Requires that the check finds all that each call did, unless it lists a write as not understood.
///
/// `surplus` has the tables, changes and doubts that it finds beyond that, as `function: effect`. Otherwise a
/// check that understands nothing would pass. Surplus columns of a read are not compared.
pub(crate) fn assert_found(service: &str, forms: &str, calls: &[Call], surplus: &[&str]) {
    let findings = hydracache_check::queries().directory(service).directory(forms).tables();
    let mut failures = uncalled(&findings, calls);
    let mut actual_surplus = BTreeSet::new();
    for call in calls {
        let own_findings = call.functions.split(" + ").filter_map(|function| findings.get(function));
        let found: Effects = own_findings.flatten().cloned().collect();
        let done = call.effects();
        let missed: Vec<_> = done.iter().filter(|effect| !is_found(effect, &found)).collect();
        if !missed.is_empty() && !found.contains("unknown write") {
            let Call { functions, statements, .. } = call;
            failures
                .push(format!("{functions}: missed {missed:?}\n  found {found:?}\n  sent {statements:?}"));
        }
        for effect in found.difference(&done) {
            let is_read_column = effect.starts_with("reads ") && effect.contains('.');
            if !is_read_column {
                actual_surplus.insert(format!("{}: {effect}", call.functions));
            }
        }
    }
    let surplus: BTreeSet<_> = surplus.iter().map(|&line| line.to_owned()).collect();
    failures.extend(actual_surplus.difference(&surplus).map(|line| format!("{line}: found, but not done")));
    failures.extend(surplus.difference(&actual_surplus).map(|line| format!("{line}: no longer surplus")));
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn uncalled(findings: &BTreeMap<String, Effects>, calls: &[Call]) -> Vec<String> {
    let called: Vec<_> = calls.iter().flat_map(|call| call.functions.split(" + ")).collect();
    let mut failures = Vec::new();
    for (function, found) in findings {
        if !found.is_empty() && !called.contains(&function.as_str()) {
            failures.push(format!("{function}: the test does not call it, but the check found {found:?}"));
        }
    }
    failures
}

fn is_found(effect: &str, found: &Effects) -> bool {
    let (verb, target) = effect.split_once(' ').unwrap();
    let table = target.split('.').next().unwrap();
    if found.contains(effect) || found.contains(&format!("{verb} {table}.*")) {
        return true;
    }
    // Without `returning`, both ORMs select the row that they have just saved.
    let saves_table = found.contains(&format!("inserts {table}"))
        || found.iter().any(|other| other.starts_with(&format!("updates {table}.")));
    verb == "reads" && saves_table
}
