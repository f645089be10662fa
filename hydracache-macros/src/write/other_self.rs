//! A body that borrows `&mut self` from a guard needs another name for it, because no `let` can bind `self`.
//!
//! Some macros print their code. Those that can be told apart keep the user's text.

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream, TokenTree};
use quote::{quote, quote_spanned};
use syn::parse::Parser;
use syn::punctuated::Punctuated;
use syn::{Expr, Token};

use crate::parsing::values::mentions;

/// The code with another name for the variable `self`. Paths, imports and nested functions keep theirs.
pub(super) fn with_other_self(code: TokenStream) -> TokenStream {
    let tokens: Vec<_> = code.into_iter().collect();
    let has_sign = |at: usize, sign| tokens.get(at).is_some_and(|token| is_sign(token, sign));
    let mut is_in_item = false;
    let renamed = tokens.iter().enumerate().map(|(at, token)| match token {
        TokenTree::Group(group) if is_in_item => {
            is_in_item = group.delimiter() != Delimiter::Brace;
            token.clone()
        }
        _ if is_in_item => {
            is_in_item = !has_sign(at, ';');
            token.clone()
        }
        TokenTree::Ident(word) if word == "self" && !(has_sign(at + 1, ':') && has_sign(at + 2, ':')) => {
            Ident::new("__this", Span::call_site().located_at(word.span())).into()
        }
        TokenTree::Ident(word) => {
            is_in_item =
                word == "use" || (word == "fn" && matches!(tokens.get(at + 1), Some(TokenTree::Ident(_))));
            token.clone()
        }
        TokenTree::Group(group) => {
            let inside = match &tokens[..at] {
                [.., TokenTree::Ident(name), bang] if is_sign(bang, '!') => in_macro(name, group.stream()),
                _ => with_other_self(group.stream()),
            };
            let mut renamed = Group::new(group.delimiter(), inside);
            renamed.set_span(group.span());
            renamed.into()
        }
        TokenTree::Punct(_) | TokenTree::Literal(_) => token.clone(),
    });
    renamed.collect()
}

/// Replaces `self` in the arguments of a macro.
fn in_macro(name: &Ident, arguments: TokenStream) -> TokenStream {
    if !mentions(&arguments, "self") {
        return arguments;
    }
    match name.to_string().as_str() {
        "stringify" => arguments,
        "assert" | "debug_assert" => in_assertion(arguments),
        "trace" | "debug" | "info" | "warn" | "error" | "event" | "span" | "trace_span" | "debug_span"
        | "info_span" | "warn_span" | "error_span" => in_log_line(arguments),
        _ => with_other_self(arguments),
    }
}

/// Gives an assertion without a message the one that it would have had.
fn in_assertion(arguments: TokenStream) -> TokenStream {
    let parsed = Punctuated::<Expr, Token![,]>::parse_terminated.parse2(arguments.clone());
    let Some(condition) = parsed.ok().filter(|all| all.len() == 1).and_then(|all| all.into_iter().next())
    else {
        return with_other_self(arguments);
    };
    let renamed = with_other_self(quote!(#condition));
    quote!(#renamed, "assertion failed: {}", ::core::stringify!(#condition))
}

/// tracing names the field of `?self.id` or `%self.id` by that code. Without the sign, it may be the logger
/// of another library.
fn in_log_line(arguments: TokenStream) -> TokenStream {
    let tokens: Vec<_> = arguments.into_iter().collect();
    let renamed = |code: &[TokenTree]| with_other_self(code.iter().cloned().collect());
    let mut all = TokenStream::new();
    for argument in tokens.split_inclusive(|token| is_sign(token, ',')) {
        let (name, rest) = field_of_self(argument).unwrap_or((&[], argument));
        if let Some(first) = name.first() {
            all.extend(quote_spanned!(first.span()=> #(#name)* =));
        }
        all.extend(renamed(rest));
    }
    all
}

/// The name and the value of a field that is named after `self`. An attribute above may have spelled the name
/// out.
fn field_of_self(argument: &[TokenTree]) -> Option<(&[TokenTree], &[TokenTree])> {
    let has_sign = argument.first().is_some_and(|first| is_sign(first, '?') || is_sign(first, '%'));
    let code = &argument[usize::from(has_sign)..];
    let length =
        code.iter().take_while(|token| matches!(token, TokenTree::Ident(_)) || is_sign(token, '.')).count();
    let (name, rest) = code.split_at(length);
    match (name.first()?, rest) {
        (TokenTree::Ident(first), _) if first != "self" => None,
        (_, [] | [_]) if has_sign => Some((name, argument)),
        (_, [equals, value @ ..])
            if !has_sign && is_sign(equals, '=') && !value.first().is_some_and(|next| is_sign(next, '=')) =>
        {
            Some((name, value))
        }
        _ => None,
    }
}

fn is_sign(token: &TokenTree, sign: char) -> bool {
    matches!(token, TokenTree::Punct(found) if found.as_char() == sign)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_variable_self_is_renamed() {
        let kept = quote!(use self::a::{self, b}; impl A { fn f(&self) -> u8 { self.0 } } self::g(););
        let renamed = with_other_self(quote!(#kept self.id = m!(self.id);));
        assert_eq!(renamed.to_string(), quote!(#kept __this.id = m!(__this.id);).to_string());
    }

    #[test]
    fn a_log_line_keeps_the_names_of_its_fields() {
        let renamed = with_other_self(quote!(info!(self.log, ?self.a, self.b = self.c, "{}", self.d == 1)));
        let expected = quote!(info!(__this.log, self.a = ?__this.a, self.b = __this.c, "{}", __this.d == 1));
        assert_eq!(renamed.to_string(), expected.to_string());
    }
}
