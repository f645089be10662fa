//! What a `key` or a `receiver` does with the arguments.

use syn::ext::IdentExt;
use syn::punctuated::Punctuated;
use syn::visit::{self, Visit};
use syn::{
    Arm, Block, Error, Expr, ExprClosure, ExprLit, ExprPath, Lit, Local, Macro, PatIdent, Result, Token,
};

use crate::tokens::mentions;

/// Whether an expression reads the variable. A field, the label of a field, a segment of a path and a name
/// that the expression binds are not that variable.
pub(crate) fn reads(expr: &Expr, name: &str) -> bool {
    let mut search = Reads { name, is_hidden: false, is_found: false };
    search.visit_expr(expr);
    search.is_found
}

struct Reads<'a> {
    name: &'a str,
    /// Whether a pattern has bound the name at the place of the visit.
    is_hidden: bool,
    is_found: bool,
}

impl Reads<'_> {
    /// What `visit` binds ends with it.
    fn in_scope(&mut self, visit: impl FnOnce(&mut Self)) {
        let was_hidden = self.is_hidden;
        visit(self);
        self.is_hidden = was_hidden;
    }
}

impl Visit<'_> for Reads<'_> {
    fn visit_expr(&mut self, expr: &Expr) {
        match expr {
            Expr::Let(condition) => {
                self.visit_expr(&condition.expr);
                self.visit_pat(&condition.pat);
            }
            Expr::If(choice) => {
                self.in_scope(|search| {
                    search.visit_expr(&choice.cond);
                    search.visit_block(&choice.then_branch);
                });
                choice.else_branch.iter().for_each(|(_, other)| self.visit_expr(other));
            }
            Expr::ForLoop(_) | Expr::While(_) => self.in_scope(|search| visit::visit_expr(search, expr)),
            _ => visit::visit_expr(self, expr),
        }
    }

    fn visit_expr_path(&mut self, path: &ExprPath) {
        self.is_found |= !self.is_hidden && path.path.get_ident().is_some_and(|it| it.unraw() == self.name);
    }

    fn visit_macro(&mut self, call: &Macro) {
        let Ok(arguments) = call.parse_body_with(Punctuated::<Expr, Token![,]>::parse_terminated) else {
            self.is_found |= !self.is_hidden && mentions(&call.tokens, self.name);
            return;
        };
        // Backwards, because `name = value` defines a name for the string before it.
        let mut is_label = false;
        for argument in arguments.iter().rev() {
            match argument {
                Expr::Assign(named) => {
                    is_label |= mentions(&named.left, self.name);
                    self.visit_expr(&named.right);
                }
                Expr::Lit(text) => self.is_found |= !self.is_hidden && !is_label && mentions(text, self.name),
                other => self.visit_expr(other),
            }
        }
    }

    fn visit_pat_ident(&mut self, pattern: &PatIdent) {
        self.is_hidden |= pattern.ident.unraw() == self.name;
        visit::visit_pat_ident(self, pattern);
    }

    // The value comes before its pattern, as in `let id = id + 1`.
    fn visit_local(&mut self, local: &Local) {
        local.init.iter().for_each(|value| self.visit_local_init(value));
        self.visit_pat(&local.pat);
    }

    fn visit_expr_closure(&mut self, closure: &ExprClosure) {
        self.in_scope(|search| visit::visit_expr_closure(search, closure));
    }

    fn visit_arm(&mut self, arm: &Arm) {
        self.in_scope(|search| visit::visit_arm(search, arm));
    }

    fn visit_block(&mut self, block: &Block) {
        self.in_scope(|search| visit::visit_block(search, block));
    }
}

/// Refuses a `format!` with several values, because it can give different values the same text.
pub(crate) fn check_formats(expr: &Expr) -> Result<()> {
    let mut search = Formats(Ok(()));
    search.visit_expr(expr);
    search.0
}

struct Formats(Result<()>);

impl Visit<'_> for Formats {
    fn visit_macro(&mut self, call: &Macro) {
        let Ok(arguments) = call.parse_body_with(Punctuated::<Expr, Token![,]>::parse_terminated) else {
            return;
        };
        let is_format =
            call.path.segments.last().is_some_and(|last| last.ident.to_string().contains("format"));
        if is_format && has_several_values(&arguments) {
            let message = "`format!` can give different values the same text, as 1 and 23 or 12 and 3, and their calls would share a result: make each value a part of a tuple, as in `key = (row, column)`";
            self.0 = Err(Error::new_spanned(&call.path, message));
        }
        arguments.iter().for_each(|argument| self.visit_expr(argument));
    }
}

fn has_several_values(arguments: &Punctuated<Expr, Token![,]>) -> bool {
    match arguments.first() {
        Some(Expr::Lit(ExprLit { lit: Lit::Str(text), .. })) => {
            text.value().replace("{{", "").matches('{').count() > 1
        }
        _ => arguments.len() > 2,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_read_only_where_it_means_the_variable() {
        let is_read = |code: &str| reads(&syn::parse_str(code).unwrap(), "id");
        let read = ["Row { id }", "{ let id = id + 1; id }", "(a.map(|id| id), id)", "format!(\"{id}\")"];
        assert_eq!(read.map(is_read), [true; 4]);
        let other = [
            "user.id",
            "Row { id: 7 }",
            "id::MAX",
            "a.map(|id| id)",
            "match a { id => id }",
            "format!(\"{id}\", id = a)",
        ];
        assert_eq!(other.map(is_read), [false; 6]);
    }
}
