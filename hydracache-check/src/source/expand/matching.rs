//! Matches a macro call against a rule's pattern.

use std::collections::HashMap;
use std::rc::Rc;

use proc_macro2::{Delimiter, Group, TokenStream, TokenTree};
use syn::ext::IdentExt;
use syn::parse::discouraged::Speculative;
use syn::parse::{ParseStream, Parser};

use super::rules::{Piece, Repetition, variables};

pub(super) type Bindings<'a> = HashMap<&'a str, Binding>;

#[derive(Clone)]
pub(super) enum Binding {
    Tokens(TokenStream),
    /// One for each round of a repetition.
    Rounds(Rc<[Binding]>),
}

pub(super) fn bind(pattern: &[Piece], tokens: TokenStream) -> Option<Bindings<'_>> {
    // The parser fails if tokens are left over.
    (|input: ParseStream<'_>| Ok(sequence(pattern, input))).parse2(tokens).ok()?
}

fn sequence<'a>(pattern: &'a [Piece], input: ParseStream<'_>) -> Option<Bindings<'a>> {
    let mut bindings = Bindings::new();
    for piece in pattern {
        match piece {
            Piece::Token(expected) => {
                if input.parse::<TokenTree>().ok()?.to_string() != expected.to_string() {
                    return None;
                }
            }
            Piece::Group(delimiter, inner) => match input.parse().ok()? {
                TokenTree::Group(group) if group.delimiter() == *delimiter => {
                    bindings.extend(bind(inner, group.stream())?);
                }
                _ => return None,
            },
            Piece::Variable { name, fragment } => {
                bindings.insert(name, Binding::Tokens(take(fragment, input)?));
            }
            Piece::Repetition(repetition) => bindings.extend(repeat(repetition, input)?),
        }
    }
    Some(bindings)
}

fn repeat<'a>(repetition: &'a Repetition, input: ParseStream<'_>) -> Option<Bindings<'a>> {
    let mut rounds = Vec::new();
    while rounds.is_empty() || repetition.operator != '?' {
        let attempt = input.fork();
        if !rounds.is_empty() && sequence(&repetition.separator, &attempt).is_none() {
            break;
        }
        match sequence(&repetition.pieces, &attempt) {
            Some(round) if attempt.cursor() != input.cursor() => rounds.push(round),
            _ => break,
        }
        input.advance_to(&attempt);
    }
    if rounds.is_empty() && repetition.operator == '+' {
        return None;
    }
    let mut bindings = Bindings::new();
    for name in variables(&repetition.pieces) {
        let of_name = rounds.iter_mut().filter_map(|round| round.remove(name));
        bindings.insert(name, Binding::Rounds(of_name.collect()));
    }
    Some(bindings)
}

/// The tokens of the next fragment.
fn take(fragment: &str, input: ParseStream<'_>) -> Option<TokenStream> {
    let end = input.fork();
    skip(fragment, &end).ok()?;
    let mut tokens = Vec::new();
    while input.cursor() < end.cursor() {
        tokens.push(input.parse::<TokenTree>().ok()?);
    }
    // An expression keeps its precedence, as in `$query.execute(..)`.
    if fragment.starts_with("expr") && tokens.len() > 1 {
        return Some(TokenTree::from(Group::new(Delimiter::None, tokens.into_iter().collect())).into());
    }
    Some(tokens.into_iter().collect())
}

fn skip(fragment: &str, input: ParseStream<'_>) -> syn::Result<()> {
    match fragment {
        "block" => input.parse::<syn::Block>().map(drop),
        "expr" | "expr_2021" | "stmt" => input.parse::<syn::Expr>().map(drop),
        "ident" => syn::Ident::parse_any(input).map(drop),
        "item" => input.parse::<syn::Item>().map(drop),
        "lifetime" => input.parse::<syn::Lifetime>().map(drop),
        "literal" => input.parse::<syn::Lit>().map(drop),
        "meta" => input.parse::<syn::Meta>().map(drop),
        "pat" => syn::Pat::parse_multi_with_leading_vert(input).map(drop),
        "pat_param" => syn::Pat::parse_single(input).map(drop),
        "path" => input.parse::<syn::Path>().map(drop),
        "ty" => input.parse::<syn::Type>().map(drop),
        "vis" => input.parse::<syn::Visibility>().map(drop),
        _ => input.parse::<TokenTree>().map(drop),
    }
}
