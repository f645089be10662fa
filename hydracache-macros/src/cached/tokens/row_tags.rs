//! The tags of loops, and the templates that use `result`: `"post:{result.id}"`.

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::ext::IdentExt;
use syn::{Expr, ExprClosure, Ident, LitStr};

use super::settings::{Reading, root_of};
use super::{key, runtime_at};
use crate::cached::signature::bound_names;
use crate::cached::tag_loop::TagLoop;
use crate::diagnostics::{Errors, did_you_mean, generated};
use crate::parsing::shared_options::EMPTY_TAG;
use crate::parsing::target::result_name;
use crate::parsing::template::{self, Piece};
use crate::parsing::values;
use crate::parsing::variables::free_variables;

/// When a tag is written.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Time {
    BeforeLoad,
    AfterLoad,
}

impl Reading<'_> {
    /// Whether a placeholder of the template begins with the returned value.
    pub(super) fn uses_result(&self, template: &LitStr) -> bool {
        let pieces = template::parse_tag(template).unwrap_or_default();
        self.result().is_some_and(|result| pieces.iter().filter_map(root_of).any(|root| *root == result))
    }

    /// Adds the loops and the templates `with_result`. Call it after all other tags, because the registry
    /// expects those that use `result` at the end.
    pub(super) fn row_tags(&mut self, with_result: &[&LitStr], errors: &mut Errors) {
        let (late, early): (Vec<_>, Vec<_>) = self.args.loops.iter().partition(|one| self.needs_result(one));
        for one in early {
            self.loop_over_arguments(one, errors);
        }
        if with_result.is_empty() && late.is_empty() {
            return;
        }
        let others = self.settings.shown_tags.len();
        let mut statements = TokenStream::new();
        for template in with_result {
            statements.extend(self.push_tag(template, &[], Time::AfterLoad, errors));
        }
        for one in late {
            let list = &one.list;
            self.settings.captures.record(&as_closure(list));
            statements.extend(self.push_tags(one, &quote!(#list), Time::AfterLoad, errors));
        }
        self.settings.result_tags = self.settings.shown_tags.len() - others;
        let span = generated(self.signature.output_span());
        let runtime = runtime_at(span);
        let result = result_name();
        self.settings.value_hook.extend(quote_spanned! {span=> {
            use #runtime::probes::*;
            let mut __tags = #runtime::Vec::new();
            if let #runtime::Some(#result) = #runtime::LoadedValue(__value).__result() { #statements }
            __overrides.result_tags(__tags);
        }});
    }

    /// The name of the returned value. `None` if an argument has that name.
    fn result(&self) -> Option<Ident> {
        let result = result_name();
        let is_taken = self.signature.arguments.iter().any(|argument| argument.has_name(&result))
            || self.signature.absent.contains(&result);
        if is_taken { None } else { Some(result) }
    }

    fn needs_result(&self, TagLoop { list, templates, .. }: &TagLoop) -> bool {
        let Some(result) = self.result() else { return false };
        free_variables(&as_closure(list)).iter().any(|name| result == name)
            || templates.iter().any(|template| self.uses_result(template))
    }

    fn loop_over_arguments(&mut self, one: &TagLoop, errors: &mut Errors) {
        self.settings.uses.record(&one.list, self.signature);
        let statements = self.push_tags(one, &self.by_reference(&one.list), Time::BeforeLoad, errors);
        let span = generated(self.signature.span());
        let runtime = runtime_at(span);
        self.settings.options.extend(quote_spanned! {span=>
            .tags({ let mut __tags = #runtime::Vec::new(); #statements __tags })
        });
    }

    /// A loop over `list` that adds the tags of each row to `__tags`.
    fn push_tags(
        &mut self,
        one: &TagLoop,
        list: &TokenStream,
        time: Time,
        errors: &mut Errors,
    ) -> TokenStream {
        let pattern = &one.pattern;
        let variables = bound_names(pattern);
        let mut statements = TokenStream::new();
        for template in &one.templates {
            statements.extend(self.push_tag(template, &variables, time, errors));
        }
        quote_spanned!(generated(self.signature.span())=> for #pattern in #list { #statements })
    }

    /// A statement that adds one tag to `__tags`. `variables` are those of the loop around it.
    fn push_tag(
        &mut self,
        template: &LitStr,
        variables: &[Ident],
        time: Time,
        errors: &mut Errors,
    ) -> TokenStream {
        if template.value().is_empty() {
            errors.at(template.span(), EMPTY_TAG);
        }
        let pieces = template::parse_tag(template).unwrap_or_else(|error| {
            errors.push(error);
            Vec::new()
        });
        let span = generated(template.span());
        let locals: Vec<Ident> = variables.iter().cloned().chain(self.result()).collect();
        let mut statements = TokenStream::new();
        for piece in pieces {
            let root = root_of(&piece).map(Ident::unraw);
            let local = locals.iter().find(|name| Some(name.unraw()) == root);
            statements.extend(match (piece, local) {
                (Piece::Text(text), _) => key::raw(&text),
                (Piece::Value(expr), Some(variable)) => key::local_placeholder(&expr, variable),
                (Piece::Value(expr), None) => {
                    if let Some(message) = self.misspelled_variable(&expr, variables) {
                        errors.on(&expr, message);
                        continue;
                    }
                    let of_call = self.placeholder_of_call(expr, errors);
                    if time == Time::AfterLoad { self.kept_until_loaded(&of_call, span) } else { of_call }
                }
            });
        }
        self.settings.shown_tags.push(template.value());
        let runtime = runtime_at(span);
        quote_spanned!(span=> __tags.push(#runtime::tag(|__key| { #statements }));)
    }

    /// The error for a placeholder that is not an argument, and resembles a variable of its loop.
    fn misspelled_variable(&self, placeholder: &Expr, variables: &[Ident]) -> Option<String> {
        let root = values::root(placeholder)?;
        let is_known = root == "self"
            || self.signature.arguments.iter().any(|argument| argument.has_name(root))
            || self.signature.const_parameters().any(|name| name == root);
        let names: Vec<_> = variables.iter().map(|name| name.unraw().to_string()).collect();
        let suggestion = did_you_mean(&root.to_string(), names.iter().map(String::as_str));
        if is_known || suggestion.is_empty() {
            return None;
        }
        Some(format!("there is no variable `{root}`{suggestion}"))
    }
}

/// A closure whose free variables are those of the list.
fn as_closure(list: &Expr) -> ExprClosure {
    syn::parse_quote!(|| #list)
}
