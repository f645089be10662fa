//! Notices, in debug builds, that one cache key stands for two things: two statements, or the rows of two
//! databases.
//!
//! A program with such a key returns the result of the other one, and only on a hit. Release builds check
//! nothing.

use std::collections::{HashMap, HashSet};
use std::panic::Location;
use std::sync::{LazyLock, Mutex, PoisonError};

use hydracache_runtime::CacheValue;
use hydracache_runtime::db_support::{ProblemKind, cache_id, problems_of, report};

use super::read::CacheRead;
use crate::cache::DbCache;
use crate::error::{DbError, DbErrorKind, Result};

/// The number of keys whose statements are remembered.
const REMEMBERED: usize = 10_000;

type Place = &'static Location<'static>;

/// The first statement of each key, and where the program runs it.
#[derive(Debug, Default)]
struct Statements {
    /// By the id of the cache and the key.
    first: HashMap<(u64, String), (String, Place)>,
    /// The pairs of places that were reported.
    reported: HashSet<(Place, Place)>,
}

static STATEMENTS: LazyLock<Mutex<Statements>> = LazyLock::new(Mutex::default);

/// The database of each namespace of a cache. `None` if it may have several.
type Databases = HashMap<(u64, String), Option<String>>;

static DATABASES: LazyLock<Mutex<Databases>> = LazyLock::new(Mutex::default);

impl Statements {
    /// Records a statement. Returns a warning if the key was used for another one, once for each pair of
    /// places. Statements that differ only in their spaces are the same.
    fn record(&mut self, cache: u64, key: &str, sql: &str, at: Place) -> Option<String> {
        if self.first.len() >= REMEMBERED {
            self.first.clear();
        }
        let (first, place) =
            self.first.entry((cache, key.to_owned())).or_insert_with(|| (sql.to_owned(), at));
        let is_same = first.split_whitespace().eq(sql.split_whitespace());
        if is_same {
            return None;
        }
        let is_new_pair = self.reported.insert((*place, at));
        if !is_new_pair {
            return None;
        }
        Some(format!(
            "the cache key `{key}` is used for two statements, `{first}` ({place}) and `{sql}` ({at})"
        ))
    }
}

impl<V: CacheValue> CacheRead<V> {
    /// Reports a problem if the key of this read was used with another statement. `sql` is `None` if the
    /// driver does not show it.
    pub(crate) fn check_statement(&self, sql: Option<&str>, at: Place) {
        if !cfg!(debug_assertions) {
            return;
        }
        let (Some(sql), Some(key)) = (sql, &self.context.key) else { return };
        let mut statements = STATEMENTS.lock().unwrap_or_else(PoisonError::into_inner);
        let warning = statements.record(cache_id(self.view.cache()), key, sql, at);
        drop(statements);
        if let Some(why) = warning {
            // The text is also the subject, so that each pair of statements is a problem of its own.
            report!(problems_of(self.view.cache()), ProblemKind::TwoStatements, &why, "{why}");
        }
    }

    /// Checks that the namespace of this read is used with one database only.
    pub(crate) fn check_database(&self, database: impl FnOnce() -> Option<String>) -> Result<()> {
        if !cfg!(debug_assertions) {
            return Ok(());
        }
        let Some(database) = database() else { return Ok(()) };
        let namespace = self.view.namespace();
        let place = (cache_id(self.view.cache()), namespace.to_owned());
        let mut databases = DATABASES.lock().unwrap_or_else(PoisonError::into_inner);
        let first = databases.entry(place).or_insert_with(|| Some(database.clone()));
        // `with_replicas` has allowed several databases.
        let Some(known) = first else { return Ok(()) };
        if *known == database {
            return Ok(());
        }
        let message = format!(
            "the `DbCache` named `{namespace}` is used with two databases, `{known}` and `{database}`, whose rows would be mixed \
             up: create one with another name for each database or schema, or call `with_replicas` if both have the same data"
        );
        Err(DbError::new(DbErrorKind::OtherDatabase, self.context.clone(), message))
    }
}

impl DbCache {
    /// Allows reads on several servers with the same data, such as a primary and its replicas.
    ///
    /// Without it, debug builds refuse reads on a second database of sqlx or SeaORM with
    /// [`OtherDatabase`](DbErrorKind::OtherDatabase), because rows with the same id would be mixed up.
    #[must_use]
    pub fn with_replicas(self) -> Self {
        if cfg!(debug_assertions) {
            let place = (cache_id(self.cache()), self.namespace().to_owned());
            DATABASES.lock().unwrap_or_else(PoisonError::into_inner).insert(place, None);
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_with_two_statements_is_reported_once_with_both_places() {
        let mut statements = Statements::default();
        let here = Location::caller();
        let there = Location::caller();
        assert_eq!(statements.record(1, "user:1", "select name from users", here), None);
        assert_eq!(
            statements.record(1, "user:1", "select  name\n from users", there),
            None,
            "only spaces differ"
        );
        assert_eq!(statements.record(2, "user:1", "select email from users", there), None, "another cache");
        let warning = statements.record(1, "user:1", "select email from users", there).unwrap();
        for part in ["`user:1`", "select name", "select email", &here.to_string(), &there.to_string()] {
            assert!(warning.contains(part), "{warning}");
        }
        assert_eq!(statements.record(1, "user:1", "select email from users", there), None, "it was reported");
    }

    #[test]
    fn the_memory_is_bounded() {
        let mut statements = Statements::default();
        for key in 0..=REMEMBERED {
            statements.record(1, &key.to_string(), "select 1", Location::caller());
        }
        assert_eq!(statements.first.len(), 1);
    }
}
