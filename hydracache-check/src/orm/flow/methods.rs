//! Method calls.

use syn::{Expr, GenericArgument};

use super::{Clause, Connection, Flow, Method, Usage, containers};
use crate::orm::findings::Part;
use crate::orm::value::{QueryId, Value};
use crate::source::name_of;

impl Flow<'_> {
    pub(super) fn method_call(&mut self, call: &syn::ExprMethodCall, usage: Usage) -> Value {
        let name = name_of(&call.method);
        let receiver = self.value(&call.receiver);
        let arguments = self.arguments(call, &name, &receiver);
        self.move_to(call.method.span());
        let adds = matches!(&*name, "push" | "push_back" | "push_str" | "extend" | "append");
        let is_opaque =
            matches!(receiver, Value::Own(..) | Value::Foreign(_) | Value::Built(_) | Value::Unknown);
        let grows_variable = adds && !is_opaque && matches!(*call.receiver, Expr::Path(_));
        if grows_variable && let ([element], Usage::Discarded) = (&arguments[..], usage) {
            self.assign(&call.receiver, element.clone());
            return Value::Nothing;
        }
        let output = match call.turbofish.as_ref().and_then(|list| list.args.first()) {
            Some(GenericArgument::Type(output)) => Some(self.catalog.value_of_type(self.scope, output)),
            _ => None,
        };
        let syntax = call.args.iter().collect();
        let method = Method { name: &name, receiver, arguments: &arguments, syntax, output, usage };
        self.apply(&method, Some(call))
    }

    fn arguments(&mut self, call: &syn::ExprMethodCall, name: &str, receiver: &Value) -> Vec<Value> {
        let outer = self.clause;
        self.clause = match name {
            "filter" | "or_filter" | "having" | "and_where" | "cond_where" => Clause::Filter,
            "select" | "column_as" => Clause::Selection,
            "order" | "order_by" | "order_by_asc" | "order_by_desc" | "then_order_by" => Clause::Order,
            "on" | "set" | "values" | "col_expr" => Clause::Other,
            _ => outer,
        };
        let mut arguments = Vec::new();
        for argument in &call.args {
            arguments.push(match argument {
                Expr::Closure(closure) if containers::passes_content(name) => {
                    self.closure(closure, receiver.clone())
                }
                other => self.value(other),
            });
        }
        self.clause = outer;
        arguments
    }

    pub(super) fn apply(&mut self, method: &Method<'_>, call: Option<&syn::ExprMethodCall>) -> Value {
        let resolved = self.own_method(method).or_else(|| self.method_of_orm(method, call));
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

    fn method_of_orm(&mut self, method: &Method<'_>, call: Option<&syn::ExprMethodCall>) -> Option<Value> {
        let first_write = self.findings.writes.len();
        let result = self.orms.iter().find_map(|orm| orm.method(self, method));
        if let Some(call) = call {
            let seen = self.seen(method.name, method.receiver.clone(), method.arguments, first_write);
            self.trace.add(call, seen);
        }
        if matches!(method.receiver, Value::Built(_) | Value::Own(..) | Value::Unknown) {
            self.findings.has_loose_columns |= method.arguments.iter().any(Value::has_columns);
        }
        result
    }

    fn own_method(&mut self, method: &Method<'_>) -> Option<Value> {
        let catalog = self.catalog;
        let namesakes = catalog.functions_named(method.name)?;
        let mut receiver = &method.receiver;
        let mut callees = namesakes.of(receiver);
        if callees.is_empty()
            && let Some(content) = catalog.content_of(receiver)
        {
            receiver = content;
            callees = namesakes.of(content);
        }
        callees.retain(|callee| callee.function.arity_as_method().is_some());
        let for_arguments = match (receiver, &callees[..]) {
            (Value::Own(_, types), [only]) if !types.is_empty() && only.result != Value::Built(None) => {
                catalog.result_for(only.function, types)
            }
            _ => None,
        };
        for own in callees.iter().filter(|own| catalog.generic_writes.contains_key(&own.id)) {
            let arguments = [std::slice::from_ref(receiver), method.arguments].concat();
            self.add_generic_writes(own, method.output.as_slice(), &arguments);
        }
        let result = self.call_own(callees, method.arguments.len() + 1)?;
        self.findings.escape(receiver);
        self.hand_over(method.arguments);
        Some(for_arguments.unwrap_or(result))
    }

    fn unknown_method(&mut self, method: &Method<'_>) -> Value {
        self.findings.escape(&method.receiver);
        let namesakes = self.catalog.functions_named(method.name);
        if method.receiver.is_statement() {
            self.callees.certain.extend(namesakes.iter().flat_map(|own| &own.extensions));
        }
        let is_text = matches!(method.receiver, Value::UnknownSql | Value::Text(_) | Value::Constant);
        let is_awaited = method.usage == Usage::Awaited;
        match &method.receiver {
            // Most methods of a builder return the builder.
            builder if !is_awaited && (builder.is_statement() || is_text) => builder.clone(),
            Value::Unknown | Value::Own(..) if is_awaited => {
                let result = namesakes.and_then(|own| own.async_results.get(&(method.arguments.len() + 1)));
                result.cloned().unwrap_or_default()
            }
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
                    .query(table.map(Part::given).into_iter().collect(), self.catalog.row_of(*table)),
            ),
            _ => None,
        }
    }
}
