//! `unknown_trigger`: a write runs code in the database that is not understood.
//!
//! `sql/routine_bodies.rs` decides that. Each piece of code fails once, however many writes fire it.

use std::collections::BTreeMap;

use super::{Failure, Run};
use crate::exceptions::Allowed;
use crate::model::effects::Doubt;

/// A trigger's function with `execute format('delete from %I', name)`.
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    let mut failures = BTreeMap::new();
    for (id, effects) in run.program.effects.iter().enumerate() {
        for doubt in effects.doubts() {
            let Doubt::Trigger { name, place, what } = doubt else { continue };
            if failures.contains_key(name)
                || run.allows(&Allowed::Trigger(name.clone()))
                || run.allows(&Allowed::Write(id))
            {
                continue;
            }
            let text = format!(
                "`{}` runs `{name}` in the database, which is not understood: {what}\n  \
                 fix: check yourself that its changes are invalidated, and add `.allow_trigger({name:?}, \"why\")`",
                run.name(id)
            );
            failures.insert(name, Failure::at(&place.file, place.line, text));
        }
    }
    failures.into_values().collect()
}
