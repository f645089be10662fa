//! `cacheable!` and `cacheable_infallible!`: one cached expression, written as a list of options.

use proc_macro2::{Span, TokenStream};
use quote::quote;
use syn::parse::ParseStream;
use syn::{Expr, Ident};

use crate::crate_path::Facade;
use crate::diagnostics::{Errors, listed};
use crate::parsing::duration_value::DurationValue;
use crate::parsing::literal_placeholders::refuse_in_value;
use crate::parsing::options::{Accepted, Given, read_list};
use crate::parsing::values::read_expression;

const ACCEPTED: Accepted = Accepted {
    attribute: "cacheable!",
    options: &[
        ("cache", "cache = cache"),
        ("key", "key = \"user:42\""),
        ("load", "load = || async { load_user(42).await }"),
        ("ttl", "ttl = \"5m\""),
        ("ttl_secs", "ttl_secs = 60"),
        ("tag", "tag = \"users\""),
        ("tags", "tags = [\"users\", \"user:42\"]"),
        ("options", "options = CacheOptions::new()"),
    ],
    repeatable: &["tag", "tags"],
};

/// Expands to a call of `method` of the cache.
pub(crate) fn expand(tokens: TokenStream, method: &str) -> TokenStream {
    let mut errors = Errors::default();
    let mut call = Call::default();
    read_list(tokens, &ACCEPTED, &mut errors, |input, errors| call.read_option(input, errors));
    call.check(&mut errors);
    match call.emit(method) {
        Some(tokens) if errors.is_empty() => tokens,
        _ => errors.into_expression(),
    }
}

#[derive(Default)]
struct Call {
    cache: Option<Expr>,
    key: Option<Expr>,
    load: Option<Expr>,
    options: Option<Expr>,
    /// Calls on the options, in the order in which they are written.
    settings: TokenStream,
    given: Given,
}

impl Call {
    fn read_option(&mut self, input: ParseStream<'_>, errors: &mut Errors) -> syn::Result<()> {
        let option = self.given.read_name(&ACCEPTED, input, errors)?;
        option.read_equals(input)?;
        let value = read_expression(input, &option.takes("an expression"))?;
        if matches!(option.name, "key" | "tag" | "tags") {
            refuse_in_value(&value)?;
        }
        match option.name {
            "cache" => self.cache = Some(value),
            "key" => self.key = Some(value),
            "load" => self.load = Some(value),
            "options" => self.options = Some(value),
            "tag" => self.settings.extend(quote!(.tag(#value))),
            "tags" => self.settings.extend(quote!(.tags(#value))),
            "ttl" => {
                let ttl = DurationValue::new(value)?;
                self.settings.extend(quote!(.ttl(#ttl)));
            }
            name => {
                let ttl = DurationValue::of_seconds(value, name)?;
                self.settings.extend(quote!(.ttl(#ttl)));
            }
        }
        Ok(())
    }

    fn check(&self, errors: &mut Errors) {
        if let (Some(_), Some(span)) = (self.given.span_of("ttl"), self.given.span_of("ttl_secs")) {
            errors.at(span, "`ttl` and `ttl_secs` set the same time to live: remove one of them");
        }
        let required = [("cache", &self.cache), ("key", &self.key), ("load", &self.load)];
        let missing: Vec<&str> =
            required.into_iter().filter(|(_, value)| value.is_none()).map(|(name, _)| name).collect();
        // After another error, the option may be there and misspelled.
        if !missing.is_empty() && errors.is_empty() {
            let message = format!(
                "missing {}: write `cacheable!(cache = cache, key = \"user:42\", load = || async {{ .. }})`",
                listed(&missing)
            );
            errors.at(Span::call_site(), message);
        }
    }

    fn emit(self, method: &str) -> Option<TokenStream> {
        let Self { cache: Some(cache), key: Some(key), load: Some(load), options, settings, .. } = self
        else {
            return None;
        };
        let facade = Facade::new(None);
        let method = Ident::new(method, Span::call_site());
        let options =
            options.map_or_else(|| quote!(#facade::CacheOptions::new()), |options| quote!((#options)));
        Some(quote!((#cache).#method(#key, #options #settings, #load)))
    }
}
