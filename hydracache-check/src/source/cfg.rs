//! Removes tests, and other code that `cfg` certainly excludes. Code behind a feature stays.

use syn::punctuated::Punctuated;
use syn::visit_mut::{self, VisitMut};
use syn::{Attribute, Expr, ImplItem, Item, Meta, Stmt, Token, TraitItem};

use super::last_word;

/// The order makes `all` a minimum, and `any` a maximum.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Truth {
    False,
    Unknown,
    True,
}

pub(super) fn is_excluded(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| match &*last_word(attribute.path()) {
        "cfg" => evaluate(&attribute.meta) == Truth::False,
        "test" | "bench" => true,
        _ => false,
    })
}

/// Replaces each `cfg_attr` with the attributes that it may add, and drops doc comments.
pub(super) fn possible_attributes(attributes: Vec<Attribute>) -> Vec<Attribute> {
    let mut possible = Vec::new();
    for attribute in attributes {
        if attribute.path().is_ident("cfg_attr") {
            let mut parts = arguments(&attribute.meta).into_iter();
            if parts.next().is_some_and(|condition| evaluate(&condition) != Truth::False) {
                possible.extend(parts.map(|meta| Attribute { meta, ..attribute.clone() }));
            }
        } else if !attribute.path().is_ident("doc") {
            possible.push(attribute);
        }
    }
    possible
}

fn evaluate(condition: &Meta) -> Truth {
    let mut parts = arguments(condition).into_iter().map(|part| evaluate(&part));
    let known = |holds| if holds { Truth::True } else { Truth::False };
    match &*last_word(condition.path()) {
        "test" | "doctest" => Truth::False,
        "unix" => known(cfg!(unix)),
        "windows" => known(cfg!(windows)),
        "cfg" | "all" => parts.min().unwrap_or(Truth::Unknown),
        "any" => parts.max().unwrap_or(Truth::Unknown),
        "not" => match parts.next() {
            Some(Truth::True) => Truth::False,
            Some(Truth::False) => Truth::True,
            _ => Truth::Unknown,
        },
        _ => Truth::Unknown,
    }
}

fn arguments(meta: &Meta) -> Punctuated<Meta, Token![,]> {
    match meta {
        Meta::List(list) => list.parse_args_with(Punctuated::parse_terminated).unwrap_or_default(),
        _ => Punctuated::new(),
    }
}

pub(super) fn remove_excluded(file: &mut syn::File) {
    file.items.retain(|item| !is_excluded(attributes_of_item(item)));
    Remover.visit_file_mut(file);
}

struct Remover;

impl VisitMut for Remover {
    fn visit_item_mut(&mut self, item: &mut Item) {
        match item {
            Item::Mod(syn::ItemMod { content: Some((_, items)), .. }) => {
                items.retain(|item| !is_excluded(attributes_of_item(item)));
            }
            Item::Impl(block) => block.items.retain(|item| match item {
                ImplItem::Fn(method) => !is_excluded(&method.attrs),
                ImplItem::Const(constant) => !is_excluded(&constant.attrs),
                _ => true,
            }),
            Item::Trait(block) => {
                block
                    .items
                    .retain(|item| !matches!(item, TraitItem::Fn(method) if is_excluded(&method.attrs)));
            }
            _ => {}
        }
        visit_mut::visit_item_mut(self, item);
    }

    fn visit_block_mut(&mut self, block: &mut syn::Block) {
        block.stmts.retain(|statement| !is_excluded(attributes_of_statement(statement)));
        visit_mut::visit_block_mut(self, block);
    }
}

pub(super) fn attributes_of_item(item: &Item) -> &[Attribute] {
    match item {
        Item::Const(item) => &item.attrs,
        Item::Enum(item) => &item.attrs,
        Item::Fn(item) => &item.attrs,
        Item::Impl(item) => &item.attrs,
        Item::Macro(item) => &item.attrs,
        Item::Mod(item) => &item.attrs,
        Item::Static(item) => &item.attrs,
        Item::Struct(item) => &item.attrs,
        Item::Trait(item) => &item.attrs,
        Item::Type(item) => &item.attrs,
        Item::Use(item) => &item.attrs,
        _ => &[],
    }
}

fn attributes_of_statement(statement: &Stmt) -> &[Attribute] {
    match statement {
        Stmt::Item(item) => attributes_of_item(item),
        Stmt::Local(local) => &local.attrs,
        Stmt::Macro(call) => &call.attrs,
        Stmt::Expr(Expr::Await(expr), _) => &expr.attrs,
        Stmt::Expr(Expr::Block(expr), _) => &expr.attrs,
        Stmt::Expr(Expr::Call(expr), _) => &expr.attrs,
        Stmt::Expr(Expr::If(expr), _) => &expr.attrs,
        Stmt::Expr(Expr::MethodCall(expr), _) => &expr.attrs,
        Stmt::Expr(Expr::Try(expr), _) => &expr.attrs,
        Stmt::Expr(..) => &[],
    }
}
