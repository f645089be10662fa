//! The content of log entries: what to invalidate.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// What a cache must invalidate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Invalidations {
    /// Each element is one invalidation, as it was given to `invalidate`.
    Listed(Vec<Bytes>),
    /// The whole cache. Loads that are running must not store their values.
    Everything,
}

/// The first byte of an entry. Later versions can add other entries.
const VERSION: u8 = 1;

impl Invalidations {
    /// Nothing to invalidate.
    pub const NONE: Self = Self::Listed(Vec::new());

    /// Whether there is nothing to invalidate.
    pub fn is_empty(&self) -> bool {
        matches!(self, Self::Listed(list) if list.is_empty())
    }

    /// Adds `more`.
    pub(super) fn extend(&mut self, more: Self) {
        match (&mut *self, more) {
            (Self::Listed(list), Self::Listed(more)) => list.extend(more),
            (_, Self::Everything) => *self = Self::Everything,
            (Self::Everything, _) => {}
        }
    }

    /// The data of a log entry.
    pub(super) fn to_entry(&self) -> Vec<u8> {
        let data = postcard::serialize_with_flavor(self, vec![VERSION]);
        data.expect("a vector accepts any number of bytes")
    }

    /// Reads the data of a log entry. An entry that this version does not know invalidates everything, so
    /// members of different versions can work together.
    pub(super) fn from_entry(data: &[u8]) -> Self {
        match data.split_first() {
            Some((&VERSION, list)) => postcard::from_bytes(list).unwrap_or(Self::Everything),
            _ => Self::Everything,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listed(names: &[&'static str]) -> Invalidations {
        Invalidations::Listed(names.iter().map(|name| Bytes::from_static(name.as_bytes())).collect())
    }

    #[test]
    fn an_entry_is_read_as_it_was_written() {
        for invalidations in [Invalidations::NONE, listed(&["a", "", "b"]), Invalidations::Everything] {
            assert_eq!(Invalidations::from_entry(&invalidations.to_entry()), invalidations);
        }
    }

    #[test]
    fn an_unknown_entry_invalidates_everything() {
        let mut of_later_version = listed(&["a"]).to_entry();
        of_later_version[0] = VERSION + 1;
        for data in [&of_later_version[..], &[VERSION, 99], &[]] {
            assert_eq!(Invalidations::from_entry(data), Invalidations::Everything);
        }
    }

    #[test]
    fn everything_includes_the_rest() {
        let mut both = listed(&["a"]);
        both.extend(listed(&["b"]));
        assert_eq!(both, listed(&["a", "b"]));
        both.extend(Invalidations::Everything);
        both.extend(listed(&["c"]));
        assert_eq!(both, Invalidations::Everything);
    }
}
