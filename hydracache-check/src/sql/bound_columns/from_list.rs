//! Which table a column belongs to. Unlike in `uses.rs`, a column that may belong to several has no table.

use std::ptr;

use sqlparser::ast::{Select, SelectItem, SelectItemQualifiedWildcardKind, TableFactor};

use crate::schema::Schema;
use crate::sql::conditions::Column;
use crate::sql::{Reading, lower, table_and_alias, unqualified};

/// A column of one use.
#[derive(Clone)]
pub(super) struct Place {
    pub(super) of_use: usize,
    pub(super) column: String,
}

/// One element of a `FROM`.
pub(super) struct Relation {
    pub(super) alias: String,
    /// The index of its use, and its table or view. `None` for a subquery or a function.
    pub(super) used: Option<(usize, String)>,
}

impl Relation {
    pub(super) fn all_of(select: &Select, reading: &Reading) -> Vec<Self> {
        let mut relations = Vec::new();
        for from in &select.from {
            relations.push(Self::of(&from.relation, reading));
            relations.extend(from.joins.iter().map(|join| Self::of(&join.relation, reading)));
        }
        relations
    }

    fn of(factor: &TableFactor, reading: &Reading) -> Self {
        if let TableFactor::Derived { alias: Some(alias), .. } = factor {
            return Self { alias: lower(&alias.name), used: None };
        }
        let (table, alias) = table_and_alias(factor).unwrap_or_default();
        let renames_columns =
            matches!(factor, TableFactor::Table { alias: Some(alias), .. } if !alias.columns.is_empty());
        let used = match reading.factors.iter().find(|(address, _)| ptr::eq(*address, factor)) {
            Some((_, at)) if !renames_columns => Some((*at, table)),
            _ => None,
        };
        Self { alias, used }
    }

    pub(super) fn place(&self, column: &str) -> Option<Place> {
        Some(Place { of_use: self.used.as_ref()?.0, column: column.to_owned() })
    }

    fn has_column(&self, column: &str, schema: &Schema) -> bool {
        self.used.as_ref().is_some_and(|(_, table)| schema.has_column(table, column))
    }

    fn is_view(&self, schema: &Schema) -> bool {
        self.used.as_ref().is_some_and(|(_, table)| schema.views.contains_key(table))
    }
}

/// The relations that a `*` or a `posts.*` stands for.
pub(super) fn behind_wildcard<'r>(item: &SelectItem, relations: &'r [Relation]) -> Option<&'r [Relation]> {
    match item {
        SelectItem::QualifiedWildcard(SelectItemQualifiedWildcardKind::ObjectName(name), _) => {
            relations.iter().find(|relation| relation.alias == unqualified(name)).map(std::slice::from_ref)
        }
        SelectItem::Wildcard(_) => Some(relations),
        _ => None,
    }
}

/// The place of a column among the relations of one `SELECT`.
pub(super) fn place_in(relations: &[Relation], column: &Column, schema: &Schema) -> Option<Place> {
    let owners = relations.iter().filter(|relation| match &column.qualifier {
        Some(qualifier) => relation.alias == *qualifier,
        // The schema does not list the columns of a view.
        None => {
            relation.has_column(&column.name, schema) || (relations.len() == 1 && relation.is_view(schema))
        }
    });
    only(owners)?.place(&column.name)
}

/// The same, but with a qualifier the column may also belong to a query around the last one.
pub(super) fn place_around(scopes: &[Vec<Relation>], column: &Column, schema: &Schema) -> Option<Place> {
    let local = place_in(scopes.last()?, column, schema);
    if local.is_some() {
        return local;
    }
    let qualifier = column.qualifier.as_ref()?;
    let owners = scopes.iter().flatten().filter(|relation| relation.alias == *qualifier);
    only(owners)?.place(&column.name)
}

fn only<T>(mut all: impl Iterator<Item = T>) -> Option<T> {
    all.next().filter(|_| all.next().is_none())
}
