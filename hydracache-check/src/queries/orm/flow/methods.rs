//! Method calls, and whether their argument is a connection.

use syn::visit::Visit;
use syn::{Expr, GenericArgument};

use super::{Clause, Flow, adapters};
use crate::queries::orm::catalog::is_connection_type;
use crate::queries::orm::findings::Part;
use crate::queries::orm::value::{QueryId, Value};
use crate::queries::orm::{diesel, sea};
use crate::source::name_of;

pub(crate) struct Method<'a> {
    pub(crate) name: &'a str,
    pub(crate) receiver: Value,
    pub(crate) arguments: &'a [Value],
    /// The arguments as they are written.
    pub(crate) syntax: Vec<&'a Expr>,
    /// The type in its turbofish.
    pub(crate) output: Option<Value>,
    pub(crate) usage: Usage,
}

/// What the program does with a call's result.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Usage {
    Awaited,
    Discarded,
    Other,
}

/// Whether an argument is a database connection. That tells `row.insert(db)` from `set.insert(row)`.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Connection {
    Likely,
    Possible,
    No,
}

impl Method<'_> {
    pub(crate) fn connection(&self) -> Connection {
        let [argument] = self.arguments else { return Connection::No };
        match argument {
            Value::Foreign(name) if is_connection_type(name) => Connection::Likely,
            Value::Own(path) if path.last().is_some_and(|name| is_connection_type(name)) => {
                Connection::Likely
            }
            Value::Unknown | Value::Nothing | Value::Constant | Value::Own(_) | Value::Foreign(_)
                if self.has_word(is_connection_name) =>
            {
                Connection::Likely
            }
            Value::Unknown | Value::Nothing | Value::Constant => Connection::Possible,
            _ => Connection::No,
        }
    }

    /// Whether an identifier in the first argument passes `test`.
    pub(crate) fn has_word(&self, test: impl Fn(&str) -> bool) -> bool {
        let mut words = Words::default();
        if let Some(first) = self.syntax.first() {
            words.visit_expr(first);
        }
        words.0.iter().any(|word| test(word))
    }
}

fn is_connection_name(name: &str) -> bool {
    let name = name.to_lowercase();
    let last = name.rsplit('_').next().unwrap_or_default();
    matches!(
        last,
        "db" | "database" | "con" | "conn" | "connection" | "tx" | "trx" | "txn" | "transaction" | "pool"
    )
}

#[derive(Default)]
struct Words(Vec<String>);

impl Visit<'_> for Words {
    fn visit_ident(&mut self, word: &syn::Ident) {
        self.0.push(name_of(word));
    }
}

impl Flow<'_> {
    pub(super) fn method_call(&mut self, call: &syn::ExprMethodCall, usage: Usage) -> Value {
        let name = name_of(&call.method);
        let receiver = self.value(&call.receiver);
        let arguments = self.arguments(call, &name, &receiver);
        self.move_to(call.method.span());
        if let (
            "push" | "push_back" | "push_str" | "extend" | "append",
            [element],
            Usage::Discarded,
            Expr::Path(_),
        ) = (name.as_str(), arguments.as_slice(), usage, &*call.receiver)
            && !matches!(receiver, Value::Own(_) | Value::Foreign(_) | Value::Built(_) | Value::Unknown)
        {
            self.assign(&call.receiver, element.clone());
            return Value::Nothing;
        }
        let output = match call.turbofish.as_ref().and_then(|list| list.args.first()) {
            Some(GenericArgument::Type(output)) => Some(self.catalog.value_of_type(self.scope, output)),
            _ => None,
        };
        self.apply(&Method {
            name: &name,
            receiver,
            arguments: &arguments,
            syntax: call.args.iter().collect(),
            output,
            usage,
        })
    }

    fn arguments(&mut self, call: &syn::ExprMethodCall, name: &str, receiver: &Value) -> Vec<Value> {
        let outer = self.clause;
        self.clause = match name {
            "filter" | "or_filter" | "having" | "and_where" | "cond_where" => Clause::Filter,
            "select" | "column_as" | "order" | "order_by" | "then_order_by" | "on" | "set" | "values"
            | "col_expr" => Clause::Other,
            _ => outer,
        };
        let mut arguments = Vec::new();
        for argument in &call.args {
            arguments.push(match argument {
                Expr::Closure(closure) if adapters::passes_content(name) => {
                    self.closure(closure, receiver.clone())
                }
                other => self.value(other),
            });
        }
        self.clause = outer;
        arguments
    }

    pub(super) fn apply(&mut self, method: &Method<'_>) -> Value {
        let resolved = self
            .own_method(method)
            .or_else(|| diesel::method(self, method))
            .or_else(|| sea::method(self, method));
        let is_on_orm = matches!(method.receiver, Value::Query(_) | Value::Write(_))
            || method.receiver.entity().is_some();
        if resolved.is_some() && is_on_orm {
            self.callees.resolved.insert(method.name.to_owned());
        } else {
            self.callees.others.insert(method.name.to_owned());
        }
        resolved
            .or_else(|| self.adapter(method))
            .or_else(|| self.condition(method))
            .unwrap_or_else(|| self.unknown_method(method))
    }

    fn own_method(&mut self, method: &Method<'_>) -> Option<Value> {
        let mut callees = self.catalog.functions_named(method.name)?.of(&method.receiver);
        callees.retain(|callee| callee.function.arity_as_method().is_some());
        let result = self.call_own(callees, method.arguments.len() + 1)?;
        self.findings.escape(&method.receiver);
        self.hand_over(method.arguments);
        Some(result)
    }

    fn unknown_method(&mut self, method: &Method<'_>) -> Value {
        self.findings.escape(&method.receiver);
        let namesakes = self.catalog.functions_named(method.name);
        if method.receiver.is_statement() {
            self.callees.certain.extend(namesakes.iter().flat_map(|own| &own.extensions));
        }
        match &method.receiver {
            // Most methods of a builder return the builder.
            Value::Query(_)
            | Value::Write(_)
            | Value::Built(_)
            | Value::UnknownSql
            | Value::Text(_)
            | Value::Constant
                if method.usage != Usage::Awaited =>
            {
                method.receiver.clone()
            }
            Value::Unknown | Value::Own(_) if method.usage == Usage::Awaited => namesakes
                .and_then(|own| own.async_results.get(&(method.arguments.len() + 1)))
                .cloned()
                .unwrap_or_default(),
            _ => Value::Unknown,
        }
    }

    /// Whether a call on a receiver that the check does not know may run a statement.
    pub(crate) fn may_run_statement(&self, method: &Method<'_>) -> bool {
        let has_namesake = self.catalog.functions_named(method.name).is_some_and(|own| own.has_unary_method);
        match method.connection() {
            // An ORM returns a `Result` or a future, and neither may be dropped.
            _ if method.usage == Usage::Discarded => false,
            Connection::Likely => true,
            Connection::Possible => method.receiver.is_unknown() && !has_namesake,
            Connection::No => false,
        }
    }

    /// The query that a method continues. If other code has begun it, this function records what it adds.
    pub(crate) fn continued(&mut self, receiver: &Value) -> Option<QueryId> {
        match receiver {
            Value::Query(id) => Some(*id),
            Value::Built(table) => Some(
                self.findings
                    .query(table.map(Part::given).into_iter().collect(), sea::row_of(self.catalog, *table)),
            ),
            _ => None,
        }
    }
}
