//! Background refresh: makes owned copies of borrowed arguments, and runs the user's body with them.

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{FnArg, Ident, ReceiverKind, Type};

use super::{Expansion, runtime_at};
use crate::cached::signature::Argument;
use crate::diagnostics::generated;

impl Expansion<'_> {
    /// Statements that start the background refresh in `__refresh`, which the look-up returned.
    pub(crate) fn refresh_in_background(&self) -> TokenStream {
        let span = self.output_span();
        let (options, (owning, call)) = (self.options_of_load(), self.owned_call());
        let at_owner = self.args.loader.then(|| {
            let refresh = self.at_owner(quote_spanned!(span=> __refresh));
            quote_spanned!(span=> let __refresh = #refresh;)
        });
        let keyed = self.keyed_by(&quote_spanned!(span=> __refresh));
        let keyed = keyed.map(|keyed| quote_spanned!(span=> let __refresh = #keyed;));
        if self.signature.is_async() {
            quote_spanned!(span=> #at_owner #keyed let __options = #options; #owning __refresh.begin(__options, move || async move { #call.await });)
        } else {
            quote_spanned!(span=> #at_owner #keyed let __options = #options; #owning __refresh.begin_blocking(__options, move || #call);)
        }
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
pub(super) fn owned(name: &Ident, ty: &Type) -> Option<(TokenStream, TokenStream)> {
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
