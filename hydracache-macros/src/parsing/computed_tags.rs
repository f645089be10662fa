//! What the registry learns about a tag that an expression or a closure computes.

use proc_macro2::{TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::Lit;

/// The index of the tag among those of its attribute, and the string literals in its code.
pub(crate) fn computed_tag(index: usize, code: &impl ToTokens) -> TokenStream {
    let literals = string_literals(code.to_token_stream());
    quote!((#index, &[#(#literals),*]))
}

/// Searches tokens instead of syntax, to see into macros such as `format!`.
fn string_literals(tokens: TokenStream) -> Vec<String> {
    let mut all = Vec::new();
    for token in tokens {
        match token {
            TokenTree::Group(group) => all.extend(string_literals(group.stream())),
            TokenTree::Literal(literal) => match Lit::new(literal) {
                Lit::Str(text) if !text.value().is_empty() => all.push(text.value()),
                _ => {}
            },
            TokenTree::Ident(_) | TokenTree::Punct(_) => {}
        }
    }
    all
}
