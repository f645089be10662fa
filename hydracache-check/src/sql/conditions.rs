//! The columns in a condition, and what they must equal.

use std::ops::ControlFlow;

use sqlparser::ast::{
    BinaryOperator, Expr, FunctionArguments, InTarget, JoinConstraint, JoinOperator, Value, visit_expressions,
};

use super::{lower, qualifier, unqualified};

/// Those that are not named like `array_agg`.
const AGGREGATES: &str = "avg bit_and bit_or bit_xor bool_and bool_or count every group_concat json_group_array \
    json_group_object jsonb_group_array jsonb_group_object max median min std stddev stddev_pop stddev_samp sum \
    total var_pop var_samp variance";

#[derive(Clone)]
pub(super) struct Column {
    /// The table or alias before the dot.
    pub(super) qualifier: Option<String>,
    pub(super) name: String,
}

#[derive(Clone)]
pub(super) enum Operand {
    Parameter,
    Column(Column),
    Other,
}

pub(super) type Equality = (Column, Operand);

pub(super) fn column(expr: &Expr) -> Option<Column> {
    match expr {
        Expr::Identifier(name) => Some(Column { qualifier: None, name: lower(name) }),
        Expr::CompoundIdentifier(parts) => {
            let [qualifier, name] = parts.last_chunk()?;
            Some(Column { qualifier: Some(lower(qualifier)), name: lower(name) })
        }
        _ => None,
    }
}

/// The columns that an expression mentions itself, and not through its operands.
pub(super) fn own_columns(expr: &Expr) -> Vec<Column> {
    let Expr::MatchAgainst { columns, .. } = expr else { return Vec::from_iter(column(expr)) };
    columns.iter().map(|name| Column { qualifier: qualifier(name), name: unqualified(name) }).collect()
}

pub(super) fn columns_in(condition: &Expr) -> Vec<Column> {
    let mut columns = Vec::new();
    let _ = visit_expressions(condition, |expr| {
        columns.extend(own_columns(expr));
        ControlFlow::<()>::Continue(())
    });
    columns
}

pub(super) fn is_aggregate(expr: &Expr) -> bool {
    let Expr::Function(function) = expr else { return false };
    let name = unqualified(&function.name);
    // Neither a window nor SQLite's `max(a, b)` makes a row.
    let has_several = matches!(&function.args, FunctionArguments::List(list) if list.args.len() > 1);
    if function.over.is_some() || (has_several && matches!(&*name, "max" | "min")) {
        return false;
    }
    name.ends_with("agg") || AGGREGATES.split(' ').any(|aggregate| aggregate == name)
}

/// The parts that `AND` joins.
pub(super) fn terms(condition: &Expr) -> Vec<&Expr> {
    match condition {
        Expr::Nested(inner) => terms(inner),
        Expr::BinaryOp { left, op: BinaryOperator::And, right } => [terms(left), terms(right)].concat(),
        _ => vec![condition],
    }
}

/// The equalities that hold for each row that passes the condition.
pub(super) fn equalities(condition: &Expr) -> Vec<Equality> {
    terms(condition).into_iter().flat_map(equalities_of_term).collect()
}

fn equalities_of_term(term: &Expr) -> Vec<Equality> {
    let equate = |left, right| Vec::from_iter(column(left).map(|column| (column, right)));
    match (term, sides(term)) {
        (Expr::In { .. }, Some((left, right))) => equate(left, operand(right)),
        (_, Some((left, right))) => [equate(left, operand(right)), equate(right, operand(left))].concat(),
        (Expr::AnyOp { left, compare_op: BinaryOperator::Eq, right, .. }, _) => equate(left, operand(right)),
        (Expr::In { expr, negated: false, .. }, _) => equate(expr, Operand::Other),
        _ => Vec::new(),
    }
}

/// The expressions that are equal in each row that passes the condition. Each pair comes in both orders.
pub(super) fn equal_pairs(condition: &Expr) -> Vec<(&Expr, &Expr)> {
    let pairs = terms(condition).into_iter().filter_map(sides);
    pairs.flat_map(|(left, right)| [(left, right), (right, left)]).collect()
}

/// For `a = b` and `a in (b)`.
fn sides(term: &Expr) -> Option<(&Expr, &Expr)> {
    match term {
        Expr::BinaryOp { left, op: BinaryOperator::Eq, right } => Some((left, right)),
        Expr::In { expr, target: InTarget::List(list), negated: false, .. } if list.len() == 1 => {
            Some((expr, &list[0]))
        }
        _ => None,
    }
}

fn operand(expr: &Expr) -> Operand {
    match expr {
        Expr::Nested(inner) | Expr::Cast { expr: inner, .. } => operand(inner),
        Expr::Value(value) if matches!(value.value, Value::Placeholder(_)) => Operand::Parameter,
        _ => column(expr).map_or(Operand::Other, Operand::Column),
    }
}

/// Which tables the condition of a join restricts.
pub(super) enum Restricts {
    Both,
    Joined,
    Neither,
}

pub(super) fn constraint_of(join: &JoinOperator) -> Option<(&JoinConstraint, Restricts)> {
    use JoinOperator::{CrossJoin, FullOuter, Inner, Join, Left, LeftOuter, Right, RightOuter, StraightJoin};
    match join {
        Join(on) | Inner(on) | CrossJoin(on) | StraightJoin(on) => Some((on, Restricts::Both)),
        Left(on) | LeftOuter(on) => Some((on, Restricts::Joined)),
        Right(on) | RightOuter(on) | FullOuter(on) => Some((on, Restricts::Neither)),
        _ => None,
    }
}

pub(super) fn equalities_of_join(constraint: &JoinConstraint) -> Vec<Equality> {
    match constraint {
        JoinConstraint::On(condition) => equalities(condition),
        JoinConstraint::Using(names) | JoinConstraint::UsingAlias(names, _) => {
            let columns = names.iter().map(|name| Column { qualifier: None, name: unqualified(name) });
            columns.map(|column| (column.clone(), Operand::Column(column))).collect()
        }
        _ => Vec::new(),
    }
}
