//! Gives each statement and each database under one key its own entry.
//!
//! The key gets a mark at its end. The cache ignores such marks in invalidations, so these reach all entries
//! of the key.
//!
//! Some reads do not show their statement or their database, as with a closure. They count as the first one
//! that the process has seen. So a bulk read shares its entries with the lookup by id. Once a namespace has
//! seen two databases, the query of a driver that hides its own bypasses the cache.
//!
//! The first statement and database need no mark, so most keys have none. With a second tier they do: another
//! process may have seen another one first.

use hydracache_runtime::db_support::{before_query_marks, query_mark};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::policy::KeyKind;
use crate::cache::DbCache;

/// How many kinds of keys a cache remembers, besides those of lookups by id. Further keys always get a mark.
const REMEMBERED: usize = 65_536;

/// What a read shows of where its rows come from. Both are hashes that are the same in each process.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Origin {
    statement: Option<u64>,
    /// With the role.
    database: Option<u64>,
}

impl Origin {
    /// `statement` is its SQL, or any other text that differs between statements.
    #[cfg(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm"))]
    pub(crate) fn new(statement: Option<&str>, database: Option<u64>) -> Self {
        Self { statement: statement.map(|text| xxh3_64(text.as_bytes())), database }
    }
}

impl DbCache {
    /// The mark for the key of a read, if it needs one. Of a lookup by id, the start of the `key` up to the
    /// id is enough.
    #[inline]
    pub(super) fn mark_of(&self, key: &str, kind: KeyKind, origin: Origin) -> Option<String> {
        let shows_nothing = origin.statement.is_none() && origin.database.is_none();
        if shows_nothing && !self.first_origins().has_tier { None } else { self.find_mark(key, kind, origin) }
    }

    fn find_mark(&self, key: &str, kind: KeyKind, origin: Origin) -> Option<String> {
        let first = self.first_origins();
        let namespace = self.group_of_namespace();
        let database = first.database_in_mark(namespace, origin.database.filter(|_| !self.has_replicas()));
        let statement = match (kind, origin.statement) {
            (KeyKind::OfRow, shown) => first.part_of_mark(group_of_rows(namespace, key), shown, usize::MAX),
            (KeyKind::OfStatement, _) | (_, None) => None,
            (_, shown) => first.part_of_mark(group_of_keys(namespace, key), shown, REMEMBERED),
        };
        mark(statement, database)
    }

    /// The marks that the first statement and database may have given to this key.
    pub(crate) fn first_marks(&self, key: &str) -> Vec<String> {
        let first = self.first_origins();
        if !first.has_tier {
            return Vec::new();
        }
        let namespace = self.group_of_namespace();
        let database = first.database_in_mark(namespace, None);
        let groups = [group_of_rows(namespace, key), group_of_keys(namespace, key)];
        let statements = groups.map(|group| first.part_of_mark(group, None, 0));
        statements.into_iter().chain([None]).filter_map(|statement| mark(statement, database)).collect()
    }

    /// Whether a read hides its database, although this namespace is used with several.
    #[cfg(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm"))]
    pub(super) fn is_ambiguous(&self, origin: Origin) -> bool {
        origin.database.is_none()
            && !self.has_replicas()
            && self.first_origins().has_several_databases(self.group_of_namespace())
    }

    fn group_of_namespace(&self) -> u64 {
        xxh3_64(self.namespace().as_bytes())
    }
}

/// The group of the lookups by id of one entity.
fn group_of_rows(namespace: u64, key: &str) -> u64 {
    xxh3_64_with_seed(key.split(':').next().unwrap_or_default().as_bytes(), namespace)
}

/// The group of other keys. `users` and `users:team:7` are in two groups, so neither needs a mark.
fn group_of_keys(namespace: u64, key: &str) -> u64 {
    combined(group_of_rows(namespace, key), key.split(':').count() as u64)
}

fn mark(statement: Option<u64>, database: Option<u64>) -> Option<String> {
    if statement.is_none() && database.is_none() {
        return None;
    }
    Some(query_mark(combined(statement.unwrap_or_default(), database.unwrap_or_default())))
}

fn combined(one: u64, other: u64) -> u64 {
    xxh3_64_with_seed(&one.to_le_bytes(), other)
}

/// A key may contain what a user has typed. One that imitates a mark gets a further one, so that it is not
/// the key of another statement.
pub(super) fn without_imitation(key: String) -> String {
    if before_query_marks(&key).is_some() { key + &query_mark(0) } else { key }
}
