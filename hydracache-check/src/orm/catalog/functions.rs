//! The program's functions, as their callers see them.
//!
//! Thousands of functions may share a name, so no lookup scans all namesakes.

use foldhash::HashMap;
use syn::{FnArg, ReturnType, Type};

use super::{Catalog, Scope};
use crate::orm::value::{TableId, Value};
use crate::source::{Function, FunctionId, ItemPath};

/// sea-query's types for a condition or an expression.
const EXPRESSIONS: [&str; 5] = ["Cond", "Condition", "ConditionExpression", "Expr", "SimpleExpr"];

pub(crate) struct Callee<'a> {
    pub(crate) id: FunctionId,
    pub(crate) function: &'a Function,
    /// The type or trait that it belongs to.
    pub(crate) owner: Option<Value>,
    pub(crate) result: Value,
}

/// The functions and constants with one name.
#[derive(Default)]
pub(crate) struct Namesakes<'a> {
    /// Whether one is a method with one argument, like those that take a connection.
    pub(crate) has_unary_method: bool,
    /// What the async methods return, by their number of arguments including `self`.
    pub(crate) async_results: HashMap<usize, Value>,
    /// The methods that a trait adds to an ORM's builder.
    pub(crate) extensions: Vec<FunctionId>,
    all: Vec<Callee<'a>>,
    index: HashMap<Key, Vec<usize>>,
}

#[derive(PartialEq, Eq, Hash)]
enum Key {
    /// The path of the function, or of its owner.
    Path(ItemPath),
    Trait(String),
    Foreign(String),
    Table(TableId),
}

impl Key {
    fn of_owner(owner: &Value) -> Option<Self> {
        match owner {
            Value::Own(path, _) => Some(Self::Path(path.clone())),
            Value::Foreign(name) => Some(Self::Foreign(name.clone())),
            Value::Built(table) => table.map(Self::Table),
            other => other.entity().map(Self::Table),
        }
    }
}

impl<'a> Namesakes<'a> {
    fn add(&mut self, callee: Callee<'a>) {
        let function = callee.function;
        if let Some(arity) = function.arity_as_method() {
            self.has_unary_method |= arity == 2;
            if function.is_async() {
                let shared = self.async_results.entry(arity).or_insert(callee.result.clone());
                *shared = shared.shared_with(&callee.result);
            }
        }
        if matches!(callee.owner, Some(Value::Built(_))) {
            self.extensions.push(callee.id);
        }
        let keys = [
            Some(Key::Path(function.path.clone())),
            function.of_trait.clone().map(Key::Trait),
            callee.owner.as_ref().and_then(Key::of_owner),
        ];
        for key in keys.into_iter().flatten() {
            self.index.entry(key).or_default().push(self.all.len());
        }
        self.all.push(callee);
    }

    pub(crate) fn at(&self, paths: &[ItemPath]) -> Vec<&Callee<'a>> {
        paths.iter().flat_map(|path| self.get(Key::Path(path.clone()))).collect()
    }

    /// Those of a type, or all implementations if `owner` is a trait.
    pub(crate) fn of(&self, owner: &Value) -> Vec<&Callee<'a>> {
        let mut found: Vec<_> = Key::of_owner(owner).into_iter().flat_map(|key| self.get(key)).collect();
        found.retain(|callee| callee.owner.as_ref().is_some_and(|own| own.has_type_of(owner)));
        if let Value::Own(path, _) = owner
            && let Some(name) = path.last()
        {
            found.extend(self.get(Key::Trait(name.clone())));
        }
        found
    }

    fn get(&self, key: Key) -> impl Iterator<Item = &Callee<'a>> {
        self.index.get(&key).into_iter().flatten().map(|&at| &self.all[at])
    }
}

impl<'a> Catalog<'a> {
    /// Needs the tables, because a signature can mention them.
    pub(crate) fn index_functions(&mut self) {
        for (id, function) in self.source.functions.iter().enumerate() {
            let callee =
                Callee { id, function, owner: self.owner_of(function), result: self.result_of(function) };
            if let Some(Value::Own(path, _)) = self.converted_by(&callee) {
                self.conversions.entry(path).or_default().push(id);
            }
            self.functions.entry(&function.name).or_default().add(callee);
        }
    }

    /// The type that a trait's method, such as `from` or `into_condition`, turns into an SQL expression.
    fn converted_by(&self, Callee { function, owner, result, .. }: &Callee<'_>) -> Option<Value> {
        let gives_expression = matches!(result, Value::Foreign(name) if EXPRESSIONS.contains(&name.as_str()));
        let is_conversion = match function.of_trait.as_deref()? {
            "AsExpression" => true,
            name => gives_expression && (name == "From" || name.starts_with("Into")),
        };
        match function.signature.as_ref()?.inputs.first()? {
            _ if !is_conversion => None,
            FnArg::Receiver(_) => owner.clone(),
            FnArg::Typed(input) => Some(self.value_of_type(Scope::of_function(function), &input.ty)),
        }
    }

    pub(crate) fn functions_named(&self, name: &str) -> Option<&Namesakes<'a>> {
        self.functions.get(name)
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
