//! The option `at` of `#[invalidates]`: when entries are invalidated.

use proc_macro2::{Ident, TokenStream};
use syn::ext::IdentExt;
use syn::parse::{ParseStream, Parser};
use syn::punctuated::Punctuated;
use syn::{Expr, LitStr, Token, parenthesized};

use crate::parsing::options::OptionName;
use crate::parsing::target::mentions_result;
use crate::parsing::values::read_literal;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum At {
    AfterOk,
    /// After errors as well: a write that timed out may have happened.
    #[default]
    Always,
    Commit,
}

const COMMIT: &str = "`commit` takes the transaction, an argument of the function: `at = commit(tx)`";

impl At {
    /// The name in the attribute.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::AfterOk => "after_ok",
            Self::Always => "always",
            Self::Commit => "commit",
        }
    }

    /// Reads the value, and the transaction of a `commit`.
    pub(super) fn read(option: &OptionName, input: ParseStream<'_>) -> syn::Result<(Self, Option<Expr>)> {
        if input.fork().call(Ident::parse_any).is_ok_and(|word| word == "commit") {
            return read_transaction(input).map(|transaction| (Self::Commit, Some(transaction)));
        }
        let takes = option.takes("`\"after_ok\"`, `\"always\"` or `commit(tx)`");
        let text: LitStr = read_literal(input, &takes)?;
        if text.value().starts_with(Self::Commit.name()) {
            return Err(syn::Error::new(text.span(), "`commit` is not a string: write `at = commit(tx)`"));
        }
        if text.value() == "before" {
            let message = "a read during the write would cache the old rows again: remove `at = \"before\"`. A write \
                           hides its targets while it runs, and invalidates them afterwards";
            return Err(syn::Error::new(text.span(), message));
        }
        let at = [Self::AfterOk, Self::Always].into_iter().find(|at| at.name() == text.value());
        at.map(|at| (at, None)).ok_or_else(|| syn::Error::new(text.span(), takes))
    }
}

fn read_transaction(input: ParseStream<'_>) -> syn::Result<Expr> {
    let word: Ident = input.call(Ident::parse_any)?;
    if !input.peek(syn::token::Paren) {
        return Err(syn::Error::new(word.span(), COMMIT));
    }
    let content;
    parenthesized!(content in input);
    // Tokens that are left in the parentheses would be a second error.
    let inside: TokenStream = content.parse()?;
    let expressions = Punctuated::<Expr, Token![,]>::parse_terminated.parse2(inside);
    let mut expressions = expressions.map_err(|error| syn::Error::new(error.span(), COMMIT))?.into_iter();
    let Some(transaction) = expressions.next() else { return Err(syn::Error::new(word.span(), COMMIT)) };
    if let Some(second) = expressions.next() {
        let message = "`commit` takes one transaction: add a second `#[invalidates]` for this one";
        return Err(syn::Error::new_spanned(second, message));
    }
    if mentions_result(&transaction) {
        let message = "the transaction must be known before the function runs, so `result` cannot be part of it: use an \
                       argument of the function, as in `at = commit(tx)`";
        return Err(syn::Error::new_spanned(transaction, message));
    }
    Ok(transaction)
}
