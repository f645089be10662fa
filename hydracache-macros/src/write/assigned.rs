//! Refuses a target that the body assigns in an argument that it owns.
//!
//! The target is evaluated before the body, which may consume the argument. So it cannot be evaluated again,
//! as one with a `&mut` argument is. Only an assignment counts: a macro cannot see what a call changes, and
//! most calls leave the id alone.

use proc_macro2::TokenStream;
use quote::quote;
use syn::ext::IdentExt;
use syn::visit::{self, Visit};
use syn::{BinOp, Block, Expr, Macro, Member};

use super::changes::{Changes, as_written};
use super::exclusive::is_exclusive;
use crate::cached::signature::Signature;
use crate::diagnostics::Errors;
use crate::parsing::formats::Arguments;

/// Reports the first assignment to something that the code of the `targets` reads.
pub(super) fn refuse(targets: &TokenStream, signature: &Signature, errors: &mut Errors) {
    let Ok(targets) = syn::parse2::<Block>(quote!({ #targets })) else { return };
    let mut read = Read::default();
    read.visit_block(&targets);
    let mut assigned = Assigned::default();
    assigned.visit_block(&signature.item.block);
    let changes = Changes::of(signature);
    for expr in assigned.0 {
        let Some(place) = place_of(expr) else { continue };
        let argument = &place[0];
        // A target that takes a whole argument may ignore most of its fields. One that takes a field uses all
        // of it.
        let has_part = |other: &Place| other.len() > 1 && place.starts_with(other);
        let is_read = read.0.iter().any(|other| other.starts_with(&place) || has_part(other));
        if is_read && changes.has(argument) && !is_exclusive(argument, signature) {
            let place = place.join(".");
            let message = format!(
                "the target is evaluated before the body, so it misses this new value of `{place}`: take \
                 `{argument}` as `&mut`, or assign it before the call. If the target means only the old value, \
                 move `{argument}` to a variable with another name, and change that"
            );
            return errors.on(expr, message);
        }
    }
}

/// A variable and the fields after it, as in `order.customer.id`.
type Place = Vec<String>;

fn place_of(expr: &Expr) -> Option<Place> {
    match expr {
        Expr::Path(path) => Some(vec![as_written(&path.path.get_ident()?.unraw())]),
        Expr::Group(inner) => place_of(&inner.expr),
        Expr::Paren(inner) => place_of(&inner.expr),
        Expr::Field(field) => {
            let mut place = place_of(&field.base)?;
            place.push(match &field.member {
                Member::Named(name) => name.unraw().to_string(),
                Member::Unnamed(position) => position.index.to_string(),
            });
            Some(place)
        }
        _ => None,
    }
}

/// The left sides of the assignments in some code.
#[derive(Default)]
struct Assigned<'a>(Vec<&'a Expr>);

impl<'a> Assigned<'a> {
    fn add(&mut self, left: &'a Expr) {
        match left {
            Expr::Tuple(tuple) => tuple.elems.iter().for_each(|one| self.add(one)),
            _ => self.0.push(left),
        }
    }
}

impl<'a> Visit<'a> for Assigned<'a> {
    fn visit_expr(&mut self, expr: &'a Expr) {
        match expr {
            Expr::Assign(assign) => self.add(&assign.left),
            Expr::Binary(binary) if is_assignment(binary.op) => self.add(&binary.left),
            _ => {}
        }
        visit::visit_expr(self, expr);
    }

    /// An inner function has its own variables.
    fn visit_item(&mut self, _: &'a syn::Item) {}
}

fn is_assignment(operator: BinOp) -> bool {
    let is_comparison = matches!(operator, BinOp::Eq(_) | BinOp::Ne(_) | BinOp::Le(_) | BinOp::Ge(_));
    !is_comparison && quote!(#operator).to_string().ends_with('=')
}

/// The places that some code reads.
#[derive(Default)]
struct Read(Vec<Place>);

impl Visit<'_> for Read {
    fn visit_expr(&mut self, expr: &Expr) {
        match place_of(expr) {
            Some(place) => self.0.push(place),
            None => visit::visit_expr(self, expr),
        }
    }

    fn visit_macro(&mut self, call: &Macro) {
        let Some(arguments) = Arguments::of(call) else { return };
        self.0.extend(arguments.captured().into_iter().map(|name| vec![name]));
        for value in &arguments.values {
            self.visit_expr(&value.expr);
        }
    }
}
