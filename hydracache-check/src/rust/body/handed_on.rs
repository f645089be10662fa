//! Records the queries of sqlx that a body passes on before they run. Their receiver may run them later.

use syn::visit::Visit;
use syn::{Block, Expr, Stmt};

use super::Body;
use crate::model::completion::Task;
use crate::rust::arguments::{sqlx_name, start_of};
use crate::source::{last_word, words};

impl Body<'_> {
    /// For an argument, or another value that the function gives away.
    pub(super) fn visit_handed_on(&mut self, expr: &Expr) {
        if self.is_query(expr) {
            let task = Task { sends_statement: true, ..self.task_of(expr) };
            self.effects.completion.possible_tasks.push(task);
        } else {
            self.visit_expr(expr);
        }
    }

    /// Whether the value may contain a query that has not run.
    pub(super) fn is_query(&self, expr: &Expr) -> bool {
        match start_of(expr) {
            path @ Expr::Path(_) => self.scope.variable(path).is_some_and(|variable| variable.has_query),
            start @ Expr::Macro(call) => {
                sqlx_name(start).is_some() && self.scope.index.macros(&last_word(&call.mac.path)).is_empty()
            }
            start @ Expr::Call(call) => {
                let Expr::Path(callee) = &*call.func else { return false };
                if is_wrapper(&last_word(&callee.path)) {
                    call.args.iter().any(|inner| self.is_query(inner))
                } else if self.scope.functions_at(&words(&callee.path), None).is_empty() {
                    call.args.len() == 1 && sqlx_name(start).is_some()
                } else {
                    self.scope.types_of(start).iter().any(|path| is_query_type(path))
                }
            }
            Expr::Try(inner) => self.is_query(&inner.expr),
            Expr::Array(syn::ExprArray { elems, .. }) | Expr::Tuple(syn::ExprTuple { elems, .. }) => {
                elems.iter().any(|part| self.is_query(part))
            }
            Expr::Block(inner) => self.ends_with_query(&inner.block),
            Expr::If(choice) => {
                self.ends_with_query(&choice.then_branch)
                    || choice.else_branch.as_ref().is_some_and(|(_, otherwise)| self.is_query(otherwise))
            }
            Expr::Match(choice) => choice.arms.iter().any(|arm| self.is_query(&arm.body)),
            _ => false,
        }
    }

    fn ends_with_query(&self, block: &Block) -> bool {
        matches!(block.stmts.last(), Some(Stmt::Expr(last, None)) if self.is_query(last))
    }

    pub(super) fn visit_assignment(&mut self, target: &Expr, value: &Expr) {
        let Some(position) = self.scope.position(target) else {
            self.visit_expr(target);
            return self.visit_handed_on(value);
        };
        self.scope.variables[position].has_query |= self.is_query(value);
        self.visit_expr(target);
        self.visit_expr(value);
    }
}

/// Such a call keeps its argument in the function.
pub(super) fn is_wrapper(name: &str) -> bool {
    matches!(name, "Ok" | "Some")
}

/// Web frameworks have a `Query` too.
fn is_query_type(path: &[String]) -> bool {
    matches!(path, [library, .., name] if library == "sqlx" && matches!(&**name, "Query" | "QueryAs" | "QueryScalar"))
}
