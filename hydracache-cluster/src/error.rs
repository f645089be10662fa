//! The error type of the cluster.

use std::fmt;

use hydracache_runtime::Error as CacheError;

/// The category of an [`Error`], to match on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ErrorKind {
    /// A saved raft log contradicts itself, so the member cannot start from it.
    DamagedLog,
    /// The disk of this member has lost entries that it had confirmed. It must join again with an empty
    /// log, which has a new id.
    LostEntries,
    /// The raft log cannot be read from the disk or written to it. The process must stop.
    Storage,
    /// Only the leader can do this.
    NotLeader,
    /// The previous change of members is not known to a majority yet. Try again later.
    ChangePending,
    /// The change would leave the cluster without a voter.
    LastVoter,
    /// The settings of a node are invalid. The message lists every problem.
    Configuration,
    /// The node cannot accept connections at its address.
    Listen,
    /// Discovery cannot start, or has ended.
    Discovery,
    /// The bytes are not a message of this version of the protocol.
    Decode,
    /// The message belongs to another cluster.
    OtherCluster,
}

/// The error of a cluster operation: a kind and a message that says what to do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    kind: ErrorKind,
    message: String,
}

impl Error {
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into() }
    }

    /// An error of a store of your own. The message says what failed, for example which file.
    pub fn storage(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Storage, message)
    }

    /// The category of the error.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}

/// The error becomes the cause of the cache's own error.
impl From<Error> for CacheError {
    fn from(error: Error) -> Self {
        Self::caused_by(error.to_string(), error)
    }
}
