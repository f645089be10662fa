//! The Rust types that can be an id, and when two of them give the same tag.

use std::mem::discriminant;

use crate::schema::{ColumnType, Schema};
use crate::source::ItemPath;

/// Each integer type, with the fewest and the most bits that its positive values have on any target.
const INTEGERS: [(&str, u8, u8); 10] = [
    ("i8", 7, 7),
    ("i16", 15, 15),
    ("i32", 31, 31),
    ("i64", 63, 63),
    ("isize", 31, 63),
    ("u8", 8, 8),
    ("u16", 16, 16),
    ("u32", 32, 32),
    ("u64", 64, 64),
    ("usize", 32, 64),
];

/// A Rust type, without references and smart pointers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Type {
    Id(Id),
    /// `Some(7)` gives the same tag as `7`.
    Optional(Id),
    /// One of the program's structs, and the id that is its only field.
    Struct(ItemPath, Option<Wraps>),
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
    /// With the name of its type, if a placeholder can cast it.
    Integer(Option<&'static str>),
    Text,
    Bytes,
    Uuid,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Wraps {
    /// It derives `KeySegment`, but the database may get something else than the id.
    Opaque(Id),
    /// The tag and the database both get the id.
    Transparent(Id),
    /// The database gets the id, but the wrapper does not derive `KeySegment`.
    InField { id: Id, name: String, visible_in: ItemPath },
}

impl Type {
    pub(crate) fn id(&self) -> Option<Id> {
        match self {
            Self::Struct(_, Some(Wraps::Opaque(id))) => Some(*id),
            _ => self.plain_id(),
        }
    }

    /// The id, if both the tag and the database get it as it is.
    pub(crate) fn plain_id(&self) -> Option<Id> {
        match self {
            Self::Id(id) | Self::Optional(id) | Self::Struct(_, Some(Wraps::Transparent(id))) => Some(*id),
            Self::Struct(..) | Self::Tuple(_) | Self::List(_) | Self::Extractor(_) | Self::Other => None,
        }
    }

    pub(crate) fn is_opaque(&self) -> bool {
        matches!(self, Self::Struct(_, Some(Wraps::Opaque(_))))
    }

    /// Whether both are ids that give the same tag for the same value in the database.
    pub(crate) fn is_spelled_like(&self, other: &Self) -> bool {
        match (self.plain_id(), other.plain_id()) {
            (Some(one), Some(other)) => discriminant(&one) == discriminant(&other),
            _ => self.is_opaque() && self == other,
        }
    }

    /// Whether a parameter of the declared type gets this value as it is. With another type, the compiler has
    /// applied a `Deref`, or the callee is generic.
    pub(crate) fn is_passed_as(&self, declared: &Self) -> bool {
        let has_struct = matches!(self, Self::Struct(..)) || matches!(declared, Self::Struct(..));
        self == declared || (!has_struct && self.is_spelled_like(declared))
    }

    /// Whether two values that the column takes for equal also give the same tag.
    pub(crate) fn is_compared_exactly(&self, schema: &Schema, table: &str, column: &str) -> bool {
        let Some(id) = self.id() else { return false };
        if matches!(id, Id::Integer(_)) {
            return true;
        }
        let Some(table) = schema.tables.get(table) else { return false };
        match table.types.of(column) {
            // MySQL ignores case, but has no keys of this type.
            ColumnType::Text if table.is_in_key(column) => true,
            ColumnType::Text | ColumnType::Varchar | ColumnType::LimitedVarchar => {
                !self.is_opaque() && schema.manifests.compare_bytes()
            }
            // PostgreSQL accepts several spellings of one UUID, so a string does not do.
            ColumnType::Uuid | ColumnType::Blob => id != Id::Text,
            _ => false,
        }
    }
}

impl Id {
    pub(crate) fn integer(name: &str) -> Option<Self> {
        INTEGERS.iter().find(|(own, ..)| *own == name).map(|(name, ..)| Self::Integer(Some(name)))
    }

    /// This id inside an `Option`.
    pub(crate) fn unnamed(self) -> Self {
        if matches!(self, Self::Integer(_)) { Self::Integer(None) } else { self }
    }
}

/// Whether a cast between these integer types keeps each value.
pub(crate) fn is_lossless(from: &str, to: &str) -> bool {
    let bits = |name: &str| INTEGERS.iter().find(|(own, ..)| *own == name);
    let (Some((_, _, most)), Some((_, fewest, _))) = (bits(from), bits(to)) else { return false };
    let keeps_sign = from.starts_with('u') || to.starts_with('i');
    from == to || (keeps_sign && most <= fewest)
}
