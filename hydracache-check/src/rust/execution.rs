//! Collects what tells whether a function's writes are committed when it returns.

use syn::visit::{self, Visit};
use syn::{Signature, Type, TypeFnPtr, TypeParamBound};

use super::closures::is_code;
use super::connections::foreign_names;
use super::scope::{Scope, Types, has_type};
use super::tasks::{has_call, is_closure_type, is_future_type, is_query_type};
use super::transactions;
use crate::model::completion::{Completion, Execution, Transaction};
use crate::source::ItemPath;
use crate::vocabulary::drivers;

/// `scope` must have only the parameters. The walk through the body adds the tasks and loops.
pub(super) fn read(scope: &Scope) -> Completion {
    let returned = scope.returned_types();
    let transaction = transactions::read(scope, &returned);
    Completion {
        execution: execution(scope, &returned, &transaction),
        transaction,
        has_local_error: scope.function.is_async()
            && scope.index.known.local_errors.search(scope, &returned, is_local_error),
        takes_code: scope.variables.iter().any(|parameter| has_type(&parameter.types, is_code)),
        ..Completion::default()
    }
}

fn execution(scope: &Scope, returned: &Types, transaction: &Transaction) -> Execution {
    let function = scope.function;
    let takes_builder =
        scope.variables.iter().any(|parameter| has_type(&parameter.types, |name| name == "QueryBuilder"));
    if function.signature.is_none() || takes_builder {
        Execution::ByCaller
    } else if has_type(returned, is_closure_type) {
        Execution::ReturnsClosure
    } else if transaction.prepares_statement && may_keep_statement(scope, returned) {
        Execution::Stores
    } else if !function.is_async() && has_type(returned, is_query_type) {
        Execution::ByCaller
    } else if (!function.is_async() && has_type(returned, is_lazy_type))
        || function.signature.as_ref().is_some_and(attribute_refuses_output)
    {
        Execution::Lazy
    } else if has_call(&function.body, |name| drivers::may_run_statement(name, function.is_async())) {
        Execution::Runs
    } else {
        Execution::Unknown
    }
}

/// As a constructor does that prepares the statements of a repository.
fn may_keep_statement(scope: &Scope, returned: &Types) -> bool {
    let is_statement = |scope: &Scope, types: &Types| {
        let fits = |name: &str| name.ends_with("Statement");
        has_type(types, fits) && foreign_names(scope, types).any(fits)
    };
    let receiver = scope.variables.first().filter(|first| first.name == "self");
    let mut holders = [returned].into_iter().chain(receiver.map(|receiver| &receiver.types));
    holders.any(|types| scope.index.known.prepared_statements.search(scope, types, is_statement))
}

/// An attribute holds the error across an `await`, so the function's future would no longer be `Send`.
fn is_local_error(_: &Scope, types: &Types) -> bool {
    let is_trait = |path: &ItemPath| matches!(&path[..], [first, module, name] if (first == "std" || first == "core") && module == "error" && name == "Error");
    types.iter().any(is_trait) && !has_type(types, |name| name == "Send")
}

fn is_lazy_type(name: &str) -> bool {
    is_future_type(name) || name.ends_with("Stream") || name == "Iterator"
}

/// Whether the function returns a stream, an iterator or a writer, by the rule of `#[invalidates]`. That also
/// holds for an `async` function.
fn attribute_refuses_output(signature: &Signature) -> bool {
    struct Found(bool);
    impl Visit<'_> for Found {
        fn visit_type(&mut self, ty: &Type) {
            self.0 |= match ty {
                Type::ImplTrait(opaque) => opaque.bounds.iter().any(is_lazy_trait),
                Type::TraitObject(object) => object.bounds.iter().any(is_lazy_trait),
                Type::Path(path) => {
                    let last = path.path.segments.last();
                    last.is_some_and(|last| last.ident == "BoxStream" || last.ident == "LocalBoxStream")
                }
                _ => false,
            };
            visit::visit_type(self, ty);
        }
        fn visit_type_fn_ptr(&mut self, _: &TypeFnPtr) {}
    }
    let mut found = Found(false);
    found.visit_return_type(&signature.output);
    found.0
}

fn is_lazy_trait(bound: &TypeParamBound) -> bool {
    let TypeParamBound::Trait(bound) = bound else { return false };
    let name = bound.path.segments.last().map_or_default(|last| last.ident.to_string());
    let name = name.trim_start_matches("Async").trim_end_matches("Ext");
    matches!(name, "Write" | "Sink") || name.ends_with("Stream") || name.ends_with("Iterator")
}
