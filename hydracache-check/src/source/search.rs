//! Searches a piece of syntax with one shared visitor.

use syn::visit::{self, Visit};

use super::syntax::{macro_contents, name_of, words};

#[derive(Clone, Copy)]
pub(crate) enum Node<'a> {
    Expr(&'a syn::Expr),
    Field(&'a syn::FieldValue),
    Lifetime(&'a syn::Lifetime),
    Macro(&'a syn::Macro),
    Name(&'a syn::Ident),
    Path(&'a syn::Path),
    Text(&'a syn::LitStr),
    Type(&'a syn::Type),
    Variable(&'a syn::PatIdent),
}

/// Whether a search includes the code inside macro calls. Parsing that takes time.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Macros {
    Skipped,
    Parsed,
}

pub(crate) trait Searchable {
    /// It stops at the first node that fits.
    fn any_node(&self, macros: Macros, fits: impl FnMut(Node) -> bool) -> bool;

    fn find_all<T>(&self, macros: Macros, pick: impl Fn(Node) -> Option<T>) -> Vec<T> {
        let mut found = Vec::new();
        self.any_node(macros, |node| {
            found.extend(pick(node));
            false
        });
        found
    }

    fn names(&self) -> Vec<String> {
        let name = |node: Node| if let Node::Name(own) = node { Some(name_of(own)) } else { None };
        self.find_all(Macros::Skipped, name)
    }

    fn paths(&self, macros: Macros) -> Vec<Vec<String>> {
        self.find_all(macros, |node| if let Node::Path(path) = node { Some(words(path)) } else { None })
    }

    fn declared_variables(&self) -> Vec<String> {
        let name = |node: Node| if let Node::Variable(own) = node { Some(name_of(&own.ident)) } else { None };
        self.find_all(Macros::Skipped, name)
    }
}

macro_rules! searchable {
    ($($syntax:ident: $visit:ident),*) => {$(
        impl Searchable for syn::$syntax {
            fn any_node(&self, macros: Macros, mut fits: impl FnMut(Node) -> bool) -> bool {
                let mut search = Search { macros, fits: &mut fits, is_found: false };
                search.$visit(self);
                search.is_found
            }
        }
    )*};
}

searchable!(Block: visit_block, Expr: visit_expr, Item: visit_item, File: visit_file, Stmt: visit_stmt);
searchable!(FnArg: visit_fn_arg, Pat: visit_pat, Signature: visit_signature, Type: visit_type);
searchable!(PredicateType: visit_predicate_type, TypeParam: visit_type_param);

struct Search<'a> {
    macros: Macros,
    fits: &'a mut dyn FnMut(Node) -> bool,
    is_found: bool,
}

impl Search<'_> {
    /// Returns whether the search goes on.
    fn offer(&mut self, node: Node) -> bool {
        self.is_found = self.is_found || (self.fits)(node);
        !self.is_found
    }
}

macro_rules! offer_nodes {
    ($($visit:ident($syntax:ident) => $node:ident),*) => {$(
        fn $visit(&mut self, syntax: &syn::$syntax) {
            if self.offer(Node::$node(syntax)) {
                visit::$visit(self, syntax);
            }
        }
    )*};
}

impl Visit<'_> for Search<'_> {
    offer_nodes!(visit_expr(Expr) => Expr, visit_field_value(FieldValue) => Field, visit_lit_str(LitStr) => Text);
    offer_nodes!(visit_lifetime(Lifetime) => Lifetime, visit_path(Path) => Path, visit_type(Type) => Type);
    offer_nodes!(visit_ident(Ident) => Name, visit_pat_ident(PatIdent) => Variable);

    fn visit_macro(&mut self, call: &syn::Macro) {
        if self.offer(Node::Macro(call)) && self.macros == Macros::Parsed {
            macro_contents(call).0.iter().for_each(|statement| self.visit_stmt(statement));
        } else {
            visit::visit_macro(self, call);
        }
    }
}
