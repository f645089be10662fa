//! `#[hydracache::test]`: an async test with a runtime of its own.

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::ItemFn;
use syn::meta::ParseNestedMeta;
use syn::parse::Parser as _;
use syn::spanned::Spanned as _;

use crate::crate_path::Facade;
use crate::diagnostics::{Errors, first_line};
use crate::parsing::duration::{self, SpannedDuration};

pub(crate) fn expand(attribute: TokenStream, item: TokenStream) -> TokenStream {
    let mut errors = Errors::default();
    let facade = Facade::new(None);
    let options = Options::read(attribute).unwrap_or_else(|error| {
        errors.at(error.span(), error.to_string());
        Options::default()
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
    let flavor = options.flavor(&facade);
    let need_of_audit = options.audit_at.map(|span| {
        let message =
            "`audit` needs the `audit` feature of `hydracache`: enable it under `[dev-dependencies]`";
        let error = quote_spanned!(span=> ::core::compile_error!(#message););
        quote!(#facade::__private::if_audit!({} { #error });)
    });
    let audit = options.audit.map_or(quote!(None), |audit| quote!(Some(#facade::__private::Audit::#audit)));
    let ItemFn { attrs, vis, sig, block, .. } = &function;
    let (name, output) = (&sig.ident, &sig.output);
    quote! {
        #[::core::prelude::v1::test]
        #(#attrs)*
        #vis #sig {
            async fn #name() #output #block
            #need_of_audit
            #facade::__private::run_test(#facade::__private::#audit, #flavor, #name())
        }
    }
}

#[derive(Default)]
struct Options {
    /// The constructor of the test's `Audit`, with its settings.
    audit: Option<TokenStream>,
    /// Set if that audit is not off.
    audit_at: Option<Span>,
    start_paused: Option<Span>,
    is_multi_thread: bool,
}

impl Options {
    fn read(attribute: TokenStream) -> syn::Result<Self> {
        let mut options = Self::default();
        syn::meta::parser(|option| options.read_one(&option)).parse2(attribute)?;
        if let Some(span) = options.start_paused
            && options.is_multi_thread
        {
            let message = "tokio cannot pause the time of several threads: remove `start_paused` or `flavor`";
            return Err(syn::Error::new(span, message));
        }
        Ok(options)
    }

    fn read_one(&mut self, option: &ParseNestedMeta<'_>) -> syn::Result<()> {
        if option.path.is_ident("audit") {
            let audit = read_audit(option)?;
            self.audit_at = audit.is_some().then(|| option.path.span());
            self.audit = Some(audit.unwrap_or_else(|| quote!(off())));
        } else if option.path.is_ident("start_paused") {
            let is_on = read_switch(option, "write `start_paused`, or `start_paused = false`")?;
            self.start_paused = is_on.then(|| option.path.span());
        } else if option.path.is_ident("flavor") {
            self.is_multi_thread = read_is_multi_thread(option)?;
        } else {
            let message =
                "`#[hydracache::test]` takes only `audit`, `start_paused` and `flavor`: remove this option";
            return Err(option.error(message));
        }
        Ok(())
    }

    /// The test's `TestFlavor`.
    fn flavor(&self, facade: &Facade) -> TokenStream {
        if self.start_paused.is_some() {
            quote!(#facade::__private::paused_flavor!())
        } else if self.is_multi_thread {
            quote!(#facade::__private::TestFlavor::MultiThread)
        } else {
            quote!(#facade::__private::TestFlavor::CurrentThread)
        }
    }
}

/// Reads `option`, `option = true` or `option = false`.
fn read_switch(option: &ParseNestedMeta<'_>, message: &str) -> syn::Result<bool> {
    let Ok(value) = option.value() else { return Ok(true) };
    Ok(value.parse::<syn::LitBool>().map_err(|_| option.error(message))?.value)
}

fn read_is_multi_thread(option: &ParseNestedMeta<'_>) -> syn::Result<bool> {
    let flavor = option.value().and_then(|value| value.parse::<syn::LitStr>());
    match flavor.map(|flavor| flavor.value()).as_deref() {
        Ok("multi_thread") => Ok(true),
        Ok("current_thread") => Ok(false),
        _ => Err(option.error("write `flavor = \"multi_thread\"`, or `flavor = \"current_thread\"`")),
    }
}

/// `None` for `audit = false`.
fn read_audit(option: &ParseNestedMeta<'_>) -> syn::Result<Option<TokenStream>> {
    const KNOWN: &str = "`#[hydracache::test]` takes `audit`, `audit = false`, or `audit(max_age = \"30s\", grace = \"1s\", \
         after_writes = false)`";
    if !option.input.peek(syn::token::Paren) {
        return Ok(read_switch(option, KNOWN)?.then(|| quote!(test())));
    }
    let mut audit = quote!(test());
    option.parse_nested_meta(|setting| {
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
    })?;
    Ok(Some(audit))
}
