//! Collects the strings of one body, and joins the pieces that it pushes to a builder.

use syn::Expr;

use super::scope::Scope;
use super::text::{constructed_type, is_sql_file, without_conversions};
use crate::queries::effects::{Doubt, Statement};
use crate::queries::sql::{self, Text};
use crate::schema::Schema;
use crate::source::line_of;
use crate::tokens::HOLE;

#[derive(Default)]
pub(super) struct Strings(Vec<Text>);

impl Strings {
    /// Adds the text of an expression, and returns its index.
    pub(super) fn add(&mut self, expr: &Expr, value: String) -> usize {
        let appended = is_builder(expr).then(String::new);
        self.0.push(Text { line: first_line(expr), value, appended });
        self.0.len() - 1
    }

    /// The index of the string that a method call on `receiver` would continue.
    pub(super) fn built_by(&self, receiver: &Expr, scope: &Scope) -> Option<usize> {
        let root = root_of(receiver);
        if is_builder(root) { self.0.len().checked_sub(1) } else { scope.variable(root)?.builds }
    }

    /// Adds `piece`, whose text is `value`, to the string or builder in `receiver`.
    pub(super) fn append(&mut self, receiver: &Expr, piece: &Expr, value: Option<String>, scope: &mut Scope) {
        match (self.built_by(receiver, scope), value) {
            // A second write is an element of a list of statements.
            (Some(at), value) if !value.as_deref().is_some_and(begins_write) => {
                let appended = self.0[at].appended.get_or_insert_default();
                appended.push(' ');
                appended.push_str(value.as_deref().unwrap_or(HOLE));
            }
            (_, Some(value)) => {
                let at = self.add(piece, value);
                self.0[at].appended = Some(String::new());
                if let Some(variable) = scope.position(root_of(receiver)) {
                    scope.variables[variable].builds = Some(at);
                }
            }
            (_, None) => {}
        }
    }

    pub(super) fn into_statements(self, scope: &Scope, schema: &Schema) -> Vec<Statement> {
        let mut statements = Vec::new();
        for mut text in self.0 {
            if is_sql_file(&text.value) {
                let Some(content) = scope.sql_file(&text.value) else {
                    let doubts = vec![Doubt::Listed { what: format!("`{}` was not found", text.value) }];
                    statements.push(Statement { line: text.line, doubts, ..Statement::default() });
                    continue;
                };
                text.value = content;
            }
            // Another function may append more.
            if let Some(appended) = &mut text.appended {
                appended.push_str(HOLE);
            }
            statements.extend(sql::read(&text, schema));
        }
        statements
    }
}

pub(super) fn is_builder(expr: &Expr) -> bool {
    constructed_type(expr).as_deref() == Some("QueryBuilder")
}

fn begins_write(text: &str) -> bool {
    let first = text.split_whitespace().next().unwrap_or_default().to_lowercase();
    matches!(&*first, "insert" | "update" | "delete" | "replace" | "truncate")
}

/// The start of a chain of method calls.
fn root_of(expr: &Expr) -> &Expr {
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
