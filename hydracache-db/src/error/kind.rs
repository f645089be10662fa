//! The kinds of errors, for programs that handle them differently.

/// What went wrong. See [`DbError::kind`](crate::DbError::kind).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum DbErrorKind {
    /// The row does not exist, and the read requires one.
    NotFound,
    /// The row exists but cannot be converted into the requested type.
    Mapping,
    /// The database rejected the statement.
    Query,
    /// The pool had no free connection in time, or it is closed.
    PoolExhausted,
    /// The server cannot be reached, or the connection broke.
    Connection,
    /// The loader failed with an error that does not come from a supported driver.
    Load,
    /// The outcome of the commit is unknown, for example because the connection broke. Its invalidations were
    /// applied.
    CommitUnknown,
    /// The transaction was not committed. Nothing was invalidated.
    NotCommitted,
    /// The connection is already in a transaction, and a nested commit would commit nothing.
    NestedTransaction,
    /// Blocking code needs a running tokio runtime.
    NoRuntime,

    /// The query has no cache key.
    NoKey,
    /// A loaded value does not provide its id.
    NoId,
    /// The entity does not name its table or one of the columns that are needed.
    NoTable,
    /// The cache rejected the operation. [`DbError::cache_error`](crate::DbError::cache_error) has the
    /// reason.
    Cache,
    /// The outbox cannot be read or written.
    Outbox,
    /// The outbox contains a row that this version does not understand.
    UnknownOutboxRow,
    /// Outbox rows were deleted before this process read them. Everything they could have affected was
    /// invalidated.
    OutboxTrimmed,
    /// The database has moved to another server, or into an earlier state: after a failover or a restore.
    /// Everything that follows its outbox was invalidated.
    ServerChanged,
    /// A tag or an ignored column of the triggers of PostgreSQL could not work. The message names the fix.
    InvalidTriggers,
}

impl DbErrorKind {
    /// Whether the same operation may succeed later: the pool was exhausted or the connection failed.
    pub fn is_transient(self) -> bool {
        matches!(self, Self::PoolExhausted | Self::Connection)
    }
}
