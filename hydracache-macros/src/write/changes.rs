//! What the body of a write changes after the attribute has read it.
//!
//! Targets and values without `result` are evaluated before the body, which may consume the arguments.

use quote::ToTokens;
use syn::ext::IdentExt;
use syn::visit::{self, Visit};
use syn::{Expr, FnArg, Local, Pat};

use crate::cached::signature::{Signature, bound_names};
use crate::diagnostics::spelled;
use crate::parsing::values::mentions;

/// What a function may change of its arguments.
#[derive(Default)]
pub(super) struct Changes {
    /// `self` and the arguments that are `mut` or `&mut`.
    arguments: Vec<String>,
}

impl Changes {
    pub(super) fn of(signature: &Signature) -> Self {
        let mut changes = Self::default();
        for input in &signature.item.sig.inputs {
            match input {
                _ if !mentions(&input.to_token_stream(), "mut") => {}
                FnArg::Receiver(_) => changes.arguments.push("self".to_owned()),
                FnArg::Typed(typed) => {
                    changes.arguments.extend(bound_names(&typed.pat).iter().map(|it| it.unraw().to_string()));
                }
            }
        }
        changes.visit_block(&signature.item.block);
        changes
    }

    /// The first argument in the `value` of a `#[cache_put]` that the body may change.
    pub(super) fn argument_in(&self, value: &Expr) -> Option<&str> {
        let tokens = value.to_token_stream();
        let text = spelled(value);
        // The tokens tell a name from a word in a string, and the text tells it from a field.
        self.arguments
            .iter()
            .find(|name| mentions(&tokens, name) && has_place(&text, name))
            .map(String::as_str)
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.arguments.iter().any(|known| known == name)
    }
}

impl Visit<'_> for Changes {
    /// `let mut row = row`, which is also how `#[async_trait]` writes a `mut` argument.
    fn visit_local(&mut self, local: &Local) {
        if let (Pat::Ident(name), Some(init)) = (&local.pat, &local.init)
            && name.mutability.is_some()
            && as_written(&name.ident) == as_written(&init.expr)
        {
            self.arguments.push(as_written(&name.ident));
        }
        visit::visit_local(self, local);
    }
}

/// `#[async_trait]` renames `self` in the body, but not in the attribute.
pub(super) fn as_written(code: &impl ToTokens) -> String {
    spelled(code).replace("__self", "self")
}

/// Whether `text` has a place such as `row.id`, and not only `row.idle`, `other.row.id` or the label `row:`.
fn has_place(text: &str, place: &str) -> bool {
    let is_in_name = |c: char| c.is_alphanumeric() || c == '_';
    text.match_indices(place).any(|(at, _)| {
        let before = &text[..at];
        let after = &text[at + place.len()..];
        let is_field = before.ends_with('.') && !before.ends_with("..");
        let is_label = !before.ends_with('{') && is_colon_and_space(after.trim_start());
        !is_field && !is_label && !before.ends_with(is_in_name) && !after.starts_with(is_in_name)
    })
}

/// A long expression is printed on several lines, so the space may be a line break.
fn is_colon_and_space(text: &str) -> bool {
    text.strip_prefix(':').is_some_and(|rest| rest.starts_with(char::is_whitespace))
}
