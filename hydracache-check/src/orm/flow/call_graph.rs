//! Corrects the call graph, which does not know the types of queries and rows.
//!
//! `code/` keeps every type that a value may have, because a missing callee would hide a write. This walk
//! keeps one value or none, because a guessed table would hide one. So neither can answer for the other.

use std::collections::BTreeSet;

use crate::model::effects::{Effects, Names};
use crate::source::{FunctionId, Source};

#[derive(Default)]
pub(crate) struct Callees {
    /// The callees that only the types of rows show, and those that an ORM calls.
    pub(crate) certain: BTreeSet<FunctionId>,
    /// The generic helpers whose writes the function has taken over.
    pub(crate) generic: BTreeSet<FunctionId>,
    /// The names of the resolved calls on queries and rows.
    pub(super) resolved: Names,
    /// The names in all other calls and paths.
    pub(super) others: Names,
}

impl Callees {
    /// By its name alone, `model.update(db)` looks like a call of a repository's `update`.
    pub(crate) fn correct(self, effects: &mut Effects, source: &Source) {
        // The call graph has no places, so a name that any other call has must stay.
        let only_resolved = &self.resolved - &self.others;
        effects.callees.retain(|&callee| !only_resolved.contains(&source.functions[callee].name));
        effects.ambiguous.retain(|(name, _)| !only_resolved.contains(name));
        effects.possible_callees.retain(|&callee| !only_resolved.contains(&source.functions[callee].name));
        effects.callees.extend(self.certain);
        effects.callees.extend(self.generic);
    }
}
