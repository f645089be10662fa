//! The changes that a parsed statement makes.

use sqlparser::ast::{
    Assignment, AssignmentTarget, CascadeOption, Delete, FromTable, Insert, Merge, MergeAction, ObjectName,
    OnConflict, OnConflictAction, OnInsert, SqliteOnConflict, Statement, TableFactor, TableObject,
    TableWithJoins, Truncate, Update,
};

use super::{factors_of, qualifier, table_and_alias, unqualified};
use crate::model::effects::{Change, Kind, Names, all_columns};
use crate::schema::Schema;

pub(super) fn changes(statement: &Statement, schema: &Schema) -> Vec<Change> {
    match statement {
        Statement::Insert(insert) => of_insert(insert),
        Statement::Update(update) => of_update(update),
        Statement::Delete(delete) => of_delete(delete),
        Statement::Merge(merge) => of_merge(merge),
        Statement::Truncate(truncate) => of_truncate(truncate, schema),
        _ => Vec::new(),
    }
}

pub(super) fn returns_rows(statement: &Statement) -> bool {
    match statement {
        Statement::Insert(insert) => insert.returning.is_some(),
        Statement::Update(update) => update.returning.is_some(),
        _ => false,
    }
}

fn of_insert(insert: &Insert) -> Vec<Change> {
    let TableObject::TableName(name) = &insert.table else { return Vec::new() };
    let on_conflict = match &insert.on {
        Some(OnInsert::DuplicateKeyUpdate(set)) => {
            Some(Kind::Update(assigned(set).map(unqualified).collect()))
        }
        Some(OnInsert::OnConflict(OnConflict { action: OnConflictAction::DoUpdate(update), .. })) => {
            Some(Kind::Update(assigned(&update.assignments).map(unqualified).collect()))
        }
        // `REPLACE` deletes the old row, with its cascades.
        _ if insert.replace_into || insert.or == Some(SqliteOnConflict::Replace) => Some(Kind::Delete),
        _ => None,
    };
    [Kind::Insert].into_iter().chain(on_conflict).map(|kind| Change::new(&unqualified(name), kind)).collect()
}

/// MySQL can update several joined tables.
fn of_update(update: &Update) -> Vec<Change> {
    let tables = tables_of(&update.table);
    let mut changes = Vec::new();
    for (table, alias) in &tables {
        let mut set = Names::new();
        for target in assigned(&update.assignments) {
            match qualifier(target) {
                // PostgreSQL's `set address.city = ..` changes the column `address`.
                Some(column) if tables.iter().all(|(_, alias)| *alias != column) => set.insert(column),
                Some(other) if other != *alias => continue,
                _ => set.insert(unqualified(target)),
            };
        }
        if !set.is_empty() {
            changes.push(Change::new(table, Kind::Update(set)));
        }
        if update.or == Some(SqliteOnConflict::Replace) {
            changes.push(Change::new(table, Kind::Delete));
        }
    }
    changes
}

/// MySQL can delete from several joined tables, which it lists by their aliases.
fn of_delete(delete: &Delete) -> Vec<Change> {
    let (FromTable::WithFromKeyword(from) | FromTable::WithoutKeyword(from)) = &delete.from;
    let mut targets: Vec<_> = delete.tables.iter().map(unqualified).collect();
    if targets.is_empty() {
        targets.extend(from.iter().flat_map(tables_of).map(|(_, alias)| alias));
    }
    let tables = from.iter().chain(delete.using.iter().flatten()).flat_map(tables_of);
    tables
        .filter(|(_, alias)| targets.contains(alias))
        .map(|(table, _)| Change::new(&table, Kind::Delete))
        .collect()
}

fn of_merge(merge: &Merge) -> Vec<Change> {
    let Some((table, _)) = table_and_alias(&merge.table) else { return Vec::new() };
    let kinds = merge.clauses.iter().filter_map(|clause| match clause.action {
        MergeAction::Insert(_) => Some(Kind::Insert),
        MergeAction::Update(_) => Some(Kind::Update(all_columns())),
        MergeAction::Delete { .. } => Some(Kind::Delete),
        MergeAction::DoNothing { .. } => None,
    });
    kinds.map(|kind| Change::new(&table, kind)).collect()
}

/// `TRUNCATE .. CASCADE` follows every foreign key, whatever its `ON DELETE` says.
fn of_truncate(truncate: &Truncate, schema: &Schema) -> Vec<Change> {
    let tables = truncate.table_names.iter().map(|table| unqualified(&table.name));
    let mut changes: Vec<_> = tables.map(|table| Change::new(&table, Kind::Delete)).collect();
    let mut next = 0;
    while truncate.cascade == Some(CascadeOption::Cascade) && next < changes.len() {
        let parent = changes[next].table.clone();
        next += 1;
        for (name, table) in &schema.tables {
            let is_child = table.references.iter().any(|reference| reference.parent == parent);
            if is_child && changes.iter().all(|known| known.table != *name) {
                changes.push(Change { cascade_of: Some(parent.clone()), ..Change::new(name, Kind::Delete) });
            }
        }
    }
    changes
}

fn tables_of(from: &TableWithJoins) -> Vec<(String, String)> {
    // The parser takes the `top (1)` of `update top (1) users` for a table function.
    let is_table = |factor: &&TableFactor| !matches!(factor, TableFactor::Table { args: Some(_), .. });
    factors_of(from).filter(is_table).filter_map(table_and_alias).collect()
}

fn assigned(assignments: &[Assignment]) -> impl Iterator<Item = &ObjectName> {
    assignments.iter().flat_map(|assignment| match &assignment.target {
        AssignmentTarget::ColumnName(name) => std::slice::from_ref(name),
        AssignmentTarget::Tuple(names) => names,
    })
}
