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
    // The positions break ties. That makes the smaller sort of `std` stable.
    positions.sort_unstable_by(|one, other| compare(*one, *other).then(one.cmp(other)));
    positions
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
