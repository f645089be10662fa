//! Internals: the log that all members share, on top of the crate `raft`. No other module names that crate.
//!
//! The public types are what a member saves, sends, and starts from. [`Member`](crate::core::Member) uses the
//! rest.
//!
//! | file | contains |
//! |---|---|
//! | `saved_log.rs` | what a member keeps on its disk |
//! | `storage.rs` | the same in memory, as raft reads it |
//! | `message.rs` | messages between members |
//! | `replica.rs` | one member: elections, proposals, messages |
//! | `member_change.rs` | adding and removing members |
//! | `ready.rs` | the order of writes, messages and applied entries |

mod member_change;
mod message;
mod ready;
mod replica;
mod saved_log;
mod storage;
#[cfg(test)]
mod tests;

pub use member_change::MemberChange;
pub use message::RaftMessage;
pub use replica::LogLimits;
pub(crate) use replica::{Output, Replica};
pub use saved_log::{Checkpoint, EntryKind, HardState, LogEntry, LogWrite, MemberId, Members, SavedLog};

#[doc(inline)]
pub use crate::self_managed::metadata_runtime::{
    InMemoryRaftMetadataStore, RaftMetadataRuntime, RaftMetadataRuntimeConfig, RaftMetadataSnapshot,
    RaftMetadataStore,
};
