//! Where a reader of MySQL looks for new rows.

use std::time::{Duration, Instant};

/// The time between two searches in all ids.
const SEARCH_ALL: Duration = Duration::from_secs(10);

/// The id above which a reader looks for new rows.
///
/// While another program reads an old snapshot, for example during a backup, the server keeps deleted rows. A
/// search from the first id would take longer and longer. But a transaction may commit a row with a low id
/// late. So each search includes the ids of at least the last 10 seconds, and one every 10 seconds includes
/// all.
#[derive(Debug)]
pub(super) struct Floor {
    current: i64,
    /// The highest id that was found before the last search in all ids.
    earlier: i64,
    highest: i64,
    next_search: Instant,
}

impl Floor {
    pub(super) fn new() -> Self {
        Self { current: 0, earlier: 0, highest: 0, next_search: Instant::now() + SEARCH_ALL }
    }

    /// The floor of the next search.
    pub(super) fn next(&mut self) -> i64 {
        if Instant::now() < self.next_search {
            return self.current;
        }
        self.next_search = Instant::now() + SEARCH_ALL;
        self.current = self.earlier;
        self.earlier = self.highest;
        0
    }

    /// Records the highest id that a search has found.
    pub(super) fn found(&mut self, id: i64) {
        self.highest = self.highest.max(id);
    }
}
