//! The expression that borrows the key of a call.

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{Error, Expr, Index, Pat, Receiver, Result, Type};

use crate::argument::{self, Argument};
use crate::options::Options;
use crate::tokens::generated;
use crate::types;
use crate::variables::{check_formats, reads};

/// The library implements its `Key` for tuples up to this length.
const LONGEST_TUPLE: usize = 4;

pub(crate) fn of_call(
    options: &Options,
    receiver: Option<&Receiver>,
    arguments: &[Argument],
) -> Result<TokenStream> {
    check_receiver(options, receiver)?;
    check_skipped(options, arguments)?;
    options.receiver.iter().chain(&options.key).try_for_each(check_formats)?;
    let mut parts = Vec::new();
    match &options.receiver {
        Some(Expr::Path(word)) if word.path.is_ident("skip") => {}
        Some(instance) => parts.push(of_expression(instance, arguments)?),
        None => {}
    }
    for argument in arguments.iter().filter(|argument| belongs_in_key(argument, options)) {
        match &options.key {
            Some(key) => check_is_in_key(argument, key)?,
            None => parts.push(of_argument(argument)?),
        }
    }
    if let Some(key) = &options.key {
        parts.push(of_expression(key, arguments)?);
    }
    Ok(tuple(parts))
}

fn belongs_in_key(Argument { name, pattern, .. }: &Argument, options: &Options) -> bool {
    !matches!(pattern, Pat::Wild(_)) && !options.skip.contains(name) && !options.context.contains(name)
}

fn check_receiver(options: &Options, receiver: Option<&Receiver>) -> Result<()> {
    let uses_self = options.key.as_ref().is_some_and(|key| reads(key, "self"))
        || options.context.iter().any(|name| name == "self");
    match (receiver, &options.receiver) {
        (Some(receiver), None) if !uses_self => {
            let message = "`self` is not in the key: say what tells instances apart, as in `receiver = self.id`, or write `receiver = skip` if they all give the same results. If the method calls itself with the same `self`, write `context(self)`";
            Err(Error::new_spanned(receiver, message))
        }
        (None, Some(option)) => {
            Err(Error::new_spanned(option, "this function has no `self`: remove `receiver`"))
        }
        _ => Ok(()),
    }
}

fn check_skipped(options: &Options, arguments: &[Argument]) -> Result<()> {
    for name in &options.skip {
        if !arguments.iter().any(|argument| argument.name == *name) {
            return Err(argument::unknown(name));
        }
    }
    Ok(())
}

/// A forgotten argument would make a call return the result of another.
fn check_is_in_key(Argument { name, pattern, .. }: &Argument, key: &Expr) -> Result<()> {
    if !matches!(pattern, Pat::Ident(_)) {
        let message = "`key` cannot use a pattern: give this argument a name, and destructure it in the body";
        return Err(Error::new_spanned(pattern, message));
    }
    if !reads(key, &name.unraw().to_string()) {
        let message = format!(
            "`{name}` is not in the key: add it, or write `skip({name})` if it does not change the result. If it is the input of a recursion, write `context({name})`"
        );
        return Err(Error::new(name.span(), message));
    }
    Ok(())
}

fn of_expression(key: &Expr, arguments: &[Argument]) -> Result<TokenStream> {
    let named = arguments_named(key, arguments);
    if !named.is_empty() {
        return Ok(tuple(named.into_iter().map(of_argument).collect::<Result<_>>()?));
    }
    match key {
        Expr::Group(group) => of_expression(&group.expr, arguments),
        Expr::Paren(inner) => of_expression(&inner.expr, arguments),
        Expr::Reference(reference) => of_expression(&reference.expr, arguments),
        Expr::Tuple(parts) => {
            let parts = parts.elems.iter().map(|part| of_expression(part, arguments));
            Ok(tuple(parts.collect::<Result<_>>()?))
        }
        _ => Ok(leaf(&quote!((#key).__referent()), key.span())),
    }
}

/// Several arguments can have one name, each under another `#[cfg]`.
fn arguments_named<'a>(expression: &Expr, arguments: &'a [Argument]) -> Vec<&'a Argument> {
    let Expr::Path(variable) = expression else { return Vec::new() };
    arguments.iter().filter(|argument| variable.path.is_ident(&argument.name)).collect()
}

/// A part of a tuple, because a `#[cfg]` can remove such an expression.
fn of_argument(Argument { name, ty, conditions, .. }: &Argument) -> Result<TokenStream> {
    let key = of_place(&quote!(#name), ty)?;
    Ok(quote!(#(#conditions)* #key))
}

/// Takes a type apart as far as it contains references, floats or paths. The rest is compared as a whole.
fn of_place(place: &TokenStream, ty: &Type) -> Result<TokenStream> {
    if types::find(ty, needs_own_key).is_none() {
        return of_whole(place, ty);
    }
    let item = quote!((*__item));
    match (ty, types::name(ty).as_str(), types::parts(ty).as_slice()) {
        (Type::Group(_) | Type::Paren(_), _, [inner]) => of_place(place, inner),
        (Type::Reference(_), _, [inner]) | (_, "Arc" | "Box" | "Cow", [inner]) => {
            of_place(&quote!((*#place)), inner)
        }
        (Type::Array(_) | Type::Slice(_), _, [inner]) | (_, "Vec", [inner]) => {
            let key = of_place(&item, inner)?;
            Ok(quote!(__memoize::Each(#place.iter().map(|__item| #key))))
        }
        (_, "Option", [inner]) => {
            let key = of_place(&item, inner)?;
            Ok(quote!(#place.as_ref().map(|__item| #key)))
        }
        (Type::Tuple(_), _, fields) => {
            let fields =
                (0..).map(Index::from).zip(fields).map(|(index, ty)| of_place(&quote!(#place.#index), ty));
            Ok(tuple(fields.collect::<Result<_>>()?))
        }
        _ => of_whole(place, ty),
    }
}

/// A `&'static T` does not: it is stored as it is, so `T` needs no `Clone`.
fn needs_own_key(ty: &Type) -> bool {
    types::borrows(ty) || matches!(types::name(ty).as_str(), "f32" | "f64" | "Path" | "PathBuf" | "Cow")
}

fn of_whole(place: &TokenStream, ty: &Type) -> Result<TokenStream> {
    if types::find(ty, types::borrows).is_some() {
        let message = "a stored key outlives the call, and a clone of this type would still borrow: use its parts, as in `key = (token.text, token.line)`, or an owned type. For the input of a recursion, take it by `&` and name it in `context(..)`";
        return Err(Error::new_spanned(ty, message));
    }
    Ok(leaf(&quote!(&#place), ty.span()))
}

/// The compiler reports a missing trait at `span`.
fn leaf(reference: &TokenStream, span: Span) -> TokenStream {
    quote_spanned!(generated(span)=> __memoize::Leaf(#reference).key())
}

fn tuple(mut parts: Vec<TokenStream>) -> TokenStream {
    if parts.len() > LONGEST_TUPLE {
        let rest = tuple(parts.split_off(LONGEST_TUPLE - 1));
        parts.push(rest);
    }
    quote!((#(#parts,)*))
}
