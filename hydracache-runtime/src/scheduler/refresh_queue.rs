//! The order of the refreshes that wait for a permit. Two of them take turns: the one whose key was read most
//! while it waited, and the next in the order of arrival. So an export does not keep a front page old, and
//! busy keys do not starve the export. At most one read of a key counts in each `retry_after` interval.
//!
//! Under overload, rarely read keys wait about a sixth longer for that.

use std::cmp::Reverse;
use std::collections::VecDeque;

/// The waiting refreshes. The most read one is found by a linear search: a second index would add about 1 %
/// to each program, and a long queue moves only as fast as its slow source anyway.
pub(super) struct RefreshQueue<T> {
    /// Sorted by their numbers.
    places: VecDeque<Place<T>>,
    /// How many places have reads. Without any, as in an export, no turn searches.
    read_again: usize,
    was_turn_of_most_read: bool,
}

struct Place<T> {
    number: u64,
    reads: u32,
    refresh: T,
}

/// The end from which the order of arrival is served.
#[derive(Clone, Copy)]
pub(super) enum End {
    Oldest,
    Newest,
}

impl<T> Default for RefreshQueue<T> {
    fn default() -> Self {
        Self { places: VecDeque::new(), read_again: 0, was_turn_of_most_read: false }
    }
}

impl<T> RefreshQueue<T> {
    pub(super) fn len(&self) -> usize {
        self.places.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.places.is_empty()
    }

    /// The refresh that has waited longest, with its number.
    pub(super) fn oldest(&self) -> Option<(u64, &T)> {
        self.places.front().map(|place| (place.number, &place.refresh))
    }

    /// Appends a refresh. `number` must be higher than all before it, so that the places stay sorted.
    pub(super) fn push(&mut self, number: u64, refresh: T) {
        self.places.push_back(Place { number, reads: 0, refresh });
    }

    /// Counts a read of the key whose refresh has this number. Does nothing if that refresh no longer waits.
    pub(super) fn record_read(&mut self, number: u64) {
        if let Ok(at) = self.places.binary_search_by_key(&number, |place| place.number) {
            let place = &mut self.places[at];
            if place.reads == 0 {
                self.read_again += 1;
            }
            place.reads = place.reads.saturating_add(1);
        }
    }

    /// Removes the refresh whose turn it is.
    pub(super) fn pop(&mut self, end: End) -> Option<T> {
        let is_turn_of_most_read = !self.was_turn_of_most_read;
        let at = if is_turn_of_most_read && self.read_again > 0 {
            self.most_read()?
        } else {
            match end {
                End::Oldest => 0,
                End::Newest => self.places.len().checked_sub(1)?,
            }
        };
        let place = self.places.remove(at)?;
        self.was_turn_of_most_read = is_turn_of_most_read;
        if place.reads > 0 {
            self.read_again -= 1;
        }
        Some(place.refresh)
    }

    /// The position of the oldest among the most read.
    fn most_read(&self) -> Option<usize> {
        // Among equal ones, `min_by_key` returns the first, and `max_by_key` would return the last.
        let (at, _) = self.places.iter().enumerate().min_by_key(|(_, place)| Reverse(place.reads))?;
        Some(at)
    }
}
