//! What the check knows about an expression in a migration.

use crate::orm::catalog::Catalog;
use crate::orm::sea::item_at;
use crate::orm::value::Value;

#[derive(Clone, Default, PartialEq)]
pub(super) enum Term {
    #[default]
    Unknown,
    /// A table, a column, a constraint or any other string.
    Name(String),
    /// A `ForeignKeyAction`, as SQL.
    Action(&'static str),
    /// A tuple, an array or a `Vec`.
    List(Vec<Term>),
    /// An index into the walk's builders.
    Builder(usize),
    /// An entity's relation, whose key the entity declares.
    Relation,
}

pub(super) const NO_ACTION: &str = "no action";

impl Term {
    /// What an absolute path stands for.
    pub(super) fn at(catalog: &Catalog<'_>, path: &[String]) -> Option<Self> {
        if let [.., owner, variant] = path
            && owner == "ForeignKeyAction"
        {
            return Some(Self::Action(match variant.as_str() {
                "Cascade" => "cascade",
                "SetNull" | "SetDefault" => "set null",
                "Restrict" | "NoAction" => NO_ACTION,
                _ => return None,
            }));
        }
        if matches!(path, [.., owner, _] if owner == "Relation") {
            return Some(Self::Relation);
        }
        match item_at(catalog, path).or_else(|| catalog.type_at(path))? {
            Value::Entity(table) => Some(Self::Name(catalog.tables[table].name.clone())),
            other => Some(Self::Name(other.only_column()?.name.clone())),
        }
    }

    /// A tuple has the schema before the table.
    pub(super) fn name(&self) -> Option<&str> {
        match self {
            Self::Name(name) => Some(name),
            Self::List(parts) => parts.last()?.name(),
            _ => None,
        }
    }

    /// One column, or a tuple of columns.
    pub(super) fn names(&self) -> Option<Vec<&str>> {
        match self {
            Self::List(parts) => parts.iter().map(Self::name).collect(),
            one => Some(vec![one.name()?]),
        }
    }

    /// Whether, as the argument of `on_delete` or `on_update`, it may change the child's rows.
    pub(super) fn may_cascade(&self) -> bool {
        *self != Self::Action(NO_ACTION)
    }
}
