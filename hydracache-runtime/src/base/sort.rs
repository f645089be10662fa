//! A stable sort for code that rarely runs. Those of `std` add up to 20 kB to a binary for each use.

use std::cmp::Ordering;

/// Sorts the positions of the items with code that all types share, and then moves the items there.
pub(crate) fn sort_by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    // `sources[at]` is the position of the item that belongs at `at`.
    let mut sources = order(items.len(), &|one, other| compare(&items[one], &items[other]));
    for first in 0..items.len() {
        // The loop follows one cycle of the permutation. A place that is done becomes its own source.
        let mut at = first;
        loop {
            let source = std::mem::replace(&mut sources[at], at);
            if source == first {
                break;
            }
            items.swap(at, source);
            at = source;
        }
    }
}

pub(crate) fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    sort_by(items, |one, other| key(one).cmp(&key(other)));
}

/// The positions of the items in their sorted order. This function is not generic, so a program contains the
/// sort only once.
#[inline(never)]
fn order(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut positions: Vec<_> = (0..count).collect();
    merge_sort(&mut positions, &mut Vec::new(), compare);
    positions
}

fn merge_sort(positions: &mut [usize], left: &mut Vec<usize>, compare: &dyn Fn(usize, usize) -> Ordering) {
    let middle = positions.len() / 2;
    if middle == 0 {
        return;
    }
    merge_sort(&mut positions[..middle], left, compare);
    merge_sort(&mut positions[middle..], left, compare);
    if compare(positions[middle - 1], positions[middle]).is_le() {
        return;
    }
    left.clear();
    left.extend_from_slice(&positions[..middle]);
    // The number of positions that the right half has given so far.
    let mut taken = 0;
    for (at, &next) in left.iter().enumerate() {
        while middle + taken < positions.len() && compare(positions[middle + taken], next).is_lt() {
            positions[at + taken] = positions[middle + taken];
            taken += 1;
        }
        positions[at + taken] = next;
    }
}

#[cfg(test)]
mod tests {
    proptest::proptest! {
        #[test]
        fn it_sorts_like_the_standard_library(mut items: Vec<u8>) {
            let mut expected = items.clone();
            expected.sort_by_key(|item| item / 8);
            super::sort_by_key(&mut items, |item| item / 8);
            assert_eq!(items, expected);
        }
    }
}
