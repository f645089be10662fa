//! What an attribute makes of a function's return type. It mirrors `shape` in `hydracache-macros`.

use syn::{Item, ReturnType, Signature, Type};

use super::result_of_write::success_type;
use crate::rust::scope::Scope;
use crate::source::{Macros, ModuleId, Node, Searchable, last_word, options};

/// The generic types that an attribute takes for plain values by their names.
const PLAIN: [&str; 8] = ["Arc", "BTreeMap", "BTreeSet", "Box", "HashMap", "HashSet", "Option", "Vec"];

/// Aliases can refer to each other in a cycle, in code that is not compiled.
const MAX_NESTED_ALIASES: usize = 8;

/// Whether the attributes take its `Result` for a plain value, so that `{result.id}` would not compile. They
/// do for an alias such as `Res<T>` with generics, `Self` or a borrow.
pub(in crate::rust) fn hides_result(scope: &Scope) -> bool {
    let function = scope.function;
    let Some(signature) = &function.signature else { return false };
    let ReturnType::Type(_, returned) = &signature.output else { return false };
    let is_named = matches!(&**returned, Type::Path(own) if last_word(&own.path).ends_with("Result"));
    let mut all_options = function.attributes.iter().flat_map(options::options);
    if is_named || success_type(scope).is_none() || all_options.any(|own| options::is_named(&own, "returns"))
    {
        return false;
    }
    // Only `#[cached_impl]` shows the generics of an `impl` block, and only to `#[cached]`.
    let sees_block =
        ["cached", "cached_impl"].iter().all(|name| scope.index.source.has_attribute(function, name));
    is_open(signature, returned) || (sees_block && has_parameters(&function.outer_generics))
}

/// The option without which `#[invalidates]` would not compile. It probes an unknown return type in a
/// constant, which can have neither `impl Trait` nor a parameter of the `impl` block.
pub(in crate::rust) fn returns_option(scope: &Scope) -> Option<&'static str> {
    let function = scope.function;
    let signature = function.signature.as_ref()?;
    let ReturnType::Type(_, returned) = &signature.output else { return None };
    let Type::Path(named) = &**returned else { return None };
    let name = last_word(&named.path);
    if name == "Result" || PLAIN.contains(&&*name) || is_open(signature, returned) {
        return None;
    }
    let block = &function.outer_generics;
    let types = block.type_params().map(|own| &own.ident);
    let parameters: Vec<_> = types.chain(block.const_params().map(|own| &own.ident)).collect();
    let is_of_block = |node: Node| matches!(node, Node::Name(own) if parameters.contains(&own));
    if !returned.any_node(Macros::Skipped, |node| is_impl_trait(node) || is_of_block(node)) {
        None
    } else if is_result(scope, function.module, returned, 0) {
        Some(r#"returns = "result""#)
    } else {
        // This also fits an unknown alias of `Result`, because the attribute invalidates after an error too.
        Some(r#"returns = "plain""#)
    }
}

fn is_result(scope: &Scope, module: ModuleId, written: &Type, depth: usize) -> bool {
    let Type::Path(named) = written else { return false };
    match scope.declaration(module, &named.path) {
        Some((_, module, Item::Type(alias))) if depth < MAX_NESTED_ALIASES => {
            is_result(scope, module, &alias.ty, depth + 1)
        }
        Some(_) => false,
        None => matches!(&*last_word(&named.path), "QueryResult" | "Result"),
    }
}

/// Whether the attribute sees generics, `Self` or a borrow. It then goes by the name of the return type.
fn is_open(signature: &Signature, returned: &Type) -> bool {
    let takes_impl_trait =
        signature.inputs.iter().any(|input| input.any_node(Macros::Skipped, is_impl_trait));
    let is_borrowed_or_self = returned.any_node(Macros::Skipped, |node| match node {
        Node::Type(Type::Reference(own)) => own.lifetime.is_none(),
        Node::Lifetime(lifetime) => lifetime.ident != "static",
        Node::Name(name) => name == "Self",
        _ => false,
    });
    has_parameters(&signature.generics) || takes_impl_trait || is_borrowed_or_self
}

fn has_parameters(generics: &syn::Generics) -> bool {
    generics.params.len() > generics.lifetimes().count()
}

fn is_impl_trait(node: Node) -> bool {
    matches!(node, Node::Type(Type::ImplTrait(_)))
}
