//! Background refresh: makes owned copies of borrowed arguments, and runs the user's body with them.

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{FnArg, Ident, ReceiverKind, Type};

use super::bulk::Bulk;
use super::{Expansion, runtime_at};
use crate::cached::owner::this;
use crate::cached::signature::Argument;
use crate::diagnostics::generated;

impl Expansion<'_> {
    /// Statements that start the background refresh in `__refresh`, which the look-up returned.
    pub(crate) fn refresh_in_background(&self) -> TokenStream {
        let span = self.output_span();
        let (options, (owning, call)) = (self.options(), self.owned_call());
        let at_owner =
            self.at_owner().map(|at_owner| quote_spanned!(span=> let __refresh = __refresh #at_owner;));
        let keyed = self.keyed_by(&quote_spanned!(span=> __refresh));
        let keyed = keyed.map(|keyed| quote_spanned!(span=> let __refresh = #keyed;));
        if self.signature.is_async() {
            quote_spanned!(span=> #at_owner #keyed let __options = #options; #owning __refresh.begin(__options, move || async move { #call.await });)
        } else {
            quote_spanned!(span=> #at_owner #keyed let __options = #options; #owning __refresh.begin_blocking(__options, move || #call);)
        }
    }

    /// The function that prepares the background refresh of the due keys of a bulk call.
    pub(super) fn renewal(&self, bulk: &Bulk) -> TokenStream {
        let span = generated(self.signature.span());
        let runtime = runtime_at(span);
        if self.args.refresh.in_background().is_none() || !self.has_parts_beside() {
            return quote_spanned!(span=> #runtime::no_renewal);
        }
        let this = self.signature.item.sig.receiver().map(|receiver| &receiver.self_token).into_iter();
        let others = self.signature.arguments.iter().map(|it| &it.name).filter(|name| **name != bulk.name);
        let (part, generics) = (self.part("renew"), self.turbofish());
        quote_spanned! {span=>
            |__keys| #runtime::Some(#part #generics(#(&#this,)* #(&#others,)* __keys))
        }
    }

    /// The helper function behind that. Inside the function it would be a recursion, whose future cannot be
    /// proven `Send`.
    pub(super) fn renew_part(&self) -> Option<TokenStream> {
        let bulk = self.bulk.as_ref().filter(|_| self.args.refresh.in_background().is_some())?;
        let span = generated(self.signature.span());
        let (runtime, key) = (runtime_at(span), &bulk.key);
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
        let (function, site, allowed) = (self.function_path(), self.site(), self.allows_deprecated());
        let call = self.trusted(quote_spanned!(span=> #function(#(#passed),*)));
        let renewal = if self.signature.is_async() {
            quote_spanned!(span=> awaited(#site, async move { #call.await }))
        } else {
            quote_spanned!(span=> blocking(#site, move || #call))
        };
        let (name, generics) = (self.part_name("renew"), self.own_generics());
        let bounds = &generics.where_clause;
        Some(quote_spanned! {span=>
            #allowed
            fn #name #generics(#(#parameters,)* __keys: #runtime::Vec<#key>) -> #runtime::Renewal #bounds {
                #owning
                #runtime::Renewal::#renewal
            }
        })
    }

    /// Statements that make owned copies of the arguments, and the call of the body with them.
    pub(super) fn owned_call(&self) -> (TokenStream, TokenStream) {
        let span = generated(self.signature.span());
        let at = runtime_at(span);
        let mut owning = TokenStream::new();
        let mut passed = Vec::new();
        let item = &self.signature.item;
        if let Some(FnArg::Receiver(receiver)) = item.sig.inputs.first() {
            let this = &receiver.self_token;
            let is_borrowed = match &receiver.kind {
                ReceiverKind::Reference(..) => true,
                ReceiverKind::Typed(_, ty) => matches!(&**ty, Type::Reference(_)),
                _ => false,
            };
            if is_borrowed {
                owning.extend(quote_spanned!(span=> let __this = #at::own_receiver(#this);));
                passed.push(quote_spanned!(span=> &__this));
            } else {
                passed.push(quote!(#this));
            }
        }
        for Argument { name, ty, .. } in &self.signature.arguments {
            let (copy, given) = owned(name, ty).unwrap_or_else(|| (TokenStream::new(), quote!(#name)));
            owning.extend(copy);
            passed.push(given);
        }
        let body = self.body_path();
        (owning, self.trusted(quote_spanned!(span=> #body(#(#passed),*))))
    }
}

/// For a reference: a statement that makes an owned copy, and an expression that borrows it again.
fn owned(name: &Ident, ty: &Type) -> Option<(TokenStream, TokenStream)> {
    let Type::Reference(reference) = ty else { return None };
    let mut borrowed = &*reference.elem;
    // The compiler warns about parentheses around a type argument.
    while let Type::Paren(paren) = borrowed {
        borrowed = &paren.elem;
    }
    let span = generated(borrowed.span());
    let at = runtime_at(span);
    Some((
        quote_spanned!(span=> let #name = #at::own::<#borrowed>(#name);),
        quote_spanned!(span=> ::core::borrow::Borrow::<#borrowed>::borrow(&#name)),
    ))
}
