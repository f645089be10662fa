//! The rows of a message of the bus.
//!
//! A message that is too long for a column of MySQL has several rows, with `1/3`, `2/3` and `3/3` as their
//! `collection`.

use std::collections::{BTreeMap, HashMap};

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
        let row = |(part, number)| OutboxRecord {
            kind: OutboxKind::Message,
            cache: Some(self.bus_column(bus).to_owned()),
            name: hex::encode(part),
            collection: (count > 1).then(|| format!("{number}/{count}")),
            origin: Some(origin.to_owned()),
        };
        parts.zip(1..=count).map(row).collect()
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
        // Up to 0.1.34, the parts follow a row `0/n` that is none of them.
        if number == 0 {
            return None;
        }
        let mut parts = self.0.remove(&row.origin).unwrap_or_default();
        parts.insert(number, row.name);
        if number < count {
            self.0.insert(row.origin, parts);
            return None;
        }
        if parts.len() != count {
            return Some(Vec::new());
        }
        Some(hex::decode(parts.into_values().collect::<String>()).unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_message_is_whole_unless_a_part_is_missing() {
        let mut rows = Dialect::MySql.message_rows("bus", "a:1", &[7; 1_200]);
        assert_eq!(rows.len(), 3);
        rows.insert(0, OutboxRecord { collection: Some("0/3".to_owned()), ..rows[0].clone() });
        let mut parts = Parts::default();
        let frames: Vec<_> =
            [0, 1, 2, 1, 2, 3, 3].into_iter().filter_map(|at| parts.add(rows[at].clone())).collect();
        assert_eq!(frames, [vec![7; 1_200], Vec::new()]);
    }
}
