//! A loop in `#[invalidates]`, for a write of many rows: `for user in users { get_user(user.id) }`.

use proc_macro2::TokenStream;
use quote::quote;
use syn::parse::ParseStream;
use syn::{Expr, Pat, Token};

use super::entries::{is_all_next, read_target};
use super::is_option_next;
use super::tags::{Scope, Tag, read_tags};
use crate::cached::loops::{Loop, NESTED_LOOP};
use crate::cached::signature::{Signature, bound_names};
use crate::diagnostics::{Errors, spelled};
use crate::parsing::options::{Accepted, Given, read_list};
use crate::parsing::target::{Target, mentions_result};

const EXAMPLE: &str = "`for user in users { get_user(user.id) }`";

const ACCEPTED: Accepted =
    Accepted { attribute: "for .. in", options: &[("tags", "tags = [\"user:{user.id}\"]")], repeatable: &[] };

/// What is invalidated for each row.
#[derive(Debug)]
pub(crate) struct Rows {
    pattern: Pat,
    list: Expr,
    pub(crate) targets: Vec<Target>,
    pub(crate) tags: Vec<Tag>,
}

impl Rows {
    /// The variables of the loop.
    pub(crate) fn variables(&self) -> Vec<syn::Ident> {
        bound_names(&self.pattern)
    }

    /// Reads the loop. Its `for` comes next.
    pub(super) fn read(
        input: ParseStream<'_>,
        signature: &Signature,
        errors: &mut Errors,
    ) -> syn::Result<Self> {
        let start = input.span();
        let Loop { pattern, list, body } = Loop::read(input, EXAMPLE, errors)?;
        if body.is_empty() {
            errors
                .at(start, format!("this loop invalidates nothing: add an entry or `tags`, as in {EXAMPLE}"));
        }
        let variables = bound_names(&pattern);
        let mut rows = Self { pattern, list, targets: Vec::new(), tags: Vec::new() };
        rows.read_body(body, Scope { signature, variables: &variables }, errors);
        Ok(rows)
    }

    fn read_body(&mut self, body: TokenStream, scope: Scope<'_>, errors: &mut Errors) {
        let mut given = Given::default();
        read_list(body, &ACCEPTED, errors, |input, errors| {
            if is_option_next(&ACCEPTED, input) {
                let option = given.read_name(&ACCEPTED, input, errors)?;
                option.read_equals(input)?;
                self.tags.extend(read_tags(&option, input, scope, errors)?);
            } else if is_all_next(input) {
                return Err(input.error("`all` is the same for each row: move it out of the loop"));
            } else if input.peek(Token![for]) {
                return Err(input.error(NESTED_LOOP));
            } else {
                self.targets.push(read_target(input)?);
            }
            Ok(())
        });
    }

    /// Whether the loop can run only after the function.
    pub(crate) fn needs_result(&self) -> bool {
        mentions_result(&self.list)
            || self.targets.iter().any(Target::needs_result)
            || self.tags.iter().any(Tag::needs_result)
    }

    /// How the registry shows its entries.
    pub(crate) fn shown_targets(&self) -> impl Iterator<Item = String> {
        let (pattern, list) = (spelled(&self.pattern), spelled(&self.list));
        self.targets.iter().map(move |target| format!("{} for {pattern} in {list}", target.shown()))
    }

    /// The loop around these statements.
    pub(crate) fn around(&self, statements: &TokenStream) -> TokenStream {
        let (pattern, list) = (&self.pattern, &self.list);
        quote!(for #pattern in #list { #statements })
    }
}
