//! Messages of the protocol to other nodes. They may get lost: the protocol repeats what matters.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};
use tokio::time::sleep;

use super::client::{HttpClient, MESSAGES};
use super::directory::Directory;
use crate::core::Peer;

/// Messages that wait for one node. Any more are dropped.
const WAITING: usize = 1_024;

/// A request contains messages up to about this size in bytes.
const REQUEST_BYTES: usize = 1024 * 1024;

/// How long a node may take to accept messages.
const LIMIT: Duration = Duration::from_secs(1);

/// The pause after a failed request.
const PAUSE: Duration = Duration::from_millis(50);

/// The body of a request with messages.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Batch {
    pub(super) from: Peer,
    /// Each one encoded by [`Message::encode`](crate::core::Message::encode).
    pub(super) messages: Vec<Bytes>,
}

/// One queue for each node, and a task that sends its messages in their order.
#[derive(Debug)]
pub(super) struct Links {
    from: Peer,
    client: HttpClient,
    runtime: Handle,
    directory: watch::Receiver<Arc<Directory>>,
    /// Each with whether its last request has failed.
    queues: HashMap<Peer, (mpsc::Sender<Bytes>, Arc<AtomicBool>)>,
}

impl Links {
    pub(super) fn new(
        from: Peer,
        client: HttpClient,
        runtime: Handle,
        directory: watch::Receiver<Arc<Directory>>,
    ) -> Self {
        Self { from, client, runtime, directory, queues: HashMap::new() }
    }

    pub(super) fn send(&mut self, to: Peer, message: Bytes) {
        let (queue, _) = self.queues.entry(to).or_insert_with(|| {
            let (queue, waiting) = mpsc::channel(WAITING);
            let fails = Arc::default();
            let link = Link {
                to,
                from: self.from,
                client: self.client.clone(),
                directory: self.directory.clone(),
                last_address: None,
                fails: Arc::clone(&fails),
            };
            self.runtime.spawn(link.run(waiting));
            (queue, fails)
        });
        // Without room, the message is lost.
        let _ = queue.try_send(message);
    }

    /// Whether the last request to a node has failed.
    pub(super) fn fails(&self, to: Peer) -> bool {
        self.queues.get(&to).is_some_and(|(_, fails)| fails.load(Ordering::Relaxed))
    }

    /// Closes the links to all other nodes.
    pub(super) fn keep_only(&mut self, is_kept: impl Fn(Peer) -> bool) {
        self.queues.retain(|peer, _| is_kept(*peer));
    }
}

struct Link {
    to: Peer,
    from: Peer,
    client: HttpClient,
    directory: watch::Receiver<Arc<Directory>>,
    /// A node that seems dead leaves the directory, but may still be there.
    last_address: Option<SocketAddr>,
    fails: Arc<AtomicBool>,
}

impl Link {
    async fn run(mut self, mut waiting: mpsc::Receiver<Bytes>) {
        while let Some(message) = waiting.recv().await {
            let mut size = message.len();
            let mut messages = vec![message];
            while size < REQUEST_BYTES
                && let Ok(message) = waiting.try_recv()
            {
                size += message.len();
                messages.push(message);
            }
            let found = self.directory.borrow().address_of(self.to);
            self.last_address = found.or(self.last_address);
            let Some(address) = self.last_address else { continue };
            let batch = postcard::to_vec(&Batch { from: self.from, messages });
            let body = Bytes::from(batch.expect("a vector accepts any number of bytes"));
            // Each message contains the id of its cluster, so a stranger at this address ignores it.
            let sent = self.client.post(address, None, MESSAGES, body, LIMIT).await;
            self.fails.store(sent.is_err(), Ordering::Relaxed);
            if let Err(failure) = sent {
                tracing::debug!(%failure, to = ?self.to, "messages to a node of the cluster were lost");
                sleep(PAUSE).await;
            }
        }
    }
}
