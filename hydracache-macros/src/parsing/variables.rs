//! The variables that an expression takes from its surroundings.

use syn::ext::IdentExt;
use syn::punctuated::Punctuated;
use syn::visit::{self, Visit};
use syn::{Expr, ExprCall, ExprClosure, ExprLit, ExprPath, Lit, Macro, PatIdent, Token};

use super::values::captured;

/// The names that a closure reads and does not define, without `r#`. Fields and called functions do not
/// count.
pub(crate) fn free_variables(closure: &ExprClosure) -> Vec<String> {
    let mut variables = Variables::default();
    variables.visit_expr_closure(closure);
    variables.free
}

#[derive(Default)]
struct Variables {
    bound: Vec<String>,
    free: Vec<String>,
}

impl Variables {
    fn read(&mut self, name: String) {
        if !self.bound.contains(&name) {
            self.free.push(name);
        }
    }
}

fn name_of(path: &ExprPath) -> Option<String> {
    path.path.get_ident().map(|name| name.unraw().to_string())
}

impl Visit<'_> for Variables {
    fn visit_expr_path(&mut self, path: &ExprPath) {
        if let Some(name) = name_of(path) {
            self.read(name);
        }
    }

    fn visit_pat_ident(&mut self, pattern: &PatIdent) {
        self.bound.push(pattern.ident.unraw().to_string());
        visit::visit_pat_ident(self, pattern);
    }

    fn visit_expr_closure(&mut self, closure: &ExprClosure) {
        let outside = self.bound.len();
        visit::visit_expr_closure(self, closure);
        self.bound.truncate(outside);
    }

    fn visit_expr_call(&mut self, call: &ExprCall) {
        if !matches!(*call.func, Expr::Path(_)) {
            self.visit_expr(&call.func);
        }
        call.args.iter().for_each(|argument| self.visit_expr(argument));
    }

    /// Understands macros that take expressions, such as `format!` and `vec!`.
    fn visit_macro(&mut self, call: &Macro) {
        let Ok(parts) = call.parse_body_with(Punctuated::<Expr, Token![,]>::parse_terminated) else { return };
        let outside = self.bound.len();
        // Backwards, because `name = value` defines a name for the string before it.
        for part in parts.iter().rev() {
            match part {
                Expr::Assign(named) => {
                    self.visit_expr(&named.right);
                    if let Expr::Path(name) = &*named.left {
                        self.bound.extend(name_of(name));
                    }
                }
                Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) if !call.path.is_ident("vec") => {
                    for name in captured(&text.value()) {
                        self.read(name);
                    }
                }
                other => self.visit_expr(other),
            }
        }
        self.bound.truncate(outside);
    }
}

#[cfg(test)]
mod tests {
    use super::free_variables;

    #[test]
    fn only_names_from_outside_are_free() {
        for (closure, is_free) in [
            ("|user| user.id", false),
            ("|user| id(user)", false),
            ("|ids| ids.map(|id| format!(\"{id}\"))", false),
            ("|user| format!(\"{id}\", id = user.id)", false),
            ("|user| user.id == id", true),
            ("|user| vec![format!(\"{id}\")]", true),
            ("|ids| ids.map(|id| id + 1).chain([id])", true),
        ] {
            let free = free_variables(&syn::parse_str(closure).unwrap());
            assert_eq!(free.contains(&"id".to_owned()), is_free, "{closure}");
        }
    }
}
