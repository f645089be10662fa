//! The option `unconfirmed`: what a write returns if other processes have not confirmed its invalidation.

use proc_macro2::Span;
use syn::LitStr;
use syn::parse::ParseStream;

use crate::cached::signature::Signature;
use crate::diagnostics::Errors;
use crate::parsing::options::OptionName;
use crate::parsing::shared_options::Returns;
use crate::parsing::values::read_literal;

/// The option, with its example.
pub(super) const OPTION: (&str, &str) = ("unconfirmed", "unconfirmed = \"fail\"");

/// Reads the value. Returns the place of `"fail"`, or `None` for the default.
pub(super) fn read(option: &OptionName, input: ParseStream<'_>) -> syn::Result<Option<Span>> {
    let takes = option.takes("`\"fail\"` or `\"log\"`");
    let text: LitStr = read_literal(input, &takes)?;
    match text.value().as_str() {
        "fail" => Ok(Some(text.span())),
        "log" => Ok(None),
        _ => Err(syn::Error::new(text.span(), takes)),
    }
}

/// Refuses the forms in which an error would be mistaken for another.
pub(super) fn check(
    fails: Option<Span>,
    returns: Option<Returns>,
    signature: &Signature,
    errors: &mut Errors,
) {
    let Some(span) = fails else { return };
    if returns == Some(Returns::Plain) {
        errors.at(
            span,
            "`unconfirmed = \"fail\"` would replace the error of the function: remove `returns = \"plain\"`",
        );
    }
    // A later attribute wraps this one.
    if signature.item.attrs.iter().any(super::stack::is_write) {
        errors.at(
            span,
            "the attributes below would take this error for a failed write: move `unconfirmed` to the last \
             `#[invalidates]` or `#[cache_put]` of the function",
        );
    }
}
