//! The bindings of an insert, an update or a delete.

use syn::{Expr, ExprMethodCall};

use super::chains::{Chain, Link};
use super::diesel_values::assign;
use super::filters::{Terms, columns_of, terms_of};
use super::models::Model;
use super::{Columns, Given, Prover, refused};
use crate::model::bindings::Bindings;
use crate::model::effects::{ALL, Names};
use crate::orm::findings::{Findings, Write};
use crate::orm::sea::is_model_write;
use crate::orm::value::{TableId, Value, Verb, WriteId};
use crate::source::name_of;

/// What is known about one statement. An upsert is an insert and an update.
#[derive(Default)]
struct Statement<'a> {
    writes: Vec<WriteId>,
    filter: Terms<'a>,
    inserted: Columns<'a>,
    /// With [`ALL`] if it may assign further columns.
    assigned: Columns<'a>,
    /// The target of an upsert, which is empty if it is unknown.
    conflict: Option<Names>,
    /// Whether it gets one row or model. Otherwise only its filter can show that it changes at most one.
    has_one_row: bool,
    links: Vec<Link<'a>>,
}

impl<'a> Prover<'a> {
    pub(super) fn add_write(&self, call: &'a ExprMethodCall, findings: &mut Findings) -> Option<()> {
        let run = self.link(call)?;
        let (table, statement) = match run.seen.receiver {
            Value::Write(id) if runs_write(run.name) && !findings.has_fragment => {
                let table = findings.writes[id].table?;
                (table, self.statement(&self.chain(&call.receiver)?, table)?)
            }
            _ if is_model_write(run.name) || run.name == "save_changes" => {
                let table = findings.writes[run.seen.writes.clone()].first()?.table?;
                (table, self.write_of_model(&call.receiver, &run, table))
            }
            _ => return None,
        };
        let returned = self.returned_row(call, &statement, table).unwrap_or_default();
        let is_sure = statement.has_one_row || self.surely_finds_one_row(table, &statement.filter);
        for &id in &statement.writes {
            let write = &mut findings.writes[id];
            self.bind_write(&statement, table, write);
            write.returned.clone_from(&returned);
            write.may_delete_more = write.verb == Verb::Delete && !returned.is_empty() && !is_sure;
        }
        Some(())
    }

    fn returned_row(
        &self,
        call: &ExprMethodCall,
        statement: &Statement<'a>,
        table: TableId,
    ) -> Option<Bindings> {
        let outcome = self.outcome_of(call).filter(|outcome| outcome.is_final)?;
        let returns_row = match &*name_of(&call.method) {
            "get_result" => true,
            "insert" | "update" => !self.has_hook(table, "after_save"),
            // After a conflict, SeaORM may return the key that it was given, or that of an earlier insert.
            "exec" | "exec_with_returning" => statement.conflict.is_none(),
            _ => false,
        };
        let has_one_row = statement.has_one_row
            || (statement.conflict.is_none() && self.finds_one_row(table, &statement.filter));
        if returns_row && has_one_row { self.returned(outcome, &statement.links, table) } else { None }
    }

    fn bind_write(&self, statement: &Statement<'a>, table: TableId, write: &mut Write) {
        let name = &self.catalog.tables[table].name;
        if write.verb == Verb::Insert {
            write.after = self.stored(table, &statement.inserted);
            write.after.retain(|column, binding| !binding.may_be_replaced(self.schema, name, column));
            write.refused = refused(&statement.inserted);
            return;
        }
        write.after = self.stored(table, &statement.assigned);
        write.refused = refused(&statement.assigned);
        let filter = columns_of(table, &statement.filter);
        write.refused.extend(refused(&filter));
        write.before = match &statement.conflict {
            // The old row has only the columns of the conflict in common with the new one.
            Some(target) => {
                let mut old = self.stored(table, &statement.inserted);
                old.retain(|column, _| target.contains(column));
                for (column, binding) in &mut old {
                    *binding = binding.clone().in_conflict_with(self.schema, name, column);
                }
                old
            }
            None => self.compared(table, filter),
        };
        if write.verb == Verb::UpdateModel && !statement.assigned.contains_key(ALL) {
            write.assigned = Some(statement.assigned.keys().cloned().collect());
        }
    }

    fn stored(&self, table: TableId, columns: &Columns<'a>) -> Bindings {
        let name = &self.catalog.tables[table].name;
        let known =
            columns.iter().filter(|(column, _)| self.is_plain(table, column) && !columns.contains_key(ALL));
        let bindings = known.filter_map(|(column, given)| {
            Some((column.clone(), self.binding(given)?.stored_in(self.schema, name, column)))
        });
        bindings.collect()
    }

    /// For `model.update(db)` and the like, which also run the hooks.
    fn write_of_model(&self, model: &'a Expr, run: &Link<'a>, table: TableId) -> Statement<'a> {
        let mut model = self.model_in(model, table);
        if !run.name.ends_with("delete") {
            model.set.extend(self.set_by_hook(table, "before_save"));
        } else if self.has_hook(table, "before_delete") {
            model = Model::default();
        }
        Statement { writes: run.seen.writes.clone().collect(), ..self.statement_of_model(model, table) }
    }

    fn statement_of_model(&self, model: Model<'a>, table: TableId) -> Statement<'a> {
        let Model { mut row, set, is_complete } = model;
        let key = &self.catalog.tables[table].key;
        // A key that is set chooses the row.
        if set.contains_key(ALL) || key.iter().any(|column| set.contains_key(column)) {
            row = set.clone();
            row.retain(|column, _| key.contains(column) && !set.contains_key(ALL));
        }
        let mut assigned = set.clone();
        if !is_complete {
            assigned.insert(ALL.to_owned(), Given::Unknown);
        }
        let filter = terms_of(table, row);
        Statement { filter, inserted: set, assigned, has_one_row: true, ..Statement::default() }
    }

    fn statement(&self, chain: &Chain<'a>, table: TableId) -> Option<Statement<'a>> {
        // All uses of a variable share one write, and another use may run it with another filter.
        let mut variables = chain.variables.iter().map(|&mention| self.variables.get(mention));
        if variables.any(|variable| variable.uses > variable.later_values.len() + 1) {
            return None;
        }
        let start = self.function_link(chain.start)?;
        let mut statement = match (start.name, &start.arguments[..]) {
            ("insert_into" | "insert_or_ignore_into" | "update_many" | "delete_many", _) => {
                Statement::default()
            }
            ("update" | "delete", [target]) if self.is_diesel(table) => {
                let filter = match start.seen.arguments[0] {
                    Value::Query(_) => self.filters(&self.chain(target)?, table)?,
                    _ => self.statement_of_model(self.model_in(target, table), table).filter,
                };
                let has_one_row = matches!(start.seen.arguments[0], Value::Own(..));
                Statement { filter, has_one_row, ..Statement::default() }
            }
            ("insert" | "update" | "delete", [model]) => {
                self.statement_of_model(self.model_in(model, table), table)
            }
            (name, [key]) if name.starts_with("delete_by_") => {
                Statement { filter: self.terms_by(table, name, key), ..Statement::default() }
            }
            _ => return None,
        };
        statement.writes.extend(start.seen.writes.clone());
        for link in &chain.links {
            statement.writes.extend(link.seen.writes.clone());
            self.add_clause(link, table, &mut statement)?;
        }
        Some(Statement { links: chain.links.clone(), ..statement })
    }

    fn add_clause(&self, link: &Link<'a>, table: TableId, statement: &mut Statement<'a>) -> Option<()> {
        match (link.name, &link.arguments[..]) {
            ("filter", _) if self.may_be_fragment(link, table) => return None,
            ("filter", [condition]) if link.is_certain => statement.filter.extend(self.terms(condition)),
            ("values", [values]) if link.is_certain => {
                statement.inserted = self.assignments(values, table, "Insertable").unwrap_or_default();
                statement.has_one_row = self.is_one_row(values);
            }
            ("set" | "col_expr", _) => {
                let unknown = || Columns::from([(ALL.to_owned(), Given::Unknown)]);
                for (column, given) in self.assigned_by(link, table).unwrap_or_else(unknown) {
                    let given = if link.is_certain { given } else { Given::Unknown };
                    assign(&mut statement.assigned, column, given);
                }
            }
            ("on_conflict", [target]) => {
                let columns = if self.is_diesel(table) {
                    self.named(target, &link.seen.arguments[0])
                } else {
                    self.target_of(target)
                };
                statement.conflict = Some(columns.filter(|_| link.is_certain).unwrap_or_default());
                statement.assigned.clear();
            }
            (
                "filter"
                | "do_nothing"
                | "do_update"
                | "into_boxed"
                | "on_conflict_do_nothing"
                | "returning"
                | "validate",
                _,
            ) => {}
            _ => return None,
        }
        Some(())
    }

    fn assigned_by(&self, link: &Link<'a>, table: TableId) -> Option<Columns<'a>> {
        match link.arguments[..] {
            [changes] if self.is_diesel(table) => self.assignments(changes, table, "AsChangeset"),
            [model] => {
                let assigned = self.statement_of_model(self.model_in(model, table), table).assigned;
                // The key may be `Unchanged`, and is then not written.
                let sets_key = assigned.keys().any(|column| self.catalog.tables[table].is_key(column));
                (!sets_key).then_some(assigned)
            }
            [column, value] => {
                let plain =
                    self.function_link(value).filter(|call| call.is_of(&["Expr"]) && call.name == "value");
                let given = plain.and_then(|call| Some(self.given(call.arguments.first()?)));
                let column = self.column(column, &link.seen.arguments[0])?;
                Some(Columns::from([(column.name, given.unwrap_or(Given::Unknown))]))
            }
            _ => None,
        }
    }

    /// The columns of SeaORM's `OnConflict`. For MySQL, it leaves them out, so any unique key may conflict.
    fn target_of(&self, action: &'a Expr) -> Option<Names> {
        let chain = self.chain(action)?;
        let start = self.function_link(chain.start)?;
        let is_fixed = chain.variables.iter().all(|&mention| !self.variables.get(mention).is_mutable)
            && chain.links.iter().all(|link| !link.name.starts_with("expr"));
        if !is_fixed || !start.is_of(&["OnConflict"]) || !self.schema.manifests.compare_bytes() {
            return None;
        }
        self.named(start.arguments.first()?, &start.seen.arguments[0])
    }

    /// The columns in a tuple or an array that is written out.
    pub(super) fn named(&self, list: &'a Expr, value: &Value) -> Option<Names> {
        let is_written_out = match list {
            Expr::Tuple(syn::ExprTuple { elems, .. }) | Expr::Array(syn::ExprArray { elems, .. }) => {
                elems.iter().all(|element| self.is_item(element))
            }
            other => self.is_item(other),
        };
        value.column_names().filter(|_| is_written_out).map(Names::from_iter)
    }
}

fn runs_write(method: &str) -> bool {
    matches!(method, "execute" | "get_result" | "get_results" | "load" | "exec")
        || method.starts_with("exec_with")
}
