//! The binding of each `?` or `$1` in a statement.

use std::ops::ControlFlow::{self, Continue};

use sqlparser::ast::{DataType, Expr, Statement, Value, ValueWithSpan, Visit, Visitor};
use sqlparser::tokenizer::Location;

use super::Bound;
use crate::model::bindings::{Binding, Id};

pub(super) struct Parameters<'a> {
    bound: &'a Bound,
    /// Where each `?` without a number is, in order.
    unnumbered: Vec<Location>,
    /// Whether the statement mixes `?` with numbered or named parameters, so the positions are unknown.
    is_mixed: bool,
}

impl<'a> Parameters<'a> {
    pub(super) fn of(parsed: &Statement, words: &[&str], bound: &'a Bound) -> Self {
        let mut found = Self { bound, unnumbered: Vec::new(), is_mixed: false };
        let _ = parsed.visit(&mut found);
        found.unnumbered.sort();
        // In SQLite, a parameter with a number or a name moves each `?` after it.
        let all = words.iter().filter(|word| matches!(**word, "?" | ":" | "@")).count();
        found.is_mixed = !found.unnumbered.is_empty() && found.unnumbered.len() != all;
        found
    }

    /// The binding, if the expression is a parameter with an argument.
    pub(super) fn argument(&self, expr: &Expr) -> Option<Binding> {
        self.argument_or_result(expr).filter(|binding| !binding.has_result())
    }

    pub(super) fn argument_or_result(&self, expr: &Expr) -> Option<Binding> {
        match expr {
            Expr::Nested(inner) => self.argument_or_result(inner),
            Expr::Cast { expr: inner, data_type, .. } => {
                let mut binding = self.argument_or_result(inner)?;
                binding.is_exact &= binding.values.iter().all(|value| keeps(data_type, value.of_type.id()));
                Some(binding)
            }
            _ if self.is_mixed => None,
            _ => self.bound.parameters.get(self.position_of(expr)?)?.clone(),
        }
    }

    /// The code, if the expression is a parameter without an argument.
    pub(super) fn refused(&self, expr: &Expr) -> Option<String> {
        self.bound.refused.get(&self.position_of(expr)?).cloned()
    }

    fn position_of(&self, expr: &Expr) -> Option<usize> {
        let Expr::Value(ValueWithSpan { value: Value::Placeholder(name), span }) = expr else { return None };
        match name.strip_prefix(['?', '$'])? {
            "" => self.unnumbered.iter().position(|start| *start == span.start),
            number => number.parse::<usize>().ok()?.checked_sub(1),
        }
    }
}

/// Whether a cast leaves such an id as it is.
fn keeps(target: &DataType, id: Option<Id>) -> bool {
    use DataType::{BigInt, Bytea, Int, Int4, Int8, Integer, Text, Uuid};
    matches!(
        (target, id),
        (BigInt(_) | Int(_) | Int4(_) | Int8(_) | Integer(_), Some(Id::Integer(_)))
            | (Text, Some(Id::Text))
            | (Bytea, Some(Id::Bytes))
            | (Uuid, Some(Id::Uuid))
    )
}

impl Visitor for Parameters<'_> {
    type Break = ();

    fn pre_visit_value(&mut self, value: &ValueWithSpan) -> ControlFlow<()> {
        if matches!(&value.value, Value::Placeholder(name) if name == "?") {
            self.unnumbered.push(value.span.start);
        }
        Continue(())
    }
}
