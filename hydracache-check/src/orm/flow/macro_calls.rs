//! Macro calls that were not expanded.

use super::Flow;
use crate::orm::value::Value;
use crate::source::{FunctionKind, last_word, macro_contents};

impl Flow<'_> {
    pub(super) fn macro_call(&mut self, call: &syn::Macro) -> Value {
        let name = last_word(&call.path);
        self.move_to(call.bang_token.span);
        if let Some(value) = self.orms.iter().find_map(|orm| orm.macro_call(self, call)) {
            return value;
        }
        let (statements, unread) = macro_contents(call);
        // Among items, the macro itself gets the doubt.
        if self.function.kind == FunctionKind::Function && self.catalog.may_hide_statement(call, unread) {
            self.findings.unknown_write(&format!("`{name}!` may hide a statement"));
        }
        self.scoped(|flow| {
            let mut parts: Vec<_> = statements.iter().map(|statement| flow.macro_part(statement)).collect();
            match name.as_str() {
                "vec" | "concat" => flow.list(parts),
                "join" | "try_join" => Value::Tuple(parts),
                "format" | "include_str" | "indoc" | "formatdoc" | "dbg" if !parts.is_empty() => {
                    parts.swap_remove(0)
                }
                "panic" | "unreachable" | "todo" | "unimplemented" | "bail" => Value::Nothing,
                // These hold SQL strings, which are already read.
                name if name == "raw_sql" || name.starts_with("query") => Value::Built(None),
                _ => Value::Unknown,
            }
        })
    }

    /// A macro may await or return any of its arguments, so none counts as discarded.
    fn macro_part(&mut self, statement: &syn::Stmt) -> Value {
        match statement {
            syn::Stmt::Expr(expr, _) => self.value(expr),
            other => self.statement(other),
        }
    }
}
