//! The value of each kind of expression.

use syn::visit::{self, Visit};
use syn::{Expr, Lit};

use super::{Flow, Usage};
use crate::orm::value::Value;
use crate::source::{FunctionKind, ungrouped, words};

impl Flow<'_> {
    pub(crate) fn value(&mut self, expr: &Expr) -> Value {
        let value = self.evaluate(expr);
        if let Value::Columns(columns) = &value {
            for column in columns {
                self.findings.mention(column, self.clause);
            }
        }
        if let Value::Own(path, _) = &value {
            self.note_conversions(path);
        }
        value
    }

    fn evaluate(&mut self, expr: &Expr) -> Value {
        let expr = ungrouped(expr);
        match expr {
            Expr::Lit(syn::ExprLit { lit: Lit::Str(text), .. }) => Value::Text(text.value()),
            Expr::Lit(_) => Value::Plain,
            Expr::Path(path) => self.variable(expr).unwrap_or_else(|| self.path(path)),
            Expr::Call(call) => self.function_call(call),
            Expr::MethodCall(call) => self.method_call(call, Usage::Other),
            Expr::Await(future) => self.awaited(&future.base),
            Expr::Macro(call) => self.macro_call(&call.mac),
            Expr::Closure(closure) => self.closure(closure, Value::Unknown),
            Expr::Reference(reference) if reference.mutability.is_some() => self.lend(&reference.expr),
            Expr::Reference(syn::ExprReference { expr, .. })
            | Expr::Try(syn::ExprTry { expr, .. })
            | Expr::Unary(syn::ExprUnary { expr, op: syn::UnOp::Deref(_), .. }) => self.value(expr),
            Expr::Block(syn::ExprBlock { block, .. }) | Expr::Async(syn::ExprAsync { block, .. }) => {
                self.block(&block.stmts)
            }
            Expr::Field(field) => {
                let owner = self.value(&field.base);
                self.field(&owner, &field.member)
            }
            Expr::Index(index) => {
                self.value(&index.index);
                self.value(&index.expr)
            }
            Expr::Binary(binary) => {
                let sides = [self.value(&binary.left), self.value(&binary.right)];
                if sides.iter().any(Value::is_sql_expression) { Value::Expression } else { Value::Unknown }
            }
            Expr::Tuple(tuple) => Value::Tuple(tuple.elems.iter().map(|part| self.value(part)).collect()),
            Expr::Array(array) => {
                let elements = array.elems.iter().map(|element| self.value(element)).collect();
                self.list(elements)
            }
            Expr::Struct(literal) => self.struct_literal(literal),
            Expr::Assign(assignment) => {
                let value = self.value(&assignment.right);
                self.assign(&assignment.left, value);
                Value::Nothing
            }
            _ => self.control_flow(expr),
        }
    }

    fn control_flow(&mut self, expr: &Expr) -> Value {
        match expr {
            Expr::Let(test) => {
                let value = self.value(&test.expr);
                self.bind(&test.pat, value);
                Value::Plain
            }
            Expr::If(branch) => {
                let then = self.scoped(|flow| {
                    flow.value(&branch.cond);
                    flow.block(&branch.then_branch.stmts)
                });
                let otherwise =
                    branch.else_branch.as_ref().map_or(Value::Nothing, |(_, other)| self.value(other));
                self.either(then, otherwise)
            }
            Expr::Match(choice) => {
                let subject = self.value(&choice.expr);
                let mut result = Value::Nothing;
                for arm in &choice.arms {
                    let value = self.scoped(|flow| {
                        flow.bind(&arm.pat, subject.clone());
                        flow.value(&arm.body)
                    });
                    result = self.either(result, value);
                }
                result
            }
            Expr::ForLoop(each) => self.scoped(|flow| {
                let element = flow.value(&each.expr);
                flow.bind(&each.pat, element);
                flow.block(&each.body.stmts)
            }),
            _ => self.scoped(|flow| {
                visit::visit_expr(flow, expr);
                let diverges = matches!(expr, Expr::Return(_) | Expr::Break(_) | Expr::Continue(_));
                if diverges { Value::Nothing } else { Value::Unknown }
            }),
        }
    }

    fn path(&mut self, expr: &syn::ExprPath) -> Value {
        let path = full_words(expr);
        if path == ["None"] {
            return Value::Nothing;
        }
        if let Some(last) = expr.path.segments.last() {
            self.move_to(last.ident.span());
        }
        let candidates = self.resolve(&path);
        if let Some(value) = self.orms.iter().find_map(|orm| orm.path(self, &path, &candidates)) {
            return value;
        }
        let Some(name) = candidates.first().and_then(|candidate| candidate.last()) else {
            return Value::Unknown;
        };
        self.callees.others.insert(name.clone());
        let own = self.catalog.functions_named(name).map(|namesakes| namesakes.at(&candidates));
        if let Some(constant) = own.iter().flatten().find(|one| one.function.kind == FunctionKind::Constant) {
            self.callees.certain.insert(constant.id);
            return Value::Constant;
        }
        match candidates.iter().find_map(|candidate| self.catalog.type_at(candidate)) {
            Some(unit_struct) => unit_struct,
            None if path.iter().any(|word| word == "Ordering") => Value::Plain,
            None => Value::Unknown,
        }
    }

    fn awaited(&mut self, future: &Expr) -> Value {
        let value = match future {
            Expr::MethodCall(call) => self.method_call(call, Usage::Awaited),
            other => self.value(other),
        };
        // A query is not a future, so an unknown method has run it.
        if matches!(value, Value::Query(_)) { Value::Unknown } else { value }
    }

    /// `input` is the value of the first parameter.
    pub(super) fn closure(&mut self, closure: &syn::ExprClosure, mut input: Value) -> Value {
        let result = self.scoped(|flow| {
            for parameter in &closure.inputs {
                flow.bind(parameter, std::mem::take(&mut input));
            }
            flow.value(&closure.body)
        });
        Value::Closure(Box::new(result))
    }

    /// The value of `&mut place`.
    fn lend(&mut self, place: &Expr) -> Value {
        let value = self.value(place);
        self.findings.escape(&value);
        // The borrower may push to a list, so its known elements are no longer all.
        let may_grow = matches!(
            value,
            Value::Nothing | Value::Columns(_) | Value::Tuple(_) | Value::Equalities(_) | Value::Route(_)
        );
        if may_grow && matches!(place, Expr::Path(_)) {
            self.assign(place, Value::Unknown);
        }
        value
    }

    pub(super) fn list(&mut self, elements: Vec<Value>) -> Value {
        elements.into_iter().fold(Value::Nothing, |all, element| match (all, element) {
            (Value::Route(first), Value::Route(rest)) => Value::Route([first, rest].concat()),
            (all, element) => self.either(all, element),
        })
    }

    fn struct_literal(&mut self, literal: &syn::ExprStruct) -> Value {
        for field in &literal.fields {
            self.value(&field.expr);
        }
        let rest = literal.rest.as_ref().map_or(Value::Nothing, |rest| self.value(rest));
        let path = words(&literal.path);
        self.resolve(&path);
        let declared = self.catalog.value_of_name(self.scope, &path);
        self.orms
            .iter()
            .find_map(|orm| orm.struct_literal(self, &declared, literal, &rest))
            .unwrap_or(declared)
    }
}

/// Reads `<Type as Trait>::item` as `Type::item`.
pub(super) fn full_words(expr: &syn::ExprPath) -> Vec<String> {
    let path = words(&expr.path);
    match expr.qself.as_ref().map(|qualified| (&*qualified.ty, qualified.position)) {
        Some((syn::Type::Path(owner), position)) => [&words(&owner.path), &path[position..]].concat(),
        _ => path,
    }
}

/// Reaches the operands of the expressions that have no rule.
impl Visit<'_> for Flow<'_> {
    fn visit_expr(&mut self, expr: &Expr) {
        self.value(expr);
    }

    fn visit_block(&mut self, block: &syn::Block) {
        self.block(&block.stmts);
    }
}
