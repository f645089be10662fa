//! Checks of the transaction status of a connection.

use ::diesel::connection::TransactionManagerStatus;

use crate::error::{Context, DbError, DbErrorKind, Result};

/// Whether the connection is in a transaction. Also `true` if the status is unknown after an error.
#[cfg(feature = "diesel-async")]
pub(super) fn may_be_in_transaction(status: &TransactionManagerStatus) -> bool {
    !matches!(status.transaction_depth(), Ok(None))
}

/// The depth to which a new transaction returns: 1 after `begin_test_transaction`, otherwise 0.
///
/// Inside other transactions it is an error: the commit of a nested one commits nothing, and nobody here
/// would see the commit of the outer one. That of a test never commits.
pub(super) fn outer_depth(status: &TransactionManagerStatus) -> Result<u32> {
    match depth(status) {
        0 => Ok(0),
        // Diesel shows this flag nowhere else.
        1 if format!("{status:?}").contains("test_transaction: true") => Ok(1),
        _ => {
            let message = "the connection is already in a transaction: add the invalidations to that one";
            Err(DbError::new(DbErrorKind::NestedTransaction, Context::of("begin"), message))
        }
    }
}

/// Returns an error if a nested transaction is still open, because the commit would then end only that one.
///
/// If the closure has ended the whole transaction itself, this passes. The commit then fails, with an unknown
/// outcome.
pub(super) fn check_commit_ends_transaction(
    status: &TransactionManagerStatus,
    outer_depth: u32,
) -> Result<()> {
    if depth(status) > outer_depth + 1 {
        let message = "a nested transaction is still open; everything was rolled back";
        return Err(DbError::new(DbErrorKind::NotCommitted, Context::of("commit"), message));
    }
    Ok(())
}

/// The number of open transactions. It is 0 on a connection that no longer works.
pub(super) fn depth(status: &TransactionManagerStatus) -> u32 {
    status.transaction_depth().ok().flatten().map_or(0, u32::from)
}
