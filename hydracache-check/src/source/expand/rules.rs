//! Parses the rules of a `macro_rules!`.

use proc_macro2::{Delimiter, TokenStream, TokenTree};

pub(super) struct Rule {
    pub(super) pattern: Vec<Piece>,
    pub(super) body: Vec<Piece>,
}

pub(super) enum Piece {
    Token(TokenTree),
    Group(Delimiter, Vec<Piece>),
    /// `$name:fragment` in a pattern, and `$name` in a body.
    Variable {
        name: String,
        fragment: String,
    },
    Repetition(Repetition),
}

pub(super) struct Repetition {
    pub(super) pieces: Vec<Piece>,
    pub(super) separator: Vec<Piece>,
    /// `*`, `+` or `?`.
    pub(super) operator: char,
}

#[derive(Clone, Copy, PartialEq)]
enum Side {
    Pattern,
    Body,
}

pub(super) fn parse(definition: TokenStream) -> Vec<Rule> {
    let tokens: Vec<_> = definition.into_iter().collect();
    let mut rules = Vec::new();
    for rule in tokens.split(|token| sign(token) == Some(';')) {
        if let [TokenTree::Group(pattern), _, _, TokenTree::Group(body)] = rule {
            rules.push(Rule {
                pattern: pieces(pattern.stream(), Side::Pattern),
                body: pieces(body.stream(), Side::Body),
            });
        }
    }
    rules
}

fn pieces(tokens: TokenStream, side: Side) -> Vec<Piece> {
    let tokens: Vec<_> = tokens.into_iter().collect();
    let mut rest = tokens.as_slice();
    let mut found = Vec::new();
    while let [first, after @ ..] = rest {
        let special = if sign(first) == Some('$') { after_dollar(after, side) } else { None };
        let (piece, after) = match (special, first) {
            (Some(special), _) => special,
            (None, TokenTree::Group(group)) => {
                (Piece::Group(group.delimiter(), pieces(group.stream(), side)), after)
            }
            (None, token) => (Piece::Token(token.clone()), after),
        };
        found.push(piece);
        rest = after;
    }
    found
}

/// A variable or a repetition, and the tokens after it.
fn after_dollar(tokens: &[TokenTree], side: Side) -> Option<(Piece, &[TokenTree])> {
    match tokens {
        [TokenTree::Ident(name), _, fragment, rest @ ..] if side == Side::Pattern => {
            Some((Piece::Variable { name: name.to_string(), fragment: fragment.to_string() }, rest))
        }
        [TokenTree::Ident(name), rest @ ..] => {
            Some((Piece::Variable { name: name.to_string(), fragment: String::new() }, rest))
        }
        [TokenTree::Group(group), rest @ ..] => {
            let end = rest.iter().position(|token| matches!(sign(token), Some('*' | '+' | '?')))?;
            let repetition = Repetition {
                pieces: pieces(group.stream(), side),
                separator: rest[..end].iter().cloned().map(Piece::Token).collect(),
                operator: sign(&rest[end])?,
            };
            Some((Piece::Repetition(repetition), &rest[end + 1..]))
        }
        _ => None,
    }
}

fn sign(token: &TokenTree) -> Option<char> {
    if let TokenTree::Punct(sign) = token { Some(sign.as_char()) } else { None }
}

/// The names of the variables at any depth.
pub(super) fn variables(pieces: &[Piece]) -> Vec<&str> {
    let mut names = Vec::new();
    for piece in pieces {
        match piece {
            Piece::Token(_) => {}
            Piece::Variable { name, .. } => names.push(name.as_str()),
            Piece::Group(_, pieces) | Piece::Repetition(Repetition { pieces, .. }) => {
                names.extend(variables(pieces));
            }
        }
    }
    names
}
