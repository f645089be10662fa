//! `cached_defaults!`: options for all cached functions of a module.

use proc_macro2::{Span, TokenStream};
use quote::quote;
use syn::spanned::Spanned;
use syn::{Expr, ExprLit, Lit};

use crate::crate_path::Facade;
use crate::defaults::{Defaults, OF_MODULE};
use crate::diagnostics::Errors;
use crate::parsing::duration;
use crate::parsing::shared_options::{Cache, Ttl};

const TTL_IS_NOT_CONSTANT: &str = "the `ttl` of a module must be a string: `ttl = \"5m\"`";

/// Expands the macro to an entry in the registry, where functions look for the defaults of their module.
pub(crate) fn expand(tokens: TokenStream) -> TokenStream {
    let mut errors = Errors::default();
    let defaults = Defaults::parse(&OF_MODULE, tokens, &mut errors);
    if !defaults.has_any() && errors.is_empty() {
        errors.at(
            Span::call_site(),
            "`cached_defaults!` has no defaults: add `ttl = \"5m\"`, `tags = [\"reports\"]` or `cache = \"sessions\"`",
        );
    }
    let none = quote!(::core::option::Option::None);
    let independent =
        defaults.independent.map_or(none.clone(), |on| quote!(::core::option::Option::Some(#on)));
    let lag = defaults.lag.as_ref().map(|(_, lag)| duration::tokens(*lag));
    let lag = lag.map_or(none.clone(), |lag| quote!(::core::option::Option::Some(#lag)));
    let ttl = match &defaults.ttl {
        None => none.clone(),
        Some(Ttl::Literal(text, length)) => {
            let length = duration::tokens(*length);
            quote!(::core::option::Option::Some((#text, #length)))
        }
        Some(Ttl::Expr(expr)) => {
            errors.on(expr, TTL_IS_NOT_CONSTANT);
            none.clone()
        }
        Some(Ttl::OfValue(closure)) => {
            errors.on(closure, TTL_IS_NOT_CONSTANT);
            none.clone()
        }
    };
    let cache = match &defaults.cache {
        None => none,
        Some(Cache::Named(name)) => quote!(::core::option::Option::Some(#name)),
        Some(Cache::Expr(expr)) => {
            errors.at(
                expr.span(),
                "the cache of a module must be given by name: write `cache = \"sessions\"`, and register the cache with \
                 `Runtime::builder().named(\"sessions\", cache)`",
            );
            none
        }
    };
    for tag in &defaults.tags {
        if !matches!(tag, Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) if !text.value().contains(['{', '}']))
        {
            errors.on(
                tag,
                "a tag of a module must be a string without placeholders, such as `tags = [\"reports\"]`",
            );
        }
    }
    if !errors.is_empty() {
        return errors.into_tokens();
    }
    let tags = &defaults.tags;
    let facade = Facade::new(defaults.facade.as_ref());
    quote! {
        const _: () = {
            #facade::__private::inventory::submit! {
                #facade::__private::ModuleDefaults {
                    module: ::core::module_path!(),
                    ttl: #ttl,
                    cache: #cache,
                    tags: &[#(#tags),*],
                    independent: #independent,
                    lag: #lag,
                    file: ::core::file!(),
                    line: ::core::line!(),
                }
            }
        };
    }
}
