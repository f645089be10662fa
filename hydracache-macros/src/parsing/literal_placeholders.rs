//! Refuses a string such as `"shop:{shop}"` inside an expression, where it is plain text and no template.

use proc_macro2::{Delimiter, Literal, TokenStream, TokenTree};
use quote::ToTokens;
use syn::{Expr, Lit, LitStr};

use super::fragments::is_punct;
use super::template::{self, Piece};
use super::values::{captured, mentions, words_of};
use crate::diagnostics::{Errors, spelled};

/// Methods of `str` whose argument or receiver may have braces on purpose.
const SEARCHES: [&str; 8] =
    ["replace", "replacen", "contains", "starts_with", "ends_with", "strip_prefix", "strip_suffix", "split"];

const IF_INTENDED: &str = "if the braces are intended, move the text into a `const`";

/// Refuses such a string in a part of a key. `variables` are the arguments.
pub(crate) fn refuse_in_key(part: &Expr, variables: &[String], errors: &mut Errors) {
    if let Some(text) = search(part.to_token_stream(), false, &is_among(part, variables)) {
        let fix = "write the value itself in its place, or make the string a part of the tuple of `key`";
        errors.on(&text, format!("{}: {fix}\n{IF_INTENDED}", plain_text(&text)));
    }
}

/// Refuses such a string in a tag of an attribute.
pub(crate) fn refuse_in_tag(tag: &Expr, variables: &[String], errors: &mut Errors) {
    // A string that stands alone is a template. A `macro_rules!` passes it in a group without delimiters.
    if syn::parse2(tag.to_token_stream()).is_ok_and(|text| template::parse_tag(&text).is_ok()) {
        return;
    }
    if let Some(text) = search(tag.to_token_stream(), false, &is_among(tag, variables)) {
        let fix = match template::parse_tag(&text).as_deref() {
            Ok([Piece::Value(value)]) => format!("write `{}` without quotes and braces", spelled(value)),
            _ => format!(
                "write `Tag::from({})`, and `Tag::from(..)` for other strings next to it",
                as_format(&text)
            ),
        };
        errors.on(&text, format!("{}: {fix}\n{IF_INTENDED}", plain_text(&text)));
    }
}

/// Refuses such a string in a macro such as `cacheable!`, which has no templates and cannot see the variables
/// around it.
pub(crate) fn refuse_in_value(value: &Expr) -> syn::Result<()> {
    let Some(text) = search(value.to_token_stream(), false, &|_| true) else { return Ok(()) };
    let what = format!("this macro has no templates, so `{}` is the same text in each call", text.value());
    let fix = format!("write `{}`, and `.to_owned()` after other strings next to it", as_format(&text));
    Err(syn::Error::new_spanned(&text, format!("{what}: {fix}\n{IF_INTENDED}")))
}

fn plain_text(text: &LitStr) -> String {
    format!("inside an expression, `{}` is plain text and not a template", text.value())
}

/// The `format!` that writes a template. It captures only plain names.
fn as_format(text: &LitStr) -> String {
    // Only `format!` has options such as `{id:04}`.
    let Ok(pieces) = template::parse_tag(text) else { return format!("format!({:?})", text.value()) };
    let mut format = String::new();
    let mut values = String::new();
    for piece in pieces {
        match piece {
            Piece::Text(plain) => format += &plain.replace('{', "{{").replace('}', "}}"),
            Piece::Value(name @ Expr::Path(_)) => {
                format.extend(["{", spelled(&name).trim_start_matches("r#"), "}"]);
            }
            Piece::Value(value) => {
                format += "{}";
                values.extend([", ", &spelled(&value)]);
            }
        }
    }
    format!("format!({format:?}{values})")
}

/// Whether a name is `self`, one of `variables`, or a name of the expression itself. Other braces are
/// intended, as in the hash tags of Redis.
fn is_among(expr: &Expr, variables: &[String]) -> impl Fn(&str) -> bool + use<> {
    let names = [&words_of(&expr.to_token_stream())[..], variables].concat();
    move |name| name == "self" || names.iter().any(|known| known == name)
}

/// The first string with a placeholder whose first name `is_variable`.
fn search(tokens: TokenStream, are_arguments: bool, is_variable: &dyn Fn(&str) -> bool) -> Option<LitStr> {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let parts: Vec<_> = tokens.split(|token| is_punct(token, ',')).filter(|part| !part.is_empty()).collect();
    let is_argument = |name: &str| {
        let mut tokens = parts.iter().copied().flatten();
        are_arguments && tokens.any(|token| mentions(&token.to_token_stream(), name))
    };
    parts.iter().find_map(|part| match part {
        // A function that also gets the variable may fill in the text itself.
        [TokenTree::Literal(text)] => as_template(text, &|name| is_variable(name) && !is_argument(name)),
        _ => search_part(part, is_variable),
    })
}

/// Searches the tokens between two commas.
fn search_part(tokens: &[TokenTree], is_variable: &dyn Fn(&str) -> bool) -> Option<LitStr> {
    let is_searched = tokens.iter().any(is_search);
    tokens.iter().enumerate().find_map(|(at, token)| match token {
        TokenTree::Literal(literal) if !is_searched => as_template(literal, is_variable),
        TokenTree::Group(group) if !reads_braces(&tokens[..at]) => {
            // Parentheses after nothing or after an operator are a tuple. `Tag::entity` fills in nothing.
            let is_call = matches!(&tokens[..at], [.., TokenTree::Ident(function)] if function != "entity");
            search(group.stream(), is_call && group.delimiter() == Delimiter::Parenthesis, is_variable)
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

fn as_template(literal: &Literal, is_variable: &dyn Fn(&str) -> bool) -> Option<LitStr> {
    let Lit::Str(text) = Lit::new(literal.clone()) else { return None };
    let begins_with_variable = |placeholder: &String| {
        let mut words =
            placeholder.trim_start_matches("r#").split(|c: char| !c.is_alphanumeric() && c != '_');
        words.next().is_some_and(|root| root.starts_with(|c: char| !c.is_numeric()) && is_variable(root))
    };
    if captured(&text.value()).iter().any(begins_with_variable) { Some(text) } else { None }
}

fn is_search(token: &TokenTree) -> bool {
    matches!(token, TokenTree::Ident(name) if SEARCHES.iter().any(|search| name == search))
}
