//! [`Recent`]: the latest items of a list.

use std::collections::VecDeque;

use crate::base::sync::PlainMutex;

/// The latest items, at most a fixed number.
///
/// Adding one never waits: if another thread uses the list at that moment, the item is left out.
#[derive(Debug)]
pub(crate) struct Recent<T> {
    items: PlainMutex<VecDeque<T>>,
    limit: usize,
}

impl<T> Recent<T> {
    pub(crate) fn new(limit: usize) -> Self {
        Self { items: PlainMutex::default(), limit }
    }

    /// Adds an item. It must not contain values of the user, because the oldest item is dropped under the
    /// lock.
    pub(crate) fn push(&self, item: impl FnOnce() -> T) {
        let Some(mut items) = self.items.try_lock() else { return };
        if items.len() == self.limit {
            items.pop_front();
        }
        items.push_back(item());
    }

    /// The items for which `wanted` returns `true`, the latest first.
    pub(crate) fn latest(&self, wanted: impl Fn(&T) -> bool) -> Vec<T>
    where
        T: Clone,
    {
        self.items.lock().iter().rev().filter(|item| wanted(item)).cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_latest_items_are_kept() {
        let recent = Recent::new(3);
        (0..5).for_each(|n| recent.push(|| n));
        assert_eq!(recent.latest(|_| true), [4, 3, 2]);
        assert_eq!(recent.latest(|n| n % 2 == 0), [4, 2]);
    }

    #[test]
    fn an_item_is_left_out_while_the_list_is_used() {
        let recent = Recent::new(3);
        let used = recent.items.lock();
        recent.push(|| 1);
        drop(used);
        assert!(recent.latest(|_| true).is_empty());
    }
}
