//! Functions whose body does not parse. The body passes through as tokens, so that the compiler reports a
//! syntax error once, and the handles stay while the user types. It never runs: no rule has checked it.

use proc_macro2::{Delimiter, Group, Span, TokenStream, TokenTree};
use quote::{quote, quote_spanned};
use syn::parse::Parse;
use syn::{Error, Expr, ImplItem, ImplItemFn, ItemFn, ItemImpl, Result, Stmt};

use crate::host::Host;
use crate::tokens::{generated, is_punctuation};

pub(crate) fn function(item: TokenStream) -> Result<ItemFn> {
    syn::parse2(item.clone()).or_else(|error| {
        let message = "`#[memoize]` only works on a function with a body: put it on one";
        let (mut function, body) = emptied::<ItemFn>(item).ok_or(Error::new(Span::call_site(), message))?;
        function.block.stmts.push(unchecked(&body, &error));
        Ok(function)
    })
}

pub(crate) fn impl_block(item: TokenStream) -> Result<ItemImpl> {
    if let Ok(block) = syn::parse2(item.clone()) {
        return Ok(block);
    }
    let message = "`#[memoize_impl]` only works on an `impl` block: for a function, use `#[memoize]`";
    let (mut block, members) = emptied::<ItemImpl>(item).ok_or(Error::new(Span::call_site(), message))?;
    for tokens in Vec::from_iter(members).chunk_by(|last, next| !is_end_of_member(last, next)) {
        block.items.push(member(quote!(#(#tokens)*))?);
    }
    Ok(block)
}

fn is_end_of_member(last: &TokenTree, next: &TokenTree) -> bool {
    let is_block = matches!(last, TokenTree::Group(group) if group.delimiter() == Delimiter::Brace);
    let is_first_word = matches!(next, TokenTree::Ident(word) if word != "else" && word != "as");
    is_punctuation(last, ';') || (is_block && (is_punctuation(next, '#') || is_first_word))
}

fn member(tokens: TokenStream) -> Result<ImplItem> {
    syn::parse2(tokens.clone()).or_else(|error| {
        let Some((mut method, body)) = emptied::<ImplItemFn>(tokens) else { return Err(error) };
        method.block.stmts.push(unchecked(&body, &error));
        Ok(ImplItem::Fn(method))
    })
}

/// The compiler may know syntax that `syn` does not. It evaluates the constant only if it has found no error.
fn unchecked(body: &TokenStream, error: &Error) -> Stmt {
    let message = "the attribute cannot read this syntax: run `cargo update`, or move it to another function";
    let refusal = quote_spanned!(generated(error.span())=> const { ::core::assert!(false, #message) };);
    // In an editor, the refusal would shift the body while the user types.
    let refusal = (Host::current() != Host::Editor).then_some(refusal);
    Stmt::Expr(Expr::Verbatim(quote!(#refusal #body)), None)
}

/// The item with nothing in its last braces, and what was in them.
fn emptied<T: Parse>(item: TokenStream) -> Option<(T, TokenStream)> {
    let mut tokens = Vec::from_iter(item);
    let TokenTree::Group(full) = tokens.pop()? else { return None };
    let mut empty = Group::new(full.delimiter(), TokenStream::new());
    empty.set_span(full.span());
    Some((syn::parse2(quote!(#(#tokens)* #empty)).ok()?, full.stream()))
}
