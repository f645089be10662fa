//! Whether a function has SQL that a variable may carry to an ORM.

use syn::Expr;
use syn::spanned::Spanned;

use crate::model::effects::Effects;
use crate::source::{Function, Macros, Node, Searchable, called_path, last_word, line_of, name_of};
use crate::vocabulary::drivers;

/// A string that is run where it stands does not explain what `batch_execute(variable)` runs.
pub(super) fn has_spare_sql(function: &Function, effects: &Effects) -> bool {
    if effects.statements.is_empty() {
        return false;
    }
    let lines = function.body.find_all(Macros::Skipped, |node| match node {
        Node::Expr(Expr::MethodCall(call)) if drivers::runs_string(&name_of(&call.method)) => Some(
            [&*call.receiver].into_iter().chain(&call.args).flat_map(lines_of_strings).collect::<Vec<_>>(),
        ),
        _ => None,
    });
    let run = lines.concat();
    effects.statements.iter().any(|statement| !run.contains(&statement.line))
}

/// The first line of each string that the statement is made of.
fn lines_of_strings(statement: &Expr) -> Vec<usize> {
    match statement {
        Expr::Lit(literal) => vec![line_of(literal.lit.span())],
        Expr::Macro(call) if last_word(&call.mac.path) == "format" => vec![line_of(call.mac.path.span())],
        Expr::Reference(inner) => lines_of_strings(&inner.expr),
        Expr::MethodCall(call) if call.method == "bind" => lines_of_strings(&call.receiver),
        Expr::Call(call)
            if called_path(statement).is_some_and(|path| drivers::makes_statement(&last_word(path))) =>
        {
            call.args.iter().flat_map(lines_of_strings).collect()
        }
        _ => Vec::new(),
    }
}
