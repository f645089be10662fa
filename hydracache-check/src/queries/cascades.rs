//! Adds the changes that the database makes by itself: cascades and generated columns.

use std::collections::HashMap;

use super::effects::{Change, Kind};
use crate::schema::{Action, Reference, Schema};

pub(super) struct Cascades<'a> {
    schema: &'a Schema,
    /// For each table, the tables that refer to it.
    children: HashMap<&'a str, Vec<(&'a str, &'a Reference)>>,
}

impl<'a> Cascades<'a> {
    pub(super) fn of(schema: &'a Schema) -> Self {
        let mut children = HashMap::<_, Vec<_>>::new();
        for (name, table) in &schema.tables {
            for reference in &table.references {
                children.entry(&*reference.parent).or_default().push((&**name, reference));
            }
        }
        Self { schema, children }
    }

    pub(super) fn add_to(&self, changes: &mut Vec<Change>) {
        let mut next = 0;
        while let Some(cause) = changes.get(next).cloned() {
            next += 1;
            for &(child, reference) in self.children.get(&*cause.table).into_iter().flatten() {
                if let Some(kind) = self.effect_on_child(&cause.kind, reference)
                    && !changes.iter().any(|known| known.table == child && known.kind == kind)
                {
                    changes
                        .push(Change { cascade_of: Some(cause.table.clone()), ..Change::new(child, kind) });
                }
            }
        }
        for change in changes {
            self.add_generated_columns(change);
        }
    }

    fn effect_on_child(&self, cause: &Kind, reference: &Reference) -> Option<Kind> {
        let changes_reference = match cause {
            Kind::Insert => false,
            Kind::Delete if reference.on_delete == Action::Cascade => return Some(Kind::Delete),
            Kind::Delete => reference.on_delete == Action::Reset,
            // An update of unknown columns hardly ever changes a key, so only a named column counts.
            Kind::Update(set) => {
                let referenced = match self.schema.tables.get(&reference.parent) {
                    Some(parent) if reference.parent_columns.is_empty() => &parent.key,
                    _ => &reference.parent_columns,
                };
                reference.on_update != Action::Nothing && referenced.iter().any(|column| set.contains(column))
            }
        };
        changes_reference.then(|| Kind::Update(reference.columns.iter().cloned().collect()))
    }

    fn add_generated_columns(&self, change: &mut Change) {
        let Kind::Update(set) = &mut change.kind else { return };
        let Some(table) = self.schema.tables.get(&change.table) else { return };
        set.extend(table.timestamps.iter().cloned());
        while let Some((column, _)) =
            table.generated.iter().find(|(column, inputs)| !set.contains(*column) && !inputs.is_disjoint(set))
        {
            set.insert(column.clone());
        }
    }
}
