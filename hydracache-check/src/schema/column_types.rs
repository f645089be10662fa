//! The types of a table's columns, as far as they decide when two values are equal.

use std::collections::BTreeMap;

use crate::tokens::{after, list, split_name};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ColumnType {
    /// It is declared as `integer`. In SQLite, only such a key is the row id.
    PlainInteger,
    /// MySQL's `AUTO_INCREMENT`.
    AutoIncrement,
    OtherInteger,
    Uuid,
    Blob,
    Text,
    Varchar,
    /// `varchar(n)`. PostgreSQL drops the spaces that do not fit.
    LimitedVarchar,
    /// Any other type, and any column with its own collation.
    Other,
}

#[derive(Default)]
pub(crate) struct ColumnTypes(BTreeMap<String, ColumnType>);

impl ColumnTypes {
    pub(crate) fn of(&self, column: &str) -> ColumnType {
        self.0.get(column).copied().unwrap_or(ColumnType::Other)
    }

    pub(crate) fn has(&self, column: &str) -> bool {
        self.0.contains_key(column)
    }

    /// A program may define a table for two databases. A type counts only if both agree.
    pub(super) fn declare(&mut self, column: &str, options: &[&str]) {
        let declared = ColumnType::of(options);
        let known = self.0.entry(column.to_owned()).or_insert(declared);
        if known.is_integer() && declared.is_integer() && *known != declared {
            let is_automatic = [*known, declared].contains(&ColumnType::AutoIncrement);
            *known = if is_automatic { ColumnType::AutoIncrement } else { ColumnType::OtherInteger };
        } else if *known != declared {
            *known = ColumnType::Other;
        }
    }

    /// A key with a collation, or with MySQL's prefix length, may ignore case.
    pub(super) fn add_constraint(&mut self, element: &[&str]) {
        for part in list(after(element, &["primary", "key", "("]).unwrap_or_default()) {
            if let [column, "(" | "collate", ..] = part {
                self.0.insert((*column).to_owned(), ColumnType::Other);
            }
        }
    }

    /// Applies an operation of `ALTER TABLE` that gives a column another type or name.
    pub(super) fn alter(&mut self, operation: &[&str]) {
        let [verb, rest @ ..] = operation else { return };
        let rest = rest.trim_prefix(&["column"]);
        let (column, declared) = match (*verb, split_name(rest)) {
            ("alter", Some((column, ["type", options @ ..] | ["set", "data", "type", options @ ..])))
            | ("modify", Some((column, options))) => (column, ColumnType::of(options)),
            ("change", Some((_, [new, options @ ..]))) => (*new, ColumnType::of(options)),
            ("rename", Some((old, ["to", new]))) => (*new, self.0.remove(old).unwrap_or(ColumnType::Other)),
            ("drop", Some((column, _))) => {
                self.0.remove(column);
                return;
            }
            _ => return,
        };
        self.0.insert(column.to_owned(), declared);
    }
}

impl ColumnType {
    /// `options` are the words after the column's name.
    fn of(options: &[&str]) -> Self {
        match options {
            _ if options.contains(&"collate") => Self::Other,
            _ if options.contains(&"auto_increment") => Self::AutoIncrement,
            ["integer", ..] => Self::PlainInteger,
            [
                "int" | "int2" | "int4" | "int8" | "tinyint" | "smallint" | "mediumint" | "bigint" | "serial"
                | "smallserial" | "bigserial",
                ..,
            ] => Self::OtherInteger,
            ["uuid", ..] => Self::Uuid,
            ["blob" | "bytea", ..] => Self::Blob,
            ["text", ..] => Self::Text,
            ["varchar", "(", ..] | ["character", "varying", "(", ..] => Self::LimitedVarchar,
            ["varchar", ..] | ["character", "varying", ..] => Self::Varchar,
            _ => Self::Other,
        }
    }

    pub(crate) fn is_integer(self) -> bool {
        matches!(self, Self::PlainInteger | Self::AutoIncrement | Self::OtherInteger)
    }
}
