//! Loaders: call a function by its registered name, with serialized arguments and instances from
//! `RuntimeBuilder::provide`.

use proc_macro2::TokenStream;
use quote::{format_ident, quote, quote_spanned};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{Ident, ReceiverKind, Type};

use crate::cached::owner::this;
use crate::cached::signature::Argument;
use crate::cached::tokens::{Expansion, runtime_at};
use crate::diagnostics::generated;
use crate::parsing::types::type_argument;

/// How an argument comes to a loader, and how it is passed on.
struct Passed {
    /// A statement that gets it.
    got: TokenStream,
    /// The expression that the function is given.
    given: TokenStream,
    /// The type of the instance, where it is provided.
    need: Option<TokenStream>,
}

impl Expansion<'_> {
    /// The descriptor of the loader, with what it does.
    pub(crate) fn loader_by_name(&self) -> TokenStream {
        let span = self.output_span();
        let runtime = runtime_at(span);
        let is_sent = |at: usize| self.key.uses.arguments[at];
        let arguments = || self.signature.arguments.iter().enumerate();
        let sent: Vec<&Argument> =
            arguments().filter(|(at, _)| is_sent(*at)).map(|(_, argument)| argument).collect();
        let names = sent.iter().map(|argument| argument.name_texts().join(","));
        let (variables, types): (Vec<_>, Vec<_>) = sent
            .iter()
            .map(|argument| {
                let (name, ty) = (self.passing(argument), sent_type(argument));
                (quote!(#name), ty)
            })
            .unzip();
        let read = types.iter().zip(&variables).zip(sent.iter().zip(names.clone()));
        let read = read.map(|((ty, variable), (argument, name))| {
            let span = generated(argument.ty.span());
            quote_spanned!(span=> let #variable = __sent.next::<#ty>(#name)?;)
        });
        let receiver = self.receiver_passed();
        let passed: Vec<Passed> = receiver
            .into_iter()
            .chain(arguments().map(|(at, argument)| self.passed(argument, is_sent(at))))
            .collect();
        let (got, given) = (passed.iter().map(|one| &one.got), passed.iter().map(|one| &one.given));
        let needs = passed.iter().filter_map(|one| one.need.as_ref());
        let site = self.site();
        let (returned, error, import) = (&self.returned, self.error_type(), self.import());
        let function = self.function_path();
        let call = self.trusted(quote_spanned!(span=> #function(#(#given),*)));
        let begun = if self.signature.is_async() {
            quote_spanned!(span=> #runtime::begin_load::<#returned>(__site, async move { #call.await }, __tell))
        } else {
            quote_spanned!(span=> #runtime::begin_blocking_load::<#returned>(__site, move || #call, __tell))
        };
        let conditions: Vec<_> = self.conditions().collect();
        self.outside(quote_spanned! {span=>
            #(#conditions)*
            const _: () = {
                #import
                #runtime::if_sharing!({
                    fn __begin(
                        __runtime: &#runtime::Runtime,
                        __arguments: &[u8],
                    ) -> ::core::result::Result<#runtime::Loading, #runtime::Error> {
                        use #runtime::{loader_probes::*, probes::*};
                        let __site: &'static #runtime::CallSite = #site;
                        let mut __sent = #runtime::SentArguments::new(__site, __arguments);
                        #(#read)*
                        __sent.end()?;
                        #(#got)*
                        let __probe = #runtime::ErrorProbe::<#error>::new();
                        let __tell = (&&&__probe).tell();
                        ::core::result::Result::Ok(#begun)
                    }
                    #runtime::inventory::submit! {
                        #runtime::Loader::new(#site, &[#(#names),*], &[#(#runtime::Need::of::<#needs>()),*], __begin)
                    }
                } {});
            };
        })
    }

    /// The `load`, which lets the owner of the key run the function if that has `loader`.
    pub(crate) fn at_owner(&self, load: TokenStream) -> TokenStream {
        if !self.args.loader {
            return load;
        }
        let span = self.output_span();
        let runtime = runtime_at(span);
        let arguments = self.signature.arguments.iter().enumerate();
        let sent = arguments.filter(|(at, _)| self.key.uses.arguments[*at]).map(|(_, argument)| {
            let (name, text) = (&argument.name, argument.name_texts().join(","));
            quote_spanned!(span=> __sent.add(#text, &#name);)
        });
        quote_spanned!(span=> #runtime::if_sharing!({ #load.at_owner(|__sent| { #(#sent)* }) } { #load }))
    }

    /// A statement with the error for each option that needs the `sharing` feature, if that is missing.
    pub(super) fn need_of_sharing(&self) -> TokenStream {
        let options = [("loader", self.args.loader), ("tier_only", self.args.tier_only.is_some())];
        let given = options.into_iter().filter(|(_, is_on)| *is_on);
        let errors = given.map(|(option, _)| {
            let span = self.args.span_of(option).unwrap_or_else(|| self.output_span());
            let message = format!(
                "`{option}` needs the `sharing` feature of `hydracache`: enable it, or remove `{option}`"
            );
            let runtime = runtime_at(span);
            quote_spanned!(span=> #runtime::if_sharing!({} { ::core::compile_error!(#message); });)
        });
        errors.collect()
    }

    fn passed(&self, argument: &Argument, is_sent: bool) -> Passed {
        let (name, span) = (self.passing(argument), generated(argument.ty.span()));
        let runtime = runtime_at(span);
        let reference = match &argument.ty {
            Type::Reference(reference) => Some(&*reference.elem),
            _ => None,
        };
        if is_sent {
            let given = match reference {
                Some(inside) => quote_spanned!(span=> ::core::borrow::Borrow::<#inside>::borrow(&#name)),
                None => quote!(#name),
            };
            return Passed { got: TokenStream::new(), given, need: None };
        }
        let shared = type_argument(reference.unwrap_or(&argument.ty), "Arc");
        let needed = shared.unwrap_or_else(|| unwrapped(reference.unwrap_or(&argument.ty)));
        let given = match (reference.is_some(), shared.is_some()) {
            (true, true) => quote_spanned!(span=> &#name),
            (true, false) => quote_spanned!(span=> &*#name),
            (false, true) => quote!(#name),
            (false, false) => quote_spanned!(span=> #runtime::copy_of::<#needed>(&#name)),
        };
        let got =
            quote_spanned!(span=> let #name = #runtime::provided_instance::<#needed>(__site, __runtime)?;);
        Passed { got, given, need: Some(quote!(#needed)) }
    }

    /// The variable for an argument in a call of the function. It gets another name if it would hide the
    /// function.
    pub(crate) fn passing(&self, argument: &Argument) -> Ident {
        let name = &argument.name;
        let hides = self.signature.owner.is_none() && *name == self.signature.item.sig.ident;
        if hides { format_ident!("__{}", name.unraw()) } else { name.clone() }
    }

    /// The function itself, as it is called from its impl block.
    pub(crate) fn function_path(&self) -> TokenStream {
        let (name, generics) = (&self.signature.item.sig.ident, self.turbofish());
        match &self.signature.owner {
            None => quote!(#name #generics),
            Some(owner) => match &owner.of_trait {
                None => quote!(Self::#name #generics),
                Some(of_trait) => quote!(<Self as #of_trait>::#name #generics),
            },
        }
    }

    fn receiver_passed(&self) -> Option<Passed> {
        let receiver = self.signature.item.sig.receiver()?;
        let span = generated(self.signature.span());
        let (runtime, this) = (runtime_at(span), this(span));
        let given = match &receiver.kind {
            ReceiverKind::Reference(..) => quote_spanned!(span=> &*#this),
            ReceiverKind::Typed(_, ty) if type_argument(ty, "Arc").is_some() => quote!(#this),
            ReceiverKind::Typed(_, ty) if matches!(&**ty, Type::Reference(_)) => {
                quote_spanned!(span=> &#this)
            }
            _ => quote_spanned!(span=> #runtime::copy_of::<Self>(&#this)),
        };
        let got = quote_spanned!(span=> let #this = #runtime::provided_instance::<Self>(__site, __runtime)?;);
        Some(Passed { got, given, need: Some(quote!(Self)) })
    }
}

/// A type without parentheses around it.
fn unwrapped(ty: &Type) -> &Type {
    match ty {
        Type::Paren(paren) => unwrapped(&paren.elem),
        ty => ty,
    }
}

/// The type of a serialized argument: for a reference, the owned type.
fn sent_type(argument: &Argument) -> TokenStream {
    match &argument.ty {
        Type::Reference(reference) => {
            let (inside, span) = (&reference.elem, generated(argument.ty.span()));
            let runtime = runtime_at(span);
            quote_spanned!(span=> <#inside as #runtime::GivenArgument>::Owned)
        }
        ty => quote!(#ty),
    }
}
