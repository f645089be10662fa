//! `when` and `enabled`, for the function itself and for the other ways to its entries.

use proc_macro2::{TokenStream, TokenTree};
use quote::{ToTokens, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{Expr, ReceiverKind, Safety};

use super::connection::{is_outside_transaction, state_of_shared};
use super::parts::{is_lint, softened};
use super::uses::Uses;
use super::{Expansion, runtime_at};
use crate::cached::owner::this;
use crate::diagnostics::generated;
use crate::parsing::fragments::is_punct;

impl Expansion<'_> {
    /// Whether this call uses the cache, if the attribute has conditions or the function has connections.
    pub(super) fn condition(&self) -> Option<TokenStream> {
        let site = self.site();
        let is_in_key = |name| {
            let mut arguments = self.signature.arguments.iter().zip(&self.key.whole);
            self.args.entries.is_none() && arguments.any(|(argument, whole)| *whole && argument.name == name)
        };
        let shared = self.signature.shared_connections(true).filter(|it| {
            let name = &it.argument.name;
            !is_in_key(name.clone()) && self.args.bulk.as_ref() != Some(name)
        });
        let shared = shared.map(|connection| {
            let state = state_of_shared(&connection);
            quote_spanned!(generated(connection.argument.ty.span())=> #state.may_cache(#site))
        });
        self.all_hold(self.signature.connections().map(is_outside_transaction).chain(shared))
    }

    /// The conditions in a function of the handle that has `available`, if it can evaluate them.
    pub(super) fn condition_in_handle(&self, available: &Uses) -> Option<TokenStream> {
        self.all_hold([].into_iter()).filter(|_| self.can_evaluate(available))
    }

    /// The conditions in `in_bulk`, as an `Option`. A bulk method may also pass its instance as `__instance`.
    pub(super) fn condition_in_bulk(&self, available: &Uses) -> Option<TokenStream> {
        let span = generated(self.signature.span());
        let (runtime, this, holds) = (runtime_at(span), this(span), self.all_hold([].into_iter())?);
        let receiver = self.signature.item.sig.receiver();
        let takes_reference = receiver.is_some_and(|it| matches!(it.kind, ReceiverKind::Reference(..)));
        Some(if self.can_evaluate(available) {
            quote_spanned!(span=> #runtime::Some(#holds))
        } else if takes_reference && self.can_evaluate(&Uses { receiver: true, ..available.clone() }) {
            quote_spanned!(span=> __instance.map(|#this| #holds))
        } else {
            quote_spanned!(span=> #runtime::None)
        })
    }

    /// The statement that evaluates conditions outside of the function, under its lint attributes.
    pub(super) fn let_holds(&self, holds: &TokenStream, span: proc_macro2::Span) -> TokenStream {
        let lints = self.signature.item.attrs.iter().filter(|attribute| is_lint(attribute)).map(softened);
        quote_spanned!(span=> #(#lints)* let __holds = #holds;)
    }

    fn conditions_of_attribute(&self) -> impl Iterator<Item = &Expr> {
        self.args.enabled.iter().chain(&self.args.when)
    }

    fn all_hold(&self, also: impl Iterator<Item = TokenStream>) -> Option<TokenStream> {
        let own = self.conditions_of_attribute().map(|condition| {
            quote_spanned!(generated(condition.span())=> ({ let __holds: bool = #condition; __holds }))
        });
        let each: Vec<_> = own.chain(also).collect();
        let patterns = self.borrowed_patterns(&self.condition_uses);
        (!each.is_empty()).then(|| quote!({ #patterns #(#each)&&* }))
    }

    /// Whether the conditions mean the same in a plain function with these arguments.
    fn can_evaluate(&self, available: &Uses) -> bool {
        available.and(&self.condition_uses) == *available
            && !matches!(self.signature.item.sig.safety, Safety::Unsafe(_))
            && !self.conditions_of_attribute().any(|condition| leaves_or_waits(condition.to_token_stream()))
    }
}

/// A macro may hide `await`, `return` or `?`, unless it is one of the standard library.
fn leaves_or_waits(tokens: TokenStream) -> bool {
    const PLAIN_MACROS: [&str; 6] = ["matches", "cfg", "format", "env", "option_env", "vec"];
    let tokens: Vec<_> = tokens.into_iter().collect();
    tokens.iter().enumerate().any(|(at, token)| match token {
        TokenTree::Group(group) => leaves_or_waits(group.stream()),
        TokenTree::Ident(word) => {
            let is_macro =
                matches!(&tokens[at + 1..], [mark, TokenTree::Group(_), ..] if is_punct(mark, '!'));
            word == "await"
                || word == "return"
                || (is_macro && word != "if" && !PLAIN_MACROS.iter().any(|plain| word == plain))
        }
        TokenTree::Punct(mark) => mark.as_char() == '?',
        TokenTree::Literal(_) => false,
    })
}
