//! What the check knows about an expression.

use crate::model::effects::ALL;
use crate::schema::Action;
use crate::source::{ItemPath, ModuleId};

/// An index into the catalog's tables.
pub(crate) type TableId = usize;
/// An index into one function's queries.
pub(crate) type QueryId = usize;
/// An index into one function's writes.
pub(crate) type WriteId = usize;

/// References, futures, `Option`, `Result` and lists count as their content.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum Value {
    #[default]
    Unknown,
    /// `None`, an empty list, or a branch that does not return.
    Nothing,
    /// A number or an enum variant.
    Plain,
    Text(String),
    /// One of the program's constants. Its strings and columns are found in its own body.
    Constant,
    /// A closure, with its result.
    Closure(Box<Value>),
    Tuple(Vec<Value>),
    /// An instance of one of the program's types or traits, with its type arguments if they are known.
    Own(ItemPath, Vec<Value>),
    /// An instance of another crate's type.
    Foreign(String),

    /// One column, or any of several.
    Columns(Vec<Column>),
    /// In a filter, conditions that all hold. In an update, its assignments.
    Equalities(Vec<Equality>),
    /// Any other SQL expression whose columns are recorded.
    Expression,
    Query(QueryId),
    Write(WriteId),
    /// A statement that is recorded elsewhere: in a helper, as a string, or as a doubt.
    Built(Option<TableId>),
    /// A raw statement whose text is not in the source.
    UnknownSql,

    /// Diesel's `Row::as_select()`.
    Selection(ItemPath),

    /// SeaORM's `Entity`, or sea-query's `Table` variant.
    Entity(TableId),
    /// SeaORM's `COLUMN` constant.
    TypedColumns(TableId),
    /// `is_nested` marks a `ModelEx`, which can hold related rows.
    Model {
        table: TableId,
        is_nested: bool,
    },
    Active(ActiveModel),
    /// Relations to follow, in order.
    Route(Vec<Relation>),
    /// An `OnConflict` that this function builds.
    OnConflict,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Column {
    pub(crate) table: TableId,
    /// The SQL name, or `*` if it may be any column.
    pub(crate) name: String,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Equality {
    pub(crate) column: Column,
    pub(crate) operand: Operand,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Operand {
    Parameter,
    Literal,
    Column(Column),
    /// A subquery or an expression; or the equality holds only in some branches.
    Other,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct ActiveModel {
    pub(crate) table: TableId,
    pub(crate) origin: Origin,
    /// Whether it is an `ActiveModelEx`, which also writes related rows.
    pub(crate) is_nested: bool,
}

/// Where an active model comes from. A later variant may write more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    /// From a stored row, so `save` does not insert.
    Row,
    New,
    /// From other code, so any field may be set.
    Elsewhere,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Verb {
    #[default]
    Insert,
    Update,
    /// Also updates the assigned columns, except the primary key.
    UpdateModel,
    /// Updates the upserted columns, if there are any.
    UpdateOnConflict,
    Delete,
}

/// A way to join two tables.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Relation {
    pub(crate) from: TableId,
    pub(crate) to: TableId,
    /// Empty if only the other table declares the columns, as for `has_many`.
    pub(crate) from_columns: Vec<String>,
    pub(crate) to_columns: Vec<String>,
    pub(crate) conditions: Vec<JoinCondition>,
    pub(crate) on_delete: Action,
    pub(crate) on_update: Action,
}

/// The code of an `on_condition`. It is read for each query that follows the relation, because that query
/// depends on its subqueries.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct JoinCondition {
    pub(crate) module: ModuleId,
    pub(crate) code: Vec<syn::Stmt>,
}

impl Relation {
    pub(crate) fn between(from: TableId, to: TableId) -> Self {
        Self { from, to, ..Self::default() }
    }

    pub(crate) fn reversed(&self) -> Self {
        Self {
            from_columns: self.to_columns.clone(),
            to_columns: self.from_columns.clone(),
            conditions: self.conditions.clone(),
            ..Self::between(self.to, self.from)
        }
    }
}

impl Value {
    pub(crate) fn own(path: &[String]) -> Self {
        Self::Own(path.to_vec(), Vec::new())
    }

    pub(crate) fn model(table: TableId) -> Self {
        Self::Model { table, is_nested: false }
    }

    /// The table of a SeaORM entity or row.
    pub(crate) fn entity(&self) -> Option<TableId> {
        match self {
            Self::Entity(table) | Self::Model { table, .. } => Some(*table),
            Self::Active(model) => Some(model.table),
            _ => None,
        }
    }

    pub(crate) fn is_unknown(&self) -> bool {
        matches!(self, Self::Unknown | Self::Nothing)
    }

    pub(crate) fn is_statement(&self) -> bool {
        matches!(self, Self::Query(_) | Self::Write(_) | Self::Built(_))
    }

    pub(crate) fn is_sql_expression(&self) -> bool {
        matches!(self, Self::Columns(_) | Self::Equalities(_) | Self::Expression | Self::Query(_))
    }

    /// Whether it is a part of a statement that mentions columns.
    pub(crate) fn has_columns(&self) -> bool {
        match self {
            Self::Tuple(parts) => parts.iter().any(Self::has_columns),
            Self::Closure(result) => result.has_columns(),
            other => matches!(
                other,
                Self::Columns(_) | Self::Equalities(_) | Self::Expression | Self::Selection(_)
            ),
        }
    }

    /// Whether selecting this value reads only columns that are recorded.
    pub(crate) fn has_known_columns(&self) -> bool {
        match self {
            Self::Tuple(parts) => parts.iter().all(Self::has_known_columns),
            Self::Selection(_) | Self::Constant | Self::Plain => true,
            other => other.is_sql_expression(),
        }
    }

    /// The column, if the value can be only one.
    pub(crate) fn only_column(&self) -> Option<&Column> {
        let Self::Columns(columns) = self else { return None };
        columns.first().filter(|first| columns.len() == 1 && first.name != ALL)
    }

    /// The SQL names, if the value consists only of columns.
    pub(crate) fn column_names(&self) -> Option<Vec<String>> {
        match self {
            Self::Columns(columns) => Some(columns.iter().map(|column| column.name.clone()).collect()),
            Self::Tuple(parts) => {
                Some(parts.iter().map(Self::column_names).collect::<Option<Vec<_>>>()?.concat())
            }
            _ => None,
        }
    }

    /// What is known about a value that may be either one.
    pub(crate) fn shared_with(&self, other: &Self) -> Self {
        match (self, other) {
            _ if self == other => self.clone(),
            (Self::Own(left, _), Self::Own(right, _)) if left == right => Self::own(left),
            _ => Self::Unknown,
        }
    }

    pub(crate) fn has_type_of(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Active(left), Self::Active(right)) => left.table == right.table,
            (Self::Own(left, _), Self::Own(right, _)) => left == right,
            _ => !self.is_unknown() && self == other,
        }
    }
}
