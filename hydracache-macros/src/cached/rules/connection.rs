//! Rules for arguments that are `&mut`. Only connections may be, and the compiler checks that they are.

use crate::cached::args::{Adopt, Args};
use crate::cached::signature::{Argument, Signature};
use crate::diagnostics::Errors;
use crate::parsing::types::is_transaction;

/// Options whose loads run without the caller, and so without its connection.
const DETACHED: [&str; 5] = ["refresh_ahead", "stale_while_revalidate", "soft_timeout", "adopt", "loader"];

pub(super) fn check(args: &Args, signature: &Signature, errors: &mut Errors) {
    for argument in &signature.arguments {
        if is_transaction(&argument.ty) {
            errors.on(
                &argument.ty,
                "a cached function cannot read in a transaction, because what it reads may never be committed: take the \
                 connection pool or a `&mut` connection instead, or remove `#[cached]`",
            );
        } else if argument.is_exclusive() {
            check_exclusive(args, argument, errors);
        }
    }
}

fn check_exclusive(args: &Args, argument: &Argument, errors: &mut Errors) {
    let name = &argument.name;
    if !args.skips(name) || argument.pattern.is_some() {
        let of_connection = match argument.pattern {
            None => format!("add `skip({name})`"),
            Some(_) => "give it a name, and add that to `skip(..)`".to_owned(),
        };
        let message = format!(
            "a cached function cannot take `&mut`, because a cache hit would skip its changes: take `&`; if it is a \
             connection to a database, {of_connection}"
        );
        return errors.on(&argument.ty, message);
    }
    for option in
        DETACHED.into_iter().filter(|option| *option != "adopt" || args.adopt == Some(Adopt::WithClones))
    {
        if let Some(span) = args.span_of(option).filter(|_| option != "loader" || args.loader) {
            let message = format!(
                "`{option}` runs the function without its caller, who has the connection `{name}`: take the connection \
                 pool instead, or remove `{option}`"
            );
            errors.at(span, message);
        }
    }
}
