//! What the spelling of a type tells. The macro cannot see through aliases or into fields.

use syn::{GenericArgument, Lifetime, PathArguments, PathSegment, Type};

/// The first type that `is_wanted` among `ty` and the types that it is made of.
pub(crate) fn find(ty: &Type, is_wanted: fn(&Type) -> bool) -> Option<&Type> {
    if is_wanted(ty) { Some(ty) } else { parts(ty).into_iter().find_map(|part| find(part, is_wanted)) }
}

/// The types directly inside a type. A function pointer or a closure does not contain its arguments.
pub(crate) fn parts(ty: &Type) -> Vec<&Type> {
    match ty {
        Type::Array(array) => vec![&array.elem],
        Type::Group(group) => vec![&group.elem],
        Type::Paren(inner) => vec![&inner.elem],
        Type::Reference(reference) => vec![&reference.elem],
        Type::Slice(slice) => vec![&slice.elem],
        Type::Tuple(tuple) => tuple.elems.iter().collect(),
        _ => generic_arguments(ty).into_iter().filter_map(as_type).collect(),
    }
}

/// Whether the type is written as a reference.
pub(crate) fn is_reference(ty: &Type) -> bool {
    match ty {
        // An argument of `macro_rules!` is in an invisible group.
        Type::Group(group) => is_reference(&group.elem),
        Type::Paren(inner) => is_reference(&inner.elem),
        _ => matches!(ty, Type::Reference(_)),
    }
}

/// The name of a type without its module and its arguments, or an empty string if it has none.
pub(crate) fn name(ty: &Type) -> String {
    last_segment(ty).map_or_default(|segment| segment.ident.to_string())
}

/// Whether the type itself, not a part of it, has a lifetime other than `'static`.
pub(crate) fn borrows(ty: &Type) -> bool {
    match ty {
        Type::Reference(reference) => !reference.lifetime.as_ref().is_some_and(is_static),
        _ => generic_arguments(ty)
            .iter()
            .any(|argument| matches!(argument, GenericArgument::Lifetime(lifetime) if !is_static(lifetime))),
    }
}

fn is_static(lifetime: &Lifetime) -> bool {
    lifetime.ident == "static"
}

fn last_segment(ty: &Type) -> Option<&PathSegment> {
    if let Type::Path(ty) = ty { ty.path.segments.last() } else { None }
}

fn generic_arguments(ty: &Type) -> Vec<&GenericArgument> {
    match last_segment(ty).map(|segment| &segment.arguments) {
        Some(PathArguments::AngleBracketed(arguments)) => arguments.args.iter().collect(),
        _ => Vec::new(),
    }
}

fn as_type(argument: &GenericArgument) -> Option<&Type> {
    if let GenericArgument::Type(ty) = argument { Some(ty) } else { None }
}
