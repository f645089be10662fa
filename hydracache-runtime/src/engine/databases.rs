//! An entry in memory belongs to the database that it came from.
//!
//! A skipped pool is not in the key, so that invalidations and handles need no pool. The entry and the claim
//! record its [`Database`] instead, and a call with another one treats them as absent.
//!
//! Other processes do not learn the database of a value. So a function that has met two under one key is
//! *mixed*: it neither gives them values nor takes theirs.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use super::{Claim, Engine};
use crate::base::sync::{Arc, PlainMutex};
use crate::entry::Entry;
use crate::entry::database::Database;
use crate::event::Counters;
use crate::problem::ProblemKind;

/// The mixed functions of a cache.
#[derive(Default)]
pub(super) struct MixedFunctions {
    /// Spares most programs the lock.
    exist: AtomicBool,
    namespaces: PlainMutex<BTreeSet<Box<str>>>,
}

fn namespace_of(key: &str) -> &str {
    key.split_once(':').map_or(key, |(namespace, _)| namespace)
}

/// Which functions of one cache have met two databases.
#[derive(Clone, Copy)]
pub(crate) struct Databases<'a> {
    pub(in crate::engine) engine: &'a Engine,
}

impl Databases<'_> {
    /// Whether the function of a key or a namespace has met two databases under one key.
    pub(crate) fn are_mixed(self, key: &str) -> bool {
        let MixedFunctions { exist, namespaces } = &self.engine.mixed_functions;
        exist.load(Ordering::Acquire) && namespaces.lock().contains(namespace_of(key))
    }

    /// Marks and reports the function of `stored` as mixed, if that entry is not of `database`.
    pub(crate) fn compare(self, database: Database, stored: &Entry, counters: Option<&Arc<Counters>>) {
        if !stored.database().is_some_and(|other| other.differs_from(database)) {
            return;
        }
        let namespace = stored.tags.namespace_name();
        self.engine.mixed_functions.namespaces.lock().insert(namespace.into());
        self.engine.mixed_functions.exist.store(true, Ordering::Release);
        let why = "one key was used with the pools of two databases or roles";
        self.engine.reporter().report_problem(counters, namespace, ProblemKind::TwoDatabases, &why);
    }
}

impl Claim {
    /// Whether the database of the call allows it to use `entry`.
    #[inline]
    pub(crate) fn has_database_of(&self, entry: &Entry) -> bool {
        entry.is_for(self.options.settings.database)
    }

    /// The valid entry of the key, unless it belongs to another database. See [`Engine::peek_valid`].
    pub(crate) fn stored_value(&self) -> Option<Arc<Entry>> {
        self.engine.peek_valid(self.key.as_ref()).filter(|entry| self.has_database_of(entry))
    }

    /// Compares the database of the call with that of the stored entry, however old that is. Do not call it
    /// under a lock.
    ///
    /// A concurrent load may store its entry at any time. So a load compares before it asks other processes,
    /// before it takes their value, and before it gives them its own.
    #[inline]
    pub(crate) fn compare_databases(&self) {
        if let Some(database) = self.options.settings.database
            && let Some(stored) = self.engine.memory.peek(self.key.as_ref())
        {
            self.engine.databases().compare(database, &stored, self.counters.as_ref());
        }
    }

    /// Whether the call may exchange values with other processes.
    pub(crate) fn may_share(&self) -> bool {
        self.compare_databases();
        !self.engine.databases().are_mixed(self.key.as_str())
    }
}
