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

use std::collections::{BTreeMap, BTreeSet};

use sqlparser::ast::{Expr, Statement};

use self::parameters::Parameters;
pub(crate) use self::returning::{Fetched, Returned};
pub(crate) use self::selected::Links;
use super::Reading;
use crate::model::bindings::{Binding, Value};
use crate::schema::Schema;
use crate::source::FunctionId;

/// What the Rust code does with a string.
#[derive(Clone, Default)]
pub(crate) struct Bound {
    pub(crate) function: FunctionId,
    pub(crate) parameters: Vec<Option<Binding>>,
    /// The code of each parameter that is not an argument, by its position.
    pub(crate) refused: BTreeMap<usize, String>,
    /// What the function returns of a write.
    pub(crate) returned: Option<Returned>,
    pub(crate) rows: Option<Fetched>,
}

impl Bound {
    fn binding_of(&self, returned: Value) -> Binding {
        Binding::new(self.function, BTreeSet::from([returned]))
    }
}

pub(super) fn add(parsed: &Statement, words: &[&str], bound: &Bound, schema: &Schema, reading: &mut Reading) {
    let is_view = matches!(parsed, Statement::CreateView(_));
    if !is_view && bound.returned.is_none() && bound.rows.is_none() && bound.parameters.is_empty() {
        return;
    }
    let parameters = Parameters::of(parsed, words, bound);
    selected::add(parsed, &parameters, schema, reading);
    match parsed {
        Statement::CreateView(view) => reading.deciding = plain_select::of_view(&view.query, reading, schema),
        Statement::Query(query) => row_keys::add(query, bound, schema, reading),
        _ => {}
    }

    let changes = &mut reading.statement.changes;
    changed::add(parsed, &parameters, schema, changes);
    returning::add_new_key(parsed, bound, schema, changes);
    returning::add_row(parsed, bound, schema, changes);
    if !bound.refused.is_empty() {
        refused::add(parsed, &parameters, &mut reading.statement);
    }
}

/// Whether the expression has one value for the whole statement.
fn is_constant(expr: &Expr) -> bool {
    match expr {
        Expr::Nested(inner) | Expr::Cast { expr: inner, .. } => is_constant(inner),
        _ => matches!(expr, Expr::Value(_)),
    }
}
