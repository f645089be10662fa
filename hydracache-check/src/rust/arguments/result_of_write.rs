//! Traces a function's result back to a query: to its outcome, or to an id that the function binds to it.
//!
//! Only statements at the top of the body count, because they run exactly once.

use syn::spanned::Spanned;
use syn::{Expr, ExprMethodCall, Ident, Item, Member, Pat, ReturnType, Stmt};

use super::declared_types::{derives, first_argument};
use super::driver_parameters::{parameters_of, sqlx_name, start_of};
use super::last_writes::{declares, executor_of, is_last};
use super::runs::Runs;
use crate::model::bindings::{Type, Value};
use crate::model::outcome::Outcome;
use crate::rust::scope::Scope;
use crate::source::{is_written_out, last_word, lone_name, name_of, untyped, without_errors, wrapped_in};
use crate::sql::{Fetched, Returned};

/// Notes in each run which of its outcomes and parameters the function returns.
pub(in crate::rust) fn add_result(scope: &Scope, runs: &mut Runs, outcome: Option<&Outcome>) {
    let statements = &scope.function.body.stmts[..];
    let of_type = success_type(scope).and_then(|written| scope.type_of(scope.function.module, written));
    if let (Some(Stmt::Expr(tail, None)), Some(of_type)) = (statements.last(), of_type) {
        let returned = wrapped_in(tail, "Ok").unwrap_or(tail);
        let mut trace = Trace { scope, statements, runs };
        trace.add(returned, statements.len() - 1, &Part::Whole, Value::result(of_type));
    }
    if let (Some(outcome), Some(call)) = (outcome, runs.returned_call)
        && let Some((start, fetched)) = fetched_by(call, outcome, scope)
        && let Some(run) = runs.only_run_at(start)
    {
        run.rows = Some(fetched);
    }
}

/// The start of the query, and where its rows go, if the outcome's call runs a query of sqlx.
fn fetched_by<'a>(call: &'a Expr, outcome: &Outcome, scope: &Scope<'a>) -> Option<(&'a Expr, Fetched)> {
    let Expr::MethodCall(call) = call else { return None };
    let methods = if outcome.is_list { &["fetch_all"][..] } else { &["fetch_one", "fetch_optional"] };
    let statements = &scope.function.body.stmts[..];
    let at = statements.iter().rposition(|statement| statement.span().start() <= outcome.at)?;
    let (origin, name) = sqlx_call(statements, &call.receiver, at)?;
    let fields = outcome.fields.clone();
    let columns = match (&*name, origin, &outcome.row_type) {
        _ if !methods.iter().any(|method| call.method == method) => return None,
        ("query_scalar", ..) => Returned::Positions(vec![(0, outcome.row.clone()?)]),
        ("query", Expr::Macro(_), _) | ("query_as", Expr::Macro(_), Type::Other) => Returned::Columns(fields),
        ("query_as", Expr::Call(_), Type::Tuple(_)) => Returned::Positions(
            fields.into_iter().filter_map(|(at, own)| Some((at.parse().ok()?, own))).collect(),
        ),
        ("query_as", _, row) => columns_of(scope, row, fields, origin),
        _ => return None,
    };
    let fetched = Fetched { columns, is_list: outcome.is_list, is_final: outcome.is_final };
    Some((start_of(&call.receiver), fetched))
}

/// The type in `Ok`.
pub(super) fn success_type<'a>(scope: &Scope<'a>) -> Option<&'a syn::Type> {
    let ReturnType::Type(_, written) = &scope.function.signature.as_ref()?.output else { return None };
    let syn::Type::Path(named) = &**written else { return None };
    let is_result = |path| matches!(&*last_word(path), "QueryResult" | "Result");
    // The program's own `Result<T>` may wrap its `T`.
    if let Some((_, _, declared)) = scope.declaration(scope.function.module, &named.path) {
        let Item::Type(alias) = declared else { return None };
        let syn::Type::Path(target) = &*alias.ty else { return None };
        let syn::Type::Path(success) = first_argument(&target.path)? else { return None };
        let is_named_so = is_result(&named.path) || is_result(&target.path);
        if !is_named_so || !success.path.is_ident(&alias.generics.type_params().next()?.ident) {
            return None;
        }
    } else if !is_result(&named.path) {
        return None;
    }
    first_argument(&named.path)
}

/// The index of the `let` that a name means in the statement at this index.
pub(super) fn declaration_of(statements: &[Stmt], name: &Ident, at: usize) -> Option<usize> {
    let found = statements[..at].iter().rposition(|statement| declares(statement, name));
    found.filter(|_| is_written_out(name))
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

struct Trace<'a, 'b, 'r> {
    scope: &'b Scope<'a>,
    statements: &'a [Stmt],
    runs: &'b mut Runs<'r>,
}

impl<'a> Trace<'a, '_, '_> {
    /// `value` is this part of the expression, which is in the statement with the index `at`.
    fn add(&mut self, expr: &'a Expr, at: usize, part: &Part, value: Value) {
        let expr = without_errors(expr);
        match (expr, part) {
            _ if let Some(name) = lone_name(expr) => self.add_variable(name, at, part, value),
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
        let Some(at) = declaration_of(self.statements, name, used_at) else { return };
        let Stmt::Local(syn::Local { pat, init: Some(init), .. }) = &self.statements[at] else { return };
        let pattern = untyped(pat);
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

    /// Adds the queries that get the variable as a parameter.
    fn add_parameters(&mut self, name: &Ident, declared_at: usize, value: &Value) {
        for (at, statement) in self.statements.iter().enumerate().skip(declared_at + 1) {
            let (Stmt::Expr(expr, _), Some(_)) = (statement, value.of_type.id()) else { continue };
            let run = without_errors(expr);
            let Expr::MethodCall(call) = run else { continue };
            if call.method != "execute"
                || declaration_of(self.statements, name, at) != Some(declared_at)
                || !is_last(self.statements, at, &[executor_of(call)])
            {
                continue;
            }
            // sqlx has its parameters before `execute`, and the other drivers get them with it.
            let is_sqlx = sqlx_call(self.statements, &call.receiver, at).is_some();
            let query = if is_sqlx { &call.receiver } else { run };
            let Some(executed) = self.runs.only_run_at(start_of(query)) else { continue };
            // A query in a variable may have other parameters before these.
            for (code, parameter) in
                parameters_of(query).iter().rev().zip(executed.parameters.iter_mut().rev())
            {
                if parameter.is_none() && lone_name(without_copies(code)) == Some(name) {
                    *parameter = Some(value.clone());
                }
            }
        }
    }

    fn add_outcome(&mut self, call: &'a ExprMethodCall, at: usize, part: &Part, value: Value) {
        let start = start_of(&call.receiver);
        let Some((origin, name)) = sqlx_call(self.statements, start, at) else { return };
        let returned = match (part, &*name) {
            (Part::RowId, _) => Returned::RowId(value),
            (Part::InsertId, _) => Returned::InsertId(value),
            _ if call.method != "fetch_one" => return,
            (Part::Whole, "query_scalar") | (Part::First, "query_as") => {
                Returned::Positions(vec![(0, value)])
            }
            (Part::Field(column), "query") if matches!(origin, Expr::Macro(_)) => {
                Returned::Columns(vec![(column.clone(), value)])
            }
            (Part::Whole, "query_as") => {
                columns_of(self.scope, &value.of_type, self.scope.fields_of(&value), origin)
            }
            _ => return,
        };
        if is_last(self.statements, at, &[executor_of(call)])
            && let Some(run) = self.runs.only_run_at(start)
        {
            run.returned = Some(returned);
        }
    }
}

/// The call of sqlx that a chain of `bind`s begins with, and its name. It may be in a variable.
fn sqlx_call<'a>(statements: &'a [Stmt], chain: &'a Expr, at: usize) -> Option<(&'a Expr, String)> {
    let mut start = start_of(chain);
    if let Some(name) = lone_name(start) {
        let Stmt::Local(local) = &statements[declaration_of(statements, name, at)?] else { return None };
        start = start_of(&local.init.as_ref()?.expr);
    }
    Some((start, sqlx_name(start)?))
}

/// Those fields of a struct that get the columns with their names.
fn columns_of(scope: &Scope, row: &Type, mut fields: Vec<(String, Value)>, query: &Expr) -> Returned {
    let Some((_, declared)) = scope.struct_of(row) else { return Returned::Columns(Vec::new()) };
    let has_options =
        |attributes: &[syn::Attribute]| attributes.iter().any(|own| own.path().is_ident("sqlx"));
    if !matches!(query, Expr::Macro(_)) && (!derives(declared, "FromRow") || has_options(&declared.attrs)) {
        return Returned::Columns(Vec::new());
    }
    let plain = declared.fields.iter().filter(|field| !has_options(&field.attrs));
    let names: Vec<_> = plain.filter_map(|field| field.ident.as_ref()).map(name_of).collect();
    fields.retain(|(name, _)| names.contains(name));
    Returned::Columns(fields)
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
pub(super) fn is_fixed(pattern: &Pat, name: &Ident) -> bool {
    matches!(pattern, Pat::Ident(variable) if variable.ident == *name && variable.mutability.is_none() && is_written_out(&variable.ident))
}

fn without_copies(expr: &Expr) -> &Expr {
    match expr {
        Expr::Reference(reference) => without_copies(&reference.expr),
        Expr::MethodCall(call) if call.method == "clone" => without_copies(&call.receiver),
        _ => expr,
    }
}
