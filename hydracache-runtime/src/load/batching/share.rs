//! The rows of a merged query, and which of them each caller takes.

use std::collections::HashSet;
use std::hash::Hash;

use foldhash::fast::RandomState;

use super::batcher::{Member, QueryFacts, keys_of};
use crate::load::bulk::Values;
use crate::load::bulk::spelling::Spellings;

pub(super) struct Rows<K, V> {
    values: Values<K, V>,
    /// The query has read something that only its runner may see.
    pub(super) are_private: bool,
    /// There is a row that no caller has asked for.
    has_unasked: bool,
    spellings: Spellings,
}

impl<K: Eq + Hash + Clone, V: Clone> Rows<K, V> {
    pub(super) fn new(values: Values<K, V>, facts: &QueryFacts<K>, are_private: bool) -> Self {
        let has_unasked = facts.keys.iter().filter(|key| values.contains_key(key)).count() < values.len();
        Self { values, are_private, has_unasked, spellings: Spellings::default() }
    }

    /// The rows of a caller's keys. `None` if one of those may have its row under another spelling, which
    /// only a query without the keys of other callers can show.
    pub(super) fn of(&self, caller: &Member<K>) -> Option<Values<K, V>> {
        let mut own = Values::default();
        for key in keys_of(caller) {
            match self.values.get(key) {
                Some(value) => _ = own.insert(key.clone(), value.clone()),
                None if self.has_unasked || self.spellings.resemble(key, self.values.keys()) => return None,
                None => {}
            }
        }
        Some(own)
    }

    /// The runner also stores the rows that nobody has asked for, as it would without a batch. It does not
    /// after a handover, because the query began with another call.
    pub(super) fn of_runner(&self, runner: &Member<K>, facts: &QueryFacts<K>) -> Option<Values<K, V>> {
        let mut own = self.of(runner)?;
        if self.has_unasked && !facts.is_taken_over {
            let asked: HashSet<&K, RandomState> = facts.keys.iter().collect();
            let unasked = self.values.iter().filter(|(key, _)| !asked.contains(key));
            own.extend(unasked.map(|(key, value)| (key.clone(), value.clone())));
        }
        Some(own)
    }
}
