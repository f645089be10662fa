//! The rows of a message of the bus.
//!
//! A message that is too long for a column of MySQL has several rows, with `1/3`, `2/3` and `3/3` as their
//! `collection`. Earlier releases cannot decode these. For them, the row `0/3` contains a flush.

use std::collections::{BTreeMap, HashMap};

use hydracache_runtime::bus_support::{from_hex, to_hex};
use hydracache_runtime::{CacheInvalidation, CacheInvalidationFrame, CacheInvalidationMessage};

use super::write_sql::{MYSQL_CACHE, MYSQL_NAME, first_characters};
use super::{Dialect, OutboxKind, OutboxRecord};

impl Dialect {
    /// The name of a bus in the column `cache`.
    pub(super) fn bus_column(self, bus: &str) -> &str {
        if self == Self::MySql { first_characters(bus, MYSQL_CACHE) } else { bus }
    }

    /// `origin` must be unique for each message.
    pub(super) fn message_rows(self, bus: &str, origin: &str, frame: &[u8]) -> Vec<OutboxRecord> {
        let parts = frame.chunks(if self == Self::MySql { MYSQL_NAME / 2 } else { usize::MAX });
        let count = parts.len();
        let flush = || {
            CacheInvalidationFrame::new(
                bus,
                CacheInvalidationMessage::unsequenced("outbox", CacheInvalidation::Flush),
            )
            .encode()
            .ok()
        };
        let flush = (count > 1).then(flush).flatten();
        let row = |(part, number)| OutboxRecord {
            kind: OutboxKind::Message,
            cache: Some(self.bus_column(bus).to_owned()),
            name: to_hex(part),
            collection: (count > 1).then(|| format!("{number}/{count}")),
            origin: Some(origin.to_owned()),
        };
        flush.as_deref().map(|flush| (flush, 0)).into_iter().chain(parts.zip(1..=count)).map(row).collect()
    }
}

/// The parts of unfinished messages, by their origin. Rows of other messages can come in between, and rows
/// can come twice.
#[derive(Debug, Default)]
pub(super) struct Parts(HashMap<Option<String>, BTreeMap<usize, String>>);

impl Parts {
    /// Returns a frame at its last row. It is empty, and so undecodable, if a part is missing.
    pub(super) fn add(&mut self, row: OutboxRecord) -> Option<Vec<u8>> {
        let place = row.collection.as_ref().and_then(|place| place.split_once('/'));
        let place = place.and_then(|(number, count)| number.parse().ok().zip(count.parse().ok()));
        let (number, count) = place.unwrap_or((1, 1));
        if number == 0 {
            return None;
        }
        let mut parts = self.0.remove(&row.origin).unwrap_or_default();
        parts.insert(number, row.name);
        if number < count {
            self.0.insert(row.origin, parts);
            return None;
        }
        Some(if parts.len() == count {
            parts.values().flat_map(|part| from_hex(part)).collect()
        } else {
            Vec::new()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_message_is_whole_for_this_release_and_a_flush_for_earlier_ones() {
        let rows = Dialect::MySql.message_rows("bus", "a:1", &[7; 1_200]);
        let first = CacheInvalidationFrame::decode_for("bus", &from_hex(&rows[0].name)).unwrap();
        assert_eq!(*first.invalidation(), CacheInvalidation::Flush);
        let mut parts = Parts::default();
        let frames: Vec<_> =
            [0, 1, 2, 1, 2, 3, 3].into_iter().filter_map(|at| parts.add(rows[at].clone())).collect();
        assert_eq!(frames, [vec![7; 1_200], Vec::new()]);
    }
}
