//! Bugs that tests can switch on, to prove that the test suites find them.
//!
//! Each switch breaks one rule of this crate. The runtime crate has its own switches. Without the feature
//! `planted-bugs`, [`planted`] is a constant and costs nothing.

hydracache_runtime::__planted_bugs! {
    /// A bug that a test can switch on.
    for the process:
    /// A transaction invalidates before its commit instead of after it.
    CommitInvalidatesFirst,
    /// A commit with an unknown outcome does not invalidate.
    UnknownIsNotCommitted,
    /// Rows that a transaction has read are cached as of its commit instead of its start.
    FillAsOfTheCommit,
    /// An outbox reader in PostgreSQL continues after the highest transaction id it has seen, although older
    /// transactions may still be running.
    FollowerGoesByNumber,
}
