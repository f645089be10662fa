//! Adds the changes that the database makes by itself: cascades, triggers, partitions and generated columns.

use std::collections::{BTreeSet, HashMap};

use super::triggers::Triggers;
use super::views::Views;
use crate::model::effects::{ALL, Change, Kind, Statement, overlap};
use crate::schema::{Action, Reference, Schema};
use crate::source::reachable;

/// For each table, the tables that are one step away.
type Relatives<'a> = HashMap<&'a str, Vec<&'a str>>;

pub(crate) struct Cascades<'a> {
    schema: &'a Schema,
    /// For each table, the tables that refer to it.
    children: HashMap<&'a str, Vec<(&'a str, &'a Reference)>>,
    partitions: Relatives<'a>,
    wholes: Relatives<'a>,
    triggers: Triggers<'a>,
}

impl<'a> Cascades<'a> {
    pub(crate) fn of(schema: &'a Schema, views: &Views) -> Self {
        let mut children = HashMap::<_, Vec<_>>::new();
        let mut partitions = Relatives::new();
        let mut wholes = Relatives::new();
        for (name, table) in &schema.tables {
            for reference in &table.references {
                children.entry(&*reference.parent).or_default().push((&**name, reference));
            }
            for parent in &table.parents {
                partitions.entry(parent).or_default().push(name);
                wholes.entry(name).or_default().push(parent);
            }
        }
        Self { schema, children, partitions, wholes, triggers: Triggers::of(schema, views) }
    }

    pub(crate) fn add_to(&self, statement: &mut Statement) {
        let changes = &mut statement.changes;
        for change in changes.iter_mut() {
            self.complete(change);
        }
        for change in changes.clone() {
            self.add_relatives(&change, changes);
        }
        let mut next = 0;
        while let Some(cause) = changes.get(next).cloned() {
            next += 1;
            let mut effects = self.effects_of(&cause);
            for fired in self.triggers.fired_by(&cause) {
                effects.extend(fired.changes.iter().cloned());
                statement.doubts.extend(fired.doubts.iter().cloned());
            }
            for effect in effects {
                self.add_relatives(&effect, changes);
                self.add(effect, changes);
            }
        }
        statement.doubts.dedup();
    }

    /// A trigger changes other rows than its statement, so an equal change of the statement does not stand
    /// for that of the trigger. For a cascade it does, and `cascade_ids.rs` then corrects its bindings.
    fn add(&self, mut change: Change, changes: &mut Vec<Change>) {
        self.complete(&mut change);
        let is_known = changes.iter().any(|known| {
            let is_alike = known.table == change.table && known.kind == change.kind;
            let has_same_rows = known.before == change.before
                && known.after == change.after
                && known.returned == change.returned;
            is_alike && known.made_by == change.made_by && (has_same_rows || change.cascade_of.is_some())
        });
        if !is_known {
            changes.push(change);
        }
    }

    /// A row of a partition is also a row of the whole table, but of no other partition.
    fn add_relatives(&self, change: &Change, changes: &mut Vec<Change>) {
        for whole in all_relatives(&change.table, &self.wholes) {
            self.add_same_rows(whole, change, changes);
        }
        let moves_rows = match (&change.kind, self.schema.tables.get(&change.table)) {
            (Kind::Update(set), Some(table)) => overlap(set, &table.partition_key),
            _ => false,
        };
        for partition in all_relatives(&change.table, &self.partitions) {
            if moves_rows {
                self.add(Change::new(partition, Kind::Delete), changes);
                self.add(Change::new(partition, Kind::Insert), changes);
            }
            self.add_same_rows(partition, change, changes);
        }
    }

    /// What the relative's triggers assign also shows in the written table.
    fn add_same_rows(&self, relative: &str, change: &Change, changes: &mut Vec<Change>) {
        let mut same = Change { table: relative.to_owned(), ..change.clone() };
        self.complete(&mut same);
        self.add(Change { table: change.table.clone(), ..same.clone() }, changes);
        self.add(same, changes);
    }

    /// What the constraints do because of a change.
    fn effects_of(&self, cause: &Change) -> Vec<Change> {
        let effect = |table, kind| Change { made_by: cause.made_by.clone(), ..Change::new(table, kind) };
        let mut effects = Vec::new();
        for &(child, reference) in self.children.get(&*cause.table).into_iter().flatten() {
            if let Some(kind) = self.effect_on_child(&cause.kind, reference) {
                effects.push(Change { cascade_of: Some(cause.table.clone()), ..effect(child, kind) });
            }
        }
        let replaces = self.schema.tables.get(&cause.table).is_some_and(|table| match &cause.kind {
            Kind::Insert => !table.replacing.is_empty(),
            Kind::Update(set) => overlap(set, &table.replacing),
            Kind::Delete => false,
        });
        if replaces {
            effects.push(effect(&cause.table, Kind::Delete));
        }
        effects
    }

    fn effect_on_child(&self, cause: &Kind, reference: &Reference) -> Option<Kind> {
        let changes_reference = match cause {
            Kind::Insert => false,
            Kind::Delete if reference.on_delete == Action::Cascade => return Some(Kind::Delete),
            Kind::Delete => reference.on_delete == Action::Reset,
            // An update of unknown columns hardly ever changes a key, so only a named column counts.
            Kind::Update(set) => {
                let referenced = self.schema.referenced_columns(reference);
                reference.on_update != Action::Nothing && referenced.iter().any(|column| set.contains(column))
            }
        };
        changes_reference.then(|| Kind::Update(reference.columns.iter().cloned().collect()))
    }

    /// Adds the columns that the database sets in the written rows. Each may be the input of another.
    fn complete(&self, change: &mut Change) {
        loop {
            let mut assigned = self.triggers.assigned_by(change);
            // The row may not get the value that the statement gives it.
            let is_unknown = assigned.contains(ALL)
                || self.triggers.fired_by(change).iter().any(|fired| !fired.doubts.is_empty());
            change.after.retain(|column, _| !is_unknown && !assigned.contains(column));
            // SQLite returns a row before its triggers have run.
            change.returned.retain(|column, _| !is_unknown && !assigned.contains(column));
            let Kind::Update(set) = &mut change.kind else { return };
            if let Some(table) = self.schema.tables.get(&change.table) {
                let generated = table.generated.iter().filter(|(_, inputs)| !inputs.is_disjoint(set));
                assigned.extend(generated.map(|(column, _)| column).chain(&table.timestamps).cloned());
            }
            if assigned.is_subset(set) {
                return;
            }
            set.append(&mut assigned);
        }
    }
}

/// The tables that repeated steps lead to.
fn all_relatives<'a>(table: &str, steps: &Relatives<'a>) -> BTreeSet<&'a str> {
    let next = |table: &str| steps.get(table).cloned().unwrap_or_default();
    reachable(next(table), next)
}
