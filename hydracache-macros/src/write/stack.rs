//! Several write attributes on one function.
//!
//! The compiler expands the first one first, so each later one wraps it, and cannot see it any more. An
//! attribute therefore leaves a note at the start of the arguments of the next one.

use proc_macro2::{Span, TokenStream, TokenTree};
use quote::{quote, quote_spanned};
use syn::{Attribute, ItemFn, Meta};

/// When an attribute, or one inside it, changes the cache after the body.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Acts {
    Never,
    AfterOk,
    Always,
}

/// The neighbours of an attribute.
#[derive(Debug, Clone, Copy)]
pub(super) struct Stack {
    pub(super) inner: Acts,
    /// The position of the next write attribute.
    outer: Option<usize>,
}

impl Stack {
    /// Also returns the arguments without the note.
    pub(super) fn read(arguments: TokenStream, function: &ItemFn) -> (Self, TokenStream) {
        let mut rest = arguments.clone().into_iter();
        let (inner, arguments) = match rest.next() {
            Some(TokenTree::Ident(note)) if note == "__inner_after_ok" => (Acts::AfterOk, rest.collect()),
            Some(TokenTree::Ident(note)) if note == "__inner_always" => (Acts::Always, rest.collect()),
            _ => (Acts::Never, arguments),
        };
        // The body of a cached function may go on after the attributes around it have returned.
        let outer = function.attrs.iter().take_while(|one| !is_named(one, "cached")).position(is_write);
        (Self { inner, outer }, arguments)
    }

    /// The call that tells a guard of its neighbours.
    pub(super) fn on_guard(self, span: Span) -> Option<TokenStream> {
        let (has_inner, has_outer) = (self.inner != Acts::Never, self.outer.is_some());
        (has_inner || has_outer).then(|| quote_spanned!(span=> .stacked(#has_inner, #has_outer)))
    }

    pub(super) fn leave_note(self, own: Acts, function: &mut ItemFn) {
        let mut note = match own.max(self.inner) {
            Acts::Never => return,
            Acts::AfterOk => quote!(__inner_after_ok),
            Acts::Always => quote!(__inner_always),
        };
        if let Some(Meta::List(next)) = self.outer.map(|at| &mut function.attrs[at].meta) {
            note.extend(next.tokens.clone());
            next.tokens = note;
        }
    }
}

/// The arguments of the `#[invalidates]` attributes around the current one, without their notes.
pub(super) fn outer_arguments(function: &ItemFn) -> impl Iterator<Item = TokenStream> {
    let outer = function.attrs.iter().filter(|attribute| is_named(attribute, "invalidates"));
    let lists = outer.filter_map(|attribute| attribute.meta.require_list().ok());
    lists.map(|list| Stack::read(list.tokens.clone(), function).1)
}

pub(super) fn is_write(attribute: &Attribute) -> bool {
    is_named(attribute, "invalidates") || is_named(attribute, "cache_put")
}

fn is_named(attribute: &Attribute, name: &str) -> bool {
    attribute.path().segments.last().is_some_and(|last| last.ident == name)
}
