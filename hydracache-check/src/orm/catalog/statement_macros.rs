//! Which macros may hide a statement, if a call was not expanded.

use proc_macro2::TokenStream;
use syn::punctuated::Punctuated;
use syn::{Ident, ImplItem, Item, Token, TraitItem};

use super::Catalog;
use crate::model::effects::Names;
use crate::source::{Source, identifiers, last_word, name_of};
use crate::vocabulary::drivers;

impl Catalog<'_> {
    /// `unread` are the call's tokens that are not code.
    pub(crate) fn may_hide_statement(&self, call: &syn::Macro, unread: TokenStream) -> bool {
        !self.suspects_in(call).is_empty() || suggests_statement(&identifiers(unread))
    }

    /// The macros that may hide a statement in a function which they define.
    pub(crate) fn unexpanded_item_macros(&self) -> Names {
        let calls = self.source.items().flat_map(|(_, item)| calls_in(item));
        calls.flat_map(|call| self.suspects_in(call)).collect()
    }

    /// The call's own macro, and those that it gets as arguments.
    fn suspects_in(&self, call: &syn::Macro) -> Vec<String> {
        let arguments =
            call.parse_body_with(Punctuated::<Ident, Token![,]>::parse_terminated).unwrap_or_default();
        let names = [last_word(&call.path)].into_iter().chain(arguments.iter().map(name_of));
        names.filter(|name| self.statement_macros.contains(name)).collect()
    }
}

/// The program's macros that mention a statement, or another such macro.
pub(super) fn statement_macros(source: &Source) -> Names {
    let mut definitions = Vec::new();
    for (_, item) in source.items() {
        if let Item::Macro(syn::ItemMacro { ident: Some(name), mac, .. }) = item {
            definitions.push((name_of(name), identifiers(mac.tokens.clone())));
        }
    }
    let mut found = Names::new();
    while let Some(at) = definitions
        .iter()
        .position(|(_, words)| suggests_statement(words) || words.iter().any(|word| found.contains(word)))
    {
        found.insert(definitions.swap_remove(at).0);
    }
    found
}

fn suggests_statement(words: &[String]) -> bool {
    // Collections have an `insert` too, but nobody awaits it.
    let awaits = words.iter().any(|word| word == "await");
    words.iter().any(|word| drivers::suggests_orm_statement(word) || (awaits && word == "insert"))
}

fn calls_in<'a>(item: &'a Item) -> Vec<&'a syn::Macro> {
    let in_impl = |item: &'a ImplItem| if let ImplItem::Macro(call) = item { Some(&call.mac) } else { None };
    let in_trait =
        |item: &'a TraitItem| if let TraitItem::Macro(call) = item { Some(&call.mac) } else { None };
    match item {
        Item::Macro(call) if call.ident.is_none() => vec![&call.mac],
        Item::Impl(block) => block.items.iter().filter_map(in_impl).collect(),
        Item::Trait(block) => block.items.iter().filter_map(in_trait).collect(),
        _ => Vec::new(),
    }
}
