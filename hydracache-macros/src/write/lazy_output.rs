//! Refuses a write that returns a stream, an iterator, a writer or a closure. Those may write when the caller
//! uses them, which is after the invalidation.
//!
//! Only the spelling of the type counts. A probe for the traits would also refuse `Vec<u8>`, which is a
//! writer, and `Range`, which is an iterator. `hydracache-check` has the same rule in `rust/execution.rs`.

use syn::visit::{self, Visit};
use syn::{Type, TypeFnPtr};

use crate::cached::signature::Signature;
use crate::diagnostics::Errors;
use crate::parsing::types::trait_name;

/// Adds an error if the output is such a value, or contains one.
pub(super) fn refuse(signature: &Signature, errors: &mut Errors) {
    let Some((part, kind)) = signature.output_type.as_ref().and_then(lazy_part) else { return };
    let message = format!(
        "this write returns {kind}, and would invalidate before its caller has used that: move the attribute to \
         a function that returns after it has written. If the write is complete when this function returns, use \
         `#[invalidates(.., at = \"always\")]`"
    );
    errors.on(part, message);
}

/// The first such part of a type, and what it is.
fn lazy_part(ty: &Type) -> Option<(&Type, &'static str)> {
    struct Found<'a>(Option<(&'a Type, &'static str)>);
    impl<'a> Visit<'a> for Found<'a> {
        fn visit_type(&mut self, ty: &'a Type) {
            self.0 = self.0.or_else(|| Some((ty, kind_of(ty)?)));
            visit::visit_type(self, ty);
        }
        // A pointer to a function does not hold what the function takes and returns.
        fn visit_type_fn_ptr(&mut self, _: &'a TypeFnPtr) {}
    }
    let mut found = Found(None);
    found.visit_type(ty);
    found.0
}

fn kind_of(ty: &Type) -> Option<&'static str> {
    let bounds = match ty {
        Type::ImplTrait(opaque) => &opaque.bounds,
        Type::TraitObject(object) => &object.bounds,
        Type::Path(path) => {
            let name = &path.path.segments.last()?.ident;
            return (name == "BoxStream" || name == "LocalBoxStream").then_some("a stream");
        }
        _ => return None,
    };
    bounds.iter().filter_map(trait_name).find_map(|name| kind_of_trait(&name))
}

fn kind_of_trait(name: &str) -> Option<&'static str> {
    match name.trim_start_matches("Async").trim_end_matches("Ext") {
        "Fn" | "FnMut" | "FnOnce" => Some("a closure"),
        "Write" | "Sink" => Some("a writer"),
        name if name.ends_with("Stream") => Some("a stream"),
        name if name.ends_with("Iterator") => Some("an iterator"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lazy_value_is_found_by_its_trait() {
        for (returned, expected) in [
            ("impl Send + futures::Stream<Item = u8>", Some("a stream")),
            ("Result<Pin<Box<dyn TryStream<Ok = u8> + Send>>, Error>", Some("a stream")),
            ("Sse<impl StreamExt>", Some("a stream")),
            ("Option<stream::LocalBoxStream<'_, u8>>", Some("a stream")),
            ("impl Future<Output = impl ExactSizeIterator>", Some("an iterator")),
            ("(u64, impl IntoIterator<Item = u8>)", Some("an iterator")),
            ("&mut dyn io::Write", Some("a writer")),
            ("io::Result<impl AsyncWrite>", Some("a writer")),
            ("impl Sink<Row>", Some("a writer")),
            ("Arc<dyn Fn(u8) -> u8>", Some("a closure")),
            ("impl AsyncFnOnce()", Some("a closure")),
            ("Vec<u8>", None),
            ("Range<u64>", None),
            ("impl IntoResponse", None),
            ("Result<TcpStream, Box<dyn Error>>", None),
            ("Write", None),
            ("fn(&mut dyn Write)", None),
        ] {
            let ty = syn::parse_str(returned).unwrap();
            assert_eq!(lazy_part(&ty).map(|(_, kind)| kind), expected, "{returned}");
        }
    }
}
