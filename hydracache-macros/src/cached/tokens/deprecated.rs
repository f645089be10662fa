//! `get_many` and `warm` of handles, which call the function for many keys.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote, quote_spanned};
use syn::{Generics, Ident, Lifetime, Type};

use super::parts::tuple;
use super::return_type::spelled_result;
use super::{Expansion, runtime_at};
use crate::cached::owner::this;
use crate::cached::signature::Argument;
use crate::diagnostics::generated;
use crate::parsing::types::{is_clone, opaque};
use crate::parsing::values::mentions;

impl Expansion<'_> {
    /// Both functions. Nothing if the key has no arguments, if the type of an argument has no name, or if one
    /// is a connection.
    pub(crate) fn for_many_keys(&self) -> Option<TokenStream> {
        let keys: Vec<&Argument> = self.key.uses.of(self.signature).collect();
        let has_opaque = self.signature.arguments.iter().any(|argument| opaque(&argument.ty).is_some());
        if keys.is_empty()
            || has_opaque
            || self.bulk.is_some()
            || self.signature.connections().next().is_some()
        {
            return None;
        }
        let (at, span) = (generated(self.signature.span()), self.output_span());
        let mut generics = self.own_generics();
        let key = self.key_type(&keys, &mut generics);
        let (shared, copies) = self.shared_arguments(&mut generics);
        let bounds = self.outside(generics.where_clause.to_token_stream());
        let pattern = tuple(keys.iter().map(|key| self.passing(key).into_token_stream()).collect());
        let (lead, safety) = (self.handle_receiver(), &self.signature.item.sig.safety);
        let (call, allowed) = (self.plain_call(), self.allows_deprecated());
        let generics = self.outside(generics.into_token_stream());
        let call = if copies.is_empty() { call } else { quote_spanned!(span=> { #copies #call }) };
        let one = |name: &str, (output, run): (TokenStream, TokenStream), note: &str| {
            let body = self.outside(quote_spanned!(span=> #run(__keys, move |#pattern| #call)));
            let output = if self.signature.is_async() {
                quote_spanned!(span=> impl __Future<Output = #output>)
            } else {
                output
            };
            let (name, output) = (Ident::new(name, at), self.outside(output));
            quote_spanned! {at=>
                #[deprecated = #note]
                #allowed
                pub #safety fn #name #generics(#lead #shared __keys: impl __IntoIterator<Item = #key>)
                    -> #output #bounds { #body }
            }
        };
        let [get_many, warm] = self.outputs_and_functions();
        let get_many = one("get_many", get_many, "use `hydracache::load_each`, or a loop");
        let warm = one("warm", warm, "use `hydracache::warm`, or a loop");
        Some(quote!(#get_many #warm))
    }

    /// For `get_many` and `warm`: the output, and the function of the runtime that computes it.
    fn outputs_and_functions(&self) -> [(TokenStream, TokenStream); 2] {
        let span = self.output_span();
        let (runtime, returned) = (runtime_at(span), &self.returned);
        let (values, warmed) = (
            quote_spanned!(span=> #runtime::ValuesOf<#returned>),
            quote_spanned!(span=> #runtime::WarmedOf<#returned>),
        );
        match (self.signature.is_async(), spelled_result(self.args.returns, self.signature)) {
            // A `Result` needs no conversion.
            (true, Some((value, error))) => [
                (
                    quote_spanned!(span=> #runtime::Values<#value, #error>),
                    quote_spanned!(span=> #runtime::load_each),
                ),
                (quote_spanned!(span=> #runtime::Warmed<#error>), quote_spanned!(span=> #runtime::warm_each)),
            ],
            (true, None) => [
                (values, quote_spanned!(span=> #runtime::get_many::<#returned, _, _>)),
                (warmed, quote_spanned!(span=> #runtime::warm::<#returned, _, _>)),
            ],
            (false, _) => [
                (values, quote_spanned!(span=> #runtime::get_many_blocking::<#returned, _>)),
                (warmed, quote_spanned!(span=> #runtime::warm_blocking::<#returned, _>)),
            ],
        }
    }

    /// The parameters that are the same for all keys, and the statements that copy them for one call.
    fn shared_arguments(&self, generics: &mut Generics) -> (TokenStream, TokenStream) {
        let span = self.output_span();
        let runtime = runtime_at(span);
        let instance =
            self.instance().map(|typed| (this(self.signature.span()), typed.into_iter().skip(2).collect()));
        let others =
            self.signature.arguments.iter().zip(&self.key.uses.arguments).filter(|(_, is_key)| !**is_key);
        let others = others.map(|(argument, _)| (self.passing(argument), argument.ty.to_token_stream()));
        let (mut parameters, mut copies) = (TokenStream::new(), TokenStream::new());
        for (name, ty) in instance.into_iter().chain(others) {
            let ty = self.outside(ty);
            parameters.extend(quote!(#name: #ty,));
            if !matches!(syn::parse2(ty.clone()), Ok(Type::Reference(to)) if to.mutability.is_none()) {
                // With `for`, only a caller must meet the bound: the function itself may take what cannot be
                // cloned.
                let ty = quote_spanned!(span=> #runtime::Living<fn(&'__again ()) -> #ty>);
                let bound = syn::parse_quote_spanned!(span=> for<'__again> #ty: #runtime::GivenAgain);
                generics.make_where_clause().predicates.push(bound);
                copies.extend(quote_spanned!(span=> let #name = #runtime::again(&#name);));
            }
        }
        (parameters, copies)
    }

    /// The type of one key. Adds the lifetime of what it borrows to `generics`.
    fn key_type(&self, keys: &[&Argument], generics: &mut Generics) -> TokenStream {
        let span = self.output_span();
        let key = self.outside(tuple(keys.iter().map(|key| key.ty.to_token_stream()).collect()));
        // Numbers and `String` hide no lifetime.
        if keys.iter().all(|key| is_clone(&key.ty) && !matches!(key.ty, Type::Reference(_))) {
            return key;
        }
        let borrowed = Lifetime::new("'__key", span);
        // A parameter `&'a T` implies `T: 'a`. The item of an iterator does not.
        let declared = self.signature.owner.iter().map(|owner| &owner.generics).chain([&self
            .signature
            .item
            .sig
            .generics]);
        let lifetimes = declared.clone().flat_map(Generics::lifetimes).map(|parameter| &parameter.lifetime);
        let lifetimes: Vec<_> =
            lifetimes.filter(|lifetime| mentions(&key, &lifetime.ident.to_string())).collect();
        let bounds = &mut generics.make_where_clause().predicates;
        for name in declared.flat_map(Generics::type_params).map(|parameter| &parameter.ident) {
            if mentions(&key, &name.to_string()) {
                // The same as a bound on `T`, of which clippy would say that it stands in a second place.
                bounds.push(syn::parse_quote!(*const #name: #borrowed #(+ #lifetimes)*));
            }
        }
        for lifetime in lifetimes {
            bounds.push(syn::parse_quote!(#lifetime: #borrowed));
            bounds.push(syn::parse_quote!(#borrowed: #lifetime));
        }
        generics.params.insert(0, syn::parse_quote!(#borrowed));
        let runtime = runtime_at(span);
        quote_spanned!(span=> #runtime::Living<fn(&#borrowed ()) -> #key>)
    }
}
