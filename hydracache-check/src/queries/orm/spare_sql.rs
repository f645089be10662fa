//! Whether a function has SQL that a variable may carry to an ORM.

use std::collections::BTreeSet;

use syn::Expr;
use syn::spanned::Spanned;
use syn::visit::{self, Visit};

use crate::queries::drivers;
use crate::queries::effects::Effects;
use crate::source::{Function, last_word, line_of, name_of};

/// A string that is run where it stands does not explain what `batch_execute(variable)` runs.
pub(super) fn has_spare_sql(function: &Function, effects: &Effects) -> bool {
    if effects.statements.is_empty() {
        return false;
    }
    let mut run = RunLines::default();
    run.visit_block(&function.body);
    effects.statements.iter().any(|statement| !run.0.contains(&statement.line))
}

/// The first line of each string that is run where it stands.
#[derive(Default)]
struct RunLines(BTreeSet<usize>);

impl RunLines {
    fn add(&mut self, statement: &Expr) {
        match statement {
            Expr::Lit(literal) => _ = self.0.insert(line_of(literal.lit.span())),
            Expr::Macro(call) if last_word(&call.mac.path) == "format" => {
                self.0.insert(line_of(call.mac.path.span()));
            }
            Expr::Reference(inner) => self.add(&inner.expr),
            Expr::MethodCall(call) if call.method == "bind" => self.add(&call.receiver),
            Expr::Call(call) => {
                if let Expr::Path(callee) = &*call.func
                    && drivers::makes_statement(&last_word(&callee.path))
                {
                    call.args.iter().for_each(|argument| self.add(argument));
                }
            }
            _ => {}
        }
    }
}

impl Visit<'_> for RunLines {
    fn visit_expr_method_call(&mut self, call: &syn::ExprMethodCall) {
        if drivers::runs_string(&name_of(&call.method)) {
            self.add(&call.receiver);
            call.args.iter().for_each(|argument| self.add(argument));
        }
        visit::visit_expr_method_call(self, call);
    }
}
