//! Fills a rule's body with the tokens of a call.

use proc_macro2::{Group, Ident, Punct, Spacing, Span, TokenStream, TokenTree};
use syn::ext::IdentExt;
use syn::parse::Parser;

use super::matching::{Binding, Bindings};
use super::rules::{Piece, Repetition, variables};

pub(super) struct Transcriber<'a> {
    /// The report shows the line of the call, because the definition may be in another file.
    pub(super) span: Span,
    pub(super) own_crate: &'a str,
    /// How many tokens it may still produce.
    pub(super) budget: &'a mut usize,
}

impl Transcriber<'_> {
    pub(super) fn transcribe(&mut self, body: &[Piece], bindings: &Bindings<'_>) -> Option<TokenStream> {
        let mut code = TokenStream::new();
        for (at, piece) in body.iter().enumerate() {
            self.spend(1)?;
            code.extend(match piece {
                // In `a =$b`, the sign must not join whatever `$b` begins with.
                Piece::Token(TokenTree::Punct(sign))
                    if !matches!(body.get(at + 1), Some(Piece::Token(_))) =>
                {
                    self.at_call(Punct::new(sign.as_char(), Spacing::Alone).into())
                }
                Piece::Token(token) => self.at_call(token.clone()),
                Piece::Group(delimiter, inner) => {
                    let inner = self.transcribe(inner, bindings)?;
                    self.at_call(Group::new(*delimiter, inner).into())
                }
                Piece::Variable { name, .. } if name == "crate" => {
                    self.at_call(Ident::parse_any.parse_str(self.own_crate).ok()?.into())
                }
                Piece::Variable { name, .. } => {
                    let Binding::Tokens(tokens) = bindings.get(name.as_str())? else { return None };
                    self.spend(size(tokens.clone()))?;
                    tokens.clone()
                }
                Piece::Repetition(repetition) => self.repeat(repetition, bindings)?,
            });
        }
        Some(code)
    }

    fn repeat(&mut self, repetition: &Repetition, bindings: &Bindings<'_>) -> Option<TokenStream> {
        let mut repeated = Vec::new();
        for name in variables(&repetition.pieces) {
            if let Some(Binding::Rounds(rounds)) = bindings.get(name) {
                repeated.push((name, rounds));
            }
        }
        let mut code = TokenStream::new();
        let mut current = bindings.clone();
        for round in 0..repeated.first()?.1.len() {
            if round > 0 {
                code.extend(self.transcribe(&repetition.separator, bindings)?);
            }
            for (name, rounds) in &repeated {
                current.insert(name, rounds.get(round)?.clone());
            }
            code.extend(self.transcribe(&repetition.pieces, &current)?);
        }
        Some(code)
    }

    fn spend(&mut self, tokens: usize) -> Option<()> {
        *self.budget = self.budget.saturating_sub(tokens);
        (*self.budget > 0).then_some(())
    }

    fn at_call(&self, mut token: TokenTree) -> TokenStream {
        token.set_span(self.span);
        token.into()
    }
}

fn size(tokens: TokenStream) -> usize {
    tokens
        .into_iter()
        .map(|token| if let TokenTree::Group(group) = token { 1 + size(group.stream()) } else { 1 })
        .sum()
}
