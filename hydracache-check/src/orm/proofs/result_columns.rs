//! The columns that are in a function's result: those of a query's rows, and those of a written row.

use std::collections::BTreeSet;

use syn::{Expr, ExprMethodCall};

use super::chains::Link;
use super::filters::{Terms, columns_of};
use super::query_ids::Clause;
use super::{Columns, Given, Prover, Seen};
use crate::model::bindings::{self, Bindings, Id, Type};
use crate::model::effects::{Names, ReturnedRows};
use crate::model::outcome::Outcome;
use crate::orm::catalog::settings;
use crate::orm::findings::{Findings, Query};
use crate::orm::value::{QueryId, TableId, Value};
use crate::orm::{diesel, sea};
use crate::source::{is_written_out, last_word, name_of, wrapped_in};

impl<'a> Prover<'a> {
    /// If the function returns the rows of this call.
    pub(super) fn outcome_of(&self, call: &ExprMethodCall) -> Option<&'a Outcome> {
        let outcome = self.effects.outcome.as_ref()?;
        (outcome.at == call.method.span().start() && is_written_out(&call.method)).then_some(outcome)
    }

    /// For a plain query whose rows the function returns.
    pub(super) fn add_rows(
        &self,
        outcome: &Outcome,
        id: QueryId,
        links: &[Link<'a>],
        terms: &Terms<'a>,
        findings: &mut Findings,
    ) -> Option<()> {
        let is_plain = |link: &Link| match Clause::of(link.name) {
            // A column that is chosen at run time may decide which rows the result has.
            Some(Clause::Plain | Clause::Page)
                if matches!(link.name, "filter" | "cursor_by") || link.name.contains("order") =>
            {
                link.seen.arguments.first().is_none_or(Value::has_known_columns)
            }
            Some(Clause::Plain | Clause::Page) => true,
            Some(Clause::Selection) => link.is_certain,
            Some(Clause::Join) => link.is_certain && link.name != "find_with_related",
            Some(Clause::Summary) | None => false,
        };
        // Any other query may be a subquery of this one.
        let is_alone = findings.queries.iter().filter(|query| !query.is_consumed).count() == 1;
        let query = &findings.queries[id];
        let joins = links.iter().filter(|link| Clause::of(link.name) == Some(Clause::Join)).count();
        let tables: BTreeSet<_> = query.parts.iter().map(|part| part.table).collect();
        let has_plain_joins = tables.len() == query.parts.len() && tables.len() == joins + 1;
        let has_unknown =
            findings.has_unknown_columns || findings.has_unknown_term || findings.may_call_routine;
        if !is_alone || !has_plain_joins || has_unknown || !links.iter().all(is_plain) {
            return None;
        }
        let table = query.main_table()?;
        let has_limit = links.iter().any(|link| Clause::of(link.name) == Some(Clause::Page));
        let is_page = has_limit || !(outcome.is_list || self.has_one_row(query, terms));
        // A tag for each row of a whole table would cost more than it saves.
        if !is_page && terms.is_empty() && links.iter().all(|link| link.name != "filter") {
            return None;
        }
        let mut columns = vec![Bindings::new(); query.parts.len()];
        columns[0] = self.returned(outcome, links, table)?;
        self.follow_joins(query, &mut columns);
        // A condition on the other side of an outer join may test for a missing row. After a right join, that
        // is the main table.
        if query.has_right_join {
            return None;
        }
        for (part, columns) in query.parts.iter().zip(&mut columns) {
            if part.is_left_joined && findings.has_condition_on(part.table) {
                columns.clear();
            }
        }
        let deciding: Vec<_> = query.parts.iter().map(|part| findings.deciding(part, is_page)).collect();
        // Any update may change a computed column, and thus bring a row into the result.
        let mut parts = query.parts.iter().zip(&deciding);
        if parts.any(|(part, columns)| columns.iter().any(|column| self.is_computed(part.table, column))) {
            return None;
        }
        for ((part, columns), deciding) in findings.queries[id].parts.iter_mut().zip(columns).zip(deciding) {
            part.used.rows = Some(ReturnedRows { columns, deciding, is_page });
        }
        Some(())
    }

    /// Whether unique keys leave one row of the main table, and at most one partner in each join with it.
    pub(super) fn has_one_row(&self, query: &Query, terms: &Terms<'a>) -> bool {
        let Some((main, joined)) = query.parts.split_first() else { return false };
        let has_one_partner = |table: TableId| {
            let pairs =
                query.equal_columns.iter().filter(|(from, to)| from.table == main.table && to.table == table);
            let columns = pairs.map(|(_, to)| to.name.clone()).collect();
            self.schema.finds_one_row(&self.catalog.tables[table].name, &columns)
        };
        self.finds_one_row(main.table, terms) && joined.iter().all(|part| has_one_partner(part.table))
    }

    /// A function of the schema may read any column.
    pub(super) fn may_call_routine(&self) -> bool {
        let reading = self.schema.reading_routines();
        let may_read = |call: &Seen| match (&call.receiver, &*call.name, &call.arguments[..]) {
            (Value::Foreign(_), "cust", [Value::Text(name)]) => {
                reading.iter().any(|own| name.to_lowercase().ends_with(own))
            }
            (Value::Foreign(_), "cust", _) => true,
            (_, name, _) if self.schema.routines_named(name).next().is_some() => reading.contains(&name),
            (_, "coalesce" | "length" | "lower" | "not" | "upper", _) => false,
            // Diesel's `sql_name` gives a function another name in Rust.
            (receiver, _, arguments) => {
                *receiver == Value::Unknown && arguments.iter().any(Value::has_columns)
            }
        };
        !reading.is_empty() && self.flow.trace.all().any(may_read)
    }

    pub(super) fn finds_one_row(&self, table: TableId, terms: &Terms<'a>) -> bool {
        let known = &self.catalog.tables[table];
        let mut columns = columns_of(table, terms);
        // SeaORM turns `eq(None)` into `IS NULL`, which several rows may pass.
        columns.retain(|column, given| {
            let may_be_none =
                matches!(given, Given::Argument(own) if matches!(own.of_type, Type::Optional(_)));
            !(may_be_none && known.nullable_columns.contains(column))
        });
        self.schema.finds_one_row(&known.name, &columns.into_keys().collect())
    }

    /// Like `finds_one_row`, but a value such as `parse(code)` may be a `None` too.
    pub(super) fn surely_finds_one_row(&self, table: TableId, terms: &Terms<'a>) -> bool {
        let nullable = &self.catalog.tables[table].nullable_columns;
        let mut sure = terms.clone();
        sure.retain(|(column, given)| !nullable.contains(&column.name) || is_never_none(given));
        self.finds_one_row(table, &sure)
    }

    /// Where the result has the columns of the statement's main table.
    pub(super) fn returned(&self, outcome: &Outcome, links: &[Link<'a>], table: TableId) -> Option<Bindings> {
        let outputs = if self.is_diesel(table) {
            let columns = self.selected(links, table)?.into_iter().zip(self.positions(outcome)?);
            columns.filter_map(|(column, value)| Some((column?, Given::Argument(value?.clone())))).collect()
        } else {
            self.named_outputs(outcome, links, table)?
        };
        Some(self.compared(table, outputs))
    }

    /// SeaORM fills a row by the names of its fields.
    fn named_outputs(&self, outcome: &Outcome, links: &[Link<'a>], table: TableId) -> Option<Columns<'a>> {
        let has_pairs = links.iter().any(|link| link.name == "find_also_related");
        let fields = if has_pairs { &outcome.fields_of_first } else { &outcome.fields };
        let is_model = links.iter().all(|link| Clause::of(link.name) != Some(Clause::Selection));
        let plain = if is_model { None } else { Some(self.plain_fields(outcome, links, table)?) };
        let outputs = fields.iter().filter_map(|(field, value)| {
            let column = match (&**field, &self.catalog.tables[table].key[..]) {
                ("last_insert_id", [key]) => key,
                (field, _) => sea::sql_name(self.catalog, table, field),
            };
            let is_plain = plain.as_ref().is_none_or(|plain| column == field && plain.contains(field));
            is_plain.then(|| (column.to_owned(), Given::Argument(value.clone())))
        });
        Some(outputs.collect())
    }

    /// The fields of the program's own row type that get the main table's column with their name.
    fn plain_fields(&self, outcome: &Outcome, links: &[Link<'a>], table: TableId) -> Option<Names> {
        let Type::Struct(path, None) = &outcome.row_type else { return None };
        let (_, item) = self.catalog.struct_at(path)?;
        let has_options = |field: &syn::Field| field.attrs.iter().any(|own| own.path().is_ident("sea_orm"));
        let is_derived =
            ["FromQueryResult", "DerivePartialModel"].iter().any(|name| settings::has(&item.attrs, name));
        if !is_derived || item.fields.iter().any(has_options) {
            return None;
        }
        let mut fields: Names =
            item.fields.iter().filter_map(|field| field.ident.as_ref().map(name_of)).collect();
        for link in links.iter().filter(|link| Clause::of(link.name) == Some(Clause::Selection)) {
            match (link.name, &link.seen.arguments[..]) {
                ("select_only" | "into_model", []) => {}
                // With a join, it may be the partial model of another entity.
                ("into_partial_model", [])
                    if links.iter().all(|own| Clause::of(own.name) != Some(Clause::Join)) => {}
                ("column" | "columns", [value @ Value::Columns(columns)]) => {
                    self.named(link.arguments[0], value)?;
                    fields.retain(|field| columns.iter().all(|own| own.table == table || own.name != *field));
                }
                ("column_as", [Value::Columns(_), Value::Text(alias)])
                    if matches!(link.arguments[1], Expr::Lit(_)) =>
                {
                    fields.remove(&alias.to_lowercase());
                }
                _ => return None,
            }
        }
        Some(fields)
    }

    /// Diesel's outputs in their order, with `None` for those of other tables. An expression may be an
    /// aggregate, so nothing is known if there is one.
    fn selected(&self, links: &[Link<'a>], table: TableId) -> Option<Vec<Option<String>>> {
        let known = &self.catalog.tables[table];
        let Some(link) = links.iter().rfind(|link| matches!(link.name, "returning" | "select")) else {
            let has_join = links.iter().any(|link| Clause::of(link.name) == Some(Clause::Join));
            return (!has_join).then(|| known.order.iter().cloned().map(Some).collect());
        };
        let list = link.arguments.first().filter(|_| link.is_certain)?;
        let parts = match link.seen.arguments.first()? {
            Value::Selection(path) => {
                let fields = &self.catalog.struct_at(path)?.1.fields;
                let is_plain = |field: &syn::Field| {
                    !settings::has(&field.attrs, "embed") && !settings::has(&field.attrs, "select_expression")
                };
                let is_of_table = diesel::row_table(self.catalog, &Value::own(path)) == Some(table);
                let columns = fields.iter().map(|field| diesel::column_of(known, field).map(str::to_owned));
                return (is_of_table && fields.iter().all(is_plain)).then(|| columns.collect());
            }
            Value::Tuple(parts) => &parts[..],
            single => std::slice::from_ref(single),
        };
        self.named(list, &link.seen.arguments[0])?;
        let columns: Vec<_> = parts.iter().map(Value::only_column).collect::<Option<_>>()?;
        Some(columns.iter().map(|own| (own.table == table).then(|| own.name.clone())).collect())
    }

    /// Where the result has each output. `Queryable` fills a struct by position, whatever its names are.
    fn positions<'o>(&self, outcome: &'o Outcome) -> Option<Vec<Option<&'o bindings::Value>>> {
        match &outcome.row_type {
            Type::Tuple(parts) => Some((0..parts.len()).map(|at| outcome.field(&at.to_string())).collect()),
            Type::Struct(path, None) => {
                let (_, item) = self.catalog.struct_at(path)?;
                let fields = item.fields.iter().map(|field| {
                    let is_converted = settings::has(&field.attrs, "deserialize_as");
                    outcome.field(&name_of(field.ident.as_ref().filter(|_| !is_converted)?))
                });
                settings::has(&item.attrs, "Queryable").then(|| fields.collect())
            }
            Type::Id(_) => Some(vec![outcome.row.as_ref()]),
            _ => None,
        }
    }
}

fn is_never_none(given: &Given<'_>) -> bool {
    match given {
        // `Option<Date>` is `Type::Other`, so only ids count.
        Given::Argument(own) => matches!(own.of_type, Type::Id(_) | Type::Struct(_, Some(_))),
        Given::Code(code) => is_plain_value(code),
        Given::Loaded(_) | Given::Unknown => false,
    }
}

/// `a + 1`, `Some(parse(code))` or `text.trim().to_owned()`.
fn is_plain_value(code: &Expr) -> bool {
    match code {
        Expr::Lit(_) | Expr::Binary(_) => true,
        Expr::Cast(cast) => {
            matches!(&*cast.ty, syn::Type::Path(to) if Id::integer(&last_word(&to.path)).is_some())
        }
        Expr::Paren(inner) => is_plain_value(&inner.expr),
        Expr::Reference(inner) => is_plain_value(&inner.expr),
        Expr::Unary(inner) => is_plain_value(&inner.expr),
        Expr::Macro(call) => last_word(&call.mac.path) == "format",
        Expr::MethodCall(call) => match &*name_of(&call.method) {
            "to_ascii_lowercase" | "to_ascii_uppercase" | "to_lowercase" | "to_uppercase" | "to_string"
            | "trim" => true,
            "clone" | "to_owned" => is_plain_value(&call.receiver),
            _ => false,
        },
        other => wrapped_in(other, "Some").is_some(),
    }
}
