//! Options for many cached functions at once: those of an `impl` block or of a module.

use std::time::Duration;

use proc_macro2::TokenStream;
use syn::parse::ParseStream;
use syn::{Expr, LitStr, Path};

use crate::diagnostics::Errors;
use crate::parsing::duration::{read_lag, takes_lag};
use crate::parsing::options::{Accepted, Given, read_list};
use crate::parsing::shared_options::{
    Cache, Receiver, Tags, Ttl, read_crate, read_receiver, read_switch, read_tags,
};
use crate::parsing::values::{read_literal, read_name};

/// The options of `#[cached_impl]`.
/// The first two are for `#[cached_impl]` only, the last one is for modules only.
const OPTIONS: &[(&str, &str)] = &[
    ("name", "name = \"orders\""),
    ("receiver", "receiver = skip"),
    ("ttl", "ttl = \"5m\""),
    ("lag", "lag = \"2s\""),
    ("tags", "tags = [\"orders\"]"),
    ("cache", "cache = \"sessions\""),
    ("crate", "crate = my_crate::hydracache"),
    ("independent", "independent"),
];

pub(crate) const OF_IMPL: Accepted =
    Accepted { attribute: "#[cached_impl]", options: OPTIONS.split_at(OPTIONS.len() - 1).0, repeatable: &[] };

/// The options of `cached_defaults!`: those that do not concern methods.
pub(crate) const OF_MODULE: Accepted =
    Accepted { attribute: "cached_defaults!", options: OPTIONS.split_at(2).1, repeatable: &[] };

#[derive(Debug, Default)]
pub(crate) struct Defaults {
    /// The first part of the names of the functions.
    pub(crate) name: Option<LitStr>,
    pub(crate) receiver: Option<Receiver>,
    pub(crate) ttl: Option<Ttl>,
    pub(crate) lag: Option<(LitStr, Duration)>,
    /// Tags of all functions, besides their own.
    pub(crate) tags: Vec<Expr>,
    pub(crate) cache: Option<Cache>,
    /// The value of `crate`.
    pub(crate) facade: Option<Path>,
    pub(crate) independent: Option<bool>,
    given: Given,
}

impl Defaults {
    pub(crate) fn parse(accepted: &Accepted, tokens: TokenStream, errors: &mut Errors) -> Self {
        let mut defaults = Self::default();
        read_list(tokens, accepted, errors, |input, errors| defaults.read_option(accepted, input, errors));
        defaults
    }

    /// Whether there is any option for the functions.
    pub(crate) fn has_any(&self) -> bool {
        self.given.has_others_than("crate")
    }

    fn read_option(
        &mut self,
        accepted: &Accepted,
        input: ParseStream<'_>,
        errors: &mut Errors,
    ) -> syn::Result<()> {
        let option = self.given.read_name(accepted, input, errors)?;
        if option.name == "independent" {
            return read_switch(&option, input).map(|on| self.independent = Some(on));
        }
        option.read_equals(input)?;
        match option.name {
            "name" => self.name = Some(read_name(input, &option.takes("a string"))?),
            "receiver" => self.receiver = Some(read_receiver(&option, input)?),
            "ttl" => self.ttl = Some(Ttl::read(&option, input)?),
            "lag" => {
                let text = read_literal(input, &takes_lag(&option))?;
                self.lag = Some(read_lag(&text).map(|lag| (text, lag))?);
            }
            "tags" => match read_tags(&option, input)? {
                Tags::List(tags) => self.tags = tags,
                Tags::OfValue(closure) => {
                    let message = "the tags of several functions cannot be a closure: write a list, such as \
                                   `tags = [\"orders\"]`, or the closure on one function";
                    return Err(syn::Error::new_spanned(closure, message));
                }
            },
            "cache" => self.cache = Some(Cache::read(&option, input)?),
            _ => self.facade = Some(read_crate(&option, input)?),
        }
        Ok(())
    }
}
