//! The bindings of a query's uses. A use has one if its rows with other values cannot change the result.

use std::ops::ControlFlow::{self, Continue};
use std::slice;

use sqlparser::ast::{Expr, Join, JoinConstraint, Select, Statement, Visit, Visitor};

use super::from_list::{Place, Relation, place_around, place_in};
use super::parameters::Parameters;
use super::view_outputs;
use crate::model::bindings::{Binding, Bindings};
use crate::model::effects::{Names, Use};
use crate::schema::Schema;
use crate::sql::conditions::{self, Column, Restricts};
use crate::sql::{Reading, unqualified};

/// What the columns of a statement's uses must equal.
#[derive(Default)]
pub(crate) struct Links(Vec<(Place, Origin)>);

enum Origin {
    Parameter(Binding),
    Column(Place),
    /// The column of the view with this name.
    Output(String),
}

pub(super) fn add(parsed: &Statement, parameters: &Parameters, schema: &Schema, reading: &mut Reading) {
    let mut walk = Walk { reading: &*reading, parameters, schema, scopes: Vec::new(), links: Vec::new() };
    if !reading.statement.uses.is_empty() {
        let _ = parsed.visit(&mut walk);
    }
    if let Statement::CreateView(view) = parsed {
        let outputs = view_outputs::of(view, reading, schema);
        walk.links.extend(outputs.into_iter().map(|(name, place)| (place, Origin::Output(name))));
    }
    reading.links = Links(walk.links);
    let all = reading.links.follow(&reading.statement.uses, &Bindings::new(), schema);
    for (used, bindings) in reading.statement.uses.iter_mut().zip(all) {
        used.bindings = bindings;
    }
}

impl Links {
    /// The bindings of each use. For a view, `outer` has the bindings in the query that reads it.
    pub(crate) fn follow(&self, uses: &[Use], outer: &Bindings, schema: &Schema) -> Vec<Bindings> {
        let mut all = vec![Bindings::new(); uses.len()];
        while let Some((place, binding)) = self.next_binding(&all, uses, outer, schema) {
            all[place.of_use].insert(place.column.clone(), compared(binding, place, uses, schema));
        }
        all
    }

    /// For a view: the returned columns of each use, if `outer` has those of the view itself.
    pub(crate) fn follow_outputs(&self, uses: &[Use], outer: &Bindings, schema: &Schema) -> Vec<Bindings> {
        let returned = self.0.iter().filter_map(|(place, origin)| match origin {
            Origin::Output(name) => Some((place.clone(), outer.get(name)?.clone())),
            Origin::Parameter(_) | Origin::Column(_) => None,
        });
        self.follow_joins(uses, returned.collect(), schema)
    }

    /// For a view: the columns of one use behind these outputs. `None` if an output is computed.
    pub(crate) fn behind_outputs(&self, names: &Names, of_use: usize) -> Option<Names> {
        let mut columns = Names::new();
        for name in names {
            let (place, _) =
                self.0.iter().find(|(_, origin)| matches!(origin, Origin::Output(own) if own == name))?;
            columns.extend((place.of_use == of_use).then(|| place.column.clone()));
        }
        Some(columns)
    }

    /// The returned columns of each use, including those that a join makes equal to a returned one.
    pub(super) fn follow_joins(
        &self,
        uses: &[Use],
        returned: Vec<(Place, Binding)>,
        schema: &Schema,
    ) -> Vec<Bindings> {
        let mut own = vec![Bindings::new(); uses.len()];
        for (place, binding) in returned {
            own[place.of_use].insert(place.column.clone(), compared(binding, &place, uses, schema));
        }
        let mut all = own.clone();
        for (place, origin) in &self.0 {
            if let Origin::Column(other) = origin
                && let Some(binding) = own[other.of_use].get(&other.column)
            {
                let binding = binding.clone().compared_with(schema, &uses[other.of_use].table, &other.column);
                let binding = compared(binding, place, uses, schema);
                all[place.of_use].entry(place.column.clone()).or_insert(binding);
            }
        }
        all
    }

    fn next_binding(
        &self,
        known: &[Bindings],
        uses: &[Use],
        outer: &Bindings,
        schema: &Schema,
    ) -> Option<(&Place, Binding)> {
        let mut open = self.0.iter().filter(|(place, _)| !known[place.of_use].contains_key(&place.column));
        open.find_map(|(place, origin)| {
            let binding = match origin {
                Origin::Parameter(binding) => binding.clone(),
                Origin::Output(name) => outer.get(name)?.clone(),
                Origin::Column(Place { of_use, column }) => {
                    known[*of_use].get(column)?.clone().compared_with(schema, &uses[*of_use].table, column)
                }
            };
            Some((place, binding))
        })
    }
}

/// The table behind a view decides how its column compares.
fn compared(binding: Binding, place: &Place, uses: &[Use], schema: &Schema) -> Binding {
    let table = &uses[place.of_use].table;
    if schema.views.contains_key(table) {
        binding
    } else {
        binding.compared_with(schema, table, &place.column)
    }
}

struct Walk<'a> {
    reading: &'a Reading,
    parameters: &'a Parameters<'a>,
    schema: &'a Schema,
    /// The relations of each `SELECT` around the current node.
    scopes: Vec<Vec<Relation>>,
    links: Vec<(Place, Origin)>,
}

impl Walk<'_> {
    fn links_of_select(&self, select: &Select, relations: &[Relation]) -> Vec<(Place, Origin)> {
        let mut links = Vec::new();
        if let Some(condition) = &select.selection {
            links.extend(self.links_of_condition(condition, relations));
        }
        let mut start = 0;
        for from in &select.from {
            for (at, join) in from.joins.iter().enumerate() {
                links.extend(self.links_of_join(join, &relations[start..=start + at + 1]));
            }
            start += from.joins.len() + 1;
        }
        links
    }

    /// The last of the relations is the joined one.
    fn links_of_join(&self, join: &Join, relations: &[Relation]) -> Vec<(Place, Origin)> {
        let (Some((constraint, restricts)), Some((joined, before))) =
            (conditions::constraint_of(&join.join_operator), relations.split_last())
        else {
            return Vec::new();
        };
        let mut links = match constraint {
            JoinConstraint::On(condition) => self.links_of_condition(condition, relations),
            JoinConstraint::Using(names) => {
                let shared =
                    names.iter().filter_map(|name| self.links_of_using(unqualified(name), before, joined));
                shared.flatten().collect()
            }
            _ => Vec::new(),
        };
        links.retain(|(place, _)| match restricts {
            Restricts::Both => true,
            Restricts::Joined => joined.used.as_ref().is_some_and(|(at, _)| *at == place.of_use),
            Restricts::Neither => false,
        });
        links
    }

    fn links_of_using(
        &self,
        name: String,
        before: &[Relation],
        joined: &Relation,
    ) -> Option<[(Place, Origin); 2]> {
        // After a full join with a subquery, the name may mean the column of either side.
        if before.iter().any(|relation| relation.used.is_none()) {
            return None;
        }
        let column = Column { qualifier: None, name };
        let left = place_in(before, &column, self.schema)?;
        let right = place_in(slice::from_ref(joined), &column, self.schema)?;
        Some([(left.clone(), Origin::Column(right.clone())), (right, Origin::Column(left))])
    }

    /// A condition restricts only these relations, and not those of the queries around it.
    fn links_of_condition(&self, condition: &Expr, relations: &[Relation]) -> Vec<(Place, Origin)> {
        let links = conditions::equal_pairs(condition).into_iter().filter_map(|(left, right)| {
            let place = place_in(relations, &conditions::column(left)?, self.schema)?;
            let origin = match conditions::column(right) {
                Some(column) => Origin::Column(place_around(&self.scopes, &column, self.schema)?),
                None => Origin::Parameter(self.parameters.argument(right)?),
            };
            Some((place, origin))
        });
        links.collect()
    }
}

impl Visitor for Walk<'_> {
    type Break = ();

    fn pre_visit_select(&mut self, select: &Select) -> ControlFlow<()> {
        self.scopes.push(Relation::all_of(select, self.reading));
        let links = self.links_of_select(select, &self.scopes[self.scopes.len() - 1]);
        self.links.extend(links);
        Continue(())
    }

    fn post_visit_select(&mut self, _: &Select) -> ControlFlow<()> {
        self.scopes.pop();
        Continue(())
    }
}
