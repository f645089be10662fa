//! Signatures that cannot be memoized. The compiler checks the traits of their types later.

use syn::{Error, FnArg, ReceiverKind, Result, ReturnType, Signature, Type};

use crate::types;

pub(crate) fn check(signature: &Signature) -> Result<()> {
    if let Some(keyword) = signature.asyncness {
        let message = "`#[memoize]` does not work on an `async` function: use `#[hydracache::cached]`";
        return Err(Error::new(keyword.span, message));
    }
    if let Some(keyword) = signature.constness {
        return Err(Error::new(keyword.span, "a `const fn` cannot store results: remove `const`"));
    }
    if let Some(input) = signature.inputs.iter().find(|input| is_mutable(input)) {
        let message =
            "a hit would not change this argument: take `&` instead of `&mut`, and return what changes";
        return Err(Error::new_spanned(input, message));
    }
    match &signature.output {
        ReturnType::Default => Ok(()),
        ReturnType::Type(_, output) => check_output(output),
    }
}

fn is_mutable(input: &FnArg) -> bool {
    let ty = match input {
        FnArg::Typed(argument) => &argument.ty,
        FnArg::Receiver(receiver) => match &receiver.kind {
            ReceiverKind::Typed(_, ty) => ty,
            ReceiverKind::Reference(_, _, mutability) => return mutability.is_some(),
            _ => return false,
        },
    };
    types::find(ty, |part| matches!(part, Type::Reference(reference) if reference.mutability.is_some()))
        .is_some()
}

fn check_output(output: &Type) -> Result<()> {
    if let Some(opaque) = types::find(output, |part| matches!(part, Type::ImplTrait(_))) {
        let message =
            "`#[memoize]` cannot store an `impl Trait`: return a named type, such as a `Vec` for an iterator";
        return Err(Error::new_spanned(opaque, message));
    }
    if let Some(borrowed) = types::find(stored_part(output), types::borrows) {
        let message = "a stored result outlives the call, so it cannot borrow: return an owned type, such as `String` or `Arc<str>`";
        return Err(Error::new_spanned(borrowed, message));
    }
    Ok(())
}

/// An error may borrow, because it is not stored.
fn stored_part(output: &Type) -> &Type {
    match (output, types::parts(output).first()) {
        (Type::Group(group), _) => stored_part(&group.elem),
        (_, Some(ok)) if types::name(output).ends_with("Result") => ok,
        _ => output,
    }
}
