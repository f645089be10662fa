//! What the macros can tell about a type from the way it is written.

use proc_macro2::TokenStream;
use quote::ToTokens;
use syn::visit::{self, Visit};
use syn::visit_mut::{self, VisitMut};
use syn::{
    AngleBracketedGenericArguments, GenericArgument, Ident, Lifetime, ParenthesizedGenericArguments,
    PathArguments, Signature, Type, TypeFnPtr, TypeImplTrait, TypeParamBound, TypeReference,
};

use crate::diagnostics::generated;

/// The first part of a type that borrows from something that is not `'static`.
pub(crate) fn borrowed(ty: &Type) -> Option<TokenStream> {
    first_reference(ty, |lifetime| lifetime.is_none_or(|lifetime| lifetime.ident != "static"))
}

/// The first part of a type that borrows from something that is `'static`.
pub(crate) fn borrowed_static(ty: &Type) -> Option<TokenStream> {
    let mut ty = ty.clone();
    OwnedCows.visit_type_mut(&mut ty);
    first_reference(&ty, |lifetime| lifetime.is_some_and(|lifetime| lifetime.ident == "static"))
}

/// Removes the lifetime of each `Cow`, which serde reads as an owned value.
struct OwnedCows;

impl VisitMut for OwnedCows {
    fn visit_path_segment_mut(&mut self, segment: &mut syn::PathSegment) {
        if segment.ident == "Cow"
            && let syn::PathArguments::AngleBracketed(arguments) = &mut segment.arguments
        {
            arguments.args = arguments
                .args
                .iter()
                .filter(|it| !matches!(it, GenericArgument::Lifetime(_)))
                .cloned()
                .collect();
        }
        visit_mut::visit_path_segment_mut(self, segment);
    }
}

/// The first `impl Trait` in a type.
pub(crate) fn opaque(ty: &Type) -> Option<TypeImplTrait> {
    struct Found(Option<TypeImplTrait>);
    impl<'ast> Visit<'ast> for Found {
        fn visit_type_impl_trait(&mut self, opaque: &'ast TypeImplTrait) {
            self.0.get_or_insert_with(|| opaque.clone());
        }
    }
    let mut found = Found(None);
    found.visit_type(ty);
    found.0
}

/// Whether the first `impl Trait` in a type is a future: `impl Future`, `impl TryFuture` and the like.
pub(crate) fn has_opaque_future(ty: &Type) -> bool {
    let Some(opaque) = opaque(ty) else { return false };
    opaque.bounds.iter().filter_map(trait_name).any(|name| name.ends_with("Future"))
}

/// `None` for a lifetime and for `use<..>`.
pub(crate) fn trait_name(bound: &TypeParamBound) -> Option<String> {
    let TypeParamBound::Trait(bound) = bound else { return None };
    bound.path.segments.last().map(|segment| segment.ident.to_string())
}

/// Names each `'_` in an argument such as `impl Executor<'_>`. Only an `async fn` may leave it anonymous.
pub(crate) fn name_opaque_lifetimes(signature: &mut Signature) {
    #[derive(Default)]
    struct Naming {
        is_inside: bool,
        named: Vec<Lifetime>,
    }
    impl VisitMut for Naming {
        fn visit_type_impl_trait_mut(&mut self, opaque: &mut TypeImplTrait) {
            let was_inside = std::mem::replace(&mut self.is_inside, true);
            visit_mut::visit_type_impl_trait_mut(self, opaque);
            self.is_inside = was_inside;
        }
        fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
            if self.is_inside && lifetime.ident == "_" {
                *lifetime =
                    Lifetime::new(&format!("'__opaque_{}", self.named.len()), generated(lifetime.span()));
                self.named.push(lifetime.clone());
            }
        }
        // There `'_` belongs to the function type.
        fn visit_parenthesized_generic_arguments_mut(&mut self, _: &mut ParenthesizedGenericArguments) {}
        fn visit_type_fn_ptr_mut(&mut self, _: &mut TypeFnPtr) {}
    }
    let mut naming = Naming::default();
    signature.inputs.iter_mut().for_each(|input| naming.visit_fn_arg_mut(input));
    for lifetime in naming.named {
        signature.generics.params.insert(0, syn::parse_quote!(#lifetime));
    }
}

fn first_reference(ty: &Type, is_wanted: fn(Option<&Lifetime>) -> bool) -> Option<TokenStream> {
    let mut references = References { is_wanted, first: None };
    references.visit_type(ty);
    references.first
}

/// Finds references and lifetimes. `None` is the lifetime of a `&T`.
struct References {
    is_wanted: fn(Option<&Lifetime>) -> bool,
    first: Option<TokenStream>,
}

impl References {
    fn found(&mut self, lifetime: Option<&Lifetime>, tokens: &impl ToTokens) {
        if self.first.is_none() && (self.is_wanted)(lifetime) {
            self.first = Some(tokens.to_token_stream());
        }
    }
}

impl<'ast> Visit<'ast> for References {
    fn visit_type_reference(&mut self, reference: &'ast TypeReference) {
        self.found(reference.lifetime.as_ref(), reference);
        self.visit_type(&reference.elem);
    }

    fn visit_generic_argument(&mut self, argument: &'ast GenericArgument) {
        if let GenericArgument::Lifetime(lifetime) = argument {
            self.found(Some(lifetime), lifetime);
        }
        visit::visit_generic_argument(self, argument);
    }

    fn visit_type_param_bound(&mut self, bound: &'ast TypeParamBound) {
        // `dyn Trait + 'static` borrows nothing.
        if let TypeParamBound::Lifetime(lifetime) = bound
            && lifetime.ident != "static"
        {
            self.found(Some(lifetime), lifetime);
        }
        visit::visit_type_param_bound(self, bound);
    }

    // A pointer to a function does not hold what the function takes and returns.
    fn visit_parenthesized_generic_arguments(&mut self, _: &'ast ParenthesizedGenericArguments) {}
    fn visit_type_fn_ptr(&mut self, _: &'ast TypeFnPtr) {}
}

/// The `T` of `Vec<T>`, where `name` is `"Vec"`. The type may have a path in front, as in `std::vec::Vec<T>`.
pub(crate) fn type_argument<'a>(ty: &'a Type, name: &str) -> Option<&'a Type> {
    last_arguments(ty, name)?.args.iter().find_map(|argument| match argument {
        GenericArgument::Type(ty) => Some(ty),
        _ => None,
    })
}

/// Whether a type, or what it refers to, is spelled as a transaction of a database driver.
///
/// `Transaction` alone may be any type, such as a payment. With a lifetime, behind `&mut` or with the path of
/// a driver it is that of a database.
pub(crate) fn is_transaction(ty: &Type) -> bool {
    const CRATES: [&str; 5] = ["sqlx", "postgres", "tokio_postgres", "deadpool_postgres", "rusqlite"];
    const OF_DRIVERS: [&str; 7] = [
        "DatabaseTransaction",
        "DbTransaction",
        "MySqlTransaction",
        "PgTransaction",
        "SeaOrmTransaction",
        "SqliteTransaction",
        "SqlxTransaction",
    ];
    match ty {
        Type::Reference(reference) => {
            let is_exclusive = reference.mutability.is_some();
            is_transaction(&reference.elem)
                || (is_exclusive && last_name(&reference.elem).is_some_and(|name| name == "Transaction"))
        }
        Type::Group(group) => is_transaction(&group.elem),
        Type::Paren(paren) => is_transaction(&paren.elem),
        Type::Path(path) => last_name(ty).is_some_and(|name| {
            let first = &path.path.segments[0].ident;
            let has_lifetime = last_arguments(ty, "Transaction").is_some_and(|arguments| {
                arguments.args.iter().any(|argument| matches!(argument, GenericArgument::Lifetime(_)))
            });
            let is_of_driver = has_lifetime || CRATES.iter().any(|driver| first == driver);
            OF_DRIVERS.iter().any(|known| name == known) || (name == "Transaction" && is_of_driver)
        }),
        _ => false,
    }
}

/// The last segment of a path.
fn last_name(ty: &Type) -> Option<&Ident> {
    match ty {
        Type::Path(path) => path.path.segments.last().map(|last| &last.ident),
        _ => None,
    }
}

fn last_arguments<'a>(ty: &'a Type, name: &str) -> Option<&'a AngleBracketedGenericArguments> {
    match ty {
        Type::Group(group) => last_arguments(&group.elem, name),
        Type::Path(path) if path.qself.is_none() => {
            match &path.path.segments.last().filter(|last| last.ident == name)?.arguments {
                PathArguments::AngleBracketed(arguments) => Some(arguments),
                _ => None,
            }
        }
        _ => None,
    }
}

/// Whether a type is surely `Copy`.
pub(crate) fn is_copy(ty: &Type) -> bool {
    match ty {
        Type::Reference(reference) => reference.mutability.is_none(),
        _ => is_one_of(ty, "bool char u8 u16 u32 u64 u128 usize i8 i16 i32 i64 i128 isize f32 f64"),
    }
}

/// Whether a type is an integer or a string, or a slice of them. Keys write these as `Display` does.
pub(crate) fn is_number_or_text(ty: &Type) -> bool {
    match ty {
        Type::Reference(reference) => is_number_or_text(&reference.elem),
        Type::Slice(slice) => is_number_or_text(&slice.elem),
        _ => is_one_of(ty, "u8 u16 u32 u64 u128 usize i8 i16 i32 i64 i128 isize str String"),
    }
}

/// Whether a type is a slice, or a reference to one.
pub(crate) fn is_slice(ty: &Type) -> bool {
    match ty {
        Type::Reference(reference) => is_slice(&reference.elem),
        _ => matches!(ty, Type::Slice(_)),
    }
}

/// Whether a type is surely `Clone`.
pub(crate) fn is_clone(ty: &Type) -> bool {
    is_copy(ty) || is_one_of(ty, "String")
}

fn is_one_of(ty: &Type, names: &str) -> bool {
    matches!(ty, Type::Path(path) if path.qself.is_none() && names.split(' ').any(|name| path.path.is_ident(name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transactions_of_drivers_are_recognised() {
        for (ty, expected) in [
            ("&mut sqlx::Transaction<'_, Postgres>", true),
            ("Transaction<'a, Sqlite>", true),
            ("&mut rusqlite::Transaction", true),
            ("&DatabaseTransaction", true),
            ("&mut PgTransaction<'_>", true),
            ("&rusqlite::Transaction", true),
            ("&bank::Transaction", false),
            ("bank::Transaction<Settled>", false),
            ("Transaction", false),
            ("&PgPool", false),
        ] {
            assert_eq!(is_transaction(&syn::parse_str(ty).unwrap()), expected, "{ty}");
        }
    }
}
