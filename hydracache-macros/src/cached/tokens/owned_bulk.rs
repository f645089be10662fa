//! Calls of a bulk function that own their arguments: its background refresh, and a merged query that can
//! move to another caller.
//!
//! Each is a helper function beside the function. Inside, a recursive function could not prove its future
//! `Send`.

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::{ReceiverKind, Type};

use super::bulk::Bulk;
use super::refresh::owned;
use super::{Expansion, runtime_at};
use crate::cached::args::Adopt;
use crate::cached::owner::this;
use crate::diagnostics::generated;

/// The parameters of a helper besides `__keys`, the statements that make owned copies of them, and the
/// arguments of the call.
struct Owned {
    parameters: Vec<TokenStream>,
    names: Vec<syn::Ident>,
    owning: TokenStream,
    passed: Vec<TokenStream>,
}

impl Expansion<'_> {
    /// The function that prepares the background refresh of the due keys of a bulk call.
    pub(super) fn renewal(&self, bulk: &Bulk) -> TokenStream {
        let span = generated(self.signature.span());
        let runtime = runtime_at(span);
        if self.args.refresh.in_background().is_none() || !self.has_parts_beside() {
            return quote_spanned!(span=> #runtime::no_renewal);
        }
        let call = self.call_of_helper("renew", bulk);
        quote_spanned!(span=> |__keys| #runtime::Some(#call))
    }

    /// The function that starts a merged query which can move.
    pub(super) fn movable(&self, bulk: &Bulk) -> TokenStream {
        let span = generated(self.signature.span());
        let runtime = runtime_at(span);
        if !self.has_movable_query(bulk) {
            return quote_spanned!(span=> #runtime::stays);
        }
        let call = self.call_of_helper("movable", bulk);
        quote_spanned!(span=> |__keys| { let __keys = __keys.to_vec(); #call })
    }

    /// The helper functions behind these two.
    pub(super) fn owned_bulk_parts(&self) -> Option<TokenStream> {
        let bulk = self.bulk.as_ref()?;
        let renew = self.args.refresh.in_background().map(|_| self.renew_part(bulk));
        let movable = self.has_movable_query(bulk).then(|| self.movable_part(bulk));
        Some(quote!(#renew #movable))
    }

    fn has_movable_query(&self, bulk: &Bulk) -> bool {
        let can_move = match self.args.adopt {
            Some(Adopt::Never) => false,
            Some(Adopt::WithClones) => true,
            _ => self.signature.owns_its_arguments_besides(Some(&bulk.name)),
        };
        can_move && self.args.batch.is_some() && self.has_parts_beside()
    }

    fn call_of_helper(&self, name: &str, bulk: &Bulk) -> TokenStream {
        let this = self.signature.item.sig.receiver().map(|receiver| &receiver.self_token).into_iter();
        let others = self.signature.arguments.iter().map(|it| &it.name).filter(|name| **name != bulk.name);
        let (part, generics) = (self.part(name), self.turbofish());
        quote_spanned!(generated(self.signature.span())=> #part #generics(#(&#this,)* #(&#others,)* __keys))
    }

    fn renew_part(&self, bulk: &Bulk) -> TokenStream {
        let span = generated(self.signature.span());
        let (runtime, Owned { parameters, owning, passed, .. }) =
            (runtime_at(span), self.owned_arguments(bulk));
        let (function, site) = (self.function_path(), self.site());
        let call = self.trusted(quote_spanned!(span=> #function(#(#passed),*)));
        let renewal = if self.signature.is_async() {
            quote_spanned!(span=> awaited(#site, async move { #call.await }))
        } else {
            quote_spanned!(span=> blocking(#site, move || #call))
        };
        let body = quote_spanned!(span=> #owning #runtime::Renewal::#renewal);
        self.helper("renew", bulk, &parameters, &quote_spanned!(span=> #runtime::Renewal), &body)
    }

    fn movable_part(&self, bulk: &Bulk) -> TokenStream {
        let span = generated(self.signature.span());
        let (runtime, Owned { parameters, names, owning, passed }) =
            (runtime_at(span), self.owned_arguments(bulk));
        let (function, returned) = (self.body_path(), &self.returned);
        let call = self.trusted(quote_spanned!(span=> #function(#(#passed),*)));
        let movable = |body| {
            self.helper(
                "movable",
                bulk,
                &parameters,
                &quote_spanned!(span=> #runtime::Option<#runtime::MovableQuery>),
                &body,
            )
        };
        if self.args.adopt == Some(Adopt::WithClones) {
            return movable(
                quote_spanned!(span=> #owning #runtime::Outlives.query::<#returned, _>(move || async move { #call.await })),
            );
        }
        // The probe needs the future of another function. It would take any `async` block of its own for
        // `Send`.
        let output = quote_spanned!(span=> impl __Future<Output = <#returned as #runtime::Returned>::Output> + 'static);
        let query = self.helper(
            "query",
            bulk,
            &parameters,
            &output,
            &quote_spanned!(span=> #owning async move { #call.await }),
        );
        let (part, generics) = (self.part("query"), self.turbofish());
        let movable = movable(quote_spanned! {span=>
            use #runtime::probes::*;
            let __loader = move || #part #generics(#(#names,)* __keys);
            (&&#runtime::probe(&__loader)).mode().query::<#returned, _>(__loader)
        });
        quote!(#query #movable)
    }

    fn helper(
        &self,
        name: &str,
        bulk: &Bulk,
        parameters: &[TokenStream],
        output: &TokenStream,
        body: &TokenStream,
    ) -> TokenStream {
        let span = generated(self.signature.span());
        let (runtime, key, allowed) = (runtime_at(span), &bulk.key, self.allows_deprecated());
        let (name, generics) = (self.part_name(name), self.own_generics());
        let bounds = &generics.where_clause;
        quote_spanned! {span=>
            #allowed
            fn #name #generics(#(#parameters,)* __keys: #runtime::Vec<#key>) -> #output #bounds { #body }
        }
    }

    fn owned_arguments(&self, bulk: &Bulk) -> Owned {
        let span = generated(self.signature.span());
        let runtime = runtime_at(span);
        let mut names = Vec::new();
        let (mut parameters, mut owning, mut passed) = (Vec::new(), TokenStream::new(), Vec::new());
        let receiver = self.signature.item.sig.receiver().map(|receiver| match &receiver.kind {
            ReceiverKind::Typed(_, ty) => (this(span), (**ty).clone(), false),
            ReceiverKind::Reference(..) => (this(span), syn::parse_quote!(&Self), false),
            _ => (this(span), syn::parse_quote!(Self), false),
        });
        let arguments =
            self.signature.arguments.iter().map(|it| (self.passing(it), it.ty.clone(), it.name == bulk.name));
        for (name, ty, is_keys) in receiver.into_iter().chain(arguments) {
            if is_keys {
                passed.push(if bulk.borrowed {
                    quote_spanned!(span=> &__keys)
                } else {
                    quote_spanned!(span=> __keys)
                });
                continue;
            }
            names.push(name.clone());
            parameters.push(if let Type::ImplTrait(_) = ty {
                quote!(#name: &(#ty))
            } else {
                quote!(#name: &#ty)
            });
            let (copy, given) = owned(&name, &ty).unwrap_or_else(|| {
                (quote_spanned!(span=> let #name = #runtime::again(#name);), quote!(#name))
            });
            owning.extend(copy);
            passed.push(given);
        }
        Owned { parameters, names, owning, passed }
    }
}
