//! Notes the code that is bound to a column although it is not an argument, so that the fix mode can say why
//! a tag is coarse.

use std::ops::ControlFlow;

use sqlparser::ast::{self, AssignmentTarget, Expr, visit_expressions};

use super::changed::rows_of;
use super::parameters::Parameters;
use crate::model::effects::{Refused, Statement};
use crate::sql::{conditions, unqualified};

pub(super) fn add(parsed: &ast::Statement, parameters: &Parameters, statement: &mut Statement) {
    let mut refused = Refused::new();
    let mut note =
        |column, operand: &Expr| refused.extend(parameters.refused(operand).map(|code| (column, code)));
    let _ = visit_expressions(parsed, |expr| {
        for (own, other) in conditions::equal_pairs(expr) {
            if let Some(column) = conditions::column(own) {
                note(column.name, other);
            }
        }
        ControlFlow::<()>::Continue(())
    });
    match parsed {
        ast::Statement::Insert(insert) => {
            for (name, value) in rows_of(insert).into_iter().flat_map(|row| insert.columns.iter().zip(row)) {
                note(unqualified(name), value);
            }
        }
        ast::Statement::Update(update) => {
            for assignment in &update.assignments {
                if let AssignmentTarget::ColumnName(name) = &assignment.target {
                    note(unqualified(name), &assignment.value);
                }
            }
        }
        _ => {}
    }
    statement.uses.iter_mut().for_each(|used| used.refused.clone_from(&refused));
    statement.changes.iter_mut().for_each(|change| change.refused.clone_from(&refused));
}
