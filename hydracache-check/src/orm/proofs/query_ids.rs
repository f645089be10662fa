//! The bindings of a query.

use syn::{Expr, ExprMethodCall};

use super::chains::{Chain, Link};
use super::filters::{Terms, columns_of, terms_of};
use super::{Columns, Given, Prover, refused};
use crate::model::bindings::Bindings;
use crate::model::effects::{Names, overlap};
use crate::orm::findings::{Findings, Part, Query};
use crate::orm::value::{Column, TableId, Value};
use crate::orm::{diesel, sea};

/// What a method does to a query, apart from adding a filter.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Clause {
    /// It leaves the rows as they are.
    Plain,
    Selection,
    Join,
    Page,
    /// A row of the result may stand for several.
    Summary,
}

impl Clause {
    /// `None` if rows outside the filter may matter afterwards, as with `or_filter` and `union`.
    pub(super) fn of(method: &str) -> Option<Self> {
        Some(match method {
            "filter"
            | "find"
            | "clone"
            | "into_boxed"
            | "order"
            | "order_by"
            | "order_by_asc"
            | "order_by_desc"
            | "order_by_id_asc"
            | "order_by_id_desc"
            | "order_by_with_nulls"
            | "then_order_by"
            | "for_update"
            | "lock_exclusive" => Self::Plain,
            "select" | "select_only" | "column" | "columns" | "column_as" | "expr" | "expr_as"
            | "into_json" | "into_model" | "into_partial_model" | "into_tuple" => Self::Selection,
            "inner_join" | "left_join" | "left_outer_join" | "join" | "find_also_related"
            | "find_related" | "find_with_related" => Self::Join,
            "limit" | "offset" | "paginate" | "cursor_by" | "after" | "before" | "first" | "last" => {
                Self::Page
            }
            "count" | "distinct" | "distinct_on" | "group_by" | "having" => Self::Summary,
            _ => return None,
        })
    }
}

impl<'a> Prover<'a> {
    pub(super) fn add_read(&self, call: &'a ExprMethodCall, findings: &mut Findings) -> Option<()> {
        let run = self.link(call)?;
        let Value::Query(id) = run.seen.receiver else { return None };
        // Diesel's `count` and the `first` of SeaORM's cursor only continue the query.
        if run.name == if self.is_diesel(run.seen.table?) { "count" } else { "first" } {
            return None;
        }
        // A fragment may have an `or` without parentheses. The columns of a condition that goes to other
        // code count for this function's queries, but that code may apply it to any row.
        let has_foreign_condition = findings.has_fragment || findings.has_loose_columns;
        if has_foreign_condition || !(returns_rows(run.name) || counts_rows(run.name)) {
            return None;
        }
        let chain = self.chain(&call.receiver)?;
        let table = findings.queries[id].main_table()?;
        let terms = self.filters(&chain, table)?;
        // `eq(None)` may find several rows. Without an order, any of them is a right first row.
        let takes_any = takes_first(run.name) && !chain.links.iter().any(|link| link.name.contains("order"));
        let is_surely_one_row = if takes_any {
            self.finds_one_row(table, &terms)
        } else {
            self.surely_finds_one_row(table, &terms)
        };
        let query = &mut findings.queries[id];
        self.bind_parts(query, &terms);
        let may_add_row = query.has_right_join || !chain.links.iter().all(keeps_rows);
        query.parts[0].used.is_required = returns_rows(run.name) && is_surely_one_row && !may_add_row;
        let outcome = self.outcome_of(call).filter(|_| returns_rows(run.name))?;
        let has_one_row = self.has_one_row(&findings.queries[id], &terms);
        // An `Option` of the first row can be collected too, but it is not the complete list.
        if outcome.is_list && takes_first(run.name) && !has_one_row {
            return None;
        }
        // `HasQuery` may have any clause in its base query.
        if self.function_link(chain.start).is_some_and(|start| start.name == "query") {
            return None;
        }
        self.add_rows(outcome, id, &chain.links, &terms, findings)?;
        // With `None`, this is the first of several rows. Treating it as a page would fail right programs, so
        // it is only a doubt.
        if takes_first(run.name) && has_one_row && !is_surely_one_row {
            findings.unknown_read("whether a nullable column is compared with `None`");
        }
        Some(())
    }

    /// What the rows of a query of this table must equal. `None` if it is not understood.
    pub(super) fn filters(&self, chain: &Chain<'a>, table: TableId) -> Option<Terms<'a>> {
        let related = chain.links.iter().position(|link| link.name == "find_related");
        let (mut terms, links) = match related {
            Some(at) => (self.terms_of_parent(chain, at), &chain.links[at + 1..]),
            None => (self.terms_of_start(chain.start, table)?, &chain.links[..]),
        };
        for link in links {
            Clause::of(link.name)?;
            match (link.name, &link.arguments[..]) {
                ("filter", _) if self.may_be_fragment(link, table) => return None,
                _ if !link.is_certain => {}
                ("filter", [condition]) => terms.extend(self.terms(condition)),
                ("find", [key]) => terms.extend(self.terms_of_key(table, key)),
                _ => {}
            }
        }
        Some(terms)
    }

    /// Diesel puts no parentheses around a fragment, which a helper may return.
    pub(super) fn may_be_fragment(&self, filter: &Link<'a>, table: TableId) -> bool {
        self.is_diesel(table) && !filter.seen.arguments.iter().all(Value::is_sql_expression)
    }

    fn terms_of_start(&self, start: &'a Expr, table: TableId) -> Option<Terms<'a>> {
        if self.is_item(start) {
            return Some(Terms::new());
        }
        let call = self.function_link(start)?;
        match (call.name, &call.arguments[..]) {
            ("find" | "query" | "table", []) => Some(Terms::new()),
            (name, [key]) if name.starts_with("find_by_") => Some(self.terms_by(table, name, key)),
            ("belonging_to", [parent]) => {
                let name = diesel::foreign_key(self.catalog, &call.seen.receiver, &call.seen.arguments[0])?;
                let key = self.key_of_argument(parent).unwrap_or_default();
                let [id] = &key[..] else { return Some(Terms::new()) };
                Some(vec![(Column { table, name }, id.clone())])
            }
            _ => None,
        }
    }

    /// For SeaORM's `find_by_id`, `delete_by_email` and the like.
    pub(super) fn terms_by(&self, table: TableId, method: &str, key: &'a Expr) -> Terms<'a> {
        match method.split_once("_by_") {
            Some((_, "id")) => self.terms_of_key(table, key),
            Some((_, field)) => {
                let name = sea::sql_name(self.catalog, table, field).to_owned();
                vec![(Column { table, name }, self.given(key))]
            }
            None => Terms::new(),
        }
    }

    /// `find_related` filters by the primary key of its receiver.
    fn terms_of_parent(&self, chain: &Chain<'a>, at: usize) -> Terms<'a> {
        let Value::Model { table, .. } = chain.links[at].seen.receiver else { return Terms::new() };
        let parent = Chain { links: chain.links[..at].to_vec(), ..chain.clone() };
        let mut row = self.model(&parent, table).unwrap_or_default().row;
        row.retain(|_, given| matches!(given, Given::Argument(_)));
        terms_of(table, row)
    }

    fn bind_parts(&self, query: &mut Query, terms: &Terms<'a>) {
        let of_part = |part: &Part| match query.position_of(part.table) {
            Some(_) => self.compared(part.table, columns_of(part.table, terms)),
            None => Bindings::new(),
        };
        let mut all: Vec<_> = query.parts.iter().map(of_part).collect();
        self.follow_joins(query, &mut all);
        for (part, bindings) in query.parts.iter_mut().zip(all) {
            part.used.bindings = bindings;
            part.used.refused = refused(&columns_of(part.table, terms));
        }
    }

    /// `all` has the bindings of each part. Each round passes them on through one more join.
    pub(super) fn follow_joins(&self, query: &Query, all: &mut [Bindings]) {
        for _ in 1..all.len() {
            for (from, to) in &query.equal_columns {
                let known = query.position_of(from.table).and_then(|at| all[at].get(&from.name).cloned());
                if let (Some(binding), Some(at)) = (known, query.position_of(to.table)) {
                    let binding =
                        binding.compared_with(self.schema, &self.catalog.tables[to.table].name, &to.name);
                    all[at].entry(to.name.clone()).or_insert(binding);
                }
            }
        }
    }

    pub(super) fn compared(&self, table: TableId, columns: Columns<'a>) -> Bindings {
        let name = &self.catalog.tables[table].name;
        let columns = columns.into_iter().filter(|(column, _)| self.is_plain(table, column));
        let bindings = columns.filter_map(|(column, given)| {
            let binding = self.binding(&given)?.compared_with(self.schema, name, &column);
            Some((column, binding))
        });
        bindings.collect()
    }

    /// Whether the column exists, and neither the ORM nor the database changes its values.
    pub(super) fn is_plain(&self, table: TableId, column: &str) -> bool {
        let declared = &self.catalog.tables[table];
        self.schema.has_column(&declared.name, column)
            && !declared.cast_columns.contains(column)
            && !self.is_computed(table, column)
    }

    pub(super) fn is_computed(&self, table: TableId, column: &str) -> bool {
        // An unknown option of a key is its default, as with `nextval`.
        let is_key = self.catalog.tables[table].is_key(column);
        self.schema.computed_columns.contains(column)
            || (!is_key && overlap(&self.schema.maybe_computed_columns, &Names::from([column.to_owned()])))
    }
}

/// An expression among the outputs may be an aggregate, which makes a row of none.
fn keeps_rows(link: &Link) -> bool {
    let is_column = |value: &Value| matches!(value, Value::Selection(_)) || value.column_names().is_some();
    match Clause::of(link.name) {
        Some(Clause::Selection) => link.seen.arguments.iter().all(is_column),
        clause => clause != Some(Clause::Summary),
    }
}

pub(super) fn takes_first(method: &str) -> bool {
    matches!(method, "first" | "get_result" | "one" | "require_one")
}

fn returns_rows(method: &str) -> bool {
    takes_first(method) || matches!(method, "all" | "fetch_page" | "get_results" | "load")
}

fn counts_rows(method: &str) -> bool {
    matches!(method, "count" | "exists" | "num_items" | "num_items_and_pages" | "num_pages")
}
