//! What a node must do for the protocol.

use std::sync::Arc;
use std::time::Duration;

use super::invalidations::Invalidations;
use super::message::{Message, Peer};
use crate::error::Error;
use crate::raft::{LogWrite, Members};
use crate::registry::Registry;

/// Something that the caller of a [`Member`](super::Member) or a [`Client`](super::Client) must do.
///
/// Execute the commands **in their order, each one completely before the next**. The rules of the protocol
/// rest on it: for example, a report leaves only after its invalidations were executed.
///
/// Only `Save`, messages of raft, grants of leases, `SetMembers`, `MembersSettled`, `NotConfirmed` and `Stop`
/// may overtake an `Apply` and the commands that wait for it. They say nothing about the cache of this
/// process.
///
/// New events may be handled while commands are waiting. Their commands come after those that are waiting.
#[derive(Debug, Clone, PartialEq)]
pub enum Command {
    /// Write to the disk. If that fails, the process must stop: other members rely on the write. Clients have
    /// no disk.
    Save(LogWrite),
    /// Send a message. It may get lost.
    Send {
        /// The receiver. If it is a client that is not connected, drop the message.
        to: Peer,
        /// The message.
        message: Message,
    },
    /// Call [`ReadGate::begin`](super::ReadGate::begin) with the position, invalidate, and call
    /// [`ReadGate::finish`](super::ReadGate::finish).
    ///
    /// A load that is running must not store a value that it read before its key was invalidated.
    Apply {
        /// The position that this process reaches.
        position: u64,
        /// What to invalidate.
        invalidations: Invalidations,
    },
    /// Call [`ReadGate::set_lease`](super::ReadGate::set_lease).
    SetLease {
        /// The end of the lease on the clock of this process.
        until: Duration,
    },
    /// The members of the raft group have changed.
    SetMembers(Members),
    /// Nodes have joined, left or changed. Owners of keys are chosen among them.
    SetRegistry(Arc<Registry>),
    /// Only at the leader: a majority of the voters will never forget the members of this epoch. Members that
    /// were removed until then may be switched off, and the next change may begin.
    MembersSettled {
        /// The [`epoch`](Members::epoch) of the members.
        epoch: u64,
    },
    /// An invalidation of this process is final: no node returns an older value to a read that begins from
    /// now on.
    Confirm {
        /// The number that was given to `invalidate`.
        ticket: u64,
        /// A position of the log that includes the invalidation.
        position: u64,
    },
    /// An invalidation was not confirmed in time. It is still sent, and may become final later. Repeating it
    /// is safe.
    NotConfirmed {
        /// The number that was given to `invalidate`.
        ticket: u64,
    },
    /// The member cannot continue. It ignores all further events.
    Stop(Error),
}
