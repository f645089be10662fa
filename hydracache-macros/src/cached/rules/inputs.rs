//! Every input of a function is in its key, or is skipped by name. Otherwise one caller would get the value
//! of another.

use syn::ext::IdentExt;
use syn::{Expr, Ident};

use crate::cached::args::Args;
use crate::cached::key_parts::{KeyPart, evaluated};
use crate::cached::signature::{Argument, Signature, argument_names};
use crate::diagnostics::{Errors, listed, spelled};
use crate::parsing::variables::Reads;
use crate::parsing::{formats, literal_placeholders};

pub(crate) fn check(args: &Args, signature: &Signature, errors: &mut Errors) {
    let parts = [args.receiver_parts(), args.key_parts()].concat();
    let before = errors.len();
    for part in &parts {
        check_unambiguous(part, signature, errors);
    }
    // A placeholder that is plain text makes its argument look forgotten.
    if errors.len() > before {
        return;
    }
    let reads = Reads::of(&evaluated(&parts));
    let says_receiver = args.span_of("receiver").is_some() || args.skip.iter().any(|name| name == "self");
    if signature.has_receiver() && !says_receiver && !reads.has_variable("self") {
        errors.at(signature.span(), without_receiver(args));
    }
    // The default key has each argument that is not skipped.
    let has_default_key = args.key.is_none() && args.entries.is_none();
    if let Some(keys) = &args.bulk
        && (args.skips(keys) || !(has_default_key || reads.has_variable(&keys.unraw().to_string())))
    {
        let message = format!(
            "without `{keys}` in the key, all its values would share one entry: use it in `key` or `entries`, where \
             it stands for one of them, and leave it out of `skip`"
        );
        return errors.on(keys, message);
    }
    if has_default_key {
        return;
    }
    let is_forgotten = |name: &&Ident| !args.skips(name) && !reads.has_variable(&name.unraw().to_string());
    let forgotten: Vec<_> =
        signature.arguments.iter().flat_map(Argument::names).filter(is_forgotten).collect();
    if let Some(first) = forgotten.first() {
        errors.at(first.span(), not_in_key(args, &forgotten));
    }
}

/// Refuses a method that cannot use the receiver of its block. `of_all_methods` are the names of the
/// arguments in that block.
pub(crate) fn check_inherited_receiver(
    args: &Args,
    signature: &syn::Signature,
    of_all_methods: &[String],
    errors: &mut Errors,
) {
    let method = signature.ident.unraw().to_string();
    let reads = Reads::of(&evaluated(&args.receiver_parts()));
    let own = argument_names(signature);
    let is_lacking = |name: &&String| reads.has_value(name) && !own.contains(name);
    let why = if reads.has_method(&method) {
        format!("the `receiver` of the block calls `{method}`, so it cannot start the key of that method")
    } else if let Some(name) = of_all_methods.iter().find(is_lacking) {
        format!("the `receiver` of the block uses `{name}`, which is not an argument of `{method}`")
    } else {
        return;
    };
    let fix = "give the method its own, such as `#[cached(receiver = self.tenant)]`, or write `receiver = skip` if \
               all instances return the same";
    errors.at(signature.ident.span(), format!("{why}: {fix}"));
}

fn check_unambiguous(part: &KeyPart<'_>, signature: &Signature, errors: &mut Errors) {
    let KeyPart::Expr(expr) = part else { return };
    if let Some((call, arguments)) = formats::first_with_several_values(expr) {
        // The bare values would lose a rounding, or put a secret into the key in place of its digest.
        let is_plain = matches!(expr, Expr::Macro(whole) if whole.mac == call) && !arguments.has_options();
        let fix = if is_plain {
            let values = arguments.formatted().join(", ");
            format!("as in `({values})`, with `.to_string()` after a value that cannot be part of a key")
        } else {
            "with its own `format!` or digest, as in `(format!(\"{size:.1}\"), digest(token))`".to_owned()
        };
        let message = format!(
            "`format!` can give different values the same text, as 1 and 23 or 12 and 3, and their calls would \
             share an entry: make each value a part of a tuple, {fix}"
        );
        errors.on(&call.path, message);
    }
    literal_placeholders::refuse_in_key(expr, &signature.names(), errors);
}

fn without_receiver(args: &Args) -> &'static str {
    if args.entries.is_some() {
        "`entries` does not use `self`, so all instances would share their entries: pass `self` to a method that \
         has it in its key, or add `receiver = skip` if all instances return the same"
    } else {
        "the cache key does not say whether `self` matters: add `receiver = skip` if all instances return the same, \
         or an expression that tells them apart, such as `receiver = self.tenant`"
    }
}

/// Shows the attribute for both answers to the question whether the arguments matter.
fn not_in_key(args: &Args, forgotten: &[&Ident]) -> String {
    let names: Vec<String> = forgotten.iter().map(ToString::to_string).collect();
    let skipped: Vec<String> = args.skip.iter().map(ToString::to_string).collect();
    let parts: Vec<String> = args.key_parts().iter().map(KeyPart::spelled).collect();
    let all_parts = [&parts[..], &names].concat().join(", ");
    let (as_written, with_names) = match (&args.key, &args.entries) {
        (None, Some(owner)) => {
            let owner = spelled(&owner.path);
            (format!("entries = {owner}({})", parts.join(", ")), format!("entries = {owner}({all_parts})"))
        }
        _ if parts.len() == 1 => (format!("key = {}", parts[0]), format!("key = ({all_parts})")),
        _ => (format!("key = ({})", parts.join(", ")), format!("key = ({all_parts})")),
    };
    let (is, it, changes) =
        if names.len() == 1 { ("is", "it", "changes") } else { ("are", "they", "change") };
    let condition = if args.entries.is_some() {
        "and add the same to the key of that function"
    } else {
        "or use a field that identifies the value"
    };
    format!(
        "{} {is} neither in the key nor in `skip`, so one call could get the value of another\n\
         if {it} {changes} the result, write `{}`, {condition}\n\
         if not, as with a pool, write `{}`",
        listed(&names),
        attribute(args, &with_names, &skipped),
        attribute(args, &as_written, &[skipped.clone(), names.clone()].concat()),
    )
}

/// `..` stands for the other options.
fn attribute(args: &Args, key: &str, skipped: &[String]) -> String {
    let skip = if skipped.is_empty() { String::new() } else { format!(", skip({})", skipped.join(", ")) };
    let has_others = args.given.len() > 1 + usize::from(args.span_of("skip").is_some());
    format!("#[cached({key}{skip}{})]", if has_others { ", .." } else { "" })
}
