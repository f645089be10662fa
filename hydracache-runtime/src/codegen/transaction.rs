//! Annotated functions with a connection that may be in a transaction.
//!
//! What a read sees there may never be committed, so it bypasses the cache. What a write changes there is not
//! visible before the commit, so a concurrent read would cache the old row again after an invalidation.

use std::collections::BTreeSet;
use std::panic::Location;

use crate::cache::commit_list::CommitList;
use crate::cache::pending_invalidation::PendingInvalidation;
use crate::engine::{Doubt, own_write};
use crate::functions::test_failure;
use crate::invalidation::receipt::WriteReceipt;
use crate::sync::PlainMutex;

/// The state of an argument that is passed as `&mut`.
#[derive(Debug)]
pub enum TransactionState {
    /// A connection outside a transaction.
    Closed,
    /// In a transaction whose end nobody reports.
    Open,
    /// In a transaction whose commit applies this list.
    Watched(CommitList),
    /// In the transaction around a test, which is never committed.
    OfTest,
    /// The argument has this type, of which nothing is known.
    Unknown(&'static str),
}

impl TransactionState {
    /// Whether a read on the connection may use the cache.
    #[inline]
    pub fn is_closed(&self) -> bool {
        matches!(self, Self::Closed)
    }

    pub(super) fn is_in_transaction(&self) -> bool {
        matches!(self, Self::Open | Self::Watched(_) | Self::OfTest)
    }

    /// Warns once about a connection of a driver whose feature is missing.
    pub(super) fn warn_if_unknown(&self, place: &'static Location<'static>) {
        let features = [("diesel_async::", "diesel-async"), ("diesel::", "diesel"), ("sqlx_", "sqlx")];
        if let Self::Unknown(name) = self
            && name.contains("Connection")
            && let Some((_, feature)) = features.iter().find(|(path, _)| name.contains(path))
            && is_first_warning(place)
        {
            tracing::warn!(
                "the write at {place} cannot tell whether its `{name}` is in a transaction, where it would invalidate too \
                 early; enable the feature `{feature}` of `hydracache`, and use the version of the driver that it supports"
            );
        }
    }
}

/// The connections of a write, as they were when it began.
#[derive(Debug, Default)]
pub(super) struct Connections {
    watched: Vec<CommitList>,
    is_any_open: bool,
    /// The write may be visible before the commits of `watched`.
    is_any_other: bool,
}

impl Connections {
    pub(super) fn add(&mut self, state: TransactionState, place: &'static Location<'static>) {
        match state {
            TransactionState::Closed | TransactionState::OfTest => self.is_any_other = true,
            TransactionState::Open => (self.is_any_open, self.is_any_other) = (true, true),
            TransactionState::Watched(list) => self.watched.push(list),
            TransactionState::Unknown(_) => state.warn_if_unknown(place),
        }
    }

    /// Applies an invalidation after the write, or leaves it to the commit.
    pub(super) fn invalidate(
        &self,
        pending: PendingInvalidation,
        place: &'static Location<'static>,
    ) -> Vec<WriteReceipt> {
        for list in &self.watched {
            list.add_pending(pending.clone(), place);
        }
        if self.is_any_open && !pending.each().all(own_write::repeats) {
            pending.doubt(Doubt::Abandoned);
            report_open_transaction(place);
        }
        if self.watched.is_empty() || self.is_any_other { pending.apply(place) } else { Vec::new() }
    }
}

#[cold]
fn report_open_transaction(place: &'static Location<'static>) {
    let message = format!(
        "the write at {place} has returned inside an open transaction, so a read could cache the old rows again before \
         the commit; with Diesel, install `hydracache::connection::CommitHook`; with any driver, use `at = commit(tx)`, or put \
         `#[invalidates]` with the same targets on the function that commits"
    );
    test_failure::report(&message);
    if is_first_warning(place) {
        tracing::warn!(
            "{message}. Until then, its targets are not cached in this process for the `abandoned_write_timeout`, and \
             are invalidated again after it"
        );
    }
}

fn is_first_warning(place: &'static Location<'static>) -> bool {
    static WARNED: PlainMutex<BTreeSet<&'static Location<'static>>> = PlainMutex::new(BTreeSet::new());
    WARNED.lock().insert(place)
}
