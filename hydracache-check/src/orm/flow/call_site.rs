//! A call with the values of its arguments.

use syn::Expr;

use crate::orm::catalog::is_connection_type;
use crate::orm::value::Value;
use crate::source::{ItemPath, Searchable};

pub(crate) struct Call<'a> {
    pub(crate) name: &'a str,
    /// The type before the name.
    pub(crate) owner: Option<Value>,
    pub(crate) arguments: &'a [Value],
    pub(super) candidates: &'a [ItemPath],
}

impl Call<'_> {
    pub(crate) fn may_be_from(&self, library: &str) -> bool {
        // The preludes export none of the functions that the check knows.
        let mut outside_prelude =
            self.candidates.iter().filter(|path| path.get(1).is_none_or(|word| word != "prelude"));
        outside_prelude.any(|path| path.iter().any(|word| word == library))
    }
}

pub(crate) struct Method<'a> {
    pub(crate) name: &'a str,
    pub(crate) receiver: Value,
    pub(crate) arguments: &'a [Value],
    /// The arguments as they are written.
    pub(crate) syntax: Vec<&'a Expr>,
    /// The type in its turbofish.
    pub(crate) output: Option<Value>,
    pub(crate) usage: Usage,
}

/// What the program does with a call's result.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Usage {
    Awaited,
    Discarded,
    Other,
}

/// Whether an argument is a database connection. That tells `row.insert(db)` from `set.insert(row)`.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Connection {
    Likely,
    Possible,
    No,
}

impl Method<'_> {
    pub(crate) fn connection(&self) -> Connection {
        let [argument] = self.arguments else { return Connection::No };
        let type_name = match argument {
            Value::Foreign(name) => Some(name),
            Value::Own(path, _) => path.last(),
            Value::Unknown | Value::Nothing | Value::Constant => None,
            _ => return Connection::No,
        };
        if self.has_word(is_connection_name) {
            return Connection::Likely;
        }
        match type_name {
            Some(name) if is_connection_type(name) => Connection::Likely,
            Some(_) => Connection::No,
            None => Connection::Possible,
        }
    }

    /// Whether an identifier in the first argument passes `test`.
    pub(crate) fn has_word(&self, test: impl Fn(&str) -> bool) -> bool {
        self.syntax.first().is_some_and(|first| first.names().iter().any(|word| test(word)))
    }
}

fn is_connection_name(name: &str) -> bool {
    let name = name.to_lowercase();
    let last = name.rsplit('_').next().unwrap_or_default();
    matches!(
        last,
        "db" | "database" | "con" | "conn" | "connection" | "tx" | "trx" | "txn" | "transaction" | "pool"
    )
}
