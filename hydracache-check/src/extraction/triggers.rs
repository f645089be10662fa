//! Which triggers a change fires, and what they do.

use std::collections::HashMap;

use super::views::Views;
use crate::model::effects::{Change, Kind, Names, overlap};
use crate::schema::{Schema, Trigger};
use crate::sql::routine_bodies::{self, Body};
use crate::tokens::HOLE;

pub(crate) struct Triggers<'a> {
    schema: &'a Schema,
    by_table: HashMap<&'a str, Vec<(&'a Trigger, Body)>>,
}

impl<'a> Triggers<'a> {
    pub(crate) fn of(schema: &'a Schema, views: &Views) -> Self {
        let mut by_table = HashMap::<_, Vec<_>>::new();
        for trigger in &schema.triggers {
            let mut body = routine_bodies::read_trigger(trigger, schema);
            views.add_changes_behind(&mut body.changes);
            by_table.entry(&*trigger.table).or_default().push((trigger, body));
        }
        Self { schema, by_table }
    }

    pub(crate) fn fired_by(&self, change: &Change) -> Vec<&Body> {
        let mut updated = if let Kind::Update(set) = &change.kind { set.clone() } else { Names::new() };
        // A trigger that updates its own row fires the triggers of that update, even after an insert.
        loop {
            let candidates = [&*change.table, HOLE].into_iter().filter_map(|table| self.by_table.get(table));
            let fired = candidates.flatten().filter(|(trigger, _)| self.fires(trigger, change, &updated));
            let fired: Vec<_> = fired.map(|(_, body)| body).collect();
            let known = updated.len();
            updated.extend(fired.iter().flat_map(|body| &body.updated).cloned());
            if updated.len() == known {
                return fired;
            }
        }
    }

    fn fires(&self, trigger: &Trigger, change: &Change, updated: &Names) -> bool {
        let mut watched = trigger.on_update_of.clone();
        self.schema.add_new_names(&change.table, &mut watched);
        match change.kind {
            Kind::Insert if trigger.on_insert => true,
            Kind::Delete => trigger.on_delete,
            _ => overlap(updated, &watched),
        }
    }

    /// The columns that triggers set in the rows of this change.
    pub(crate) fn assigned_by(&self, change: &Change) -> Names {
        let bodies = self.fired_by(change).into_iter();
        let mut columns: Names =
            bodies.flat_map(|body| body.assigned.union(&body.updated)).cloned().collect();
        self.schema.add_new_names(&change.table, &mut columns);
        columns
    }
}
