//! The options that several attributes take: `ttl`, `tags`, `receiver`, `cache`, `returns` and `crate`.

use std::time::Duration;

use quote::quote;
use syn::parse::ParseStream;
use syn::{Expr, ExprArray, ExprClosure, ExprLit, Lit, LitStr, Path};

use crate::parsing::duration;
use crate::parsing::options::OptionName;
use crate::parsing::values::{check_closure, mentions, read_expression, read_literal, read_name};

// The errors for invalid tags.
pub(crate) const NO_TAGS: &str = "`tags` is empty: add a tag, or remove `tags`";
pub(crate) const EMPTY_TAG: &str = "a tag cannot be empty: write its name, or remove it";
pub(crate) const TAG_IS_NO_STRING: &str = "a tag must be a string: `tags = [\"users\", \"user:{id}\"]`";

/// The time to live of an entry.
#[derive(Debug, Clone)]
pub(crate) enum Ttl {
    /// A duration, as written and as parsed.
    Literal(String, Duration),
    /// An expression of the arguments.
    Expr(Expr),
    /// A closure of the value.
    OfValue(ExprClosure),
}

/// The cache that a function uses.
#[derive(Debug, Clone)]
pub(crate) enum Cache {
    /// A cache that the runtime knows by name.
    Named(LitStr),
    Expr(Expr),
}

/// What `returns` says about a return type that the macro cannot see through.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Returns {
    Result,
    Plain,
}

impl Ttl {
    pub(crate) fn read(option: &OptionName, input: ParseStream<'_>) -> syn::Result<Self> {
        Ok(match read_expression(input, &option.takes("a duration"))? {
            Expr::Lit(ExprLit { lit, .. }) => Self::Literal(as_written(&lit), duration::read(&lit)?),
            Expr::Closure(closure) => {
                Self::OfValue(check_closure(closure, "ttl = |value| value.expires_in")?)
            }
            expr => Self::Expr(expr),
        })
    }
}

impl Cache {
    pub(crate) fn read(option: &OptionName, input: ParseStream<'_>) -> syn::Result<Self> {
        let takes = option.takes("the name of a cache or an expression");
        Ok(if input.peek(Lit) {
            Self::Named(read_name(input, &takes)?)
        } else {
            Self::Expr(read_expression(input, &takes)?)
        })
    }
}

impl Returns {
    pub(crate) fn read(option: &OptionName, input: ParseStream<'_>) -> syn::Result<Self> {
        let takes = option.takes("`\"result\"`, `\"option\"` or `\"plain\"`");
        let returns: LitStr = read_literal(input, &takes)?;
        match returns.value().as_str() {
            "result" => Ok(Self::Result),
            // An `Option` is cached as a whole, `None` included.
            "option" | "plain" => Ok(Self::Plain),
            _ => Err(syn::Error::new(returns.span(), takes)),
        }
    }
}

/// Reads an option that is on by its name alone, or has `= true` or `= false`.
pub(crate) fn read_switch(option: &OptionName, input: ParseStream<'_>) -> syn::Result<bool> {
    if input.parse::<Option<syn::Token![=]>>()?.is_none() {
        return option.read_flag(input).map(|()| true);
    }
    super::values::read_literal(input, &option.takes("`true` or `false`"))
        .map(|value: syn::LitBool| value.value)
}

/// Reads the value of `crate`: where generated code finds this library.
pub(crate) fn read_crate(option: &OptionName, input: ParseStream<'_>) -> syn::Result<Path> {
    read_path(input, &option.takes("the path of a crate"))
}

/// Reads a path without type arguments.
pub(crate) fn read_path(input: ParseStream<'_>, takes: &str) -> syn::Result<Path> {
    let span = input.span();
    Path::parse_mod_style(input).map_err(|_| syn::Error::new(span, takes))
}

fn as_written(literal: &Lit) -> String {
    match literal {
        Lit::Str(text) => text.value(),
        other => quote!(#other).to_string(),
    }
}

/// How the receiver of a method takes part in the cache key.
#[derive(Debug, Clone)]
pub(crate) enum Receiver {
    /// Not at all: all instances share their entries.
    Skip,
    /// By this expression on `self`.
    Expr(Expr),
}

#[derive(Debug)]
pub(crate) enum Tags {
    /// Templates and expressions of the arguments.
    List(Vec<Expr>),
    /// A closure of the value.
    OfValue(ExprClosure),
}

pub(crate) fn read_receiver(option: &OptionName, input: ParseStream<'_>) -> syn::Result<Receiver> {
    let takes = option.takes("`skip` or an expression on `self`");
    match read_expression(input, &takes)? {
        Expr::Path(path) if path.path.is_ident("skip") => Ok(Receiver::Skip),
        expr if mentions(&quote!(#expr), "self") => Ok(Receiver::Expr(expr)),
        other => Err(syn::Error::new_spanned(other, takes)),
    }
}

pub(crate) fn read_tags(option: &OptionName, input: ParseStream<'_>) -> syn::Result<Tags> {
    let takes = option.takes("a list or a closure of the value");
    match read_expression(input, &takes)? {
        Expr::Array(ExprArray { elems, .. }) if !elems.is_empty() => {
            Ok(Tags::List(elems.into_iter().collect()))
        }
        Expr::Array(list) => Err(syn::Error::new_spanned(list, NO_TAGS)),
        Expr::Closure(closure) => {
            check_closure(closure, "tags = |value| [format!(\"team:{}\", value.team)]").map(Tags::OfValue)
        }
        other => Err(syn::Error::new_spanned(other, takes)),
    }
}
