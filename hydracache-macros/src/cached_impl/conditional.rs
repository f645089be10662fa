//! Methods with `cached` inside `cfg_attr`. An attribute cannot evaluate the condition, so such a method is
//! written twice, under opposite conditions.

use proc_macro2::TokenStream;
use quote::quote;
use syn::parse::Parser;
use syn::punctuated::Punctuated;
use syn::{Attribute, ImplItem, ImplItemFn, Meta, Token, parse_quote};

use crate::diagnostics::Errors;
use crate::parsing::fragments::is_punct;
use crate::parsing::values::mentions;

/// One form of a member of the block.
pub(super) struct Form {
    pub(super) member: ImplItem,
    /// Whether the member was split, so that this form may never be compiled.
    pub(super) is_conditional: bool,
}

pub(super) fn forms(member: ImplItem) -> Vec<Form> {
    let members = split(member);
    let is_conditional = members.len() > 1;
    members.into_iter().map(|member| Form { member, is_conditional }).collect()
}

fn split(member: ImplItem) -> Vec<ImplItem> {
    let ImplItem::Fn(mut with) = member else { return vec![member] };
    let found = with.attrs.iter().enumerate().find_map(|(at, it)| Some((at, around_cached(it)?)));
    let Some((at, (condition, inside))) = found else { return vec![ImplItem::Fn(with)] };
    let mut without = with.clone();
    without.attrs[at] = parse_quote!(#[cfg(not(#condition))]);
    with.attrs.splice(at..=at, inside.iter().map(|meta| parse_quote!(#[#meta])));
    with.attrs.insert(0, parse_quote!(#[cfg(#condition)]));
    [with, without].into_iter().flat_map(|method| split(ImplItem::Fn(method))).collect()
}

/// The condition and the attributes of a `cfg_attr` that mentions `cached`.
fn around_cached(attribute: &Attribute) -> Option<(TokenStream, Punctuated<Meta, Token![,]>)> {
    let list = attribute.meta.require_list().ok()?;
    let mut tokens = list.tokens.clone().into_iter();
    let condition = tokens.by_ref().take_while(|token| !is_punct(token, ',')).collect();
    let inside = tokens.collect();
    if list.path.is_ident("cfg_attr") && mentions(&inside, "cached") {
        Some((condition, Punctuated::parse_terminated.parse2(inside).ok()?))
    } else {
        None
    }
}

/// Reports the errors of a conditional form, if that form is compiled.
pub(super) fn refuse(method: &ImplItemFn, errors: Errors) -> TokenStream {
    let errors = errors.into_tokens();
    let conditions = method.attrs.iter().filter(|attribute| attribute.path().is_ident("cfg"));
    quote!(#(#conditions)* const _: () = { #errors };)
}
