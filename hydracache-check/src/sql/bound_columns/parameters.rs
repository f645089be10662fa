//! The binding of each `?` or `$1` in a statement.

use std::ops::ControlFlow::{self, Continue};

use sqlparser::ast::{DataType, Expr, Statement, Value, ValueWithSpan, Visit, Visitor};
use sqlparser::tokenizer::Location;

use crate::model::bindings::{Binding, Id};

pub(super) struct Parameters<'a> {
    bindings: &'a [Option<Binding>],
    /// Where each `?` without a number is, in order.
    unnumbered: Vec<Location>,
}

impl<'a> Parameters<'a> {
    pub(super) fn of(parsed: &Statement, words: &[&str], bindings: &'a [Option<Binding>]) -> Self {
        let mut found = Unnumbered(Vec::new());
        let _ = parsed.visit(&mut found);
        let mut unnumbered = found.0;
        unnumbered.sort();
        // In SQLite, a parameter with a number or a name moves each `?` after it.
        let all = words.iter().filter(|word| matches!(**word, "?" | ":" | "@")).count();
        let is_mixed = !unnumbered.is_empty() && unnumbered.len() != all;
        Self { bindings: if is_mixed { &[] } else { bindings }, unnumbered }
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
            Expr::Value(value) => self.bindings.get(self.position_of(value)?)?.clone(),
            _ => None,
        }
    }

    pub(super) fn position_of(&self, value: &ValueWithSpan) -> Option<usize> {
        let Value::Placeholder(name) = &value.value else { return None };
        match name.strip_prefix(['?', '$'])? {
            "" => self.unnumbered.iter().position(|start| *start == value.span.start),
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

struct Unnumbered(Vec<Location>);

impl Visitor for Unnumbered {
    type Break = ();

    fn pre_visit_value(&mut self, value: &ValueWithSpan) -> ControlFlow<()> {
        if matches!(&value.value, Value::Placeholder(name) if name == "?") {
            self.0.push(value.span.start);
        }
        Continue(())
    }
}
