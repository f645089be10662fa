//! Where the written type of a value has `Result`s. The runtime explains the patterns, in
//! `entry/inner_error/by_type.rs`.

use proc_macro2::TokenStream;
use quote::quote;
use syn::{GenericArgument, Ident, PathArguments, Type};

use super::return_type::{is_plain, last_segment};

/// Whether a value may be a `Result`, or have one inside. Any unknown name may be an alias.
pub(super) fn may_hold_error(value: &Type) -> bool {
    !is_plain(value) || parts(value).into_iter().any(may_hold_error)
}

/// The patterns that the value in a return type may have. `None` is the default pattern of the runtime.
///
/// There are several if a name such as `PagedResult<T>` may be an alias of `Result`, or a struct.
pub(super) fn patterns_of_value(output: &Type, runtime: &Ident) -> Vec<Option<TokenStream>> {
    let value = if may_be_result(output) { parts(output).first().copied() } else { Some(output) };
    let [with_aliases, without_aliases] =
        [may_be_result, is_result].map(|is_result| pattern(value?, is_result, runtime));
    let text = |pattern: &Option<TokenStream>| pattern.as_ref().map(ToString::to_string);
    if text(&with_aliases) == text(&without_aliases) {
        return vec![with_aliases];
    }
    vec![with_aliases, without_aliases]
}

/// `None` if no `Result` is written in the type.
fn pattern(ty: &Type, is_result: fn(&Type) -> bool, runtime: &Ident) -> Option<TokenStream> {
    let no_result = || quote!(#runtime::NoResult);
    let of_parts: Vec<_> = parts(ty).into_iter().map(|part| pattern(part, is_result, runtime)).collect();
    if is_result(ty) {
        let of_ok = of_parts.into_iter().next().flatten().unwrap_or_else(no_result);
        return Some(quote!(#runtime::InOk<#of_ok>));
    }
    if matches!(bare(ty), Type::Tuple(_)) && of_parts.iter().any(Option::is_some) {
        let of_fields = of_parts.into_iter().map(|of_field| of_field.unwrap_or_else(no_result));
        return Some(quote!((#(#of_fields,)*)));
    }
    // The values of a map come after its keys.
    of_parts.into_iter().flatten().next_back()
}

fn is_result(ty: &Type) -> bool {
    last_segment(ty).is_some_and(|name| name == "Result")
}

/// Whether the type is written as `Result`, or like `ApiResult<T>`. A plain `SearchResult` is a struct.
fn may_be_result(ty: &Type) -> bool {
    let name = last_segment(ty).map_or_default(ToString::to_string);
    is_result(ty) || (name.ends_with("Result") && !parts(ty).is_empty())
}

/// The fields of a tuple, the element of an array, the target of a reference, or the arguments of a path.
fn parts(ty: &Type) -> Vec<&Type> {
    match bare(ty) {
        Type::Tuple(tuple) => tuple.elems.iter().collect(),
        Type::Array(array) => vec![&array.elem],
        Type::Slice(slice) => vec![&slice.elem],
        Type::Reference(reference) => vec![&reference.elem],
        Type::Path(path) => path.path.segments.last().map_or_default(|last| types_in(&last.arguments)),
        _ => Vec::new(),
    }
}

/// The type without parentheses, and without the invisible group that `macro_rules!` puts around it.
fn bare(ty: &Type) -> &Type {
    match ty {
        Type::Group(group) => bare(&group.elem),
        Type::Paren(paren) => bare(&paren.elem),
        _ => ty,
    }
}

fn types_in(arguments: &PathArguments) -> Vec<&Type> {
    let PathArguments::AngleBracketed(arguments) = arguments else { return Vec::new() };
    let types = arguments.args.iter().filter_map(|argument| match argument {
        GenericArgument::Type(ty) => Some(ty),
        _ => None,
    });
    types.collect()
}
