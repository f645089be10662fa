//! Finds where a function returns the columns of the rows that a plain `SELECT` has joined.

use sqlparser::ast::Query;

use super::Bound;
use super::from_list::{Place, Relation, behind_wildcard};
use super::plain_select::{Plain, has_limit};
use super::returning::{Fetched, Output, Returned, expr_of, name_of_output};
use crate::model::effects::ReturnedRows;
use crate::schema::Schema;
use crate::sql::Reading;

pub(super) fn add(query: &Query, bound: &Bound, schema: &Schema, reading: &mut Reading) {
    let Some(fetched) = &bound.rows else { return };
    let Some(plain) = Plain::of(query, reading, schema) else { return };
    let is_limited = has_limit(query, plain.select) || !fetched.is_list;
    // A tag for each row of a whole table would cost more than it saves.
    if !is_limited && plain.select.selection.is_none() {
        return;
    }
    let is_page = is_limited && !plain.has_one_row();
    let deciding = if is_page { plain.deciding_in_page() } else { Some(plain.deciding()) };
    let (Some(deciding), Some(outputs)) = (deciding, outputs_of(&plain, fetched, schema)) else { return };
    let returned = fetched.columns.among(&plain.select.projection, &outputs).into_iter();
    let bindings = returned.map(|(place, value)| (place, bound.binding_of(value).lenient()));
    let uses = &mut reading.statement.uses;
    let all = reading.links.follow_joins(uses, bindings.collect(), schema);
    for ((used, columns), deciding) in uses.iter_mut().zip(all).zip(deciding) {
        used.rows = Some(ReturnedRows { columns, deciding, is_page });
    }
}

/// `None` if some names are unknown.
fn outputs_of(plain: &Plain, fetched: &Fetched, schema: &Schema) -> Option<Vec<Output<Place>>> {
    let mut outputs = Vec::new();
    for item in &plain.select.projection {
        if let Some(expr) = expr_of(item) {
            outputs.push((name_of_output(item), plain.place_of(expr)));
            continue;
        }
        for relation in behind_wildcard(item, &plain.relations)? {
            let columns = columns_of(relation, fetched, schema)?;
            outputs.extend(columns.into_iter().map(|column| (column.clone(), relation.place(&column))));
        }
    }
    Some(outputs)
}

/// The schema does not list the columns of a view, so a view may have each name that the function asks for.
fn columns_of(relation: &Relation, fetched: &Fetched, schema: &Schema) -> Option<Vec<String>> {
    match (schema.tables.get(relation.table()?), &fetched.columns) {
        (Some(table), _) if !table.columns.is_empty() => Some(table.columns.iter().cloned().collect()),
        (_, Returned::Columns(asked)) => Some(asked.iter().map(|(name, _)| name.clone()).collect()),
        _ => None,
    }
}
