//! Which row a model stands for, and what an active model sets.

use syn::{Expr, ExprStruct, Member};

use super::chains::Chain;
use super::filters::columns_of;
use super::query_ids::{Clause, takes_first};
use super::{Columns, Given, Prover};
use crate::model::effects::ALL;
use crate::orm::sea::sql_name;
use crate::orm::table_of_row;
use crate::orm::value::{TableId, Value};
use crate::source::variables::{Mention, only_reads};
use crate::source::{Adapter, last_word, name_of, words, wrapped_in};

#[derive(Default)]
pub(super) struct Model<'a> {
    /// What the stored row has.
    pub(super) row: Columns<'a>,
    /// What an active model writes.
    pub(super) set: Columns<'a>,
    /// Whether `set` has each column that it may write.
    pub(super) is_complete: bool,
}

impl<'a> Prover<'a> {
    pub(super) fn model(&self, chain: &Chain<'a>, table: TableId) -> Option<Model<'a>> {
        let is_kept = |name| keeps_model(name) || name == "reset_all";
        let kept = chain.links.iter().rev().take_while(|link| link.is_certain && is_kept(link.name));
        let (origin, conversions) = chain.links.split_at(chain.links.len() - kept.count());
        // The program's own `From` may do anything. SeaORM's takes a model, and is the last conversion.
        let mut converted = conversions.iter().filter(|link| link.name.starts_with("into"));
        let is_converted_plainly =
            converted.next().is_none_or(|link| link.seen.receiver.entity() == Some(table));
        if !is_converted_plainly || converted.next().is_some() {
            return None;
        }
        let is_stored = conversions
            .iter()
            .any(|link| link.name.starts_with("into") && matches!(link.seen.receiver, Value::Model { .. }));
        let known = match origin.split_last() {
            None => self.model_at(chain.start, table),
            Some((run, links)) => {
                let query = Chain { start: chain.start, links: links.to_vec(), variables: Vec::new() };
                (takes_first(run.name) && run.is_certain && run.seen.table == Some(table))
                    .then(|| self.loaded(&query, table))
            }
        };
        // Wherever a model comes from, its active model begins with no column set.
        let mut model =
            known.or_else(|| is_stored.then(|| Model { is_complete: true, ..Model::default() }))?;
        if conversions.iter().any(|link| link.name == "reset_all") {
            let declared = &self.catalog.tables[table];
            for column in declared.columns.values().filter(|column| !declared.key.contains(column)) {
                model.set.entry(column.clone()).or_insert(Given::Unknown);
            }
        }
        for &mention in &chain.variables {
            self.apply_changes(mention, table, &mut model)?;
        }
        Some(model)
    }

    pub(super) fn model_in(&self, expr: &'a Expr, table: TableId) -> Model<'a> {
        self.chain(expr).and_then(|chain| self.model(&chain, table)).unwrap_or_default()
    }

    fn loaded(&self, query: &Chain<'a>, table: TableId) -> Model<'a> {
        // After a join or a selection, the fields may come from other columns.
        let is_whole_row = query.links.iter().all(|link| {
            Clause::of(link.name) == Some(Clause::Plain)
                || matches!(link.seen.arguments[..], [Value::Selection(_)])
        });
        let terms = if is_whole_row { self.filters(query, table) } else { None };
        let mut row = columns_of(table, &terms.unwrap_or_default());
        for (column, given) in &mut row {
            let is_key = self.catalog.tables[table].is_key(column);
            if let (Given::Argument(value), false) = (&given, is_key) {
                *given = Given::Loaded(value.clone());
            }
        }
        Model { row, set: Columns::new(), is_complete: true }
    }

    fn model_at(&self, start: &'a Expr, table: TableId) -> Option<Model<'a>> {
        if let Expr::Struct(literal) = start {
            return self.literal(literal, table);
        }
        if self.helper(start).is_some() {
            return self.model_of_helper(start, table);
        }
        if let Some(call) = self.function_link(start) {
            let is_own =
                call.seen.receiver.entity() == Some(table) || call.is_of(&["ActiveModelTrait", "Default"]);
            return match (call.name, &call.arguments[..]) {
                ("default" | "new", []) if is_own => {
                    let set = self.set_by_hook(table, "new");
                    Some(Model { row: Columns::new(), set, is_complete: true })
                }
                ("from", [model]) if is_own && call.seen.arguments[0].entity() == Some(table) => {
                    self.model(&self.chain(model)?, table)
                }
                _ => None,
            };
        }
        let (path, _) = self.operand(start)?.row.as_ref()?;
        let is_of_table = table_of_row(self.catalog, &self.catalog.type_at(path)?) == Some(table);
        let key = self.catalog.tables[table].key.iter().cloned().zip(self.key_of_argument(start)?);
        is_of_table.then(|| Model { row: key.collect(), set: Columns::new(), is_complete: true })
    }

    fn literal(&self, literal: &'a ExprStruct, table: TableId) -> Option<Model<'a>> {
        let declared = self.catalog.value_of_name(self.flow.scope, &words(&literal.path));
        if !matches!(declared, Value::Active(model) if model.table == table) {
            return None;
        }
        let mut model = match &literal.rest {
            Some(rest) => self.model_in(rest, table),
            None => Model { is_complete: true, ..Model::default() },
        };
        for field in &literal.fields {
            let Member::Named(name) = &field.member else { return None };
            let column = sql_name(self.catalog, table, &name_of(name)).to_owned();
            let is_key = self.catalog.tables[table].key.contains(&column);
            if is_key || column == ALL {
                model.row.clear();
            }
            let is_unset = matches!(&field.expr, Expr::Path(path) if last_word(&path.path) == "NotSet");
            match wrapped_in(&field.expr, "Unchanged") {
                Some(key) if is_key => drop(model.set.insert(column, self.given(key))),
                _ if is_unset => drop(model.set.remove(&column)),
                _ => drop(model.set.insert(column, self.given_by_set(&field.expr))),
            }
        }
        Some(model)
    }

    fn given_by_set(&self, value: &'a Expr) -> Given<'a> {
        wrapped_in(value, "Set")
            .or_else(|| wrapped_in(value, "set"))
            .map_or(Given::Unknown, |own| self.given(own))
    }

    /// Applies the assignments to the fields of a variable with the model.
    fn apply_changes(&self, mention: Mention, table: TableId, model: &mut Model<'a>) -> Option<()> {
        let variable = self.variables.get(mention);
        let is_harmless = |method: &String| {
            let runs = matches!(&**method, "delete" | "insert" | "save" | "save_changes" | "update");
            runs || method == "find_related" || only_reads(method) || keeps_model(method)
        };
        if variable.is_mutable && !variable.methods.iter().all(is_harmless) {
            return None;
        }
        let known = &self.catalog.tables[table];
        for change in &variable.changed_fields {
            let column = if self.is_diesel(table) {
                known.columns.get(&change.field)?
            } else {
                sql_name(self.catalog, table, &change.field)
            };
            if column == ALL || known.is_key(column) {
                model.row.clear();
            }
            // If the write may leave the column as it is, the new row need not have this value.
            let is_only =
                variable.changed_fields.iter().filter(|other| other.field == change.field).count() == 1;
            let given = match change.value {
                Some(value) if is_only && change.precedes.contains(&mention.number) => {
                    self.given_by_set(value)
                }
                _ => Given::Unknown,
            };
            model.set.insert(column.to_owned(), given);
        }
        Some(())
    }

    /// The columns that a method of `ActiveModelBehavior` may set.
    pub(super) fn set_by_hook(&self, table: TableId, hook: &str) -> Columns<'a> {
        let columns = self.catalog.tables[table].hook_columns.get(hook).into_iter().flatten();
        columns.map(|column| (column.clone(), Given::Unknown)).collect()
    }

    pub(super) fn has_hook(&self, table: TableId, name: &str) -> bool {
        self.catalog.tables[table].hooks.iter().any(|&hook| self.catalog.source.functions[hook].name == name)
    }
}

/// Whether the method passes a model on as it is.
fn keeps_model(method: &str) -> bool {
    match Adapter::named(method) {
        Some(adapter) => adapter != Adapter::Iterates,
        None => matches!(method, "into" | "into_active_model"),
    }
}
