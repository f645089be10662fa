//! The columns of a view for which a condition on the view also holds for the table behind it.

use std::ops::ControlFlow::{self, Break, Continue};

use sqlparser::ast::{
    CreateView, Distinct, Expr, GroupByExpr, Query, Select, SelectItem, SetExpr, Visit, Visitor,
};

use super::from_list::{Place, Relation, behind_wildcard, place_in};
use super::plain_select::{has_limit, is_grouped};
use super::returning::Output;
use crate::schema::Schema;
use crate::sql::{Reading, conditions, lower};

/// The name of each such column, and its place.
pub(super) fn of(view: &CreateView, reading: &Reading, schema: &Schema) -> Vec<(String, Place)> {
    let SetExpr::Select(select) = &*view.query.body else { return Vec::new() };
    // The text of a view keeps the old name of a renamed column, which another column may have now.
    let mut tables = reading.statement.uses.iter().filter_map(|used| schema.tables.get(&used.table));
    let has_reused_name =
        tables.any(|table| table.renamed.iter().any(|(old, _)| table.columns.contains(old)));
    if !view.columns.is_empty() || has_reused_name || mixes_rows(&view.query, select) {
        return Vec::new();
    }
    let relations = Relation::all_of(select, reading);
    let Some(all) = all_outputs(select, &relations, schema) else { return Vec::new() };

    let mut outputs = Vec::new();
    for (name, place) in &all {
        let is_unique = all.iter().filter(|(other, _)| other == name).count() == 1;
        if let Some(place) = place
            && is_unique
            && keeps_groups_whole(select, place, &relations, schema)
        {
            outputs.push((name.clone(), place.clone()));
        }
    }
    outputs
}

/// Whether a row of the view may depend on the other rows, apart from those in its group.
fn mixes_rows(query: &Query, select: &Select) -> bool {
    has_limit(query, select)
        || select.qualify.is_some()
        || matches!(select.distinct, Some(Distinct::On(_)))
        || select.projection.visit(&mut Functions { depth: 0, is_grouped: is_grouped(select) }).is_break()
}

/// Each named column, with its place if it comes unchanged from a table. `None` if some names are unknown.
fn all_outputs(select: &Select, relations: &[Relation], schema: &Schema) -> Option<Vec<Output<Place>>> {
    let mut outputs = Vec::new();
    for item in &select.projection {
        match item {
            SelectItem::UnnamedExpr(expr) => {
                if let Some(column) = conditions::column(expr) {
                    outputs.push((column.name.clone(), place_in(relations, &column, schema)));
                }
            }
            SelectItem::ExprWithAlias { expr, alias } => {
                outputs.push((lower(alias), place_of(expr, relations, schema)));
            }
            _ => {
                for relation in behind_wildcard(item, relations)? {
                    let columns = &schema.tables.get(relation.table()?)?.columns;
                    outputs.extend(columns.iter().map(|column| (column.clone(), relation.place(column))));
                }
            }
        }
    }
    Some(outputs)
}

fn place_of(expr: &Expr, relations: &[Relation], schema: &Schema) -> Option<Place> {
    place_in(relations, &conditions::column(expr)?, schema)
}

/// Whether all rows in a group have the same value in this place.
fn keeps_groups_whole(select: &Select, place: &Place, relations: &[Relation], schema: &Schema) -> bool {
    let GroupByExpr::Expressions(grouped, modifiers) = &select.group_by else { return false };
    let mut places = grouped.iter().filter_map(|expr| place_of(expr, relations, schema));
    grouped.is_empty()
        || (modifiers.is_empty()
            && places.any(|own| own.of_use == place.of_use && own.column == place.column))
}

/// Stops at a window function, or at an aggregate over all rows. Those in subqueries do not count.
struct Functions {
    depth: usize,
    is_grouped: bool,
}

impl Visitor for Functions {
    type Break = ();

    fn pre_visit_query(&mut self, _: &Query) -> ControlFlow<()> {
        self.depth += 1;
        Continue(())
    }

    fn post_visit_query(&mut self, _: &Query) -> ControlFlow<()> {
        self.depth -= 1;
        Continue(())
    }

    fn pre_visit_expr(&mut self, expr: &Expr) -> ControlFlow<()> {
        let (Expr::Function(function), 0) = (expr, self.depth) else { return Continue(()) };
        let is_aggregate = conditions::is_aggregate(expr);
        if function.over.is_some() || (is_aggregate && !self.is_grouped) { Break(()) } else { Continue(()) }
    }
}
