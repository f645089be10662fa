//! Which table a column belongs to. Unlike in `uses.rs`, a column that may belong to several has no table.

use std::ptr;

use sqlparser::ast::{Select, SelectItem, SelectItemQualifiedWildcardKind, TableFactor};

use crate::schema::Schema;
use crate::sql::conditions::Column;
use crate::sql::{Reading, factors_of, lower, table_and_alias, unqualified};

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
        select.from.iter().flat_map(factors_of).map(|factor| Self::of(factor, reading)).collect()
    }

    fn of(factor: &TableFactor, reading: &Reading) -> Self {
        if let TableFactor::Derived { alias: Some(alias), .. } = factor {
            return Self { alias: lower(&alias.name), used: None };
        }
        let (table, alias) = table_and_alias(factor).unwrap_or_default();
        let renames_columns =
            matches!(factor, TableFactor::Table { alias: Some(alias), .. } if !alias.columns.is_empty());
        let found = reading.factors.iter().find(|(address, _)| ptr::eq(*address, factor));
        Self { alias, used: if renames_columns { None } else { found.map(|(_, at)| (*at, table)) } }
    }

    pub(super) fn place(&self, column: &str) -> Option<Place> {
        Some(Place { of_use: self.used.as_ref()?.0, column: column.to_owned() })
    }

    pub(super) fn table(&self) -> Option<&str> {
        Some(&self.used.as_ref()?.1)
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
    // The schema does not list the columns of a view.
    let is_only_view = |table: &str| relations.len() == 1 && schema.views.contains_key(table);
    let owners = relations.iter().filter(|relation| match (&column.qualifier, relation.table()) {
        (Some(qualifier), _) => relation.alias == *qualifier,
        (None, Some(table)) => schema.has_column(table, &column.name) || is_only_view(table),
        (None, None) => false,
    });
    only(owners)?.place(&column.name)
}

/// The place of a column in the last query. With a qualifier, it may also belong to a query around that.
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
