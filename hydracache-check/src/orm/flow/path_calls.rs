//! Calls by path, such as `diesel::update(..)` and `User::find()`.

use syn::Expr;

use super::expressions::full_words;
use super::{Call, Flow, Method, Usage};
use crate::orm::catalog::{Callee, type_arguments};
use crate::orm::trace::Seen;
use crate::orm::value::{Value, WriteId};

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
        let candidates = self.resolve(&path);
        let name = candidates.first().and_then(|candidate| candidate.last()).unwrap_or(written);
        self.callees.others.insert(name.clone());
        let owner = self.owner(before);
        let call = Call { name, owner, arguments, candidates: &candidates };

        let own = self.catalog.functions_named(name).map(|namesakes| match &call.owner {
            Some(owner) => namesakes.of(owner),
            None => namesakes.at(&candidates),
        });
        let types = type_arguments(&callee.path).into_iter();
        let types: Vec<_> = types.map(|given| self.catalog.value_of_type(self.scope, given)).collect();
        for own in own.iter().flatten() {
            self.add_generic_writes(own, &types, arguments);
        }
        if let Some(result) = self.call_own(own.unwrap_or_default(), arguments.len()) {
            self.hand_over(arguments);
            return result;
        }
        if let [receiver, rest @ ..] = arguments
            && self.orms.iter().any(|orm| orm.is_method_call(&call))
        {
            let syntax = syntax.args.iter().skip(1).collect();
            let receiver = receiver.clone();
            let usage = Usage::Other;
            let method = Method { name, receiver, arguments: rest, syntax, output: None, usage };
            return self.apply(&method, None);
        }
        let first_write = self.findings.writes.len();
        let result = self.orms.iter().find_map(|orm| orm.call(self, &call));
        let owner = call.owner.clone().unwrap_or_default();
        self.trace.add(syntax, self.seen(name, owner, arguments, first_write));
        result.unwrap_or_else(|| foreign_result(&call))
    }

    /// For a call that an ORM has just read. Its writes begin at `first`.
    pub(super) fn seen(&self, name: &str, receiver: Value, arguments: &[Value], first: WriteId) -> Seen {
        let table = self.findings.table_of(&receiver);
        let writes = first..self.findings.writes.len();
        Seen { name: name.to_owned(), receiver, table, arguments: arguments.to_vec(), writes }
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
            let owner = callee.owner.as_ref().unwrap_or(&Value::Unknown);
            if self.scopes > 0 || self.orms.iter().any(|orm| orm.has_table(self.catalog, owner)) {
                self.callees.certain.insert(callee.id);
            }
        }
        callees.iter().map(|callee| callee.result.clone()).reduce(|shared, own| shared.shared_with(&own))
    }

    pub(super) fn hand_over(&mut self, arguments: &[Value]) {
        for argument in arguments {
            self.findings.escape(argument);
            self.findings.has_loose_columns |= argument.has_columns();
        }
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
