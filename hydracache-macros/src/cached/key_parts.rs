//! The parts of `key` and `receiver`. The rules and the generated code must agree on what is a template.

use quote::ToTokens;
use syn::{Expr, ExprLit, Lit};

use super::args::{Args, Receiver};
use crate::diagnostics::spelled;
use crate::parsing::template::{self, Piece};

/// A part of the key, as the user has written it.
#[derive(Clone, Copy)]
pub(crate) enum KeyPart<'a> {
    Template(&'a syn::LitStr),
    Expr(&'a Expr),
}

impl<'a> KeyPart<'a> {
    /// The parts of a tuple, or the one part of anything else. A string is a template.
    fn all_of(expr: &'a Expr) -> Vec<Self> {
        let one = |part: &'a Expr| match part {
            Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => Self::Template(text),
            other => Self::Expr(other),
        };
        if let Expr::Tuple(tuple) = expr { tuple.elems.iter().map(one).collect() } else { vec![one(expr)] }
    }

    pub(crate) fn spelled(&self) -> String {
        match self {
            Self::Template(text) => text.to_token_stream().to_string(),
            Self::Expr(Expr::Unary(unary)) => spelled(&unary.op) + &spelled(&unary.expr),
            Self::Expr(expr) => spelled(expr),
        }
    }
}

impl Args {
    pub(crate) fn receiver_parts(&self) -> Vec<KeyPart<'_>> {
        match &self.receiver {
            // As plain text, `"{self.region}"` would be the same for all instances.
            Some(Receiver::Expr(expr)) if template::has_self_placeholder(expr) => KeyPart::all_of(expr),
            Some(Receiver::Expr(expr)) => vec![KeyPart::Expr(expr)],
            Some(Receiver::Skip) | None => Vec::new(),
        }
    }

    /// The parts of `key`, or the arguments that `entries` passes on.
    pub(crate) fn key_parts(&self) -> Vec<KeyPart<'_>> {
        match (&self.key, &self.entries) {
            (Some(key), _) => KeyPart::all_of(key),
            (None, Some(owner)) => owner.arguments.iter().map(KeyPart::Expr).collect(),
            (None, None) => Vec::new(),
        }
    }
}

/// The expressions whose values are in these parts.
pub(crate) fn evaluated(parts: &[KeyPart<'_>]) -> Vec<Expr> {
    let mut all = Vec::new();
    for part in parts {
        match part {
            KeyPart::Expr(expr) => all.push((*expr).clone()),
            KeyPart::Template(text) => {
                let pieces = template::parse(text).unwrap_or_default().into_iter();
                all.extend(pieces.filter_map(Piece::into_value));
            }
        }
    }
    all
}
