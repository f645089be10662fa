//! Finds the bindings of a parsed statement.
//!
//! | file | job |
//! |---|---|
//! | `parameters.rs` | the binding of each `?` or `$1` |
//! | `from_list.rs` | which table a column belongs to |
//! | `selected.rs` | the bindings of the uses |
//! | `view_outputs.rs` | the columns of a view whose conditions also hold for its tables |
//! | `changed.rs` | the bindings of the changes |
//! | `returning.rs` | which columns of a written row the function returns |
//! | `plain_select.rs` | whether each row of a query depends only on the rows that it is joined from |
//! | `row_keys.rs` | where the function returns the keys of those rows |
//! | `refused.rs` | the code that is bound to a column, but is not an argument |

mod changed;
mod from_list;
mod parameters;
mod plain_select;
mod refused;
mod returning;
mod row_keys;
mod selected;
mod view_outputs;

use std::collections::BTreeMap;

use sqlparser::ast::{Expr, Statement};

use self::parameters::Parameters;
pub(crate) use self::returning::{Fetched, Returned};
pub(crate) use self::selected::Links;
use super::Reading;
use crate::model::bindings::{Binding, Bindings};
use crate::schema::Schema;
use crate::source::FunctionId;

/// What the Rust code does with a string.
#[derive(Clone, Default)]
pub(crate) struct Bound {
    pub(crate) parameters: Vec<Option<Binding>>,
    /// The code of each parameter that is not an argument, by its position.
    pub(crate) refused: BTreeMap<usize, String>,
    /// What the function returns of a write.
    pub(crate) returned: Option<(FunctionId, Returned)>,
    pub(crate) rows: Option<(FunctionId, Fetched)>,
}

pub(super) fn add(parsed: &Statement, words: &[&str], bound: &Bound, schema: &Schema, reading: &mut Reading) {
    let is_view = matches!(parsed, Statement::CreateView(_));
    if !is_view && bound.returned.is_none() && bound.rows.is_none() && bound.parameters.is_empty() {
        return;
    }
    let parameters = Parameters::of(parsed, words, &bound.parameters);
    reading.links = Links::of(parsed, reading, &parameters, schema);
    let uses = &mut reading.statement.uses;
    let all = reading.links.follow(uses, &Bindings::new(), schema);
    for (used, bindings) in uses.iter_mut().zip(all) {
        used.bindings = bindings;
    }

    match (parsed, &bound.rows) {
        (Statement::CreateView(view), _) => {
            reading.deciding = plain_select::of_view(&view.query, reading, schema);
        }
        (Statement::Query(query), Some((function, fetched))) => {
            row_keys::add(query, *function, fetched, schema, reading);
        }
        _ => {}
    }

    let changes = &mut reading.statement.changes;
    changed::add(parsed, &parameters, schema, changes);
    if let Some((function, returned)) = &bound.returned {
        returning::add_new_key(parsed, *function, returned, schema, changes);
        returning::add_row(parsed, *function, returned, schema, changes);
    }
    if let Some((function, Fetched { columns, is_final: true, .. })) = &bound.rows {
        returning::add_row(parsed, *function, columns, schema, changes);
    }
    if !bound.refused.is_empty() {
        refused::add(parsed, &parameters, &bound.refused, &mut reading.statement);
    }
}

/// Whether the expression has one value for the whole statement.
fn is_constant(expr: &Expr) -> bool {
    match expr {
        Expr::Nested(inner) | Expr::Cast { expr: inner, .. } => is_constant(inner),
        _ => matches!(expr, Expr::Value(_)),
    }
}
