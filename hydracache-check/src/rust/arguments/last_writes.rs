//! The statements of a body after whose commit nothing can fail.
//!
//! A function that ends without a result does not invalidate `{result}`, although its row may exist. That
//! happens after an error, a panic, or a cancellation at an `.await`.

use syn::visit::{self, Visit};
use syn::{Expr, ExprMethodCall, Ident, Stmt};

use crate::source::variables::PRINTING_MACROS;
use crate::source::{
    Adapter, Searchable, identifiers, last_word, lone_name, macro_contents, name_of, without_errors,
    wrapped_in,
};

/// Whether the function returns a result whenever a call in the statement at this index is committed. Its
/// transaction may be one of these operands.
pub(super) fn is_last(statements: &[Stmt], at: usize, operands: &[&Expr]) -> bool {
    let commit = operands.iter().find_map(|operand| commit_of(statements, at, operand)).unwrap_or(at);
    !Findings::of(&statements[commit + 1..], None).may_fail && !returns_early(statements)
}

/// What a driver's method runs on: the argument for sqlx, and the receiver for the others.
pub(super) fn executor_of(call: &ExprMethodCall) -> &Expr {
    if call.args.len() == 1 { &call.args[0] } else { &call.receiver }
}

/// Whether the statements have a `return` with something else than an error.
pub(in crate::rust) fn returns_early(statements: &[Stmt]) -> bool {
    Findings::of(statements, None).returns_early
}

/// In a function that returns an `Option`, a `?` returns another value than the last expression.
pub(super) fn has_question_mark(statements: &[Stmt]) -> bool {
    Findings::of(statements, None).has_question_mark
}

/// The index of the statement that commits the executor's transaction, if nothing else can commit it.
fn commit_of(statements: &[Stmt], at: usize, executor: &Expr) -> Option<usize> {
    let name = variable_in(executor)?;
    let commit = at + statements[at..].iter().position(|statement| commits(statement, name))?;
    let is_shadowed = statements[at..commit].iter().any(|statement| declares(statement, name));
    let is_kept = !Findings::of(&statements[at..commit], Some(name)).moves_variable;
    (is_kept && !is_shadowed).then_some(commit)
}

/// `tx` for `&mut *tx` and `tx.as_mut()`.
fn variable_in(executor: &Expr) -> Option<&Ident> {
    match executor {
        Expr::Reference(syn::ExprReference { expr: inner, .. })
        | Expr::Unary(syn::ExprUnary { expr: inner, .. }) => variable_in(inner),
        Expr::MethodCall(call) if call.method == "as_mut" => variable_in(&call.receiver),
        _ => lone_name(executor),
    }
}

fn commits(statement: &Stmt, transaction: &Ident) -> bool {
    let Stmt::Expr(expr, Some(_)) = statement else { return false };
    matches!(without_errors(expr), Expr::MethodCall(call)
        if call.method == "commit" && lone_name(&call.receiver) == Some(transaction))
}

/// Whether the statement is a `let` with this variable in its pattern.
pub(super) fn declares(statement: &Stmt, name: &Ident) -> bool {
    matches!(statement, Stmt::Local(local) if local.pat.declared_variables().contains(&name_of(name)))
}

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
struct Findings<'a> {
    variable: Option<&'a Ident>,
    may_fail: bool,
    has_question_mark: bool,
    /// It has a `return` with something else than an error.
    returns_early: bool,
    /// It commits the variable, or passes it by value.
    moves_variable: bool,
}

impl<'a> Findings<'a> {
    fn of(statements: &[Stmt], variable: Option<&'a Ident>) -> Self {
        let mut findings = Self { variable, ..Self::default() };
        for statement in statements {
            findings.visit_stmt(statement);
        }
        findings
    }

    fn note_move(&mut self, expr: &Expr) {
        self.moves_variable |= self.variable.is_some_and(|name| lone_name(expr) == Some(name));
    }
}

impl Visit<'_> for Findings<'_> {
    fn visit_expr(&mut self, expr: &Expr) {
        match expr {
            Expr::Try(_) => {
                self.may_fail = true;
                self.has_question_mark = true;
            }
            Expr::Await(_) | Expr::Index(_) => self.may_fail = true,
            Expr::Return(exit) => {
                self.may_fail = true;
                self.returns_early |=
                    exit.expr.as_ref().is_none_or(|value| wrapped_in(value, "Err").is_none());
            }
            Expr::Call(call) => call.args.iter().for_each(|argument| self.note_move(argument)),
            Expr::MethodCall(call) => {
                self.may_fail |= Adapter::Unwraps.is(call);
                call.args.iter().for_each(|argument| self.note_move(argument));
                if call.method == "commit" {
                    self.note_move(&call.receiver);
                }
            }
            _ => {}
        }
        visit::visit_expr(self, expr);
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        let name = last_word(&call.path);
        let is_harmless = name == "vec" || PRINTING_MACROS.contains(&&*name);
        self.may_fail |= !is_harmless;
        // Parsing is slow, and the contents of most other macros cannot add a finding.
        let matters =
            |word: &String| word == "return" || self.variable.is_some_and(|own| name_of(own) == *word);
        if is_harmless || identifiers(call.tokens.clone()).iter().any(matters) {
            macro_contents(call).0.iter().for_each(|statement| self.visit_stmt(statement));
        }
    }
}
