//! Where a member keeps its log.
//!
//! [`Command::Save`](crate::core::Command::Save) is a write to a [`LogStore`]. A voter needs one that
//! survives a power failure, such as `RedbLogStore` (feature `redb`): the cluster relies on what it has
//! confirmed. A learner can keep its log [in memory](InMemoryLogStore).

mod in_memory;
#[cfg(feature = "redb")]
mod redb;
#[cfg(test)]
mod tests;

use std::fmt;

pub use in_memory::InMemoryLogStore;
#[cfg(feature = "redb")]
pub use redb::RedbLogStore;

use crate::error::Error;
use crate::raft::{LogWrite, MemberId, SavedLog};

/// Keeps the log of one member.
///
/// The id of the member belongs to the store, because the other members rely on what this id has confirmed. A
/// store that has lost its data must return a new id.
pub trait LogStore: fmt::Debug + Send {
    /// The id of the member. A new store chooses it at random.
    fn member(&self) -> MemberId;

    /// Reads the whole log, to start the member from it. An empty log if nothing was written.
    ///
    /// # Errors
    ///
    /// [`ErrorKind::Storage`](crate::ErrorKind::Storage) if the log cannot be read.
    fn read(&self) -> Result<SavedLog, Error>;

    /// Applies a write, completely or not at all. [`SavedLog::write`] defines what it means.
    ///
    /// If [`LogWrite::sync`] is set, this write and all before it survive a power failure when the call
    /// returns. Otherwise, the last writes may be lost, but none before one that survives.
    ///
    /// # Errors
    ///
    /// [`ErrorKind::Storage`](crate::ErrorKind::Storage) if the write may not have reached the disk. The
    /// process must then stop without executing another command.
    fn write(&mut self, write: &LogWrite) -> Result<(), Error>;
}

/// An id for a new store.
#[allow(clippy::cast_possible_truncation, reason = "all bits are random")]
fn new_member() -> MemberId {
    (crate::registry::ProcessId::random().0 as MemberId).max(1)
}
