//! The options that say what a running write hides: `hide` and `new_row`.

use proc_macro2::Span;
use syn::parse::ParseStream;
use syn::{LitBool, Token};

use crate::diagnostics::Errors;
use crate::parsing::options::OptionName;
use crate::parsing::values::read_literal;

/// The options, with their examples.
pub(super) const HIDE: (&str, &str) = ("hide", "hide = false");
pub(super) const NEW_ROW: (&str, &str) = ("new_row", "new_row = false");

/// Reads the value after the `=`.
pub(super) fn read_switch(option: &OptionName, input: ParseStream<'_>) -> syn::Result<bool> {
    read_literal::<LitBool>(input, &option.takes("`true` or `false`")).map(|literal| literal.value)
}

/// Reads what follows the name `new_row`, which may be nothing.
pub(super) fn read_new_row(option: &OptionName, input: ParseStream<'_>) -> syn::Result<bool> {
    if !input.peek(Token![=]) {
        return Ok(true);
    }
    option.read_equals(input)?;
    read_switch(option, input)
}

/// A write states `new_row` exactly if a target uses its result, because each default would do harm.
pub(super) fn check_new_row(given: Option<Span>, late_target: Option<Span>, errors: &mut Errors) {
    match (given, late_target) {
        (None, Some(target)) => errors.at(
            target,
            "this target is known only after the write, which may commit earlier: take the id from an argument if \
             you can. Otherwise add `new_row` if the write only inserts that row, or `new_row = false` if the row \
             may exist, as in an update or an upsert",
        ),
        (Some(option), None) => {
            errors.at(option, "`new_row` is only for targets that use `result`, and there are none: remove it");
        }
        _ => {}
    }
}
