//! Keys that may read a task-local, such as `key = (tenant(), id)`. A load in the background runs in another
//! task, so the runtime writes the key there again, and cancels the load if it differs.
//!
//! Only the parts that may read the context are evaluated again, with copies of the arguments that they use.
//! The other parts are kept as text, so their arguments need not be `Clone`.

use proc_macro2::TokenStream;
use quote::{ToTokens, format_ident, quote, quote_spanned};
use syn::visit::{self, Visit};
use syn::{Expr, ExprPath, Ident, Macro, PatIdent, ReceiverKind, Type};

use super::uses::Uses;
use super::{Expansion, runtime_at};
use crate::cached::owner::this;
use crate::cached::signature::Signature;
use crate::diagnostics::generated;
use crate::parsing::types::borrowed;
use crate::parsing::values::mentions;

impl Expansion<'_> {
    /// A call of `keyed_by` on the load or the refresh in `variable`, if the key may read the context.
    pub(super) fn keyed_by(&self, variable: &TokenStream) -> Option<TokenStream> {
        let span = generated(self.signature.span());
        let runtime = runtime_at(span);
        let again = self.key.uses_in_context()?;
        let (mut texts, mut names, mut statements) = (Vec::new(), Vec::new(), TokenStream::new());
        for (at, (before, part)) in self.key.split_at_context().into_iter().enumerate() {
            let (site, name) = (self.site(), format_ident!("__text_{at}", span = span));
            let prefix = (at == 0).then(|| quote_spanned!(span=> #site.begin_key(__key);));
            if prefix.is_some() || !before.is_empty() {
                texts.push(quote_spanned! {span=> {
                    let __key = &mut #runtime::KeyBuf::new();
                    #prefix #before
                    ::std::string::String::from(__key.as_str())
                }});
                statements.extend(quote_spanned!(span=> __key.push_raw(&#name);));
                names.push(name);
            }
            statements.extend(part);
        }
        let (all, passed) = (self.names(&self.key.uses), self.passed_on(&self.key.uses));
        let (patterns, texts) = (self.patterns(&self.key.uses), self.without_self(quote!([#(#texts),*])));
        let (copies, references) = self.copies(&again);
        let (patterns_again, statements) = (self.patterns(&again), self.without_self(statements));
        Some(quote_spanned! {span=>
            #variable.keyed_by({
                let [#(#names),*] = { let #all = #passed; let _ = #all; #patterns #texts };
                #copies
                move |__key| { #references #patterns_again #statements }
            })
        })
    }

    /// Statements that copy arguments, and statements that borrow the copies as the key expects them. Without
    /// a copy no key is written, which cancels the load.
    fn copies(&self, uses: &Uses) -> (TokenStream, TokenStream) {
        let span = generated(self.signature.span());
        let runtime = runtime_at(span);
        // The name in the key, what is copied, and whether the key wants a reference to a reference.
        let typed = |name: Ident, value: &dyn ToTokens, ty: &Type| match ty {
            Type::Reference(_) if borrowed(ty).is_some() => (name, quote!(&*#value), Some(quote!(&))),
            _ => (name, quote!(&#value), None),
        };
        let receiver = self.signature.item.sig.receiver().filter(|_| uses.receiver).map(|receiver| {
            let value = &receiver.self_token;
            match &receiver.kind {
                ReceiverKind::Reference(..) => (this(span), quote!(&*#value), None),
                ReceiverKind::Typed(_, ty) => typed(this(span), value, ty),
                _ => (this(span), quote!(&#value), None),
            }
        });
        let arguments = uses.of(self.signature).map(|it| typed(it.name.clone(), &it.name, &it.ty));
        let (mut copies, mut references) = (TokenStream::new(), TokenStream::new());
        for (at, (name, value, and)) in receiver.into_iter().chain(arguments).enumerate() {
            let copy = format_ident!("__copy_{at}", span = span);
            copies.extend(quote_spanned! {span=>
                let #copy = { use #runtime::probes::*; #runtime::CopyProbe(#value).copy() };
            });
            references.extend(quote_spanned! {span=>
                let #runtime::Some(#copy) = &#copy else { return };
                let #name = #and (**#copy).borrow();
                let _ = #name;
            });
        }
        (copies, references)
    }

    /// Whether the key copies arguments that may hide a lifetime, as `Cow<str>` does. A probe cannot tell. An
    /// `async fn` does not allow that, and a future that is `Send` is already required to be `'static`.
    pub(super) fn may_copy_borrowed(&self) -> bool {
        self.signature.is_boxed
            && !mentions(&self.signature.item.sig.output.to_token_stream(), "Send")
            && self.key.uses_in_context().is_some_and(|uses| uses.arguments.contains(&true))
    }
}

/// Whether an expression may read something other than the arguments.
pub(super) fn reads_context(expr: &Expr, signature: &Signature) -> bool {
    let arguments = signature.arguments.iter().flat_map(|argument| argument.names());
    let known = arguments.chain(signature.const_parameters()).cloned().collect();
    let mut search = Search { known, found: false };
    search.visit_expr(expr);
    search.found
}

struct Search {
    /// The arguments, and the variables that the expression has defined.
    known: Vec<Ident>,
    found: bool,
}

impl Visit<'_> for Search {
    fn visit_expr_path(&mut self, ExprPath { path, .. }: &ExprPath) {
        let is_known = path.get_ident().is_some_and(|name| name == "self" || self.known.contains(name));
        // A name in camel case is a struct or a variant, such as `Serialized` or `None`.
        let name = path.segments.last().map_or_default(|last| last.ident.to_string());
        let is_constructor = name.starts_with(char::is_uppercase) && name.contains(char::is_lowercase);
        self.found |= !is_known && !is_constructor;
    }

    fn visit_expr(&mut self, expr: &Expr) {
        self.found |= matches!(expr, Expr::Verbatim(_));
        let outside = self.known.len();
        visit::visit_expr(self, expr);
        self.known.truncate(outside);
    }

    fn visit_local(&mut self, local: &syn::Local) {
        // The value first: in `let tenant = tenant()`, it does not see the new variable.
        local.init.iter().for_each(|init| self.visit_local_init(init));
        self.visit_pat(&local.pat);
    }

    fn visit_expr_let(&mut self, binding: &syn::ExprLet) {
        self.visit_expr(&binding.expr);
    }

    fn visit_pat_ident(&mut self, pattern: &PatIdent) {
        self.known.push(pattern.ident.clone());
    }

    fn visit_macro(&mut self, _: &Macro) {
        self.found = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_arguments_and_constructors_are_free_of_context() {
        let function = syn::parse_str("fn f<const N: usize>(&self, id: u64, (a, b): (u8, u8)) {}");
        let signature = Signature::new(function.unwrap(), None);
        for (written, expected) in [
            ("id + N", false),
            ("self.shard.of(a, b.max(1))", false),
            ("hydracache::Serialized(&Some(id))", false),
            ("id.map(|inner| inner + 1)", false),
            ("tenant()", true),
            ("Tenant::current().id", true),
            ("TENANT.get()", true),
            ("id.map(scoped)", true),
            ("format!(\"{id}\")", true),
            ("Some(tenant())", true),
            ("{ let tenant = tenant(); tenant }", true),
            ("id.map(|tenant| tenant).or(tenant())", true),
        ] {
            assert_eq!(reads_context(&syn::parse_str(written).unwrap(), &signature), expected, "{written}");
        }
    }
}
