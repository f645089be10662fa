//! A `SELECT` while the program builds it.

use crate::model::effects::{ALL, Names, Use, all_columns};
use crate::orm::catalog::Catalog;
use crate::orm::value::{Column, Equality, JoinCondition, Operand, Relation, TableId, Value};
use crate::schema::Schema;

#[derive(Clone, Debug, Default)]
pub(crate) struct Query {
    pub(crate) line: usize,
    /// The main table comes first.
    pub(crate) parts: Vec<Part>,
    /// What running it returns.
    pub(crate) row: Value,
    /// Diesel's `on`, for the join that takes this query.
    pub(crate) join_condition: Option<Value>,
    pub(crate) outputs: Outputs,
    /// Whether another query or a write has taken its place.
    pub(crate) is_consumed: bool,
    /// Whether it has a join that is neither an inner nor a left one.
    pub(crate) has_right_join: bool,
    /// Of a join: a row of the second table matters only if it has the value of the first column.
    pub(crate) equal_columns: Vec<(Column, Column)>,
}

/// The columns that a query selects. A later variant has more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Outputs {
    Listed,
    #[default]
    All,
}

/// One table in a query.
#[derive(Clone, Debug, Default)]
pub(crate) struct Part {
    pub(crate) table: TableId,
    pub(crate) selects_all: bool,
    pub(crate) is_left_joined: bool,
    /// Its `columns` are only those that the ORM adds, such as the keys of a join. The table's name and the
    /// function's mentions are added at the end.
    pub(crate) used: Use,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Join {
    Inner,
    Left,
    Other,
}

impl Part {
    pub(crate) fn whole(table: TableId) -> Self {
        Self { table, selects_all: true, ..Self::default() }
    }

    pub(crate) fn unselected(table: TableId) -> Self {
        Self { table, ..Self::default() }
    }

    /// A table whose rows other code has chosen.
    pub(crate) fn given(table: TableId) -> Self {
        Self { table, used: Use { by_key: true, ..Use::default() }, ..Self::default() }
    }
}

impl Query {
    pub(crate) fn main_table(&self) -> Option<TableId> {
        self.parts.first().map(|part| part.table)
    }

    pub(crate) fn select(&mut self, outputs: Outputs) {
        self.outputs = outputs;
        for part in &mut self.parts {
            part.selects_all = outputs == Outputs::All;
        }
    }

    pub(crate) fn find_by_key(&mut self, catalog: &Catalog<'_>, schema: &Schema) {
        let Some(main) = self.parts.first_mut() else { return };
        let table = &catalog.tables[main.table];
        main.used.selectors.extend(table.key.iter().cloned());
        main.used.by_key |= is_new_key(catalog, schema, main.table, &table.key);
    }

    pub(crate) fn filter(&mut self, condition: &Value, catalog: &Catalog<'_>, schema: &Schema) {
        let Value::Equalities(equalities) = condition else { return };
        for Equality { column, operand } in equalities {
            let Some(part) = self.only_part(column.table) else { continue };
            // Only a parameter can be the id in a tag, but a literal also finds one row.
            if *operand == Operand::Parameter {
                part.used.selectors.insert(column.name.clone());
            }
            if matches!(operand, Operand::Parameter | Operand::Literal) {
                part.used.by_key |=
                    is_new_key(catalog, schema, column.table, std::slice::from_ref(&column.name));
            }
        }
    }

    /// After an `OR`, the earlier conditions no longer limit the rows.
    pub(crate) fn widen(&mut self) {
        for part in &mut self.parts {
            part.used.columns.append(&mut part.used.selectors);
            part.used.by_key = false;
        }
    }

    /// Adds `joined`, which is the end of `relation`.
    pub(crate) fn join(&mut self, relation: &Relation, keys: JoinKeys, mut joined: Part, join: Join) {
        self.add_equal_columns(relation, &keys, join);
        joined.is_left_joined = join == Join::Left;
        self.has_right_join |= join == Join::Other;
        // A new parent has no children yet. So it shows up only in an outer join that starts from it.
        if keys.ends_at_parent && join != Join::Other {
            joined.used.by_key = true;
            joined.used.joined_to.clone_from(&keys.from_columns);
        }
        let adds_child = keys.starts_at_parent && join == Join::Inner;
        if adds_child && let Some(start) = self.only_part(relation.from) {
            start.used.by_key = true;
            start.used.joined_to.clone_from(&keys.to_columns);
        }
        joined.used.columns.extend(keys.to_columns);
        if self.parts.iter().all(|part| part.table != relation.from) {
            self.parts.push(Part::unselected(relation.from));
        }
        for start in self.parts.iter_mut().filter(|part| part.table == relation.from) {
            start.used.columns.extend(keys.from_columns.iter().cloned());
        }
        self.parts.push(joined);
    }

    fn add_equal_columns(&mut self, relation: &Relation, keys: &JoinKeys, join: Join) {
        let column = |table, names: &Names| {
            let name = names.first().filter(|name| names.len() == 1 && *name != ALL)?;
            Some(Column { table, name: name.clone() })
        };
        let from = column(relation.from, &keys.from_columns);
        let to = column(relation.to, &keys.to_columns);
        let (Some(from), Some(to), true) = (from, to, keys.conditions.is_empty()) else { return };
        match join {
            Join::Inner => self.equal_columns.extend([(from.clone(), to.clone()), (to, from)]),
            Join::Left => self.equal_columns.push((from, to)),
            Join::Other => {}
        }
    }

    /// Makes this query cover `other`, which another branch has built.
    pub(crate) fn cover(&mut self, other: Self) {
        self.outputs = self.outputs.max(other.outputs);
        self.equal_columns.retain(|pair| other.equal_columns.contains(pair));
        for (at, theirs) in other.parts.into_iter().enumerate() {
            match self.parts.get_mut(at) {
                Some(ours) if ours.table == theirs.table => {
                    ours.selects_all |= theirs.selects_all;
                    ours.used.by_key &= theirs.used.by_key;
                    ours.used.joined_to.retain(|name| theirs.used.joined_to.contains(name));
                    ours.used.columns.extend(theirs.used.columns);
                    ours.used.columns.extend(ours.used.selectors.union(&theirs.used.selectors).cloned());
                    ours.used.selectors.retain(|name| theirs.used.selectors.contains(name));
                }
                _ => self.parts.push(theirs),
            }
        }
    }

    /// `None` in a self-join, where a column could belong to either side.
    pub(crate) fn position_of(&self, table: TableId) -> Option<usize> {
        let first = self.parts.iter().position(|part| part.table == table)?;
        self.parts[first + 1..].iter().all(|part| part.table != table).then_some(first)
    }

    fn only_part(&mut self, table: TableId) -> Option<&mut Part> {
        self.position_of(table).map(|at| &mut self.parts[at])
    }
}

/// The columns that a join compares.
#[derive(Default)]
pub(crate) struct JoinKeys {
    pub(crate) from_columns: Names,
    pub(crate) to_columns: Names,
    /// The custom conditions, whose columns are not among those above.
    pub(crate) conditions: Vec<JoinCondition>,
    pub(crate) starts_at_parent: bool,
    pub(crate) ends_at_parent: bool,
}

impl JoinKeys {
    pub(crate) fn of(relation: &Relation, catalog: &Catalog<'_>, schema: &Schema) -> Self {
        let mut conditions = relation.conditions.clone();
        let mut candidates = vec![relation.clone()];
        if relation.from_columns.is_empty() {
            candidates = catalog.foreign_keys_between(relation.from, relation.to);
            conditions.extend(candidates.iter().flat_map(|key| key.conditions.clone()));
        }
        if candidates.is_empty() {
            return Self {
                from_columns: all_columns(),
                to_columns: all_columns(),
                conditions,
                ..Self::default()
            };
        }
        let reversed: Vec<_> = candidates.iter().map(Relation::reversed).collect();
        let ends_at_key = |key: &Relation| is_new_key(catalog, schema, key.to, &key.to_columns);
        let refers = |key: &Relation| refers_to_end(catalog, schema, key);
        let is_start_key = reversed.iter().all(ends_at_key);
        let is_end_key = candidates.iter().all(ends_at_key);
        // If two primary keys are compared, either row may be inserted last. A custom condition may join rows
        // whose keys differ.
        let has_one_parent = is_start_key != is_end_key && conditions.is_empty();
        Self {
            from_columns: candidates.iter().flat_map(|key| key.from_columns.clone()).collect(),
            to_columns: candidates.iter().flat_map(|key| key.to_columns.clone()).collect(),
            starts_at_parent: has_one_parent && is_start_key && reversed.iter().all(refers),
            ends_at_parent: has_one_parent && is_end_key && candidates.iter().all(refers),
            conditions,
        }
    }
}

/// Whether the row at the end of the relation exists before any row that is joined to it.
fn refers_to_end(catalog: &Catalog<'_>, schema: &Schema, relation: &Relation) -> bool {
    let [column] = &relation.from_columns[..] else { return false };
    schema.is_referred_to(&catalog.tables[relation.to].name, &catalog.tables[relation.from].name, column)
}

/// Whether `columns` is a primary key whose value is new with each row.
fn is_new_key(catalog: &Catalog<'_>, schema: &Schema, table: TableId, columns: &[String]) -> bool {
    matches!(columns, [only] if schema.key_of(&catalog.tables[table].name) == Some(only))
}
