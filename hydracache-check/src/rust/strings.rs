//! Collects the strings of one body, and joins the pieces that it pushes to a builder.

use std::collections::BTreeSet;

use syn::{Expr, ExprMethodCall};

use super::scope::Scope;
use super::text::{constructed_type, creates_table, is_sql_file, without_conversions};
use crate::model::effects::{Doubt, Effects, Names, Statement};
use crate::schema::Schema;
use crate::source::{called_path, last_word, line_of, name_of};
use crate::sql::{self, Bound, Text};
use crate::tokens::{self, HOLE, after, split_name};

#[derive(Default)]
pub(super) struct Strings {
    pub(super) texts: Vec<Text>,
    /// The possible values of each text, at the same index. Empty unless it contains a choice.
    variants: Vec<Vec<String>>,
    /// The texts that Diesel's `sql_query` may have taken.
    sql_queries: BTreeSet<usize>,
}

impl Strings {
    /// Adds the text of an expression, and returns its index.
    pub(super) fn add(&mut self, expr: &Expr, value: String, variants: Vec<String>) -> usize {
        let appended = is_builder(expr).then(String::new);
        self.texts.push(Text { line: first_line(expr), value, appended, bound: Bound::default() });
        self.variants.push(variants);
        self.texts.len() - 1
    }

    /// `first` is the index that a string in the argument has got. If there is none, the argument is a
    /// variable, which may hold any earlier string.
    pub(super) fn note_sql_query(&mut self, first: usize) {
        let start = if first < self.texts.len() { first } else { 0 };
        self.sql_queries.extend(start..self.texts.len());
    }

    /// Diesel's `.sql(..)` appends to a `sql_query`, and `into_boxed` lets other functions do so. The query
    /// moves from one variable to the next, so the piece counts for each query of the function.
    pub(super) fn continue_sql_query(&mut self, call: &ExprMethodCall, scope: &Scope) {
        if self.sql_queries.is_empty() {
            return;
        }
        let start = function_called_by(root_of(&call.receiver));
        let piece = match (&*name_of(&call.method), call.args.first(), start.as_deref()) {
            // That continues an expression of the query builder.
            (_, _, Some("sql")) => return,
            ("sql", Some(piece), _) => scope.text_of(piece),
            ("into_boxed", None, Some("sql_query")) => None,
            _ => return,
        };
        for &at in &self.sql_queries {
            push(&mut self.texts[at], piece.as_deref());
        }
    }

    /// The index of the string that a method call on `receiver` would continue.
    pub(super) fn built_by(&self, receiver: &Expr, scope: &Scope) -> Option<usize> {
        let root = root_of(receiver);
        if is_builder(root) { self.texts.len().checked_sub(1) } else { scope.variable(root)?.builds }
    }

    /// Adds `piece`, whose text is `value`, to the string or builder in `receiver`.
    pub(super) fn append(&mut self, receiver: &Expr, piece: &Expr, value: Option<String>, scope: &mut Scope) {
        match (self.built_by(receiver, scope), value) {
            // A second write is an element of a list of statements.
            (Some(at), value) if !value.as_deref().is_some_and(begins_write) => {
                push(&mut self.texts[at], value.as_deref());
            }
            (_, Some(value)) => {
                let at = self.add(piece, value, Vec::new());
                self.texts[at].appended = Some(String::new());
                if let Some(variable) = scope.position(root_of(receiver)) {
                    scope.variables[variable].builds = Some(at);
                }
            }
            (_, None) => {}
        }
    }

    pub(super) fn add_statements(self, scope: &Scope, schema: &Schema, effects: &mut Effects) {
        for (mut text, variants) in self.texts.into_iter().zip(self.variants) {
            if is_sql_file(&text.value) {
                let Some(content) = scope.sql_file(&text.value) else {
                    let doubts = vec![Doubt::Listed { what: format!("`{}` was not found", text.value) }];
                    effects.statements.push(Statement { line: text.line, doubts, ..Statement::default() });
                    continue;
                };
                text.value = content;
                if creates_table(&text.value) {
                    effects.possible.extend(writes_of_script(&text, schema));
                    continue;
                }
            }
            // Another function may append more.
            if let Some(appended) = &mut text.appended {
                appended.push_str(HOLE);
            }
            if variants.is_empty() {
                sql::read(&text, schema, effects);
            }
            for variant in variants {
                sql::read(&Text { value: variant, ..text.clone() }, schema, effects);
            }
        }
    }
}

/// A script that creates a table may be a migration, which runs before anything is cached. Its writes to
/// other tables suggest otherwise.
fn writes_of_script(script: &Text, schema: &Schema) -> Vec<Statement> {
    let mut created = Names::new();
    for statement in tokens::statements(&script.value) {
        let words = statement.words();
        let table = after(&words, &["table"]).and_then(split_name).filter(|_| words[0] == "create");
        created.extend(table.map(|(name, _)| name.to_owned()));
    }
    let mut found = Effects::default();
    sql::read(script, schema, &mut found);
    let mut writes = Vec::new();
    for Statement { line, mut changes, .. } in found.statements {
        changes.retain(|change| !created.contains(&change.table));
        writes.extend((!changes.is_empty()).then(|| Statement { line, changes, ..Statement::default() }));
    }
    writes
}

fn push(text: &mut Text, piece: Option<&str>) {
    let appended = text.appended.get_or_insert_default();
    appended.push(' ');
    appended.push_str(piece.unwrap_or(HOLE));
}

pub(super) fn function_called_by(expr: &Expr) -> Option<String> {
    called_path(expr).map(last_word)
}

pub(super) fn is_builder(expr: &Expr) -> bool {
    constructed_type(expr).as_deref() == Some("QueryBuilder")
}

fn begins_write(text: &str) -> bool {
    let first = text.split_whitespace().next().unwrap_or_default().to_lowercase();
    matches!(&*first, "insert" | "update" | "delete" | "replace" | "truncate")
}

/// The start of a chain of method calls.
pub(super) fn root_of(expr: &Expr) -> &Expr {
    match expr {
        Expr::MethodCall(call) => root_of(&call.receiver),
        Expr::Reference(reference) => root_of(&reference.expr),
        _ => expr,
    }
}

fn first_line(expr: &Expr) -> usize {
    match without_conversions(expr) {
        Expr::Lit(literal) => line_of(literal.lit.span()),
        other => line_of(syn::spanned::Spanned::span(other)),
    }
}
