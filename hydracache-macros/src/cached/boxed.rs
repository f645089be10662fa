//! Functions that return `Pin<Box<dyn Future>>` instead of being an `async fn`, as `#[async_trait]` writes
//! them.

use syn::{AssocType, GenericArgument, PathArguments, Type, TypeParamBound};

use crate::parsing::types::type_argument;

/// The output `R` of a return type `Pin<Box<dyn Future<Output = R> ..>>`.
pub(crate) fn output(ty: &Type) -> Option<&Type> {
    let boxed = type_argument(ty, "Pin")?;
    let Type::TraitObject(object) = type_argument(boxed, "Box")? else { return None };
    object.bounds.iter().find_map(output_of_bound)
}

/// The `R` of a bound `Future<Output = R>`.
pub(crate) fn output_of_bound(bound: &TypeParamBound) -> Option<&Type> {
    let TypeParamBound::Trait(bound) = bound else { return None };
    let future = bound.path.segments.last().filter(|segment| segment.ident == "Future")?;
    let PathArguments::AngleBracketed(arguments) = &future.arguments else { return None };
    arguments.args.iter().find_map(|argument| match argument {
        GenericArgument::AssocType(AssocType { ident, ty, .. }) if ident == "Output" => Some(ty),
        _ => None,
    })
}
