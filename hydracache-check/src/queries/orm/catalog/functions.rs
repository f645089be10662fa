//! The program's functions, as their callers see them.

use syn::{ReturnType, Type};

use super::{Catalog, Scope};
use crate::queries::orm::value::Value;
use crate::source::{Function, FunctionId, ItemPath};

pub(crate) struct Callee<'a> {
    pub(crate) id: FunctionId,
    pub(crate) function: &'a Function,
    /// The type or trait that it belongs to.
    pub(crate) owner: Option<Value>,
    pub(crate) result: Value,
}

impl Callee<'_> {
    /// Whether it takes this many arguments, including `self`.
    pub(crate) fn takes(&self, count: usize) -> bool {
        self.function.signature.as_ref().is_some_and(|signature| signature.inputs.len() == count)
    }

    pub(crate) fn is_method(&self) -> bool {
        self.function.signature.as_ref().is_some_and(|signature| signature.receiver().is_some())
    }

    pub(crate) fn is_async(&self) -> bool {
        self.function.signature.as_ref().is_some_and(|signature| signature.asyncness.is_some())
    }

    pub(crate) fn belongs_to(&self, value: &Value) -> bool {
        let implements = matches!(value, Value::Own(path) if path.last() == self.function.of_trait.as_ref());
        implements || self.owner.as_ref().is_some_and(|owner| owner.has_type_of(value))
    }

    /// Whether it is the function or constant at one of these paths.
    pub(crate) fn is_at(&self, candidates: &[ItemPath]) -> bool {
        candidates.contains(&self.function.path)
    }
}

impl<'a> Catalog<'a> {
    /// Needs the tables, because a signature can mention them.
    pub(crate) fn index_functions(&mut self) {
        let source = self.source;
        for (id, function) in source.functions.iter().enumerate() {
            let callee =
                Callee { id, function, owner: self.owner_of(function), result: self.result_of(function) };
            self.functions.entry(&function.name).or_default().push(callee);
        }
    }

    pub(crate) fn functions_named(&self, name: &str) -> &[Callee<'a>] {
        self.functions.get(name).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn owner_of(&self, function: &Function) -> Option<Value> {
        let scope = Scope::of_function(function);
        match &function.self_type {
            Some(own) => Some(self.value_of_type(scope, own)),
            None => Some(self.value_of_name(scope, &[function.owner.clone()?])),
        }
    }

    fn result_of(&self, function: &Function) -> Value {
        match function.signature.as_ref().map(|signature| &signature.output) {
            // Only Diesel's `#[auto_type]` allows `-> _`.
            Some(ReturnType::Type(_, result)) if matches!(**result, Type::Infer(_)) => Value::Built(None),
            Some(ReturnType::Type(_, result)) => self.value_of_type(Scope::of_function(function), result),
            _ => Value::Unknown,
        }
    }
}
