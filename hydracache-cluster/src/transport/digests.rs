//! Keeps the lists of nodes in the gossip short, however many nodes have started.
//!
//! A round of chitchat has three messages: a call (`Syn`), an answer (`SynAck`) and a last word (`Ack`). The
//! first two contain a *digest*: each known node, with its heartbeat and the version of its values. The last
//! two contain a *delta*: the values that the digest of the other side lacks.
//!
//! Chitchat adopts each node of a digest, dates its death as now, and passes it on. So a dead node stays for
//! as long as new nodes overlap. Chitchat also panics if the digest of an answer nears 64 KiB. This socket
//! therefore writes the digests itself, in the same format.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use chitchat::transport::Socket;
use chitchat::{Chitchat, ChitchatId, ChitchatMessage, Deserializable, Heartbeat, NodeState, Serializable};
use tokio::sync::{Mutex, OwnedMutexGuard, watch};
use tokio::time::Instant;

/// The largest message that fits into a UDP datagram.
const DATAGRAM_BYTES: usize = 65_507;

/// The room for dead nodes in a digest, in bytes: about 100 of them. A new node calls their addresses, and so
/// finds those that come back.
const DEAD_BYTES: usize = 8 * 1024;

/// The magic number, the version and the type of a message.
const HEADER_BYTES: usize = 4;

/// The bytes of a node in a digest, besides its id.
const VERSION_BYTES: usize = 3 * size_of::<u64>();

/// How long the gossip may keep its thread. If it yielded after each message, it would fall behind in a busy
/// runtime.
const TIME_SLICE: Duration = Duration::from_millis(10);

/// What chitchat knows, for its sockets. They are opened before it exists.
#[derive(Clone, Default)]
pub(crate) struct KnownNodes(pub(super) watch::Sender<Option<Arc<Mutex<Chitchat>>>>);

impl KnownNodes {
    pub(crate) async fn lock(&self) -> OwnedMutexGuard<Chitchat> {
        let mut known = self.0.subscribe();
        let chitchat = known.wait_for(Option::is_some).await.ok().and_then(|chitchat| chitchat.clone());
        chitchat.expect("the wait cannot fail while `self` has the sender").lock_owned().await
    }
}

/// A socket whose digests contain the live nodes, and the last few that this process has seen die.
pub(super) struct ShortDigests {
    socket: Box<dyn Socket>,
    known: KnownNodes,
    pulses: Pulses,
    /// Whether chitchat has just got a call. The next message is its reply.
    is_called: bool,
    resumed_at: Instant,
}

impl ShortDigests {
    /// A dead node is passed on for at most `listed_for`.
    pub(super) fn new(socket: Box<dyn Socket>, known: KnownNodes, listed_for: Duration) -> Self {
        Self {
            socket,
            known,
            pulses: Pulses { listed_for, last: BTreeMap::new() },
            is_called: false,
            resumed_at: Instant::now(),
        }
    }

    /// The digest for a call or an answer.
    async fn digest(&mut self) -> Vec<u8> {
        let chitchat = self.known.lock().await;
        self.pulses.observe(&chitchat);
        let mut listed: HashSet<&ChitchatId> = chitchat.live_nodes().collect();
        listed.extend(self.pulses.latest_except(&listed));
        let listed: Vec<&NodeState> = listed.into_iter().filter_map(|id| chitchat.node_state(id)).collect();
        write_digest(&listed, 0, &[])
    }

    /// With many dead nodes and little CPU time, the next round is always due, so chitchat never waits. The
    /// connections of the node need this thread too.
    async fn share_thread(&mut self) {
        if self.resumed_at.elapsed() >= TIME_SLICE {
            // Only the driver ends a sleep, and it also polls the sockets. A `yield_now` would end without
            // it, because a late `Interval` of tokio 1.55 wakes its own task.
            tokio::time::sleep(Duration::ZERO).await;
            self.resumed_at = Instant::now();
        }
    }
}

#[async_trait]
impl Socket for ShortDigests {
    async fn send(&mut self, to: SocketAddr, message: ChitchatMessage) -> anyhow::Result<()> {
        let message = match (message, std::mem::take(&mut self.is_called)) {
            (ChitchatMessage::Syn { cluster_id, .. }, _) => {
                ChitchatMessage::Syn { cluster_id, digest: read_digest(&self.digest().await) }
            }
            (ChitchatMessage::Ack { delta }, true) => {
                let digest = self.digest().await;
                let fits = HEADER_BYTES + digest.len() + delta.serialized_len() <= DATAGRAM_BYTES;
                let digest = read_digest(&digest);
                if fits {
                    ChitchatMessage::SynAck { digest, delta }
                } else {
                    // Chitchat accepts a last word at any time, so the delta can travel on its own.
                    self.socket.send(to, ChitchatMessage::SynAck { digest, delta: no_delta() }).await?;
                    ChitchatMessage::Ack { delta }
                }
            }
            (other, _) => other,
        };
        let sent = self.socket.send(to, message).await;
        self.share_thread().await;
        sent
    }

    async fn recv(&mut self) -> anyhow::Result<(SocketAddr, ChitchatMessage)> {
        let (from, message) = self.socket.recv().await?;
        let chitchat = self.known.lock().await;
        let message = match message {
            // Chitchat replies to an answer with a delta alone, for which it always has room.
            ChitchatMessage::Syn { cluster_id, digest } if cluster_id == chitchat.cluster_id() => {
                self.is_called = true;
                ChitchatMessage::SynAck { digest: with_dead_nodes(digest, &chitchat), delta: no_delta() }
            }
            ChitchatMessage::SynAck { digest, delta } => {
                ChitchatMessage::SynAck { digest: with_dead_nodes(digest, &chitchat), delta }
            }
            other => other,
        };
        Ok((from, message))
    }
}

/// The last heartbeat of each known node, and when it has risen. That of a node which was dead before this
/// process heard of it never rises.
struct Pulses {
    listed_for: Duration,
    last: BTreeMap<ChitchatId, (Heartbeat, Option<Instant>)>,
}

impl Pulses {
    fn observe(&mut self, chitchat: &Chitchat) {
        let (nodes, now) = (chitchat.node_states(), Instant::now());
        if !self.last.keys().eq(nodes.keys()) {
            self.last.retain(|id, _| nodes.contains_key(id));
            for (id, node) in nodes {
                self.last.entry(id.clone()).or_insert((node.heartbeat(), None));
            }
        }
        // This runs for each message. Both maps have the same order, so no node needs a look-up.
        for (last, node) in self.last.values_mut().zip(nodes.values()) {
            if last.0 < node.heartbeat() {
                *last = (node.heartbeat(), Some(now));
            }
        }
    }

    /// The nodes whose heartbeats have risen last, as many as fit into [`DEAD_BYTES`]. Among them are new
    /// ones that chitchat does not count as alive yet.
    fn latest_except(&self, live: &HashSet<&ChitchatId>) -> Vec<&ChitchatId> {
        let now = Instant::now();
        let mut risen = Vec::new();
        for (id, (_, risen_at)) in &self.last {
            if risen_at.is_some_and(|at| now < at + self.listed_for) {
                risen.push((Reverse(*risen_at), id));
            }
        }
        risen.sort_unstable_by_key(|(risen_at, _)| *risen_at);
        let mut bytes = 0;
        let fits = |id: &&ChitchatId| {
            bytes += entry_bytes(id);
            bytes <= DEAD_BYTES
        };
        risen.into_iter().map(|(_, id)| id).filter(|id| !live.contains(id)).take_while(fits).collect()
    }
}

/// Pretends that the other side knows the dead nodes. Otherwise each delta would contain all their values,
/// and might have no room for those of live nodes.
fn with_dead_nodes<Digest: Serializable + Deserializable>(digest: Digest, chitchat: &Chitchat) -> Digest {
    let dead = chitchat.dead_nodes().filter_map(|id| chitchat.node_state(id));
    let dead: Vec<&NodeState> = dead.filter(|node| node.max_version() > 0).collect();
    if dead.is_empty() {
        return digest;
    }
    let bytes = digest.serialize_to_vec();
    let (count, entries) = bytes.split_first_chunk().expect("a digest begins with its length");
    read_digest(&write_digest(&dead, u16::from_le_bytes(*count), entries))
}

/// The bytes of a digest with `nodes`, and then `more` encoded `entries`. Of two entries for one node, the
/// later one counts.
fn write_digest(nodes: &[&NodeState], more: u16, entries: &[u8]) -> Vec<u8> {
    let count = u16::try_from(nodes.len()).unwrap_or(u16::MAX).min(u16::MAX - more);
    let mut bytes = (count + more).serialize_to_vec();
    for node in &nodes[..usize::from(count)] {
        node.chitchat_id().serialize(&mut bytes);
        node.heartbeat().serialize(&mut bytes);
        node.last_gc_version().serialize(&mut bytes);
        node.max_version().serialize(&mut bytes);
    }
    bytes.extend_from_slice(entries);
    bytes
}

fn entry_bytes(id: &ChitchatId) -> usize {
    id.serialized_len() + VERSION_BYTES
}

/// Generic, because chitchat does not export the type.
fn read_digest<Digest: Deserializable>(mut bytes: &[u8]) -> Digest {
    Digest::deserialize(&mut bytes).expect("the format is that of all releases of chitchat 0.11")
}

/// Generic for the same reason.
fn no_delta<Delta: Default>() -> Delta {
    Delta::default()
}
