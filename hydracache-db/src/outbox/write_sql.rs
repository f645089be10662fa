//! The SQL statements that insert rows into the outbox.

use std::fmt::Write as _;

use super::{Dialect, OutboxBatch, OutboxKind, OutboxRecord};

/// The number of rows that one statement inserts.
const ROWS_PER_INSERT: usize = 100;

/// The lengths of the columns `name` and `cache` in MySQL, in characters.
pub(super) const MYSQL_NAME: usize = 1024;
pub(super) const MYSQL_CACHE: usize = 255;

// The stored form of every key fits.
const _: () = assert!(hydracache_runtime::db_support::STORED_KEY_BYTES <= MYSQL_NAME);

/// Wakes the change feeds of PostgreSQL. The server delivers it only if the transaction commits.
const NOTIFY: &str = "select pg_notify('hydracache_outbox', '')";

const INSERT: &str = "insert into hydracache_outbox (kind, cache, name, collection, origin) values ";

impl Dialect {
    /// The statements that insert a batch, each with its values.
    pub(crate) fn insert_statements(self, batch: &OutboxBatch) -> Vec<(String, Vec<Option<String>>)> {
        let insert = |records: &[OutboxRecord]| {
            (
                self.insert(records.len()),
                records.iter().flat_map(|record| columns(self.storable(record.clone()))).collect(),
            )
        };
        let mut statements: Vec<_> = batch.records().chunks(ROWS_PER_INSERT).map(insert).collect();
        if batch.notifies && self == Self::Postgres {
            statements.push((NOTIFY.to_owned(), Vec::new()));
        }
        statements
    }

    /// A row that the columns take, and that invalidates at least as much. A refused row would roll back the
    /// user's transaction.
    fn storable(self, mut record: OutboxRecord) -> OutboxRecord {
        if self == Self::MySql {
            record.name = first_characters(&record.name, MYSQL_NAME).to_owned();
            // Without a name, it is applied to all caches.
            record.cache = record.cache.filter(|cache| cache.chars().count() <= MYSQL_CACHE);
        }
        if self == Self::Postgres && record.name.contains('\0') {
            (record.kind, record.name) = (OutboxKind::Flush, String::new());
        }
        record
    }

    fn insert(self, rows: usize) -> String {
        let mut sql = String::from(INSERT);
        for row in 0..rows {
            let comma = if row == 0 { "" } else { ", " };
            // Writing to a `String` cannot fail.
            let _ = match self {
                Self::Sqlite | Self::MySql => write!(sql, "{comma}(?, ?, ?, ?, ?)"),
                Self::Postgres => {
                    let at = row * 5;
                    write!(sql, "{comma}(${}, ${}, ${}, ${}, ${})", at + 1, at + 2, at + 3, at + 4, at + 5)
                }
            };
        }
        sql
    }
}

/// The values of the columns kind, cache, name, collection and origin.
fn columns(record: OutboxRecord) -> [Option<String>; 5] {
    let OutboxRecord { kind, cache, name, collection, origin } = record;
    [Some(kind.as_str().to_owned()), cache, Some(name), collection, origin]
}

pub(super) fn first_characters(text: &str, count: usize) -> &str {
    text.char_indices().nth(count).map_or(text, |(end, _)| &text[..end])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_inserted_row_has_its_own_placeholders() {
        assert!(Dialect::Postgres.insert(2).ends_with("values ($1, $2, $3, $4, $5), ($6, $7, $8, $9, $10)"));
        assert!(Dialect::Sqlite.insert(2).ends_with("values (?, ?, ?, ?, ?), (?, ?, ?, ?, ?)"));
    }
}
