//! Reads the settings in attributes such as `#[diesel(..)]` and `#[sea_orm(..)]`.

use proc_macro2::{TokenStream, TokenTree};
use syn::parse::{Parse, ParseStream, Parser};
use syn::{Attribute, Expr, Lit, Meta};

use crate::source::{identifiers, name_of, words};

/// Whether an attribute has the flag, setting or derive `key`.
pub(crate) fn has(attributes: &[Attribute], key: &str) -> bool {
    attributes.iter().any(|attribute| !after(attribute, key).is_empty())
}

/// The value of `key = "text"` or `key = word`.
pub(crate) fn text(attributes: &[Attribute], key: &str) -> Option<String> {
    match value(attributes, key)? {
        Expr::Lit(syn::ExprLit { lit: Lit::Str(text), .. }) => Some(text.value()),
        Expr::Path(path) => path.path.get_ident().map(name_of),
        _ => None,
    }
}

/// The value of `key = code` or `key = "code"`.
pub(crate) fn code(attributes: &[Attribute], key: &str) -> Option<Expr> {
    match value(attributes, key)? {
        Expr::Lit(syn::ExprLit { lit: Lit::Str(text), .. }) => text.parse().ok(),
        other => Some(other),
    }
}

/// The value of `key = a::b` or `key = "a::b"`.
pub(crate) fn path(attributes: &[Attribute], key: &str) -> Option<Vec<String>> {
    match code(attributes, key)? {
        Expr::Path(path) => Some(words(&path.path)),
        _ => None,
    }
}

/// The words in each `key(..)`.
pub(crate) fn lists(attributes: &[Attribute], key: &str) -> Vec<Vec<String>> {
    let mut lists = Vec::new();
    for rest in attributes.iter().flat_map(|attribute| after(attribute, key)) {
        if let Some(TokenTree::Group(list)) = rest.into_iter().next() {
            lists.push(identifiers(list.stream()));
        }
    }
    lists
}

fn value(attributes: &[Attribute], key: &str) -> Option<Expr> {
    attributes.iter().find_map(|attribute| match &attribute.meta {
        Meta::NameValue(pair) if pair.path.is_ident(key) => Some(pair.value.clone()),
        _ => after(attribute, key).into_iter().find_map(|rest| assigned.parse2(rest).ok()),
    })
}

fn assigned(input: ParseStream<'_>) -> syn::Result<Expr> {
    input.parse::<syn::Token![=]>()?;
    let value = input.parse()?;
    TokenStream::parse(input)?;
    Ok(value)
}

/// Other attributes have the same keys, such as serde's `rename_all` and `skip`.
const RELEVANT: [&str; 5] = ["derive", "diesel", "sea_orm", "iden", "cfg_attr"];

/// The tokens that follow each occurrence of `key`.
fn after(attribute: &Attribute, key: &str) -> Vec<TokenStream> {
    let Meta::List(list) = &attribute.meta else { return Vec::new() };
    let is_relevant = RELEVANT.iter().any(|name| list.path.is_ident(name));
    if is_relevant { after_each(list.tokens.clone(), key) } else { Vec::new() }
}

fn after_each(tokens: TokenStream, key: &str) -> Vec<TokenStream> {
    let tokens: Vec<_> = tokens.into_iter().collect();
    let mut found = Vec::new();
    for (at, token) in tokens.iter().enumerate() {
        let TokenTree::Ident(word) = token else { continue };
        if word == key {
            found.push(tokens[at + 1..].iter().cloned().collect());
        } else if let Some(TokenTree::Group(inner)) = tokens.get(at + 1)
            && RELEVANT.iter().any(|name| word == name)
        {
            found.extend(after_each(inner.stream(), key));
        }
    }
    found
}
