//! `#[invalidates(.., at = commit(tx))]`: invalidations that wait for the commit of a transaction.

use std::mem;
use std::panic::Location;

use crate::audit::process;
use crate::cache::commit_list::{AtCommit, CommitList};
use crate::cache::pending_invalidation::PendingInvalidation;

/// The commit list of a transaction.
pub fn commit_list<T: AtCommit + ?Sized>(transaction: &T) -> &CommitList {
    transaction.commit_list()
}

/// Adds the invalidations of a write to the commit list of its transaction. If the guard is dropped without
/// an outcome, it adds them too: the function may have written before it panicked, and the transaction may
/// still be committed.
#[derive(Debug)]
#[must_use = "it adds what it holds when it is dropped"]
pub struct CommitGuard {
    list: CommitList,
    held: Vec<PendingInvalidation>,
    /// The attribute, for operators.
    place: &'static Location<'static>,
}

impl CommitGuard {
    /// For invalidations that are known before the write. They are added now and take effect only after a
    /// commit.
    #[track_caller]
    pub fn adding(list: &CommitList, pending: impl IntoIterator<Item = PendingInvalidation>) -> Self {
        let place = Location::caller();
        process::record_write(place);
        for pending in pending {
            list.add_pending(pending, place);
        }
        Self { list: list.clone(), held: Vec::new(), place }
    }

    /// For invalidations that depend on the outcome of the write. They are added when it is known.
    #[track_caller]
    pub fn holding(list: &CommitList, pending: impl IntoIterator<Item = PendingInvalidation>) -> Self {
        process::record_write(Location::caller());
        Self { list: list.clone(), held: Vec::from_iter(pending), place: Location::caller() }
    }

    /// Nothing was written: adds nothing.
    pub fn defuse(mut self) {
        self.held.clear();
    }

    /// Adds all invalidations after the write, with those that are known only now.
    pub fn add(mut self, more: impl IntoIterator<Item = PendingInvalidation>) {
        let held = mem::take(&mut self.held);
        for pending in held.into_iter().chain(more) {
            self.list.add_pending(pending, self.place);
        }
    }
}

impl Drop for CommitGuard {
    fn drop(&mut self) {
        for pending in self.held.drain(..) {
            self.list.add_pending(pending, self.place);
        }
    }
}
