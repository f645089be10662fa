//! The bindings of a statement's changes: what the changed rows had in common, and what they get.

use std::mem::discriminant;
use std::ops::ControlFlow;
use std::rc::Rc;

use sqlparser::ast::{
    Assignment, AssignmentTarget, ConflictTarget, Delete, Expr, FromTable, Insert, OnConflict,
    OnConflictAction, OnInsert, SetExpr, Statement, TableObject, TableWithJoins, Update, visit_statements,
};

use super::parameters::Parameters;
use crate::model::bindings::{Binding, Bindings};
use crate::model::effects::{Change, Kind, Names};
use crate::schema::Schema;
use crate::sql::{conditions, lower, table_and_alias, unqualified};

pub(super) fn add(parsed: &Statement, parameters: &Parameters, schema: &Schema, changes: &mut [Change]) {
    if changes.is_empty() {
        return;
    }
    // Only a plain insert is sure to be the one write whose key the function returns.
    let allows_result = matches!(parsed, Statement::Insert(_)) && changes.len() == 1;
    let mut rows = Rows { parameters, schema, allows_result, changes };
    let _ = visit_statements(parsed, |statement| {
        match statement {
            Statement::Insert(insert) => rows.add_insert(insert),
            Statement::Update(update) => rows.add_update(update),
            Statement::Delete(delete) => rows.add_delete(delete),
            _ => {}
        }
        ControlFlow::<()>::Continue(())
    });
}

/// The expressions in each row of `VALUES`. Empty for any other source.
pub(super) fn rows_of(insert: &Insert) -> Vec<&[Expr]> {
    match insert.source.as_ref().map(|query| &*query.body) {
        Some(SetExpr::Values(values)) => values.rows.iter().map(|row| &row[..]).collect(),
        _ => Vec::new(),
    }
}

struct Rows<'a> {
    parameters: &'a Parameters<'a>,
    schema: &'a Schema,
    allows_result: bool,
    changes: &'a mut [Change],
}

impl Rows<'_> {
    fn add_insert(&mut self, insert: &Insert) {
        let TableObject::TableName(name) = &insert.table else { return };
        let table = unqualified(name);
        let rows = rows_of(insert);
        let mut inserted = Bindings::new();
        for (at, column) in insert.columns.iter().map(unqualified).enumerate() {
            if let Some(binding) = self.inserted(&rows, at)
                && !binding.may_be_replaced(self.schema, &table, &column)
            {
                let binding = binding.stored_in(self.schema, &table, &column);
                inserted.insert(column, binding);
            }
        }
        if let Some(OnInsert::OnConflict(OnConflict {
            conflict_target: Some(ConflictTarget::Columns { columns, .. }),
            action: OnConflictAction::DoUpdate(update),
        })) = &insert.on
        {
            // The old row has only the columns of the conflict in common with the new one.
            let mut before = Bindings::new();
            for column in columns.iter().map(lower) {
                if let Some(binding) = inserted.get(&column) {
                    let binding = binding.clone().in_conflict_with(self.schema, &table, &column);
                    before.insert(column, binding);
                }
            }
            let after = self.assigned(&table, &update.assignments);
            self.store(&table, &Kind::Update(Names::new()), before, after);
        }
        self.store(&table, &Kind::Insert, Bindings::new(), inserted);
    }

    /// The values at this position in all rows.
    fn inserted(&self, rows: &[&[Expr]], at: usize) -> Option<Binding> {
        if let ([row], true) = (rows, self.allows_result) {
            return self.parameters.argument_or_result(row.get(at)?);
        }
        let (first, others) = rows.split_first()?;
        let mut all = self.parameters.argument(first.get(at)?)?;
        for row in others {
            let binding = self.parameters.argument(row.get(at)?)?;
            Rc::make_mut(&mut all.values).extend(binding.values.iter().cloned());
            all.is_exact &= binding.is_exact;
        }
        Some(all)
    }

    fn add_update(&mut self, update: &Update) {
        let Some((table, before)) = self.selected(&update.table, update.selection.as_ref()) else { return };
        let after = self.assigned(&table, &update.assignments);
        self.store(&table, &Kind::Update(Names::new()), before, after);
    }

    fn add_delete(&mut self, delete: &Delete) {
        let (FromTable::WithFromKeyword(from) | FromTable::WithoutKeyword(from)) = &delete.from;
        if let ([target], []) = (&from[..], &delete.tables[..])
            && let Some((table, before)) = self.selected(target, delete.selection.as_ref())
        {
            self.store(&table, &Kind::Delete, before, Bindings::new());
        }
    }

    /// The changed table, and what its rows must equal.
    fn selected(&self, target: &TableWithJoins, condition: Option<&Expr>) -> Option<(String, Bindings)> {
        let (table, alias) = table_and_alias(&target.relation)?;
        if !target.joins.is_empty() {
            return None;
        }
        let mut bindings = Bindings::new();
        for (left, right) in condition.into_iter().flat_map(conditions::equal_pairs) {
            if let Some(column) = conditions::column(left)
                && column.qualifier.is_none_or(|qualifier| qualifier == alias)
                && self.schema.has_column(&table, &column.name)
                && let Some(binding) = self.parameters.argument(right)
            {
                let binding = binding.compared_with(self.schema, &table, &column.name);
                bindings.insert(column.name, binding);
            }
        }
        Some((table, bindings))
    }

    fn assigned(&self, table: &str, assignments: &[Assignment]) -> Bindings {
        let mut bindings = Bindings::new();
        // If a column is assigned twice, the last value counts.
        for assignment in assignments {
            match (&assignment.target, self.parameters.argument(&assignment.value)) {
                (AssignmentTarget::ColumnName(name), Some(binding)) if name.0.len() == 1 => {
                    let column = unqualified(name);
                    let binding = binding.stored_in(self.schema, table, &column);
                    bindings.insert(column, binding);
                }
                (AssignmentTarget::ColumnName(name), _) => drop(bindings.remove(&unqualified(name))),
                (AssignmentTarget::Tuple(_), _) => bindings.clear(),
            }
        }
        bindings
    }

    /// Nothing is stored if the statement makes two such changes, as it can with `WITH`.
    fn store(&mut self, table: &str, kind: &Kind, before: Bindings, after: Bindings) {
        let mut alike = self
            .changes
            .iter_mut()
            .filter(|change| change.table == table && discriminant(&change.kind) == discriminant(kind));
        if let (Some(change), None) = (alike.next(), alike.next()) {
            change.before = before;
            change.after = after;
        }
    }
}
