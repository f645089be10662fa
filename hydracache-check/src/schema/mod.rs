//! Step 2: primary keys, foreign keys and views, from the migrations.
//!
//! `migrations.rs` finds the scripts and orders them, `statements.rs` applies each statement, and `table.rs`
//! reads columns and constraints.
//!
//! They match tokens, and skip the clauses that they do not need. With `sqlparser`, one vendor's clause in a
//! `CREATE TABLE` would hide all of that table's cascades.

mod migrations;
mod statements;
mod table;
mod types;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use table::{Action, Reference, Table};
pub(crate) use types::ColumnType;

use crate::source::Unreadable;

#[derive(Default)]
pub(crate) struct Schema {
    pub(crate) tables: BTreeMap<String, Table>,
    /// The `CREATE VIEW` statement of each view.
    pub(crate) views: BTreeMap<String, String>,
    /// The new name of each renamed table. A view still has the old one in its text.
    pub(crate) renamed: BTreeMap<String, String>,
    pub(crate) knows_cascades: bool,
    /// Triggers and other code in the database, such as `trigger count_replies`.
    pub(crate) not_followed: BTreeSet<String>,
    /// Scripts and statements that may hide a cascade.
    pub(crate) unreadable: Vec<Unreadable>,
    /// Other statements that do not parse.
    pub(crate) not_understood: Vec<Unreadable>,
}

impl Schema {
    /// The primary key, if it is one column whose value is new with each row. A key that refers to another
    /// table is not new.
    pub(crate) fn key_of(&self, table: &str) -> Option<&str> {
        let table = self.tables.get(table)?;
        let is_foreign = table.references.iter().any(|reference| reference.columns == table.key);
        match &table.key[..] {
            [key] if !is_foreign => Some(key),
            _ => None,
        }
    }

    /// Whether it has a table or a view with this name.
    pub(crate) fn knows(&self, name: &str) -> bool {
        self.tables.contains_key(name) || self.views.contains_key(name)
    }

    pub(crate) fn has_column(&self, table: &str, column: &str) -> bool {
        self.tables.get(table).is_some_and(|table| table.columns.contains(column))
    }
}
