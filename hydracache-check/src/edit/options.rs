//! Reads the options of an attribute in the source.

use proc_macro2::{Delimiter, TokenTree};
use syn::spanned::Spanned;
use syn::{Attribute, Meta};

/// Whether it is not inside a `cfg_attr`, whose attributes share its brackets.
pub(super) fn is_unconditional(attribute: &Attribute) -> bool {
    attribute.bracket_token.span.open().end() == attribute.meta.span().start()
}

/// Whether it has no `tags`, or a list of them.
pub(super) fn accepts_tags(attribute: &Attribute) -> bool {
    options(attribute).iter().all(|option| !is_named(option, "tags") || list_in(option).is_some())
}

pub(super) fn options(attribute: &Attribute) -> Vec<Vec<TokenTree>> {
    let Meta::List(all) = &attribute.meta else { return Vec::new() };
    let tokens: Vec<_> = all.tokens.clone().into_iter().collect();
    tokens.split(is_comma).filter(|option| !option.is_empty()).map(<[_]>::to_vec).collect()
}

pub(super) fn is_comma(token: &TokenTree) -> bool {
    matches!(token, TokenTree::Punct(sign) if sign.as_char() == ',')
}

pub(super) fn is_named(option: &[TokenTree], name: &str) -> bool {
    matches!(option, [TokenTree::Ident(own), TokenTree::Punct(sign), ..] if own == name && sign.as_char() == '=')
}

pub(super) fn is_loop(option: &[TokenTree]) -> bool {
    matches!(option.first(), Some(TokenTree::Ident(word)) if word == "for")
}

pub(super) fn is_at_commit(option: &[TokenTree]) -> bool {
    is_named(option, "at") && matches!(option.get(2), Some(TokenTree::Ident(word)) if word == "commit")
}

pub(super) fn list_in(option: &[TokenTree]) -> Option<&proc_macro2::Group> {
    match option {
        [_, _, TokenTree::Group(list)] if list.delimiter() == Delimiter::Bracket => Some(list),
        _ => None,
    }
}

pub(super) fn text_of(option: &[TokenTree]) -> String {
    let whole = option.first().zip(option.last()).and_then(|(first, last)| first.span().join(last.span()));
    whole.and_then(|span| span.source_text()).unwrap_or_default()
}
