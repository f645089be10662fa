//! The rows of a merged query, and which of them each caller takes.

use std::hash::Hash;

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
    pub(super) fn new(values: Values<K, V>, asked: &[K], are_private: bool) -> Self {
        let has_unasked = asked.iter().filter(|key| values.contains_key(key)).count() < values.len();
        Self { values, are_private, has_unasked, spellings: Spellings::default() }
    }

    /// The rows of a caller's keys. `None` if one of those may have its row under another spelling, which
    /// only a query without the keys of other callers can show.
    pub(super) fn of<'k>(&'k self, keys: impl Iterator<Item = &'k K>) -> Option<Values<K, V>> {
        let mut own = Values::default();
        for key in keys {
            match self.values.get(key) {
                Some(value) => _ = own.insert(key.clone(), value.clone()),
                None if self.has_unasked || self.spellings.resemble(key, self.values.keys()) => return None,
                None => {}
            }
        }
        Some(own)
    }
}
