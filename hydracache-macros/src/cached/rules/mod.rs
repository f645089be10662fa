//! Rules about options that contradict each other or do not fit the function.

mod bulk;
mod connection;
mod function;
pub(crate) mod inputs;
mod loader;
pub(crate) mod placeholders;
pub(crate) mod refresh;

use super::args::{Adopt, Args, Handle, Returns, Tags, TierOnly};
use super::signature::Signature;
use super::tokens::return_type::{is_option, is_plain, value_part};
use crate::diagnostics::Errors;

pub(crate) fn check(args: &Args, signature: &Signature, errors: &mut Errors) {
    function::check(signature, errors);
    connection::check(args, signature, errors);
    check_skip(args, signature, errors);
    if signature.has_receiver() {
        check_method(args, signature, errors);
    } else if let (Some(span), Some(_)) = (args.span_of("receiver"), &args.receiver) {
        errors.at(span, "`receiver` is only for methods: remove it");
    }
    if let Some(output) = &signature.output_type {
        function::check_output(args, output, signature, errors);
    }
    check_result(args, signature, errors);
    check_loops(args, errors);
    check_tier_only(args, errors);
    check_size(args, errors);
    check_without_effect(args, errors);
    loader::check(args, signature, errors);
    bulk::check(args, signature, errors);
    refresh::check(args, signature, errors);
}

/// Whether the return type is, or may be, a `Result`.
fn may_fail(args: &Args, signature: &Signature) -> bool {
    args.returns != Some(Returns::Plain)
        && signature.output_type.as_ref().is_some_and(|output| !is_plain(output))
}

/// Options for errors and for `None` need a return type that has them.
fn check_result(args: &Args, signature: &Signature, errors: &mut Errors) {
    for option in ["errors", "share_error"] {
        if let (Some(span), false) = (args.span_of(option), may_fail(args, signature)) {
            errors.at(span, needs_result(option));
        }
    }
    let value = signature.output_type.as_ref().map(|output| value_part(args.returns, output));
    if let Some(span) = args.span_of("none").filter(|_| args.bulk.is_none())
        && value.is_none_or(|value| is_plain(value) && !is_option(value))
    {
        errors.at(span, "`none` needs a function that returns an `Option`: return one, or remove `none`");
    }
    if let (Some(span), false) = (args.span_of("adopt"), signature.is_async()) {
        errors.at(span, "`adopt` is only for `async` functions: remove it");
    } else if args.adopt == Some(Adopt::WithClones) && args.refresh.in_background().is_none() {
        refresh::check_owned("adopt = \"clone\"", signature, errors);
    }
}

/// A closure and `result` give a `None` different tags, so a function has only one of them.
fn check_loops(args: &Args, errors: &mut Errors) {
    if let (Some(span), Some(Tags::OfValue(_))) = (args.span_of("for"), &args.tags) {
        errors.at(
            span,
            "a loop does not work with a closure for `tags`: write the tags as a list, in which `result` is the \
             value, as in `tags = [\"team:{result.team}\"]`",
        );
    }
}

/// Options that need the value in the memory of this process.
fn check_tier_only(args: &Args, errors: &mut Errors) {
    let options: &[&str] = match args.tier_only {
        None => &[],
        Some(TierOnly::All) => {
            &["memory_only", "idle", "refresh_ahead", "stale_while_revalidate", "stale_on_error"]
        }
        // The other options apply to the values in memory.
        Some(TierOnly::Some(_)) => &["memory_only"],
    };
    for option in options {
        if let Some(span) = args.span_of(option) {
            let message = format!(
                "`{option}` needs the value in memory, where `tier_only` does not keep it: remove one of the two"
            );
            errors.at(span, message);
        }
    }
}

fn check_size(args: &Args, errors: &mut Errors) {
    let Some(span) = args.span_of("max_bytes") else { return };
    if args.span_of("max_capacity").is_some() {
        errors.at(span, "a function has one size: remove `max_capacity` or `max_bytes`");
    } else if args.memory_only && args.span_of("weight").is_none() {
        errors.at(
            span,
            "`max_bytes` cannot measure a `memory_only` value: add its bytes, as in `weight = |value| value.len() as u32`",
        );
    }
}

fn needs_result(option: &str) -> String {
    format!("`{option}` needs a function that returns a `Result`: return one, or remove `{option}`")
}

fn check_skip(args: &Args, signature: &Signature, errors: &mut Errors) {
    for (at, skipped) in args.skip.iter().enumerate() {
        if args.skip[..at].contains(skipped) {
            errors.on(skipped, format!("`{skipped}` is listed twice: remove one of them"));
        } else if skipped == "self" {
            errors.on(skipped, "`skip` does not take `self`: write `receiver = skip` instead");
        } else if !signature.absent.contains(skipped)
            && !signature.arguments.iter().any(|argument| argument.has_name(skipped))
        {
            errors.on(skipped, signature.unknown_argument(&skipped.to_string()));
        }
    }
}

fn check_method(args: &Args, signature: &Signature, errors: &mut Errors) {
    if signature.owner.is_some() {
        return;
    }
    if args.span_of("name").is_none() {
        // `#[async_trait]` belongs to traits, and an `impl` of a trait cannot contain the methods that the
        // attribute adds.
        let message = if signature.is_boxed {
            "a cached method of a trait needs `#[hydracache::cached_impl]` on the `impl` block: add it there"
        } else {
            "a cached method needs a name: add one, such as `name = \"users.get\"`, or put `#[hydracache::cached_impl]` \
             on the `impl` block"
        };
        errors.at(signature.span(), message);
    }
    if let Some(Handle::Named(handle)) = &args.handle {
        errors.on(
            handle,
            "`handle` on a method needs `#[hydracache::cached_impl]` on the `impl` block: add that, or remove `handle`",
        );
    }
}

fn check_without_effect(args: &Args, errors: &mut Errors) {
    let pairs = [
        ("inherit_ttl", "independent", args.independent == Some(true)),
        ("audit_by", "audit = false", args.audit == Some(false)),
    ];
    for (option, other, has_other) in pairs {
        if let Some(span) = args.span_of(option).filter(|_| has_other) {
            errors.at(span, format!("`{option}` has no effect with `{other}`: remove one of the two"));
        }
    }
}
