//! A SQL statement with its values, and the columns that readers select.

/// A statement of the outbox, for [`OutboxDatabase`](super::OutboxDatabase).
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Statement {
    pub(super) sql: String,
    pub(super) values: Vec<Value>,
    /// Whether the text is always the same, so that connections should keep it prepared.
    pub(super) is_prepared: bool,
}

/// A value of a statement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Value {
    Number(i64),
    Text(Option<String>),
}

impl Statement {
    /// A statement that connections keep prepared.
    pub(super) fn new(sql: impl Into<String>, values: impl Into<Vec<Value>>) -> Self {
        Self { sql: sql.into(), values: values.into(), is_prepared: true }
    }

    /// A statement with its own SQL.
    pub(super) fn once(sql: String) -> Self {
        Self { sql, values: Vec::new(), is_prepared: false }
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::Number(number)
    }
}

impl From<Option<&str>> for Value {
    fn from(text: Option<&str>) -> Self {
        Self::Text(text.map(str::to_owned))
    }
}

/// The list of numbers in an `in (..)`.
pub(super) fn list(numbers: impl IntoIterator<Item = i64>) -> String {
    let numbers: Vec<String> = numbers.into_iter().map(|number| number.to_string()).collect();
    numbers.join(",")
}

/// The columns of `follower/catalog.sql`.
pub(super) type CatalogColumns = (String, String, Option<String>, Option<String>, Option<String>);

/// The columns of a page. The first seven are the state of the outbox, the others are null if there is no
/// row.
pub(super) type PageColumns = (
    String,
    i64,
    String,
    Option<String>,
    i64,
    Option<String>,
    Option<String>,
    Option<i64>,
    Option<String>,
    Option<String>,
    Option<String>,
    Option<String>,
    Option<String>,
    Option<i64>,
    Option<String>,
);
