//! Finds the bindings of a parsed statement.
//!
//! | file | job |
//! |---|---|
//! | `parameters.rs` | the binding of each `?` or `$1` |
//! | `relations.rs` | which table a column belongs to |
//! | `selected.rs` | the bindings of the uses |
//! | `outputs.rs` | the columns of a view whose conditions also hold for its tables |
//! | `changed.rs` | the bindings of the changes |
//! | `new_key.rs` | whether the function's result is the key of the new row |

mod changed;
mod new_key;
mod outputs;
mod parameters;
mod relations;
mod selected;

use sqlparser::ast::{BinaryOperator, Expr, InTarget, Statement};

pub(in crate::queries) use self::new_key::Returned;
use self::parameters::Parameters;
pub(in crate::queries) use self::selected::Links;
use super::{Reading, conditions};
use crate::queries::bindings::{Binding, Bindings};
use crate::schema::Schema;
use crate::source::FunctionId;

/// What the Rust code does with a string.
#[derive(Clone, Default)]
pub(in crate::queries) struct Bound {
    pub(in crate::queries) parameters: Vec<Option<Binding>>,
    pub(in crate::queries) returned: Option<(FunctionId, Returned)>,
}

pub(super) fn add(parsed: &Statement, words: &[&str], bound: &Bound, schema: &Schema, reading: &mut Reading) {
    let is_view = matches!(parsed, Statement::CreateView(_));
    if !is_view && bound.returned.is_none() && bound.parameters.iter().all(Option::is_none) {
        return;
    }
    let parameters = Parameters::of(parsed, words, &bound.parameters);
    reading.links = Links::of(parsed, reading, &parameters, schema);
    let uses = &mut reading.statement.uses;
    let all = reading.links.follow(uses, &Bindings::new(), schema);
    for (used, bindings) in uses.iter_mut().zip(all) {
        used.bindings = bindings;
    }

    let changes = &mut reading.statement.changes;
    changed::add(parsed, &parameters, schema, changes);
    if let (Statement::Insert(insert), [change], Some((function, returned))) =
        (parsed, &mut changes[..], &bound.returned)
    {
        new_key::add(insert, *function, returned, schema, change);
    }
}

/// The expressions that are equal in each row that passes the condition. Each pair comes in both orders.
fn equalities(condition: &Expr) -> Vec<(&Expr, &Expr)> {
    let mut pairs = Vec::new();
    for term in conditions::terms(condition) {
        let (left, right) = match term {
            Expr::BinaryOp { left, op: BinaryOperator::Eq, right } => (&**left, &**right),
            Expr::In { expr, target: InTarget::List(list), negated: false, .. } if list.len() == 1 => {
                (&**expr, &list[0])
            }
            _ => continue,
        };
        pairs.extend([(left, right), (right, left)]);
    }
    pairs
}
