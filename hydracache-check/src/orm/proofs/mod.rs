//! Finds the bindings of the statements that a function builds and runs.
//!
//! `flow` must not lose a column, so it takes an unknown method for harmless and a list for its elements. A
//! binding needs the opposite. So this step goes back from each call that runs a statement, and gives up at
//! anything that it does not know. `flow` only tells it which tables and columns the names mean.
//!
//! | file | job |
//! |---|---|
//! | `chains.rs` | the calls that build a value, through variables and branches |
//! | `filters.rs` | what the columns in a filter must equal |
//! | `query_ids.rs` | the bindings of a query |
//! | `write_ids.rs` | those of an insert, an update or a delete |
//! | `models.rs` | which row a model stands for, and what an active model sets |
//! | `helper_models.rs` | the same for a model that another function returns |
//! | `diesel_values.rs` | what Diesel's `values` and `set` take |
//! | `result_columns.rs` | the columns that are in the function's result |

mod chains;
mod diesel_values;
mod filters;
mod helper_models;
mod models;
mod query_ids;
mod result_columns;
mod write_ids;

use std::collections::{BTreeMap, BTreeSet};
use std::{mem, ptr};

use syn::Expr;
use syn::spanned::Spanned;

use super::catalog::{Catalog, Library};
use super::flow::Flow;
use super::trace::Seen;
use super::value::TableId;
use crate::model::bindings::{self, Binding, Operand};
use crate::model::effects::{ALL, Effects, Kind, Refused};
use crate::schema::Schema;
use crate::source::FunctionId;
use crate::source::variables::Variables;

/// What a column is compared with, or is set to.
#[derive(Clone)]
enum Given<'a> {
    Argument(bindings::Value),
    /// The model was loaded with this argument in a filter. The row may have changed since.
    Loaded(bindings::Value),
    Code(&'a Expr),
    Unknown,
}

/// By the SQL names of one table's columns.
type Columns<'a> = BTreeMap<String, Given<'a>>;

struct Prover<'a> {
    flow: &'a Flow<'a>,
    catalog: &'a Catalog<'a>,
    schema: &'a Schema,
    function: FunctionId,
    effects: &'a Effects,
    all_effects: &'a [Effects],
    variables: Variables<'a>,
    /// How many callers wait for the model that this function returns.
    depth: usize,
}

/// Adds the bindings to the findings of a function that `flow` has read.
pub(super) fn add(flow: &mut Flow<'_>, function: FunctionId, effects: &[Effects]) {
    if flow.findings.queries.is_empty() && flow.findings.writes.is_empty() {
        return;
    }
    let mut findings = mem::take(&mut flow.findings);
    let prover = Prover::new(flow, function, effects);
    findings.may_call_routine = prover.may_call_routine();
    for &call in &prover.variables.calls {
        prover.add_read(call, &mut findings);
        prover.add_write(call, &mut findings);
    }
    flow.findings = findings;
}

/// A loaded model is saved by its primary key. Its row still has the value that it was found by only if no
/// write changes that column.
pub(crate) fn drop_outdated(effects: &mut [Effects]) {
    let statements = effects.iter().flat_map(|own| own.statements.iter().chain(&own.possible));
    let mut updated = BTreeSet::new();
    for change in statements.flat_map(|statement| &statement.changes) {
        if let Kind::Update(set) = &change.kind {
            updated.extend(set.iter().map(|column| (change.table.clone(), column.clone())));
        }
    }
    let statements = effects.iter_mut().flat_map(|own| &mut own.statements);
    for change in statements.flat_map(|statement| &mut statement.changes) {
        let is_updated = |column: &str| updated.contains(&(change.table.clone(), column.to_owned()));
        change.before.retain(|column, old| !old.is_of_loaded_row || !(is_updated(column) || is_updated(ALL)));
    }
}

fn refused(columns: &Columns<'_>) -> Refused {
    let code = columns.iter().filter_map(|(column, given)| match given {
        Given::Code(code) if !matches!(code, Expr::Lit(_)) => {
            Some((column.clone(), code.span().source_text()?))
        }
        _ => None,
    });
    code.collect()
}

impl<'a> Prover<'a> {
    fn new(flow: &'a Flow<'a>, function: FunctionId, all_effects: &'a [Effects]) -> Self {
        Self {
            flow,
            catalog: flow.catalog,
            schema: flow.schema,
            function,
            effects: &all_effects[function],
            all_effects,
            variables: Variables::of(flow.function),
            depth: 0,
        }
    }

    fn is_diesel(&self, table: TableId) -> bool {
        self.catalog.tables[table].library == Library::Diesel
    }

    fn operand(&self, expr: &Expr) -> Option<&'a Operand> {
        self.effects.operands.get(&ptr::from_ref(expr))
    }

    fn given(&self, expr: &'a Expr) -> Given<'a> {
        match self.operand(expr) {
            Some(operand) => Given::Argument(operand.value.clone()),
            None => Given::Code(expr),
        }
    }

    /// The binding before the database has compared or stored it.
    fn binding(&self, given: &Given<'_>) -> Option<Binding> {
        let (Given::Argument(value) | Given::Loaded(value)) = given else { return None };
        let binding = Binding::new(self.function, BTreeSet::from([value.clone()]));
        Some(Binding { is_of_loaded_row: matches!(given, Given::Loaded(_)), ..binding.lenient() })
    }
}
