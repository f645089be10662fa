//! Reads the options of an attribute in the source.

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use syn::spanned::Spanned;
use syn::{Attribute, Meta};

use super::syntax::strings_in;

/// Whether it is not inside a `cfg_attr`, whose attributes share its brackets.
pub(crate) fn is_unconditional(attribute: &Attribute) -> bool {
    attribute.bracket_token.span.open().end() == attribute.meta.span().start()
}

/// Whether it has no `tags`, or a list of them.
pub(crate) fn accepts_tags(attribute: &Attribute) -> bool {
    options(attribute).iter().all(|option| !is_named(option, "tags") || list_in(option).is_some())
}

pub(crate) fn options(attribute: &Attribute) -> Vec<Vec<TokenTree>> {
    let Meta::List(all) = &attribute.meta else { return Vec::new() };
    elements(all.tokens.clone())
}

pub(crate) fn elements(list: TokenStream) -> Vec<Vec<TokenTree>> {
    let tokens: Vec<_> = list.into_iter().collect();
    tokens.split(is_comma).filter(|element| !element.is_empty()).map(<[_]>::to_vec).collect()
}

/// The tags, if each option is `tags` with a list of strings, or a loop around that.
pub(crate) fn literal_tags(options: &[Vec<TokenTree>]) -> Option<Vec<String>> {
    let mut tags = Vec::new();
    for option in options {
        match option.last()? {
            TokenTree::Group(body) if is_loop(option) => tags.extend(literal_tags(&elements(body.stream()))?),
            _ => {
                let list = list_in(option).filter(|_| is_named(option, "tags"))?.stream();
                let is_literal = |element: &Vec<_>| matches!(element[..], [TokenTree::Literal(_)]);
                if !elements(list.clone()).iter().all(is_literal) {
                    return None;
                }
                tags.extend(strings_in(list).iter().map(syn::LitStr::value));
            }
        }
    }
    Some(tags)
}

pub(crate) fn is_comma(token: &TokenTree) -> bool {
    matches!(token, TokenTree::Punct(sign) if sign.as_char() == ',')
}

pub(crate) fn is_named(option: &[TokenTree], name: &str) -> bool {
    matches!(option, [TokenTree::Ident(own), TokenTree::Punct(sign), ..] if own == name && sign.as_char() == '=')
}

pub(crate) fn is_loop(option: &[TokenTree]) -> bool {
    matches!(option.first(), Some(TokenTree::Ident(word)) if word == "for")
}

/// With or without a value.
pub(crate) fn is_new_row(option: &[TokenTree]) -> bool {
    matches!(option.first(), Some(TokenTree::Ident(word)) if word == "new_row")
}

pub(crate) fn is_within(option: &[TokenTree]) -> bool {
    is_named(option, "within")
}

/// For an option of a read.
pub(crate) fn has_tags(option: &[TokenTree]) -> bool {
    is_named(option, "tags") || is_loop(option)
}

pub(crate) fn is_at_commit(option: &[TokenTree]) -> bool {
    is_named(option, "at") && matches!(option.get(2), Some(TokenTree::Ident(word)) if word == "commit")
}

pub(crate) fn list_in(option: &[TokenTree]) -> Option<&proc_macro2::Group> {
    match option {
        [_, _, TokenTree::Group(list)] if list.delimiter() == Delimiter::Bracket => Some(list),
        _ => None,
    }
}

pub(crate) fn text_of(option: &[TokenTree]) -> String {
    let whole = option.first().zip(option.last()).and_then(|(first, last)| first.span().join(last.span()));
    whole.and_then(|span| span.source_text()).unwrap_or_default()
}
