//! Bindings: the columns that must equal an argument of the function, one of its fields, or its result.
//!
//! A missing binding only makes a tag coarse, but a wrong one leaves a value stale. So whatever is not fully
//! understood has none.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::schema::{ColumnType, Schema};
use crate::source::{FunctionId, ItemPath};

/// The placeholder for what a function returns.
pub(crate) const RESULT: &str = "result";

/// The step in a path from a list to each of its elements, as in `lines.*.product`.
pub(crate) const ELEMENT: &str = "*";

/// The binding of each column that has one.
pub(crate) type Bindings = BTreeMap<String, Binding>;

/// The arguments of one call, beginning with the receiver.
pub(crate) type Arguments = Vec<Option<Value>>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Binding {
    /// The function with the statement.
    pub(crate) function: FunctionId,
    /// The column equals one of these. There are several if the function runs the statement in several
    /// places, or inserts several rows.
    pub(crate) values: Rc<BTreeSet<Value>>,
    /// Whether two values that the database takes for equal also give the same tag.
    pub(crate) is_exact: bool,
}

/// What a placeholder in a function's attribute can refer to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Value {
    /// An argument or [`RESULT`], and then the fields and [`ELEMENT`]s.
    pub(crate) path: Vec<String>,
    pub(crate) of_type: Type,
    /// The position and the type of the argument. `None` for the result, and for a part of a pattern.
    pub(crate) argument: Option<(usize, Type)>,
    /// The module within which code can refer to the fields. Empty if they are public.
    pub(crate) visible_in: ItemPath,
}

/// A Rust type, without references and smart pointers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Type {
    Id(Id),
    /// `Some(7)` gives the same tag as `7`.
    Optional(Id),
    /// One of the program's structs. It has an id if it only wraps that id, and derives `KeySegment`.
    Struct(ItemPath, Option<Id>),
    Tuple(Vec<Type>),
    /// A slice, an array, a `Vec` or a set.
    List(Box<Type>),
    /// An extractor of a web framework, such as `Path<i64>`.
    Extractor(Box<Type>),
    Other,
}

/// The types of one variant all give the same tag for the same value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Id {
    Integer,
    Text,
    Bytes,
    Uuid,
}

impl Binding {
    pub(super) fn new(function: FunctionId, values: BTreeSet<Value>) -> Self {
        Self { function, values: Rc::new(values), is_exact: true }
    }

    /// The binding after the database has compared its values with this column.
    pub(super) fn compared_with(mut self, schema: &Schema, table: &str, column: &str) -> Self {
        self.is_exact &= self.values.iter().all(|value| match value.of_type.id() {
            Some(id) => id.is_compared_exactly(schema, table, column),
            None => false,
        });
        self
    }

    pub(super) fn has_result(&self) -> bool {
        self.values.iter().any(Value::is_result)
    }
}

impl Value {
    /// The text between the braces, such as `user.id`.
    pub(crate) fn placeholder(&self) -> String {
        self.path.join(".")
    }

    pub(crate) fn is_result(&self) -> bool {
        self.path[0] == RESULT
    }

    pub(crate) fn is_in_list(&self) -> bool {
        self.path.iter().any(|step| step == ELEMENT)
    }

    /// Whether an attribute can have it as an id. An attribute has no nested loops, and skips a loop that
    /// mentions `result` if the function fails.
    pub(crate) fn is_id_for_attribute(&self) -> bool {
        let loops = self.path.iter().filter(|step| *step == ELEMENT).count();
        let is_reachable = loops == 0 || (loops == 1 && self.path.iter().all(|step| step != RESULT));
        is_reachable && self.of_type.id().is_some()
    }
}

impl Type {
    pub(crate) fn id(&self) -> Option<Id> {
        match self {
            Self::Id(id) | Self::Optional(id) => Some(*id),
            Self::Struct(_, id) => *id,
            Self::Tuple(_) | Self::List(_) | Self::Extractor(_) | Self::Other => None,
        }
    }

    /// Whether both are ids that give the same tag for the same value.
    pub(crate) fn is_spelled_like(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Id(one) | Self::Optional(one), Self::Id(other) | Self::Optional(other)) => one == other,
            _ => self.id().is_some() && self == other,
        }
    }
}

impl Id {
    fn is_compared_exactly(self, schema: &Schema, table: &str, column: &str) -> bool {
        if self == Self::Integer {
            return true;
        }
        let Some(table) = schema.tables.get(table) else { return false };
        let foreign_keys = table.references.iter().flat_map(|reference| &reference.columns);
        let is_key = table.key.iter().chain(foreign_keys).any(|key| key == column);
        match table.types.of(column) {
            // MySQL ignores case, but has no keys of this type.
            ColumnType::Text => is_key,
            // PostgreSQL accepts several spellings of one UUID, so a string does not do.
            ColumnType::Uuid | ColumnType::Blob => self != Self::Text,
            _ => false,
        }
    }
}
