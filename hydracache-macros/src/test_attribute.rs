//! `#[hydracache::test]`: an async test with a runtime of its own.

use proc_macro2::TokenStream;
use quote::quote;
use syn::ItemFn;
use syn::parse::{ParseStream, Parser as _};

use crate::crate_path::Facade;
use crate::diagnostics::{Errors, first_line};
use crate::parsing::duration::{self, SpannedDuration};

pub(crate) fn expand(attribute: TokenStream, item: TokenStream) -> TokenStream {
    let mut errors = Errors::default();
    let facade = Facade::new(None);
    let audit = read_audit.parse2(attribute).unwrap_or_else(|error| {
        errors.at(error.span(), error.to_string());
        None
    });
    let Ok(mut function) = syn::parse2::<ItemFn>(item.clone()) else {
        errors.on(first_line(&item), "`#[hydracache::test]` only works on a function: put it on one");
        let errors = errors.into_tokens();
        return quote!(#errors #item);
    };
    if function.sig.asyncness.take().is_none() {
        errors.on(
            &function.sig,
            "this test is not async: add `async`, or use `#[test]` and `Runtime::isolated`",
        );
    }
    if let Some(argument) = function.sig.inputs.first() {
        errors.on(argument, "a test cannot have arguments: create the value in the test");
    }
    if !errors.is_empty() {
        let errors = errors.into_tokens();
        return quote!(#errors #item);
    }
    let audit = audit.map_or(quote!(None), |audit| quote!(Some(#facade::__private::Audit::#audit)));
    let ItemFn { attrs, vis, sig, block, .. } = &function;
    let (name, output) = (&sig.ident, &sig.output);
    quote! {
        #[::core::prelude::v1::test]
        #(#attrs)*
        #vis #sig {
            async fn #name() #output #block
            #facade::__private::run_test(#facade::__private::#audit, #name())
        }
    }
}

/// The constructor of the test's `Audit`, with its settings.
fn read_audit(input: ParseStream<'_>) -> syn::Result<Option<TokenStream>> {
    const KNOWN: &str = "`#[hydracache::test]` takes `audit`, `audit = false`, or `audit(max_age = \"30s\", grace = \"1s\", \
         after_writes = false)`";
    let mut audit = None;
    let option = syn::meta::parser(|option| {
        if !option.path.is_ident("audit") {
            return Err(option.error(KNOWN));
        }
        let audit = audit.insert(quote!(test()));
        if option.input.peek(syn::token::Paren) {
            return option.parse_nested_meta(|setting| {
                let name = &setting.path;
                if name.is_ident("after_writes") {
                    let checks: syn::LitBool =
                        setting.value().and_then(|value| value.parse()).map_err(|_| setting.error(KNOWN))?;
                    audit.extend(quote!(.#name(#checks)));
                    return Ok(());
                }
                if !name.is_ident("max_age") && !name.is_ident("grace") {
                    return Err(setting.error(KNOWN));
                }
                let text: syn::LitStr =
                    setting.value().and_then(|value| value.parse()).map_err(|_| setting.error(KNOWN))?;
                let span = if text.value() == "0s" {
                    std::time::Duration::ZERO
                } else {
                    SpannedDuration::read(&text)?.value
                };
                let span = duration::tokens(span);
                audit.extend(quote!(.#name(#span)));
                Ok(())
            });
        }
        if let Ok(value) = option.value()
            && !value.parse::<syn::LitBool>().map_err(|_| option.error(KNOWN))?.value
        {
            *audit = quote!(off());
        }
        Ok(())
    });
    option.parse2(input.parse()?).map(|()| audit)
}
