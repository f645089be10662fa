//! Calls by path, such as `diesel::update(..)` and `User::find()`.

use syn::Expr;

use super::expressions::full_words;
use super::{Flow, Method, Usage};
use crate::queries::orm::catalog::Callee;
use crate::queries::orm::value::Value;
use crate::queries::orm::{diesel, sea};
use crate::source::ItemPath;

pub(crate) struct Call<'a> {
    pub(crate) name: &'a str,
    /// The type before the name.
    pub(crate) owner: Option<Value>,
    pub(crate) arguments: &'a [Value],
    candidates: &'a [ItemPath],
}

impl Call<'_> {
    pub(crate) fn may_be_from(&self, library: &str) -> bool {
        // The preludes export none of the functions that the check knows.
        let mut outside_prelude =
            self.candidates.iter().filter(|path| path.get(1).is_none_or(|word| word != "prelude"));
        outside_prelude.any(|path| path.iter().any(|word| word == library))
    }
}

impl Flow<'_> {
    pub(super) fn function_call(&mut self, syntax: &syn::ExprCall) -> Value {
        let arguments: Vec<_> = syntax.args.iter().map(|argument| self.value(argument)).collect();
        let callee = match (self.variable(&syntax.func), &*syntax.func) {
            (None, Expr::Path(path)) => return self.call_path(path, syntax, &arguments),
            (None, other) => self.value(other),
            (Some(variable), _) => variable,
        };
        self.hand_over(&arguments);
        if let Value::Closure(result) = callee { *result } else { Value::Unknown }
    }

    fn call_path(&mut self, callee: &syn::ExprPath, syntax: &syn::ExprCall, arguments: &[Value]) -> Value {
        let path = full_words(callee);
        let Some((written, before)) = path.split_last() else { return Value::Unknown };
        match (written.as_str(), arguments) {
            ("Some" | "Ok", [content]) => return content.clone(),
            ("Err", _) => return Value::Nothing,
            _ => {}
        }
        self.move_to(syntax.paren_token.span.open());
        let candidates = self.catalog.resolve(self.scope, &path);
        let name = candidates.first().and_then(|candidate| candidate.last()).unwrap_or(written);
        self.callees.others.insert(name.clone());
        let owner = self.owner(before);
        let call = Call { name, owner, arguments, candidates: &candidates };

        let own = self.catalog.functions_named(name).map(|namesakes| match &call.owner {
            Some(owner) => namesakes.of(owner),
            None => namesakes.at(&candidates),
        });
        if let Some(result) = self.call_own(own.unwrap_or_default(), arguments.len()) {
            self.hand_over(arguments);
            return result;
        }
        if let [receiver, rest @ ..] = arguments
            && is_method_call(&call)
        {
            let syntax = syntax.args.iter().skip(1).collect();
            return self.apply(&Method {
                name,
                receiver: receiver.clone(),
                arguments: rest,
                syntax,
                output: None,
                usage: Usage::Other,
            });
        }
        if let Some(result) = diesel::call(self, &call).or_else(|| sea::call(self, &call)) {
            return result;
        }
        foreign_result(&call)
    }

    fn owner(&self, path: &[String]) -> Option<Value> {
        let is_type = path.last()?.starts_with(char::is_uppercase);
        let owner = self.catalog.value_of_name(self.scope, path);
        // An import may give an entity a name in lower case.
        (is_type || owner.entity().is_some()).then_some(owner)
    }

    /// The result of the callees that take `count` arguments, if there are any.
    pub(super) fn call_own(&mut self, mut callees: Vec<&Callee<'_>>, count: usize) -> Option<Value> {
        // A wrapper often has the name of the ORM method that it calls.
        callees.retain(|callee| {
            callee.function.arity() == Some(count) && !std::ptr::eq(callee.function, self.function)
        });
        // The call graph knows all other calls, but neither the types of rows nor the code in attributes.
        for callee in &callees {
            if self.scopes > 0
                || callee.owner.as_ref().is_some_and(|owner| {
                    owner.entity().is_some() || diesel::row_table(self.catalog, owner).is_some()
                })
            {
                self.callees.certain.insert(callee.id);
            }
        }
        shared_result(&callees)
    }

    pub(super) fn hand_over(&mut self, arguments: &[Value]) {
        for argument in arguments {
            self.findings.escape(argument);
        }
    }
}

fn shared_result(callees: &[&Callee<'_>]) -> Option<Value> {
    let first = &callees.first()?.result;
    Some(if callees.iter().all(|callee| callee.result == *first) { first.clone() } else { Value::Unknown })
}

/// Whether the first argument is the receiver, as in `RunQueryDsl::execute(statement, connection)`.
fn is_method_call(call: &Call<'_>) -> bool {
    match &call.owner {
        Some(Value::Foreign(name)) => {
            name.ends_with("Dsl")
                || name.ends_with("Trait")
                || matches!(name.as_str(), "QueryFilter" | "QuerySelect" | "QueryOrder")
        }
        Some(Value::Active(_) | Value::Model { .. } | Value::Unknown) => {
            call.arguments.len() == 2 && sea::is_model_write(call.name)
        }
        _ => false,
    }
}

fn foreign_result(call: &Call<'_>) -> Value {
    let owner = if let Some(Value::Foreign(name)) = &call.owner { name.as_str() } else { "" };
    match (owner, call.name, call.arguments) {
        ("Box" | "Arc" | "Rc" | "String", "new" | "pin" | "from", [content]) => content.clone(),
        ("", "join_all" | "try_join_all", [futures]) => futures.clone(),
        ("Vec" | "Default", "new" | "with_capacity" | "default", _) => Value::Nothing,
        (_, "spawn_blocking" | "block" | "block_in_place", [Value::Closure(result)]) => (**result).clone(),
        // sqlx has an `execute` too, and its strings are already read.
        ("QueryBuilder", ..) => Value::Built(None),
        (_, name, _) if (name.starts_with("query") || name == "raw_sql") && call.may_be_from("sqlx") => {
            Value::Built(None)
        }
        (_, _, arguments) if arguments.iter().any(Value::is_statement) => Value::Unknown,
        (_, _, arguments) if arguments.iter().any(Value::is_sql_expression) => Value::Expression,
        (_, "new" | "default" | "from" | "try_from", _) => call.owner.clone().unwrap_or_default(),
        _ => Value::Unknown,
    }
}
