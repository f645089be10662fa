//! Traces a function's result back to a query: to its outcome, or to an id that the function binds to it.
//!
//! Only statements at the top of the body count, because they run exactly once.

use syn::{Expr, ExprMethodCall, Ident, Item, Member, Pat, ReturnType, Stmt};

use super::drivers::{parameters_of, sqlx_name, start_of};
use super::last_writes::{declares, is_last};
use super::types::{derives, first_argument};
use super::values::is_written_out;
use super::without_errors;
use crate::queries::bindings::{RESULT, Type, Value};
use crate::queries::code::scope::Scope;
use crate::queries::sql::Returned;
use crate::source::{last_word, name_of, wrapped_in};

/// Where in a query the result comes from.
pub(super) enum Source {
    Outcome(Returned),
    /// A parameter is this part of the result. A query in a variable may have others before it.
    Parameter {
        from_end: usize,
        value: Value,
    },
}

/// Each source, with the start of its query.
pub(super) fn sources<'a>(scope: &Scope<'a>) -> Vec<(&'a Expr, Source)> {
    let statements = &scope.function.body.stmts[..];
    let (Some(Stmt::Expr(tail, None)), Some(of_type)) = (statements.last(), type_of_result(scope)) else {
        return Vec::new();
    };
    let result = Value { path: vec![RESULT.to_owned()], of_type, argument: None, visible_in: Vec::new() };
    let mut trace = Trace { scope, statements, found: Vec::new() };
    trace.add(wrapped_in(tail, "Ok").unwrap_or(tail), statements.len() - 1, &Part::Whole, result);
    trace.found
}

/// The type in `Ok`.
fn type_of_result(scope: &Scope) -> Option<Type> {
    let ReturnType::Type(_, written) = &scope.function.signature.as_ref()?.output else { return None };
    let syn::Type::Path(named) = &**written else { return None };
    if last_word(&named.path) != "Result" {
        return None;
    }
    // The program's own `Result<T>` may wrap its `T`.
    if let Some((_, _, declared)) = scope.declaration(scope.function.module, &named.path) {
        let Item::Type(alias) = declared else { return None };
        let syn::Type::Path(target) = &*alias.ty else { return None };
        let syn::Type::Path(success) = first_argument(&target.path)? else { return None };
        if !success.path.is_ident(&alias.generics.type_params().next()?.ident) {
            return None;
        }
    }
    scope.type_of(scope.function.module, first_argument(&named.path)?)
}

/// Which part of an expression's value the function returns.
enum Part {
    Whole,
    RowId,
    InsertId,
    /// The first element of a tuple.
    First,
    Field(String),
}

struct Trace<'a, 'b> {
    scope: &'b Scope<'a>,
    statements: &'a [Stmt],
    found: Vec<(&'a Expr, Source)>,
}

impl<'a> Trace<'a, '_> {
    /// `value` is this part of the expression, which is in the statement with the index `at`.
    fn add(&mut self, expr: &'a Expr, at: usize, part: &Part, value: Value) {
        let expr = without_errors(expr);
        match (expr, part) {
            (Expr::Path(path), _) => {
                if let Some(name) = path.path.get_ident() {
                    self.add_variable(name, at, part, value);
                }
            }
            (Expr::MethodCall(call), _) if call.method == "fetch_one" || call.method == "execute" => {
                self.add_outcome(call, at, part, value);
            }
            (Expr::Struct(literal), Part::Whole) => {
                // After a query inside the literal, another field might still fail.
                for field in literal.fields.iter().filter(|field| is_in_variable(&field.expr)) {
                    if let Some(inner) = self.scope.field_of(value.clone(), &field.member) {
                        self.add(&field.expr, at, part, inner);
                    }
                }
            }
            (_, Part::Whole) => {
                if let Some((outer, part)) = part_in(expr) {
                    self.add(outer, at, &part, value);
                }
            }
            _ => {}
        }
    }

    fn add_variable(&mut self, name: &Ident, used_at: usize, part: &Part, value: Value) {
        let Some(at) = self.declaration_of(name, used_at) else { return };
        let Stmt::Local(syn::Local { pat, init: Some(init), .. }) = &self.statements[at] else { return };
        let pattern = if let Pat::Type(typed) = pat { &*typed.pat } else { pat };
        match (pattern, part) {
            _ if init.diverge.is_some() => {}
            (Pat::Tuple(tuple), Part::Whole)
                if tuple.elems.first().is_some_and(|first| is_fixed(first, name)) =>
            {
                self.add(&init.expr, at, &Part::First, value);
            }
            _ if is_fixed(pattern, name) => {
                if matches!(part, Part::Whole) {
                    self.add_parameters(name, at, &value);
                }
                self.add(&init.expr, at, part, value);
            }
            _ => {}
        }
    }

    /// The index of the `let` that a name means in the statement at this index.
    fn declaration_of(&self, name: &Ident, at: usize) -> Option<usize> {
        let found = self.statements[..at].iter().rposition(|statement| declares(statement, name));
        found.filter(|_| is_written_out(name))
    }

    /// Adds the queries that get the variable as a parameter.
    fn add_parameters(&mut self, name: &Ident, declared_at: usize, value: &Value) {
        for (at, statement) in self.statements.iter().enumerate().skip(declared_at + 1) {
            let (Stmt::Expr(expr, _), Some(_)) = (statement, value.of_type.id()) else { continue };
            let run = without_errors(expr);
            let Expr::MethodCall(call) = run else { continue };
            if call.method != "execute"
                || self.declaration_of(name, at) != Some(declared_at)
                || !is_last(self.statements, at, call)
            {
                continue;
            }
            // sqlx has its parameters before `execute`, and the other drivers get them with it.
            let query = if self.sqlx_call(&call.receiver, at).is_some() { &call.receiver } else { run };
            for (from_end, parameter) in parameters_of(query).iter().rev().enumerate() {
                if matches!(without_copies(parameter), Expr::Path(path) if path.path.is_ident(name)) {
                    self.found.push((start_of(query), Source::Parameter { from_end, value: value.clone() }));
                }
            }
        }
    }

    fn add_outcome(&mut self, call: &'a ExprMethodCall, at: usize, part: &Part, value: Value) {
        let start = start_of(&call.receiver);
        let Some((origin, name)) = self.sqlx_call(start, at) else { return };
        let is_macro = matches!(origin, Expr::Macro(_));
        let returned = match (part, &*name) {
            (Part::RowId, _) => Returned::RowId(value),
            (Part::InsertId, _) => Returned::InsertId(value),
            _ if call.method != "fetch_one" => return,
            (Part::Whole, "query_scalar") | (Part::First, "query_as") => Returned::FirstColumn(value),
            (Part::Field(column), "query") if is_macro => Returned::Columns(vec![(column.clone(), value)]),
            (Part::Whole, "query_as") => Returned::Columns(self.columns_of(&value, is_macro)),
            _ => return,
        };
        if is_last(self.statements, at, call) {
            self.found.push((start, Source::Outcome(returned)));
        }
    }

    /// The call of sqlx that a chain of `bind`s begins with, and its name. It may be in a variable.
    fn sqlx_call(&self, chain: &'a Expr, at: usize) -> Option<(&'a Expr, String)> {
        let Expr::Path(variable) = start_of(chain) else {
            return Some((start_of(chain), sqlx_name(start_of(chain))?));
        };
        let Stmt::Local(local) = &self.statements[self.declaration_of(variable.path.get_ident()?, at)?]
        else {
            return None;
        };
        let value = start_of(&local.init.as_ref()?.expr);
        Some((value, sqlx_name(value)?))
    }

    /// The fields of a struct that get the columns with their names.
    fn columns_of(&self, row: &Value, is_macro: bool) -> Vec<(String, Value)> {
        let Some((_, declared)) = self.scope.struct_of(&row.of_type) else { return Vec::new() };
        let has_options =
            |attributes: &[syn::Attribute]| attributes.iter().any(|own| own.path().is_ident("sqlx"));
        if !is_macro && (!derives(declared, "FromRow") || has_options(&declared.attrs)) {
            return Vec::new();
        }
        let columns = declared.fields.iter().filter(|field| !has_options(&field.attrs)).filter_map(|field| {
            let name = field.ident.as_ref()?;
            Some((name_of(name), self.scope.field_of(row.clone(), &Member::Named(name.clone()))?))
        });
        columns.collect()
    }
}

/// The expression from which this one takes a part, and that part.
fn part_in(expr: &Expr) -> Option<(&Expr, Part)> {
    match expr {
        Expr::Field(field) => match &field.member {
            Member::Named(name) => Some((&field.base, Part::Field(name_of(name)))),
            Member::Unnamed(position) => (position.index == 0).then_some((&field.base, Part::First)),
        },
        // MySQL's generated keys are unsigned, and never as large as the limit of an `i64`.
        Expr::Cast(cast) if matches!(&*cast.ty, syn::Type::Path(named) if named.path.is_ident("i64")) => {
            part_in(&cast.expr).filter(|(_, part)| matches!(part, Part::InsertId))
        }
        Expr::MethodCall(call) => match (&*name_of(&call.method), call.args.first()) {
            ("last_insert_rowid", None) => Some((&call.receiver, Part::RowId)),
            ("last_insert_id", None) => Some((&call.receiver, Part::InsertId)),
            ("map", Some(Expr::Closure(closure))) => {
                let (Expr::Path(input), part) = part_in(&closure.body)? else { return None };
                is_fixed(closure.inputs.first()?, input.path.get_ident()?).then_some((&call.receiver, part))
            }
            _ => None,
        },
        _ => None,
    }
}

/// Whether the expression is a variable, or a part of one.
fn is_in_variable(expr: &Expr) -> bool {
    matches!(part_in(expr).map_or(expr, |(outer, _)| outer), Expr::Path(_))
}

/// Whether the pattern is an immutable variable with this name.
fn is_fixed(pattern: &Pat, name: &Ident) -> bool {
    matches!(pattern, Pat::Ident(variable) if variable.ident == *name && variable.mutability.is_none() && is_written_out(&variable.ident))
}

fn without_copies(expr: &Expr) -> &Expr {
    match expr {
        Expr::Reference(reference) => without_copies(&reference.expr),
        Expr::MethodCall(call) if call.method == "clone" => without_copies(&call.receiver),
        _ => expr,
    }
}
