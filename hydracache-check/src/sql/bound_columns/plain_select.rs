//! Recognizes a plain `SELECT`: each row of its result depends only on the rows that it is joined from, and
//! no row appears because another one is deleted.

use std::ops::ControlFlow::{self, Break, Continue};

use sqlparser::ast::{
    Expr, GroupByExpr, JoinConstraint, OrderByKind, Query, Select, SelectItem, SetExpr, Visit, Visitor,
    visit_expressions,
};

use super::from_list::{Place, Relation, place_in};
use super::is_constant;
use super::returning::{expr_of, name_of_output};
use crate::model::effects::Names;
use crate::schema::Schema;
use crate::sql::conditions::{self, Column, Restricts};
use crate::sql::{Reading, unqualified};

/// The functions that an output may have. Any other may be an aggregate, or may give no row, as `unnest`
/// does.
const SCALARS: [&str; 16] = [
    "abs", "coalesce", "concat", "date", "datetime", "ifnull", "left", "length", "lower", "nullif",
    "replace", "round", "strftime", "substr", "to_char", "upper",
];

pub(super) struct Plain<'q> {
    query: &'q Query,
    pub(super) select: &'q Select,
    /// One for each use, in the order of the uses.
    pub(super) relations: Vec<Relation>,
    /// The columns of the filters and joins.
    conditions: Vec<Place>,
    /// The columns that must equal a constant, or another column.
    fixed: Vec<(Place, Option<Place>)>,
    /// The uses on the right side of a `LEFT JOIN`.
    optional: Vec<usize>,
    schema: &'q Schema,
}

/// The deciding columns of each use. The query that reads a view may test an outer join for null, and may be
/// a page in the view's order.
pub(super) fn of_view(query: &Query, reading: &Reading, schema: &Schema) -> Option<Vec<Names>> {
    let plain = Plain::of(query, reading, schema)?;
    if has_limit(query, plain.select) || !plain.optional.is_empty() { None } else { plain.deciding_in_page() }
}

impl<'q> Plain<'q> {
    pub(super) fn of(query: &'q Query, reading: &Reading, schema: &'q Schema) -> Option<Self> {
        let SetExpr::Select(select) = &*query.body else { return None };
        let relations = Relation::all_of(select, reading);
        let mut indexes = relations.iter().enumerate();
        let has_only_tables = relations.len() == reading.statement.uses.len()
            && indexes.all(|(at, relation)| relation.used.as_ref().is_some_and(|(own, _)| *own == at));
        if !has_only_tables || mixes_rows(query, select, schema) {
            return None;
        }
        let mut plain = Self {
            query,
            select,
            relations,
            conditions: Vec::new(),
            fixed: Vec::new(),
            optional: Vec::new(),
            schema,
        };
        let mut joined = 0;
        for from in &select.from {
            for join in &from.joins {
                joined += 1;
                let (constraint, restricts) = conditions::constraint_of(&join.join_operator)?;
                plain.add_join(constraint, &restricts, joined)?;
            }
            joined += 1;
        }
        if let Some(condition) = &select.selection {
            plain.add_condition(condition, None)?;
        }
        Some(plain)
    }

    fn add_join(&mut self, constraint: &JoinConstraint, restricts: &Restricts, joined: usize) -> Option<()> {
        let outer = match restricts {
            Restricts::Both => None,
            Restricts::Joined => Some(joined),
            Restricts::Neither => return None,
        };
        match constraint {
            JoinConstraint::On(condition) => self.add_condition(condition, outer)?,
            JoinConstraint::Using(names) => {
                for name in names {
                    let column = Column { qualifier: None, name: unqualified(name) };
                    let left = place_in(&self.relations[..joined], &column, self.schema)?;
                    let right = self.relations[joined].place(&column.name)?;
                    self.add_places(vec![left.clone(), right.clone()], outer)?;
                    self.fixed.push((right, Some(left)));
                }
            }
            JoinConstraint::None => {}
            _ => return None,
        }
        self.optional.extend(outer);
        Some(())
    }

    /// `outer` is the use that a `LEFT JOIN` with this condition adds.
    fn add_condition(&mut self, condition: &Expr, outer: Option<usize>) -> Option<()> {
        self.add_places(self.places_in(condition)?, outer)?;
        for (own, other) in conditions::equal_pairs(condition) {
            let Some(place) = self.place_of(own) else { continue };
            let origin = self.place_of(other);
            if outer.is_none_or(|only| only == place.of_use) && (origin.is_some() || is_constant(other)) {
                self.fixed.push((place, origin));
            }
        }
        Some(())
    }

    /// A filter on an outer join may pass a row only after its partner is deleted.
    fn add_places(&mut self, places: Vec<Place>, outer: Option<usize>) -> Option<()> {
        if outer.is_none() && places.iter().any(|place| self.optional.contains(&place.of_use)) {
            return None;
        }
        self.conditions.extend(places);
        Some(())
    }

    pub(super) fn place_of(&self, expr: &Expr) -> Option<Place> {
        place_in(&self.relations, &conditions::column(expr)?, self.schema)
    }

    /// `None` if a name may mean something else than one column, such as an alias or a whole row.
    fn places_in(&self, expr: &Expr) -> Option<Vec<Place>> {
        let columns = conditions::columns_in(expr);
        columns.iter().map(|column| place_in(&self.relations, column, self.schema)).collect()
    }

    /// Whether unique keys leave at most one row of each table.
    pub(super) fn has_one_row(&self) -> bool {
        let mut single = vec![false; self.relations.len()];
        let is_fixed = |at: usize, single: &[bool]| {
            let fixed = self.fixed.iter().filter(|(place, origin)| {
                place.of_use == at && origin.as_ref().is_none_or(|origin| single[origin.of_use])
            });
            let columns = fixed.map(|(place, _)| place.column.clone()).collect();
            self.relations[at].table().is_some_and(|table| self.schema.finds_one_row(table, &columns))
        };
        while let Some(at) = (0..single.len()).find(|&at| !single[at] && is_fixed(at, &single)) {
            single[at] = true;
        }
        !single.contains(&false)
    }

    /// The deciding columns of each use, if the result has all rows that pass the filters.
    pub(super) fn deciding(&self) -> Vec<Names> {
        let of_use = |at: usize| self.conditions.iter().filter(move |place| place.of_use == at);
        (0..self.relations.len()).map(|at| of_use(at).map(|place| place.column.clone()).collect()).collect()
    }

    /// The deciding columns of each use, including those of the order. `None` if those are unknown.
    pub(super) fn deciding_in_page(&self) -> Option<Vec<Names>> {
        let mut all = self.deciding();
        for place in self.places_of_order()? {
            all[place.of_use].insert(place.column);
        }
        Some(all)
    }

    fn places_of_order(&self) -> Option<Vec<Place>> {
        let Some(order) = &self.query.order_by else { return Some(Vec::new()) };
        let OrderByKind::Expressions(keys) = &order.kind else { return None };
        let mut places = Vec::new();
        for key in keys.iter().map(|key| &key.expr) {
            let columns = conditions::columns_in(key);
            // `order by 2` means an output.
            if columns.is_empty() {
                return None;
            }
            for column in columns {
                places.extend(self.places_of_sort_key(&column)?);
            }
        }
        Some(places)
    }

    /// A name may mean an output as well as a column.
    fn places_of_sort_key(&self, column: &Column) -> Option<Vec<Place>> {
        let mut places = Vec::from_iter(place_in(&self.relations, column, self.schema));
        for item in self.select.projection.iter().filter(|_| column.qualifier.is_none()) {
            if name_of_output(item) == column.name {
                places.extend(self.places_in(expr_of(item)?)?);
            }
        }
        (!places.is_empty()).then_some(places)
    }
}

pub(super) fn has_limit(query: &Query, select: &Select) -> bool {
    query.limit_clause.is_some() || query.fetch.is_some() || select.top.is_some()
}

pub(super) fn is_grouped(select: &Select) -> bool {
    !matches!(&select.group_by, GroupByExpr::Expressions(columns, _) if columns.is_empty())
}

fn mixes_rows(query: &Query, select: &Select, schema: &Schema) -> bool {
    is_grouped(select)
        || query.with.is_some()
        || select.distinct.is_some()
        || select.having.is_some()
        || select.qualify.is_some()
        || select.projection.iter().any(has_other_function)
        || query.visit(&mut Inner { schema, has_begun: false }).is_break()
}

fn has_other_function(item: &SelectItem) -> bool {
    let found = visit_expressions(item, |expr| match expr {
        Expr::Function(function) if !SCALARS.contains(&&*unqualified(&function.name)) => Break(()),
        _ => Continue(()),
    });
    found.is_break()
}

/// Stops at a subquery, a window, an aggregate, a whole row as an argument, and a function of the schema,
/// which may read any column.
struct Inner<'s> {
    schema: &'s Schema,
    has_begun: bool,
}

impl Visitor for Inner<'_> {
    type Break = ();

    fn pre_visit_query(&mut self, _: &Query) -> ControlFlow<()> {
        if std::mem::replace(&mut self.has_begun, true) { Break(()) } else { Continue(()) }
    }

    fn pre_visit_expr(&mut self, expr: &Expr) -> ControlFlow<()> {
        let is_mixing = match expr {
            Expr::Function(function) => {
                function.over.is_some()
                    || self.schema.routines_named(&unqualified(&function.name)).next().is_some()
                    || conditions::is_aggregate(expr)
                    || function.args.to_string().contains(".*")
            }
            _ => matches!(expr, Expr::QualifiedWildcard(..)),
        };
        if is_mixing { Break(()) } else { Continue(()) }
    }
}
