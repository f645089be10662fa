//! [`Replaced`]: dependencies that an entry in memory has replaced by coarser ones.
//!
//! A second tier has no coarse markers, because writers change only the exact ones. So the record of the
//! entry lists the exact ones.

use crate::base::sync::Arc;

/// A reader copies up to this many elements, and shares the others.
const COPIED: usize = 64;

#[derive(Debug)]
pub(super) struct Replaced<T> {
    own: Vec<T>,
    shared: Vec<Arc<[T]>>,
    /// There were too many elements, so none are kept any more.
    pub(super) is_lost: bool,
}

impl<T> Default for Replaced<T> {
    fn default() -> Self {
        Self { own: Vec::new(), shared: Vec::new(), is_lost: false }
    }
}

impl<T: Clone> Replaced<T> {
    pub(super) fn all(&self) -> impl Iterator<Item = &T> {
        self.own.iter().chain(self.shared.iter().flat_map(|shared| shared.iter()))
    }

    pub(super) fn extend(&mut self, more: impl IntoIterator<Item = T>) {
        if !self.is_lost {
            self.own.extend(more);
        }
    }

    /// Adds the elements of a value that was read. Its large lists are shared, and not copied.
    pub(super) fn add_all(&mut self, inner: &Self) {
        self.is_lost |= inner.is_lost;
        self.extend(inner.own.iter().cloned());
        for shared in &inner.shared {
            if !self.shared.iter().any(|known| Arc::ptr_eq(known, shared)) {
                self.shared.push(Arc::clone(shared));
            }
        }
    }

    /// Gives up if there are more than `limit` elements with different addresses.
    pub(super) fn limit_to(&mut self, limit: usize, address: impl Fn(&T) -> usize) {
        let count = self.own.len() + self.shared.iter().map(|shared| shared.len()).sum::<usize>();
        if count > limit {
            // The lists may overlap. Only a single list shows how many elements are different.
            self.own.extend(self.shared.drain(..).flat_map(|shared| shared.to_vec()));
        }
        // A long list loses its duplicates, and is shared with readers from now on.
        if self.own.len() > COPIED.min(limit) {
            self.own.sort_by_key(&address);
            self.own.dedup_by_key(|one| address(one));
            self.is_lost |= self.own.len() > limit;
            self.shared.push(std::mem::take(&mut self.own).into());
        }
        if self.is_lost {
            *self = Self { is_lost: true, ..Self::default() };
        }
    }
}
