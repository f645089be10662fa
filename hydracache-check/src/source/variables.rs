//! Where each variable of a function gets its value, and what may change it.
//!
//! The walks in `rust/` and `orm/` go through a body once. In a loop, a later line can change what an
//! earlier one sees, so a binding needs all the changes first.

use std::ops::Range;
use std::ptr;

use foldhash::HashMap;
use syn::visit::{self, Visit};
use syn::{BinOp, Expr, ExprMethodCall, Ident, Pat, Stmt};

use super::syntax::leaves;
use super::{Function, is_written_out, last_word, name_of, name_of_member, ungrouped};

pub(crate) const PRINTING_MACROS: [&str; 8] =
    ["debug", "eprintln", "error", "format", "info", "println", "trace", "warn"];

#[derive(Default)]
pub(crate) struct Variables<'a> {
    all: Vec<Variable<'a>>,
    mentions: HashMap<*const Expr, Mention>,
    /// The method calls outside macros.
    pub(crate) calls: Vec<&'a ExprMethodCall>,
    /// The indices of the variables in scope.
    visible: Vec<usize>,
}

#[derive(Clone, Copy)]
pub(crate) struct Mention {
    pub(crate) variable: usize,
    /// How many mentions of any variable come before it.
    pub(crate) number: usize,
}

pub(crate) struct Variable<'a> {
    name: &'a Ident,
    pub(crate) is_mutable: bool,
    /// Its first value, which may be inside `Some` or `Ok`.
    pub(crate) value: Option<&'a Expr>,
    pub(crate) later_values: Vec<&'a Expr>,
    pub(crate) changed_fields: Vec<FieldChange<'a>>,
    /// The methods that are called on it.
    pub(crate) methods: Vec<String>,
    /// Other code may change it in any way.
    pub(crate) is_lent: bool,
    pub(crate) uses: usize,
}

pub(crate) struct FieldChange<'a> {
    pub(crate) field: String,
    /// `None` unless it is a plain assignment.
    pub(crate) value: Option<&'a Expr>,
    /// The numbers of the mentions that cannot be reached without it.
    pub(crate) precedes: Range<usize>,
}

#[derive(Clone, Copy, PartialEq)]
enum Assignment {
    Statement,
    InExpression,
}

impl Variable<'_> {
    pub(crate) fn is_declared_by(&self, pattern: &Pat) -> bool {
        whole_variable(pattern).is_some_and(|name| ptr::eq(name, self.name))
    }
}

impl<'a> Variables<'a> {
    pub(crate) fn of(function: &'a Function) -> Self {
        let mut variables = Self::default();
        function.signature.iter().for_each(|signature| variables.visit_signature(signature));
        variables.visit_block(&function.body);
        variables
    }

    pub(crate) fn mention(&self, expr: &Expr) -> Option<Mention> {
        self.mentions.get(&ptr::from_ref(expr)).copied()
    }

    pub(crate) fn get(&self, mention: Mention) -> &Variable<'a> {
        &self.all[mention.variable]
    }

    pub(crate) fn declared_as(&self, name: &Ident) -> Option<&Variable<'a>> {
        self.all.iter().find(|variable| ptr::eq(variable.name, name))
    }

    fn position(&self, name: &Ident) -> Option<usize> {
        self.visible.iter().copied().rfind(|&at| self.all[at].name == name)
    }

    /// The variable in which a place is, and its outermost field.
    fn owner_of(&mut self, place: &Expr) -> Option<(&mut Variable<'a>, Option<String>)> {
        match ungrouped(place) {
            Expr::Path(path) => self.position(path.path.get_ident()?).map(|at| (&mut self.all[at], None)),
            Expr::Field(field) => {
                let (variable, outer) = self.owner_of(&field.base)?;
                Some((variable, outer.or(Some(name_of_member(&field.member)))))
            }
            Expr::Index(syn::ExprIndex { expr, .. }) | Expr::Unary(syn::ExprUnary { expr, .. }) => {
                self.owner_of(expr)
            }
            _ => None,
        }
    }

    fn lend(&mut self, place: &Expr) {
        match self.owner_of(place) {
            Some((variable, Some(field))) => {
                variable.changed_fields.push(FieldChange { field, value: None, precedes: 0..0 });
            }
            Some((variable, None)) => variable.is_lent = true,
            None => {}
        }
    }

    fn lend_all(&mut self) {
        for &at in &self.visible {
            self.all[at].is_lent |= self.all[at].is_mutable;
        }
    }

    fn assign(&mut self, place: &'a Expr, value: &'a Expr, assignment: Assignment) {
        self.visit_expr(value);
        let precedes =
            if assignment == Assignment::Statement { self.mentions.len()..usize::MAX } else { 0..0 };
        match (place, self.owner_of(place)) {
            (Expr::Path(_), Some((variable, _))) => variable.later_values.push(value),
            (Expr::Field(own), Some((variable, Some(field)))) if matches!(*own.base, Expr::Path(_)) => {
                variable.changed_fields.push(FieldChange { field, value: Some(value), precedes });
            }
            (_, Some(_)) => self.lend(place),
            // It may be a pattern, as in `(a, b) = pair`.
            (_, None) => self.lend_all(),
        }
    }

    fn declare(&mut self, pattern: &'a Pat, value: Option<&'a Expr>) {
        self.visit_pat(pattern);
        let name = whole_variable(pattern).filter(|name| is_written_out(name));
        if let Some(at) = name.and_then(|name| self.all.iter().rposition(|own| ptr::eq(own.name, name))) {
            self.all[at].value = value;
        }
    }

    fn in_scope(&mut self, visit: impl FnOnce(&mut Self)) {
        let outside = self.visible.len();
        visit(self);
        self.visible.truncate(outside);
    }
}

impl<'a> Visit<'a> for Variables<'a> {
    fn visit_pat_ident(&mut self, pattern: &'a syn::PatIdent) {
        // A macro's own variable does not hide its namesake, and `ref mut` borrows from whatever it matches.
        let is_hygienic = !is_written_out(&pattern.ident) && self.position(&pattern.ident).is_some();
        if is_hygienic || (pattern.by_ref.is_some() && pattern.mutability.is_some()) {
            self.lend_all();
        }
        self.visible.push(self.all.len());
        self.all.push(Variable {
            name: &pattern.ident,
            is_mutable: pattern.mutability.is_some(),
            value: None,
            later_values: Vec::new(),
            changed_fields: Vec::new(),
            methods: Vec::new(),
            is_lent: false,
            uses: 0,
        });
        visit::visit_pat_ident(self, pattern);
    }

    fn visit_block(&mut self, block: &'a syn::Block) {
        let known: Vec<_> = self.all.iter().map(|variable| variable.changed_fields.len()).collect();
        self.in_scope(|variables| visit::visit_block(variables, block));
        for (at, variable) in self.all.iter_mut().enumerate() {
            for change in &mut variable.changed_fields[known.get(at).copied().unwrap_or(0)..] {
                change.precedes.end = change.precedes.end.min(self.mentions.len());
            }
        }
    }

    fn visit_stmt(&mut self, statement: &'a Stmt) {
        match statement {
            Stmt::Expr(Expr::Assign(new), _) => self.assign(&new.left, &new.right, Assignment::Statement),
            Stmt::Local(local) => {
                local.init.iter().for_each(|init| self.visit_local_init(init));
                // With another `cfg`, the name means an earlier variable.
                let is_conditional = local.attrs.iter().any(|attribute| attribute.path().is_ident("cfg"));
                let value = local.init.as_ref().filter(|_| !is_conditional);
                self.declare(&local.pat, value.map(|own| &*own.expr));
            }
            _ => visit::visit_stmt(self, statement),
        }
    }

    fn visit_expr(&mut self, expr: &'a Expr) {
        match expr {
            Expr::Path(path) => {
                if let Some(name) = path.path.get_ident()
                    && let Some(variable) = self.position(name)
                {
                    self.all[variable].uses += 1;
                    if is_written_out(name) {
                        self.mentions.insert(expr, Mention { variable, number: self.mentions.len() });
                    }
                }
            }
            Expr::Assign(new) => self.assign(&new.left, &new.right, Assignment::InExpression),
            Expr::Let(test) => {
                self.visit_expr(&test.expr);
                self.declare(&test.pat, Some(&test.expr));
            }
            Expr::If(choice) => {
                self.in_scope(|variables| {
                    variables.visit_expr(&choice.cond);
                    variables.visit_block(&choice.then_branch);
                });
                choice.else_branch.iter().for_each(|(_, otherwise)| self.visit_expr(otherwise));
            }
            Expr::Match(choice) => {
                self.visit_expr(&choice.expr);
                for arm in &choice.arms {
                    self.in_scope(|variables| {
                        variables.declare(&arm.pat, Some(&choice.expr));
                        variables.visit_expr(&arm.body);
                    });
                }
            }
            Expr::ForLoop(each) => self.in_scope(|variables| {
                variables.visit_expr(&each.expr);
                variables.visit_pat(&each.pat);
                variables.visit_block(&each.body);
            }),
            Expr::While(_) | Expr::Closure(_) => {
                self.in_scope(|variables| visit::visit_expr(variables, expr));
            }
            _ => visit::visit_expr(self, expr),
        }
    }

    fn visit_expr_reference(&mut self, reference: &'a syn::ExprReference) {
        if reference.mutability.is_some() {
            self.lend(&reference.expr);
        }
        visit::visit_expr_reference(self, reference);
    }

    fn visit_expr_binary(&mut self, binary: &'a syn::ExprBinary) {
        let only_reads = matches!(
            binary.op,
            BinOp::Eq(_) | BinOp::Ne(_) | BinOp::Lt(_) | BinOp::Le(_) | BinOp::Gt(_) | BinOp::Ge(_)
        );
        if !only_reads {
            self.lend(&binary.left);
        }
        visit::visit_expr_binary(self, binary);
    }

    fn visit_expr_method_call(&mut self, call: &'a ExprMethodCall) {
        self.calls.push(call);
        let name = name_of(&call.method);
        match self.owner_of(&call.receiver) {
            Some((variable, None)) => variable.methods.push(name),
            Some((variable, Some(_))) if variable.is_mutable && !only_reads(&name) => {
                self.lend(&call.receiver);
            }
            _ => {}
        }
        visit::visit_expr_method_call(self, call);
    }

    /// The code in a macro call is parsed anew each time, so nothing can refer to it.
    fn visit_macro(&mut self, call: &'a syn::Macro) {
        let may_change = !PRINTING_MACROS.contains(&&*last_word(&call.path));
        for token in leaves(call.tokens.clone()) {
            let proc_macro2::TokenTree::Ident(name) = token else { continue };
            let Some(at) = self.position(&name) else { continue };
            self.all[at].uses += 1;
            self.all[at].is_lent |= may_change && self.all[at].is_mutable;
        }
    }
}

/// Whether a method with this name takes `&self` by convention.
pub(crate) fn only_reads(method: &str) -> bool {
    method.starts_with("is_")
        || matches!(method, "as_deref" | "as_ref" | "as_str" | "clone" | "len" | "to_owned" | "to_string")
}

/// The variable that gets the whole value, or the content of its `Some` or `Ok`.
fn whole_variable(pattern: &Pat) -> Option<&Ident> {
    match pattern {
        Pat::Ident(variable) if variable.by_ref.is_none() => Some(&variable.ident),
        Pat::Type(syn::PatType { pat, .. }) | Pat::Guard(syn::PatGuard { pat, .. }) => whole_variable(pat),
        Pat::TupleStruct(wrapper) if matches!(&*last_word(&wrapper.path), "Ok" | "Some") => {
            whole_variable(wrapper.elems.first()?)
        }
        _ => None,
    }
}
