//! The messages between the nodes of a cluster.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::invalidations::Invalidations;
use crate::error::{Error, ErrorKind};
use crate::raft::{MemberId, Members, RaftMessage};
use crate::registry::{NodeChange, ProcessId, Registry};

/// The other end of a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Peer {
    /// A member, which has the log and may lead.
    Member(MemberId),
    /// A client, which gets the log from a member.
    Client(ProcessId),
}

/// A message of the protocol. Messages may be lost, repeated, delayed and reordered.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// Between members: consensus about the log.
    Raft(RaftMessage),
    /// To the leader: asks for a lease.
    RequestLease {
        /// The process that wants the lease.
        process: ProcessId,
        /// The position that it has applied.
        applied: u64,
        /// When it sent the request, on its own clock.
        sent_at: Duration,
    },
    /// To the leader: how far a process has applied the log.
    Applied {
        /// The process.
        process: ProcessId,
        /// The position that it has applied.
        applied: u64,
    },
    /// To the leader: the process does not answer from its cache any more.
    Release {
        /// The process.
        process: ProcessId,
    },
    /// To the leader: append these invalidations to the log.
    Invalidate {
        /// The process that invalidates.
        process: ProcessId,
        /// The number that the process has given to this message. It repeats the message until it is
        /// confirmed.
        batch: u64,
        /// What to invalidate.
        invalidations: Invalidations,
    },
    /// To the leader: append this change of the registry to the log. Repeated until the registry contains it.
    ChangeNode(NodeChange),
    /// From the leader: the answer to [`RequestLease`](Self::RequestLease).
    GrantLease {
        /// The process that gets the lease.
        process: ProcessId,
        /// The time in the request. The lease begins there.
        sent_at: Duration,
    },
    /// From the leader: the answer to [`Invalidate`](Self::Invalidate). The invalidations are final.
    Final {
        /// The process that has invalidated.
        process: ProcessId,
        /// The number in the request.
        batch: u64,
        /// The position of the invalidations in the log.
        position: u64,
    },
    /// From a client to a member: asks for the log after `applied`. The member answers when there is
    /// something, or after a second.
    Follow {
        /// The client.
        process: ProcessId,
        /// The position that it has applied.
        applied: u64,
        /// The epoch of the members that it knows.
        epoch: u64,
        /// The epoch of the registry that it knows.
        registry_epoch: u64,
    },
    /// From a member to a client: the answer to [`Follow`](Self::Follow).
    Followed {
        /// The client.
        process: ProcessId,
        /// The position in the request.
        from: u64,
        /// The position that the client reaches with this answer.
        to: u64,
        /// What was invalidated between the two positions.
        invalidations: Invalidations,
        /// The members, if the client does not know them.
        members: Option<Members>,
        /// The registry, if the client does not know it.
        registry: Option<Arc<Registry>>,
    },
}

impl Message {
    /// The bytes of the message. `cluster` is a random number that all nodes of a cluster share.
    pub fn encode(&self, cluster: u128) -> Vec<u8> {
        let bytes = postcard::to_vec(&(cluster, self));
        bytes.expect("a vector accepts any number of bytes, and raft messages have all required fields")
    }

    /// Reads a message that a node of the same cluster has encoded.
    ///
    /// Returns an error of kind [`ErrorKind::Decode`] for other bytes, and of kind
    /// [`ErrorKind::OtherCluster`] for a message of another cluster. Authenticate the sender first; see
    /// [`RaftMessage`].
    pub fn decode(cluster: u128, bytes: &Bytes) -> Result<Self, Error> {
        let unknown = |error| {
            let text = format!("this is not a message of this version of the protocol ({error:?})");
            Error::new(ErrorKind::Decode, text)
        };
        let (sender, message) = postcard::take_from_bytes::<u128>(bytes).map_err(unknown)?;
        if sender != cluster {
            let text = "the message belongs to another cluster; check the addresses of the nodes";
            return Err(Error::new(ErrorKind::OtherCluster, text));
        }
        postcard::from_bytes(message).map_err(unknown)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLUSTER: u128 = 7;
    const CLIENT: ProcessId = ProcessId(u128::MAX);

    fn messages() -> Vec<Message> {
        let invalidations = Invalidations::Listed(vec![Bytes::from_static(b"user:1")]);
        let members = Some(Members::founding([1, 2], [3]));
        let sent_at = Duration::from_nanos(1_234_567_890_123);
        vec![
            Message::RequestLease { process: CLIENT, applied: u64::MAX, sent_at },
            Message::Invalidate { process: CLIENT, batch: 3, invalidations: invalidations.clone() },
            Message::Followed {
                process: CLIENT,
                from: 1,
                to: 2,
                invalidations,
                members,
                registry: Some(Arc::default()),
            },
        ]
    }

    #[test]
    fn a_message_is_decoded_as_it_was_encoded() {
        for message in messages() {
            let bytes = Bytes::from(message.encode(CLUSTER));
            assert_eq!(Message::decode(CLUSTER, &bytes), Ok(message));
        }
    }

    #[test]
    fn a_message_of_another_cluster_is_refused() {
        for message in messages() {
            let error = Message::decode(CLUSTER + 1, &message.encode(CLUSTER).into()).unwrap_err();
            assert_eq!(error.kind(), ErrorKind::OtherCluster);
        }
    }

    #[test]
    fn damaged_bytes_are_an_error_or_another_message_but_no_panic() {
        let mut errors = 0;
        for message in messages() {
            let bytes = message.encode(CLUSTER);
            for end in 0..bytes.len() {
                let error = Message::decode(CLUSTER, &Bytes::copy_from_slice(&bytes[..end])).unwrap_err();
                assert_eq!(error.kind(), ErrorKind::Decode, "cut after {end} bytes");
            }
            for place in 0..bytes.len() {
                for change in 1..=u8::MAX {
                    let mut damaged = bytes.clone();
                    damaged[place] ^= change;
                    errors += u32::from(Message::decode(CLUSTER, &damaged.into()).is_err());
                }
            }
        }
        assert!(errors > 0);
    }
}
