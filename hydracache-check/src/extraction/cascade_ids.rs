//! Passes the key of a deleted row on to the rows that its cascade deletes.

use crate::model::bindings::Bindings;
use crate::model::effects::{Change, Kind};
use crate::schema::{Action, Reference, Schema};

/// `changes` are those of one statement, with their cascades.
pub(crate) fn add_bindings(changes: &mut [Change], schema: &Schema) {
    if changes.iter().all(|change| change.before.is_empty() && change.returned.is_empty()) {
        return;
    }
    // A partition does not list the foreign keys of its table, so the ways to it are unknown.
    let is_partition =
        |change: &Change| schema.tables.get(&change.table).is_some_and(|table| !table.parents.is_empty());
    if changes.iter().any(is_partition) && changes.iter().any(|change| has_references_to(change, schema)) {
        for change in changes {
            change.before.clear();
            change.returned.clear();
        }
        return;
    }
    let mut revised = Vec::new();
    for (at, change) in changes.iter().enumerate() {
        match ways_to(change, changes, schema)[..] {
            [] => {}
            [(cause, reference)]
                if change.cascade_of.is_some()
                    && change.kind == Kind::Delete
                    && ways_to(cause, changes, schema).is_empty() =>
            {
                revised.push((at, inherited(cause, reference, &change.table, schema)));
            }
            // The change also stands for rows with other values.
            _ => revised.push((at, Bindings::new())),
        }
    }
    for (at, before) in revised {
        changes[at].before = before;
        changes[at].returned.clear();
    }
}

fn has_references_to(change: &Change, schema: &Schema) -> bool {
    let mut references = schema.tables.values().flat_map(|table| &table.references);
    references.any(|reference| reference.parent == change.table)
}

/// Each change and foreign key by which a cascade may make a change of this kind.
fn ways_to<'a>(change: &Change, all: &'a [Change], schema: &'a Schema) -> Vec<(&'a Change, &'a Reference)> {
    let mut ways = Vec::new();
    for reference in schema.tables.get(&change.table).into_iter().flat_map(|table| &table.references) {
        for cause in all.iter().filter(|cause| cause.table == reference.parent) {
            let is_way = match (&cause.kind, &change.kind) {
                (Kind::Delete, Kind::Delete) => reference.on_delete == Action::Cascade,
                (_, Kind::Update(set)) if !reference.columns.iter().all(|column| set.contains(column)) => {
                    false
                }
                (Kind::Delete, Kind::Update(_)) => reference.on_delete == Action::Reset,
                (Kind::Update(_), Kind::Update(_)) => reference.on_update != Action::Nothing,
                _ => false,
            };
            if is_way {
                ways.push((cause, reference));
            }
        }
    }
    ways
}

fn inherited(cause: &Change, reference: &Reference, child: &str, schema: &Schema) -> Bindings {
    let referenced = schema.referenced_columns(reference);
    let mut bindings = Bindings::new();
    // After a rename, the list has the old and the new name of a column.
    if referenced.len() != reference.columns.len() {
        return bindings;
    }
    for (own, of_parent) in reference.columns.iter().zip(referenced) {
        if let Some(binding) = cause.before.get(of_parent) {
            bindings.insert(own.clone(), binding.clone().compared_with(schema, child, own));
        }
    }
    bindings
}
