//! `undefined_table`: a read has a table that the schema lacks. It may be a view, or have a cascade.
//!
//! Without any schema, `missing_schema` says so once.

use std::collections::{BTreeMap, BTreeSet};

use super::{Failure, Run};
use crate::exceptions::Allowed;
use crate::program::Program;
use crate::source::{FunctionId, Macros, Node, Searchable, strings_in};
use crate::tokens;

/// The beginnings of the tables that a database or a migration tool creates by itself.
const BUILT_IN_TABLES: [&str; 8] = [
    "pg_",
    "sqlite_",
    "pragma_",
    "hydracache_",
    "_sqlx_migrations",
    "__diesel_schema_migrations",
    "seaql_migrations",
    "refinery_schema_history",
];

/// A label such as "Select a song from the list" is valid SQL.
const ARTICLES: [&str; 6] = ["the", "a", "an", "this", "your", "our"];

/// `select title from charts`, without a `create table charts`.
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    let mut failures = BTreeMap::new();
    for (&id, read) in run.program.reads.iter().filter(|_| run.program.schema.knows_cascades) {
        for table in read.uses.iter().map(|used| &used.table) {
            let is_built_in = table == "dual" || BUILT_IN_TABLES.iter().any(|start| table.starts_with(start));
            if is_built_in || run.program.schema.defines(table) || failures.contains_key(table) {
                continue;
            }
            if ARTICLES.contains(&&**table) || is_subquery(run.program, &read.body, table) {
                continue;
            }
            let allowing = [Allowed::NoSchema, Allowed::Table(table.clone()), Allowed::Read(id)];
            if !allowing.iter().any(|allowed| run.allows(allowed)) {
                let text = format!(
                    "`{}` reads `{table}`, but no `CREATE` for it was found, so its cascades and triggers are unknown\n  \
                     fix: save its definition as an `.sql` file next to the source, or add `.allow_no_schema(\"why\")`",
                    run.name(id)
                );
                failures.insert(table, run.at_function(id, text));
            }
        }
    }
    failures.into_values().collect()
}

/// Whether a `WITH` in any string of these functions defines the name. Each piece of a query is read alone.
fn is_subquery(program: &Program, functions: &BTreeSet<FunctionId>, name: &str) -> bool {
    let strings = |node: Node| match node {
        Node::Text(literal) => Some(vec![literal.clone()]),
        Node::Macro(call) => Some(strings_in(call.tokens.clone())),
        _ => None,
    };
    let literals =
        functions.iter().flat_map(|&id| program.source.functions[id].body.find_all(Macros::Skipped, strings));
    literals.flatten().flat_map(|literal| tokens::statements(&literal.value())).any(|statement| {
        statement.words().windows(3).any(|words| {
            matches!(words, ["with" | "recursive", own, "as" | "("] | [own, "as", "(" | "materialized"] if *own == name)
        })
    })
}
