//! Converts rows into users for Diesel, and counts them.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use diesel::backend::Backend;
use diesel::deserialize::{self, FromSql, QueryableByName};
use diesel::row::NamedRow;
use diesel::sql_types::{BigInt, Text};
use hydracache_db::diesel::diesel;

use super::user::User;

/// The row count of each [`Rows`].
static READ: Mutex<Vec<Arc<AtomicU64>>> = Mutex::new(Vec::new());

/// Counts rows. Its queries also select its number, and each converted row increments the count with this
/// number.
#[derive(Clone)]
pub(crate) struct Rows {
    number: usize,
    read: Arc<AtomicU64>,
}

impl Rows {
    pub(crate) fn new() -> Self {
        let (mut all, read) = (READ.lock().unwrap(), Arc::<AtomicU64>::default());
        all.push(Arc::clone(&read));
        Self { number: all.len() - 1, read }
    }

    pub(crate) fn read(&self) -> u64 {
        self.read.load(Ordering::Relaxed)
    }

    /// The query with the number as an additional column.
    pub(crate) fn counted(&self, sql: &str) -> String {
        Self::counted_as(sql, &self.number.to_string())
    }

    /// The query with an additional column, which is a placeholder for [`number`](Self::number).
    pub(crate) fn counted_as(sql: &str, number: &str) -> String {
        sql.replacen("select ", &format!("select id * 0 + {number} as reader, "), 1)
    }

    #[allow(dead_code, reason = "only the adapter of `diesel-async` binds it")]
    pub(crate) fn number(&self) -> i64 {
        self.number.try_into().unwrap()
    }
}

impl<DB: Backend> QueryableByName<DB> for User
where
    i64: FromSql<BigInt, DB>,
    String: FromSql<Text, DB>,
{
    fn build<'a>(row: &impl NamedRow<'a, DB>) -> deserialize::Result<Self> {
        if let Ok(reader) = NamedRow::get::<BigInt, i64>(row, "reader") {
            READ.lock().unwrap()[usize::try_from(reader)?].fetch_add(1, Ordering::Relaxed);
        }
        Ok(Self {
            id: NamedRow::get::<BigInt, _>(row, "id")?,
            name: NamedRow::get::<Text, _>(row, "name")?,
            version: NamedRow::get::<BigInt, _>(row, "version")?,
        })
    }
}
