//! The queries, writes and doubts of one function.
//!
//! Columns are collected for the whole function. A condition can reach its query through variables, loops and
//! helpers, and none of those routes may lose a column.

mod query;
mod statements;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use self::query::{Join, JoinKeys, Outputs, Part, Query};
use super::value::{Column, QueryId, TableId, Value, Verb, WriteId};
use crate::model::bindings::Bindings;
use crate::model::effects::{ALL, Doubt, Names, Refused};
use crate::source::FunctionId;

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct Findings {
    /// The line of the call that is being read.
    pub(crate) line: usize,
    pub(crate) queries: Vec<Query>,
    pub(crate) writes: Vec<Write>,
    /// The columns that the function sets on each table's active models.
    pub(crate) assigned: BTreeMap<TableId, Names>,
    /// The tables whose active models get related rows.
    pub(crate) nested: BTreeSet<TableId>,
    /// The columns that the function's `OnConflict`s update.
    pub(crate) upserted: Names,
    /// Whether a query has a column that the check cannot identify, such as one in a string.
    pub(crate) has_unknown_columns: bool,
    /// A condition has a part that is not understood.
    pub(crate) has_unknown_term: bool,
    pub(crate) has_fragment: bool,
    pub(crate) may_call_routine: bool,
    /// Whether the function mentions columns for a statement that other code builds.
    pub(crate) has_loose_columns: bool,
    /// The tables that SQL fragments mention.
    pub(crate) fragment_tables: Names,
    /// All words in those fragments.
    pub(crate) fragment_words: Names,
    mentions: BTreeMap<TableId, Mentions>,
    doubts: Vec<(usize, Doubt)>,
}

/// The part of a statement that an expression is in.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Clause {
    Unknown,
    Filter,
    Selection,
    Order,
    Other,
}

#[derive(Default)]
struct Mentions {
    columns: Names,
    filters: Names,
    order: Names,
    /// Those outside a selection, a filter and an order.
    others: Names,
}

#[derive(Default)]
pub(crate) struct Write {
    line: usize,
    pub(crate) table: Option<TableId>,
    pub(crate) verb: Verb,
    /// The columns that an update lists.
    pub(crate) columns: Names,
    /// If the function does not run the statement, other code may add columns.
    pub(crate) is_run: bool,
    /// What running it returns, if that is not a model.
    pub(crate) row: Option<Value>,
    /// The generic helpers through which the function makes it, beginning with the called one.
    pub(crate) helpers: Vec<FunctionId>,
    pub(crate) before: Bindings,
    pub(crate) after: Bindings,
    pub(crate) returned: Bindings,
    /// Whether it may delete other rows than the one that it returns.
    pub(crate) may_delete_more: bool,
    pub(crate) refused: Refused,
    /// The columns that its own active model sets, if they are known.
    pub(crate) assigned: Option<Names>,
}

impl Findings {
    pub(crate) fn query(&mut self, parts: Vec<Part>, row: Value) -> QueryId {
        self.queries.push(Query { line: self.line, parts, row, ..Query::default() });
        self.queries.len() - 1
    }

    /// Hands a query over to the statement that takes its place.
    pub(crate) fn consume(&mut self, id: QueryId) -> Query {
        self.queries[id].is_consumed = true;
        Query { is_consumed: false, ..self.queries[id].clone() }
    }

    /// Each use of a variable gets its own copy, so that counting one copy does not narrow another.
    pub(crate) fn fork(&mut self, id: QueryId) -> QueryId {
        let copy = self.consume(id);
        self.queries.push(copy);
        self.queries.len() - 1
    }

    pub(crate) fn write(&mut self, table: Option<TableId>, verb: Verb) -> WriteId {
        self.writes.push(Write { line: self.line, table, verb, ..Write::default() });
        self.writes.len() - 1
    }

    /// Adds columns to an update. `None` stands for all.
    pub(crate) fn set(&mut self, id: WriteId, columns: Option<Vec<String>>) {
        self.writes[id].columns.extend(columns.unwrap_or_else(|| vec![ALL.to_owned()]));
    }

    pub(crate) fn assign(&mut self, table: TableId, column: &str) {
        self.assigned.entry(table).or_default().insert(column.to_owned());
    }

    pub(crate) fn mention(&mut self, column: &Column, clause: Clause) {
        let mentions = self.mentions.entry(column.table).or_default();
        mentions.columns.insert(column.name.clone());
        let deciding = match clause {
            Clause::Selection => return,
            Clause::Filter => &mut mentions.filters,
            Clause::Order => &mut mentions.order,
            Clause::Unknown | Clause::Other => &mut mentions.others,
        };
        deciding.insert(column.name.clone());
    }

    pub(crate) fn has_condition_on(&self, table: TableId) -> bool {
        let Some(own) = self.mentions.get(&table) else { return false };
        !own.filters.is_empty() || !own.others.is_empty() || !own.order.is_empty()
    }

    /// The columns that may decide which rows a query has.
    pub(crate) fn deciding(&self, part: &Part, is_page: bool) -> Names {
        let mut columns = &part.used.columns | &part.used.selectors;
        if let Some(mentions) = self.mentions.get(&part.table) {
            columns.extend(mentions.filters.union(&mentions.others).cloned());
            columns.extend(mentions.order.iter().filter(|_| is_page).cloned());
        }
        columns
    }

    /// Notes that code which the check does not follow may change `value`.
    pub(crate) fn escape(&mut self, value: &Value) {
        match value {
            Value::Active(model) => {
                self.assign(model.table, ALL);
                self.nested.insert(model.table);
            }
            Value::Write(id) => self.set(*id, None),
            Value::OnConflict => _ = self.upserted.insert(ALL.to_owned()),
            _ => {}
        }
    }

    pub(crate) fn table_of(&self, statement: &Value) -> Option<TableId> {
        match statement {
            Value::Query(id) => self.queries[*id].main_table(),
            Value::Write(id) => self.writes[*id].table,
            Value::Built(table) => *table,
            other => other.entity(),
        }
    }

    pub(crate) fn unknown_read(&mut self, what: &str) {
        self.doubts.push((self.line, Doubt::Read { what: what.to_owned() }));
    }

    pub(crate) fn unknown_write(&mut self, what: &str) {
        self.doubts.push((self.line, Doubt::Write { what: what.to_owned(), tables: Names::new() }));
    }
}
