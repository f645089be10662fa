//! Finds a string such as `"shop:{shop}"` inside an expression, where it is plain text and no template.

use proc_macro2::{Delimiter, Literal, TokenStream, TokenTree};
use quote::ToTokens;
use syn::{Expr, Lit};

use super::template::{self, Piece};
use super::values::words_of;

/// Methods of `str` whose argument or receiver may have braces on purpose.
const SEARCHES: [&str; 8] =
    ["replace", "replacen", "contains", "starts_with", "ends_with", "strip_prefix", "strip_suffix", "split"];

/// The first such string of an expression. Its placeholder must begin with one of `variables`, or with a name
/// of the expression itself: other braces are intended, as in the hash tags of Redis.
pub(crate) fn first_in(expr: &Expr, variables: &[String]) -> Option<String> {
    // A string that stands alone is a template. A `macro_rules!` passes it in a group without delimiters.
    if syn::parse2::<Lit>(expr.to_token_stream()).is_ok() {
        return None;
    }
    let tokens = expr.to_token_stream();
    let mut names = words_of(&tokens);
    names.extend_from_slice(variables);
    search(tokens, false, &names)
}

fn search(tokens: TokenStream, are_arguments: bool, names: &[String]) -> Option<String> {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let parts: Vec<_> = tokens.split(|token| is_punct(token, ',')).filter(|part| !part.is_empty()).collect();
    // With further arguments, the function may fill in the text itself.
    let may_be_filled_in = are_arguments && parts.len() > 1;
    parts
        .into_iter()
        .filter(|part| !(may_be_filled_in && matches!(part, [TokenTree::Literal(_)])))
        .find_map(|part| search_part(part, names))
}

/// Searches the tokens between two commas.
fn search_part(tokens: &[TokenTree], names: &[String]) -> Option<String> {
    let is_searched = tokens.iter().any(is_search);
    tokens.iter().enumerate().find_map(|(at, token)| match token {
        TokenTree::Literal(literal) if !is_searched => as_template(literal, names),
        TokenTree::Group(group) if !reads_braces(&tokens[..at]) => {
            search(group.stream(), group.delimiter() == Delimiter::Parenthesis, names)
        }
        _ => None,
    })
}

/// Whether a group after these tokens belongs to a macro such as `format!`, or to a search.
fn reads_braces(before: &[TokenTree]) -> bool {
    match before {
        [.., TokenTree::Ident(name), bang] if is_punct(bang, '!') => name != "vec",
        [.., method] => is_search(method),
        [] => false,
    }
}

fn as_template(literal: &Literal, names: &[String]) -> Option<String> {
    let Lit::Str(text) = Lit::new(literal.clone()) else { return None };
    let is_known = |piece: &Piece| match piece {
        Piece::Value(value) => {
            words_of(&value.to_token_stream()).first().is_some_and(|root| names.contains(root))
        }
        Piece::Text(_) => false,
    };
    if template::parse(&text).ok()?.iter().any(is_known) { Some(text.value()) } else { None }
}

fn is_search(token: &TokenTree) -> bool {
    matches!(token, TokenTree::Ident(name) if SEARCHES.iter().any(|search| name == search))
}

fn is_punct(token: &TokenTree, wanted: char) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == wanted)
}
