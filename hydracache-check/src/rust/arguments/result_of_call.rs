//! Traces a function's result back to the one call whose rows it returns.
//!
//! The trace follows only what cannot drop a row, or hide an error that a row has caused. Only statements at
//! the top of the body count, because they run exactly once.

use syn::{Expr, ExprMethodCall, ExprStruct, FnArg, GenericArgument, Ident, Member, Pat, Stmt};

use super::declared_types::{element_of, first_argument};
use super::held_values::has_rest;
use super::last_writes::{has_question_mark, is_last, returns_early};
use super::result_of_write::{declaration_of, is_fixed, success_type};
use super::start_of;
use crate::model::bindings::{RESULT, Type, Value};
use crate::model::outcome::Outcome;
use crate::rust::scope::Scope;
use crate::source::{
    Adapter, arguments_of, called_name, called_path, last_word, lone_name, name_of, name_of_member,
    ungrouped, untyped, without_errors, words, wrapped_in,
};

/// The outcome, and the call itself.
pub(in crate::rust) fn outcome_of<'a>(scope: &Scope<'a>) -> Option<(Outcome, &'a Expr)> {
    let statements = &scope.function.body.stmts[..];
    let Some(Stmt::Expr(tail, None)) = statements.last() else { return None };
    let shape = Shape::of(scope)?;
    let at = statements.len() - 1;
    let mut trace = Trace { scope, statements, at, outermost: None, shape, mapped: None, written: None };
    let call = trace.follow(tail)?;
    trace.finish(call)
}

/// What a function's signature says about its rows.
struct Shape {
    row: Value,
    is_fallible: bool,
    is_optional: bool,
}

impl Shape {
    fn of(scope: &Scope) -> Option<Self> {
        let signature = scope.function.signature.as_ref()?;
        let syn::ReturnType::Type(_, whole) = &signature.output else { return None };
        let success = success_type(scope);
        let inside_option = match success.unwrap_or(whole) {
            syn::Type::Path(named) if last_word(&named.path) == "Option" => first_argument(&named.path),
            _ => None,
        };
        let written = inside_option.or(success).unwrap_or(whole);
        let mut row = Value::result(scope.type_of(scope.function.module, written)?);
        if let Some(element) = element_of(row.clone()) {
            // A set drops rows.
            if !matches!(written, syn::Type::Path(named) if last_word(&named.path) == "Vec") {
                return None;
            }
            row = element;
        }
        // In an attribute, the name may then mean the argument.
        let has_namesake = scope.variables.iter().any(|argument| argument.name == RESULT);
        let shape = Self { row, is_fallible: success.is_some(), is_optional: inside_option.is_some() };
        (!has_namesake).then_some(shape)
    }
}

struct Trace<'a, 'b> {
    scope: &'b Scope<'a>,
    statements: &'a [Stmt],
    /// The index of the statement with the current expression.
    at: usize,
    /// The index of the body's statement with the transaction's closure that `statements` are in.
    outermost: Option<usize>,
    shape: Shape,
    /// The fields of a row that the function has moved into its own type.
    mapped: Option<Vec<(String, Value)>>,
    /// The type that the code gives the rows before it maps them.
    written: Option<Type>,
}

impl<'a> Trace<'a, '_> {
    fn follow(&mut self, expr: &'a Expr) -> Option<&'a Expr> {
        let expr = without_errors(expr);
        if let Some(inner) = wrapped_in(expr, "Ok").or_else(|| wrapped_in(expr, "Some")) {
            return self.follow(inner);
        }
        match expr {
            Expr::Path(path) => self.follow_variable(path.path.get_ident()?),
            Expr::Field(field) if self.mapped.is_none() && !self.shape.row.is_in_list() => {
                self.mapped = Some(vec![(name_of_member(&field.member), self.shape.row.clone())]);
                self.follow(&field.base)
            }
            Expr::Struct(literal) if !self.shape.row.is_in_list() => {
                let variable = literal.fields.iter().find_map(|field| Some(field_in(&field.expr)?.0))?;
                self.map(literal, variable)?;
                self.follow_variable(variable)
            }
            Expr::MethodCall(call) => match &*name_of(&call.method) {
                _ if Adapter::Requires.is(call) || Adapter::Unwraps.is(call) => self.follow(&call.receiver),
                // Any other code may report a row that it has found as missing.
                "optional" => {
                    let run = without_errors(&call.receiver);
                    let is_query = |name| call_of(run, name).is_some() && self.is_foreign(name);
                    (is_query("first") || is_query("get_result")).then_some(run)
                }
                "transaction" if self.is_foreign("transaction") => self.follow_transaction(call),
                "collect" if self.shape.row.is_in_list() => self.follow_iterator(&call.receiver),
                "map" if !self.shape.row.is_in_list() => {
                    self.map_with(call.args.first()?)?;
                    self.follow(&call.receiver)
                }
                _ => Some(expr),
            },
            Expr::Call(_) => Some(expr),
            _ => None,
        }
    }

    fn is_foreign(&self, method: &str) -> bool {
        let functions = &self.scope.index.source.functions;
        functions.iter().all(|own| own.name != method || own.arity_as_method().is_none())
    }

    /// The `transaction` of an ORM returns what its closure does.
    fn follow_transaction(&mut self, call: &'a ExprMethodCall) -> Option<&'a Expr> {
        let Expr::Closure(closure) = call.args.first()? else { return None };
        let future = wrapped_in(&closure.body, "pin");
        let body = future
            .or_else(|| Some(&call_of(&closure.body, "scope_boxed")?.receiver))
            .unwrap_or(&closure.body);
        self.outermost.get_or_insert(self.at);
        self.statements = match body {
            Expr::Block(syn::ExprBlock { block, .. }) | Expr::Async(syn::ExprAsync { block, .. }) => {
                &block.stmts
            }
            _ => &[],
        };
        self.at = self.statements.len().saturating_sub(1);
        match self.statements.last() {
            Some(Stmt::Expr(tail, None)) => self.follow(tail),
            Some(_) => None,
            None => self.follow(body),
        }
    }

    fn follow_iterator(&mut self, iterator: &'a Expr) -> Option<&'a Expr> {
        let map = call_of(iterator, "map")?;
        let rows = call_of(&map.receiver, "into_iter").or_else(|| call_of(&map.receiver, "iter"))?;
        self.map_with(map.args.first()?)?;
        self.follow(&rows.receiver)
    }

    fn follow_variable(&mut self, name: &Ident) -> Option<&'a Expr> {
        self.at = declaration_of(self.statements, name, self.at)?;
        let Stmt::Local(syn::Local { attrs, pat, init: Some(init), .. }) = &self.statements[self.at] else {
            return None;
        };
        let is_conditional = attrs.iter().any(|attribute| attribute.path().is_ident("cfg"));
        if is_conditional || init.diverge.is_some() || !is_fixed(self.untyped(pat), name) {
            return None;
        }
        self.follow(&init.expr)
    }

    /// Notes the type in a pattern.
    fn untyped<'p>(&mut self, pattern: &'p Pat) -> &'p Pat {
        let Pat::Type(typed) = pattern else { return pattern };
        self.note_type(&typed.ty);
        &typed.pat
    }

    fn note_type(&mut self, mut written: &syn::Type) {
        while let syn::Type::Path(named) = written
            && matches!(&*last_word(&named.path), "Option" | "Result" | "Vec")
            && let Some(inner) = first_argument(&named.path)
        {
            written = inner;
        }
        if let (Some(_), Some(row @ (Type::Struct(..) | Type::Tuple(_)))) =
            (&self.mapped, self.scope.type_of(self.scope.function.module, written))
        {
            self.written = Some(row);
        }
    }

    /// For the argument of a `map`: a closure or one of the program's functions, with only a struct in it.
    fn map_with(&mut self, mapper: &Expr) -> Option<()> {
        match ungrouped(mapper) {
            Expr::Closure(closure) => {
                let input = closure.inputs.first()?;
                let row = match untyped(input) {
                    Pat::Ident(row) => row,
                    Pat::Tuple(parts) => return self.map_tuple(only_literal(&closure.body)?, parts),
                    _ => return None,
                };
                if let Some((_, field)) = field_in(&closure.body).filter(|(name, _)| **name == row.ident) {
                    self.mapped.replace(vec![(field, self.shape.row.clone())]).is_none().then_some(())?;
                } else {
                    self.map(only_literal(&closure.body)?, &row.ident)?;
                }
                is_fixed(self.untyped(input), &row.ident).then_some(())
            }
            Expr::Path(path) => {
                let [id] = self.scope.functions_at(&words(&path.path), Some(1))[..] else { return None };
                let mapper = self.scope.index.function(id);
                let (Some(FnArg::Typed(input)), [Stmt::Expr(body, None)]) =
                    (mapper.signature.as_ref()?.inputs.first(), &mapper.body.stmts[..])
                else {
                    return None;
                };
                let Pat::Ident(row) = &*input.pat else { return None };
                self.map(only_literal(body)?, &row.ident)?;
                self.written = self.scope.type_of(mapper.module, &input.ty);
                is_fixed(&input.pat, &row.ident).then_some(())
            }
            _ => None,
        }
    }

    fn map(&mut self, literal: &ExprStruct, row: &Ident) -> Option<()> {
        self.note_fields(literal, |expr| match field_in(expr)? {
            (variable, name) if variable == row => Some(name),
            _ => None,
        })
    }

    /// For `|(id, title)| Post { id, title }`.
    fn map_tuple(&mut self, literal: &ExprStruct, row: &syn::PatTuple) -> Option<()> {
        if has_rest(&row.elems) {
            return None;
        }
        self.written = Some(Type::Tuple(vec![Type::Other; row.elems.len()]));
        self.note_fields(literal, |expr| {
            let name = lone_name(expr)?;
            Some(row.elems.iter().position(|part| is_fixed(part, name))?.to_string())
        })
    }

    /// Notes the fields of the literal for which `source` names a field of the row. A second mapping is not
    /// followed.
    fn note_fields(&mut self, literal: &ExprStruct, source: impl Fn(&Expr) -> Option<String>) -> Option<()> {
        let mut fields = Vec::new();
        for field in literal.fields.iter().filter(|field| field.attrs.is_empty()) {
            fields
                .extend(source(&field.expr).zip(self.scope.field_of(self.shape.row.clone(), &field.member)));
        }
        self.mapped.replace(fields).is_none().then_some(())
    }

    fn finish(mut self, call: &'a Expr) -> Option<(Outcome, &'a Expr)> {
        let name = called_name(call)?;
        let arguments = arguments_of(call);
        let statements = &self.scope.function.body.stmts;
        let at = self.outermost.unwrap_or(self.at);
        if returns_early(&statements[at..])
            || (!self.shape.is_fallible && has_question_mark(&statements[at..]))
        {
            return None;
        }
        if let Some(written) = type_argument_of(call) {
            self.note_type(written);
        }
        let Shape { row, is_fallible, is_optional } = self.shape;
        let is_list = row.is_in_list();
        let is_final = is_fallible
            && !is_optional
            && !is_list
            && is_last(statements, at, if self.outermost.is_some() { &[] } else { &arguments });
        let first = self.scope.field_of(row.clone(), &Member::from(0)).filter(|_| self.mapped.is_none());
        let fields_of_first = first.map_or_default(|first| self.scope.fields_of(&first));
        let (row_type, fields, row) = match self.mapped {
            Some(fields) => (self.written.unwrap_or(Type::Other), fields, None),
            None => (row.of_type.clone(), self.scope.fields_of(&row), Some(row)),
        };
        let at = name.span().start();
        Some((Outcome { at, row_type, row, fields, fields_of_first, is_list, is_final }, call))
    }
}

fn call_of<'e>(expr: &'e Expr, method: &str) -> Option<&'e ExprMethodCall> {
    match ungrouped(expr) {
        Expr::MethodCall(call) if call.method == method => Some(call),
        _ => None,
    }
}

fn only_literal(body: &Expr) -> Option<&ExprStruct> {
    match ungrouped(body) {
        Expr::Struct(literal) => Some(literal),
        Expr::Block(block) if let [Stmt::Expr(only, None)] = &block.block.stmts[..] => only_literal(only),
        _ => None,
    }
}

/// `row` and `id` for `row.id` and `row.id.clone()`.
fn field_in(expr: &Expr) -> Option<(&Ident, String)> {
    let expr = call_of(expr, "clone").map_or(expr, |copy| &copy.receiver);
    let Expr::Field(field) = ungrouped(expr) else { return None };
    Some((lone_name(&field.base)?, name_of_member(&field.member)))
}

/// `Post` for `load::<Post>(..)`, and for `query_as::<_, Post>(..).fetch_all(..)`.
fn type_argument_of(call: &Expr) -> Option<&syn::Type> {
    let Expr::MethodCall(call) = call else { return None };
    let list = match (&call.turbofish, start_of(&call.receiver)) {
        (Some(list), _) => list,
        (None, start) => match &called_path(start)?.segments.last()?.arguments {
            syn::PathArguments::AngleBracketed(list) => list,
            _ => return None,
        },
    };
    if let GenericArgument::Type(row) = list.args.last()? { Some(row) } else { None }
}
