//! Arguments in closures of the value. Such a closure runs after the function has consumed its arguments, so
//! it gets copies that were made before the load.

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, format_ident, quote, quote_spanned};
use syn::ext::IdentExt;
use syn::{ExprClosure, Ident, Type};

use super::runtime_at;
use super::uses::Uses;
use crate::cached::signature::Signature;
use crate::diagnostics::generated;
use crate::parsing::variables::free_variables;

/// What the closures of the value take from a call.
#[derive(Debug, Default)]
pub(crate) struct Captures {
    /// The free variables of all closures.
    variables: Vec<String>,
    /// Statements that turn placeholders into strings.
    texts: Vec<TokenStream>,
}

impl Captures {
    pub(super) fn record(&mut self, closure: &ExprClosure) {
        self.variables.extend(free_variables(closure));
    }

    /// Keeps the string that `statements` write, and returns its name. Unlike a copy, this works for any type
    /// of a key.
    pub(super) fn text(&mut self, statements: &TokenStream, span: Span) -> Ident {
        let (span, runtime) = (generated(span), runtime_at(span));
        let name = format_ident!("__text_{}", self.texts.len(), span = span);
        self.texts.push(quote_spanned!(span=> let #name = #runtime::tag(|__key| { #statements });));
        name
    }

    /// A call on `CacheOptions` that adds `hook` with its copies. `None` if it needs nothing of the call.
    pub(super) fn option(
        &self,
        hook: &TokenStream,
        value: &TokenStream,
        signature: &Signature,
        bulk: Option<&Ident>,
        uses: &mut Uses,
    ) -> Option<TokenStream> {
        let (mut before, mut inside) = (self.texts.clone(), Vec::new());
        for (name, passed) in names(signature, bulk) {
            if !self.variables.contains(&name.unraw().to_string()) {
                continue;
            }
            uses.record(&name, signature);
            let (span, runtime) = (generated(name.span()), runtime_at(name.span()));
            let original = if passed == Passed::Borrowed { quote!(*#name) } else { name.to_token_stream() };
            let copy = format_ident!("__copy_{}", before.len(), span = span);
            let get = if passed == Passed::Owned { quote!(owned) } else { quote!(borrowed) };
            before.push(quote_spanned!(span=> let #copy = #runtime::capture(#original);));
            inside.push(quote_spanned!(span=> let #name = #copy.#get();));
        }
        let span = generated(signature.span());
        (!before.is_empty()).then(|| {
            quote_spanned! {span=>
                .__with_value::<#value>({ #(#before)* move |__value, __overrides| { #(#inside)* #hook } })
            }
        })
    }
}

/// How the function takes an argument.
#[derive(PartialEq, Eq)]
enum Passed {
    Owned,
    Borrowed,
    /// `self`, a name in a pattern, or a key of `bulk`: a reference in all options.
    Indirectly,
}

fn names(signature: &Signature, bulk: Option<&Ident>) -> Vec<(Ident, Passed)> {
    let receiver = signature.item.sig.receiver();
    let mut all = Vec::from_iter(receiver.map(|this| (this.self_token.into(), Passed::Indirectly)));
    for argument in &signature.arguments {
        let passed = || match argument.ty {
            _ if argument.pattern.is_some() || bulk == Some(&argument.name) => Passed::Indirectly,
            Type::Reference(_) => Passed::Borrowed,
            _ => Passed::Owned,
        };
        all.extend(argument.names().iter().map(|name| (name.clone(), passed())));
    }
    all
}
