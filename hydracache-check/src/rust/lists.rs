//! Gives the variable of a loop over a literal list, such as `["sessions", "resets"]`, its choice of strings.

use syn::{Expr, Pat};

use super::scope::{List, Scope};
use super::text::{arguments, without_conversions};
use crate::source::{last_word, name_of, ungrouped, without_iterators, words};

impl Scope<'_> {
    pub(super) fn list_of(&self, expr: &Expr) -> Option<List> {
        match without_conversions(without_iterators(ungrouped(expr))) {
            Expr::Array(list) => Some(list.elems.iter().map(|element| self.texts_of(element)).collect()),
            Expr::Macro(call) if last_word(&call.mac.path) == "vec" => {
                Some(arguments(&call.mac).iter().map(|element| self.texts_of(element)).collect())
            }
            Expr::MethodCall(call) if call.method == "enumerate" => Some(
                self.list_of(&call.receiver)?.into_iter().map(|parts| [vec![None], parts].concat()).collect(),
            ),
            name if let Some(variable) = self.variable(name) => variable.list.clone(),
            Expr::Path(path) => {
                let (_, scope, value) = self.constant_at(&words(&path.path))?;
                scope.list_of(value)
            }
            _ => None,
        }
    }

    fn texts_of(&self, element: &Expr) -> Vec<Option<String>> {
        match ungrouped(element) {
            Expr::Tuple(tuple) => tuple.elems.iter().map(|part| self.text_of(part)).collect(),
            _ => vec![self.text_of(element)],
        }
    }

    /// The pattern must be the one that was declared last.
    pub(super) fn hold_elements(&mut self, pattern: &Pat, list: &List) {
        let parts = match without_references(pattern) {
            Pat::Tuple(tuple) => tuple.elems.iter().map(without_references).collect(),
            other => vec![other],
        };
        if list.iter().any(|element| element.len() != parts.len()) {
            return;
        }
        for (at, part) in parts.into_iter().enumerate() {
            let texts: Option<Vec<_>> = list.iter().map(|element| element[at].clone()).collect();
            if let (Pat::Ident(syn::PatIdent { ident, mutability: None, .. }), Some(texts)) = (part, texts)
                && let Some(variable) = self.variables.iter_mut().rfind(|own| own.name == name_of(ident))
            {
                variable.set_texts(texts);
            }
        }
    }
}

fn without_references(pattern: &Pat) -> &Pat {
    if let Pat::Reference(inner) = pattern { without_references(&inner.pat) } else { pattern }
}
