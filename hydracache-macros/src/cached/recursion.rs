//! Finds the calls of a function in its own body.

use proc_macro2::{Delimiter, Ident, TokenStream, TokenTree};

use crate::parsing::fragments::is_punct;

/// Whether some tokens call `name`, `self.name` or `Self::name`. A call that this misses is a compiler error,
/// but a false one cancels loads without a word. So `crate::name` does not count: in a module, that is often
/// the uncached function.
pub(super) fn calls(tokens: TokenStream, name: &Ident, is_associated: bool, is_handle: bool) -> bool {
    has_name(tokens, name, &|before, after| {
        let is_own = match before {
            [.., dot] if is_punct(dot, '.') => is_on_self(before),
            [.., one, two] if is_punct(one, ':') && is_punct(two, ':') => is_on_self(before),
            // In an `impl` block, `Row { value: name(id) }` calls a free function. Elsewhere such a call may
            // lead back.
            [.., colon] if is_punct(colon, ':') => !is_associated,
            _ => true,
        };
        is_own && continues_call(after, is_handle)
    })
}

/// Whether `name` stands somewhere between tokens that `fit`.
fn has_name(tokens: TokenStream, name: &Ident, fit: &dyn Fn(&[TokenTree], &[TokenTree]) -> bool) -> bool {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    tokens.iter().enumerate().any(|(at, token)| match token {
        TokenTree::Group(group) => has_name(group.stream(), name, fit),
        TokenTree::Ident(ident) => ident == name && fit(&tokens[..at], &tokens[at + 1..]),
        _ => false,
    })
}

/// Whether the tokens before a name end with `self.` or `Self::`.
fn is_on_self(before: &[TokenTree]) -> bool {
    match before {
        [receiver @ .., dot] if is_punct(dot, '.') => ends_with_self(receiver),
        [.., owner, one, two] => is_punct(one, ':') && is_punct(two, ':') && is_self(owner),
        _ => false,
    }
}

fn is_self(token: &TokenTree) -> bool {
    matches!(token, TokenTree::Ident(word) if word == "self" || word == "Self")
}

/// Whether tokens end with `self`, `self.clone()` or `Arc::clone(&self)`.
fn ends_with_self(tokens: &[TokenTree]) -> bool {
    match tokens {
        [.., before, separator, TokenTree::Ident(clone), TokenTree::Group(arguments)] if clone == "clone" => {
            match arguments.stream().into_iter().collect::<Vec<_>>().as_slice() {
                [] => is_self(before) && is_punct(separator, '.'),
                [borrow, this] => is_punct(borrow, '&') && is_self(this) && is_punct(separator, ':'),
                _ => false,
            }
        }
        [.., last] => is_self(last),
        [] => false,
    }
}

/// Whether the tokens after a name make it a call: arguments, a turbofish, or a function that runs the body,
/// if the name is also that of the handle.
fn continues_call(tokens: &[TokenTree], is_handle: bool) -> bool {
    const RUN_THE_BODY: [&str; 6] = ["uncached", "fetch", "refresh", "one", "get_many", "warm"];
    match tokens {
        [TokenTree::Group(group), ..] => group.delimiter() == Delimiter::Parenthesis,
        [one, two, next, ..] if is_punct(one, ':') && is_punct(two, ':') => match next {
            TokenTree::Ident(word) => is_handle && RUN_THE_BODY.iter().any(|runs| word == runs),
            _ => is_punct(next, '<'),
        },
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use proc_macro2::Span;
    use quote::quote;

    use super::*;

    #[test]
    fn recursive_calls_are_recognized() {
        let name = Ident::new("find", Span::call_site());
        for (body, expected) in [
            (quote!({ Box::pin(find(n - 1)).await }), true),
            (quote!({ find::<T>(n) }), true),
            (quote!({ self.find(n) }), true),
            (quote!({ Self::find(n) }), true),
            (quote!({ self::find(n) }), true),
            (quote!({ self.clone().find(n) }), true),
            (quote!({ Arc::clone(&self).find(n) }), true),
            (quote!({ self.db.clone().find(n) }), false),
            (quote!({ Arc::clone(&self.db).find(n) }), false),
            (quote!({ crate::find(n) }), false),
            (quote!({ self.db.find(n) }), false),
            (quote!({ db::find(n) }), false),
            (
                quote!({
                    let find = 1;
                    find + n
                }),
                false,
            ),
            (quote!({ row.find }), false),
            (quote!(find::refresh(n)), true),
            (quote!(Node { next: find(n) }), true),
            (quote!(find::peek(n)), false),
            (quote!(let find: u64 = 1;), false),
            (quote!(let find: ::std::string::String;), false),
            (quote!(Row { find: 1 }), false),
            (quote!(match find {}), false),
            (quote!(find[0]), false),
            (quote!(debug!("{}", find[0])), false),
            (quote!(json!({ "first": find[0] })), false),
            (quote!(json!({ "next": find(n) })), true),
        ] {
            assert_eq!(calls(body.clone(), &name, false, true), expected, "{body}");
        }
        assert!(!calls(quote!(Row { value: find(id) }), &name, true, false), "a free function in a method");
        assert!(!calls(quote!(find::fetch(id)), &name, false, false), "a module");
    }
}
