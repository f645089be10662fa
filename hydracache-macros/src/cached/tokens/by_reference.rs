//! Adapts the user's expressions to helper functions, which take the arguments by reference.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote_spanned};
use syn::visit::Visit;
use syn::visit_mut::{self, VisitMut};
use syn::{Expr, FieldValue, Ident, Macro, PatIdent};

use crate::cached::signature::{Argument, Signature};
use crate::diagnostics::generated;

/// Replaces each argument `id` in the expression by `(*id)`, so that the expression keeps its meaning.
///
/// Three kinds of names are not replaced: names from a pattern in the signature, which are always references;
/// `except`, the argument of `bulk`; and names that the expression defines itself. Names inside macros are
/// not replaced either, because most macros only format them.
pub(crate) fn by_reference(expr: &Expr, signature: &Signature, except: Option<&Ident>) -> TokenStream {
    let mut bound = Bound::default();
    bound.visit_expr(expr);
    let is_it = |argument: &&Argument| argument.pattern.is_none() && Some(&argument.name) != except;
    let mut names: Vec<&Ident> =
        signature.arguments.iter().filter(is_it).map(|argument| &argument.name).collect();
    names.retain(|name| !bound.0.contains(name));
    let mut expr = expr.clone();
    Dereferenced(names).visit_expr_mut(&mut expr);
    expr.into_token_stream()
}

struct Dereferenced<'a>(Vec<&'a Ident>);

impl VisitMut for Dereferenced<'_> {
    fn visit_expr_mut(&mut self, expr: &mut Expr) {
        if let Expr::Path(path) = expr
            && let Some(name) = path.path.get_ident()
            && self.0.contains(&name)
        {
            *expr = Expr::Verbatim(quote_spanned!(generated(name.span())=> (*#name)));
            return;
        }
        visit_mut::visit_expr_mut(self, expr);
    }

    fn visit_field_value_mut(&mut self, field: &mut FieldValue) {
        // `Point { x }` is short for `Point { x: x }`.
        field.colon_token.get_or_insert_default();
        visit_mut::visit_field_value_mut(self, field);
    }

    fn visit_macro_mut(&mut self, _: &mut Macro) {}
}

/// The names that the patterns of an expression bind.
#[derive(Default)]
struct Bound(Vec<Ident>);

impl<'ast> Visit<'ast> for Bound {
    fn visit_pat_ident(&mut self, pattern: &'ast PatIdent) {
        self.0.push(pattern.ident.clone());
        syn::visit::visit_pat_ident(self, pattern);
    }
}

#[cfg(test)]
mod tests {
    use quote::quote;

    use super::*;

    #[test]
    fn arguments_are_dereferenced_and_nothing_else_is() {
        let function = syn::parse2(quote!(
            fn f(id: u64, name: String, (a, b): (u8, u8)) {}
        ));
        let signature = Signature::new(function.unwrap(), None);
        for (written, expected) in [
            (quote!(id + 1), quote!((*id) + 1)),
            (quote!(name.id), quote!((*name).id)),
            (quote!(self.id), quote!(self.id)),
            (quote!(id::MAX.name(id)), quote!(id::MAX.name((*id)))),
            (quote!(a + b), quote!(a + b)),
            (quote!(User { id }), quote!(User { id: (*id) })),
            (quote!(list.map(|id| id + 1)), quote!(list.map(|id| id + 1))),
            (quote!(format!("{}", id)), quote!(format!("{}", id))),
        ] {
            let expr = syn::parse2(written).unwrap();
            assert_eq!(by_reference(&expr, &signature, None).to_string(), expected.to_string());
        }
    }
}
