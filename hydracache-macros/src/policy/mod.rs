//! `query_cache_policy!` and `prepared_query_policy!`: how database results are cached, written as a list of
//! options.

mod args;
mod check;
mod refresh;
mod values;

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, quote, quote_spanned};
use syn::spanned::Spanned;

use self::args::Policy;
use self::values::Entity;
use crate::crate_path::Facade;
use crate::diagnostics::{Errors, generated};

/// Which of the two macros is expanded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// `query_cache_policy!`, for one result.
    Query,
    /// `prepared_query_policy!`, for a query that is run with many ids.
    Prepared,
}

impl Kind {
    fn name(self) -> &'static str {
        match self {
            Self::Query => "query_cache_policy!",
            Self::Prepared => "prepared_query_policy!",
        }
    }
}

/// Expands to calls that build the policy.
pub(crate) fn expand(tokens: TokenStream, kind: Kind) -> TokenStream {
    let mut errors = Errors::default();
    let policy = Policy::parse(tokens, kind, &mut errors);
    policy.check(kind, &mut errors);
    let database = Facade::of_database(policy.facade.as_ref());
    if database.is_none() {
        errors.at(
            Span::call_site(),
            format!(
                "`{}` needs the crate `hydracache-db`: add it to `Cargo.toml` from the same source as `hydracache`, or give the path of a re-export with \
                 `crate = my_crate::hydracache_db`",
                kind.name()
            ),
        );
    }
    match database {
        Some(database) if errors.is_empty() => policy.emit(kind, &database),
        _ => errors.into_expression(),
    }
}

/// A method call. The compiler shows its errors at the argument.
fn call(method: &str, argument: &impl ToTokens) -> TokenStream {
    let span = generated(argument.span());
    let method = Ident::new(method, span);
    quote_spanned!(span=> .#method(#argument))
}

impl Policy {
    fn emit(&self, kind: Kind, database: &Facade) -> TokenStream {
        let preset = self.preset.clone().unwrap_or_else(|| Ident::new("new", Span::call_site()));
        let policy = match kind {
            Kind::Query => quote!(#database::QueryCachePolicy),
            Kind::Prepared => quote!(#database::PreparedQueryPolicy),
        };
        let name = self.name.as_ref().map(|name| call("with_name", name));
        let (result, tags) = (self.result(kind), &self.tags);
        let ttl = self.ttl.as_ref().map(|ttl| call("ttl", ttl));
        let no_ttl = self.no_ttl.then(|| quote!(.no_ttl()));
        let none_ttl = self.none_ttl.as_ref().map(|ttl| call("none_ttl", ttl));
        let jitter = self.jitter.as_ref().map(|percent| call("jitter", percent));
        let refresh = self.refresh.emit(database).map(|refresh| call("refresh_policy", &refresh));
        quote!(#policy::#preset() #name #result #tags #ttl #no_ttl #none_ttl #jitter #refresh)
    }

    /// The calls that say which result is cached.
    fn result(&self, kind: Kind) -> TokenStream {
        let id = &self.id;
        let entity = match (&self.entity, kind) {
            (None, _) => quote!(),
            (Some(Entity::Name(name)), Kind::Query) => quote!(.entity(#name, #id)),
            (Some(Entity::Name(name)), Kind::Prepared) => quote!(.entity(#name)),
            (Some(Entity::Type(ty)), Kind::Query) => {
                quote_spanned!(generated(ty.span())=> .for_cache_entity::<#ty>(#id))
            }
            (Some(Entity::Type(ty)), Kind::Prepared) => {
                quote_spanned!(generated(ty.span())=> .cache_entity::<#ty>())
            }
        };
        let collection = self.collection.as_ref().map(|name| call("collection", name));
        let key = self.key.as_ref().map(|key| call("key", key));
        quote!(#entity #collection #key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The manifest of this crate does not list `hydracache-db`.
    #[test]
    fn an_error_names_the_missing_database_crate() {
        for (kind, name) in [(Kind::Query, "query_cache_policy!"), (Kind::Prepared, "prepared_query_policy!")]
        {
            let expanded = expand(quote!(ttl = "5m"), kind).to_string();
            assert!(expanded.contains("compile_error") && expanded.contains(name), "{expanded}");
            assert!(expanded.contains("needs the crate `hydracache-db`"), "{expanded}");
        }
    }
}
