//! What the thread of the protocol is told.

use std::collections::BTreeSet;
use std::sync::mpsc::TrySendError::{Disconnected, Full};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Weak};

use bytes::Bytes;
use hydracache_runtime::{CacheResult, ClusterCandidate, Error as CacheError};
use tokio::sync::oneshot;

use super::links::Batch;

/// Inputs that wait for the thread. Any more are refused.
const WAITING: usize = 4_096;

/// An event for the thread.
#[derive(Debug)]
pub(super) enum Input {
    Messages(Batch),
    Invalidate {
        invalidation: Bytes,
        done: oneshot::Sender<CacheResult<()>>,
    },
    Join(ClusterCandidate),
    Ready(BTreeSet<String>),
    Leave,
    /// Gives the lease back for good.
    Release,
    /// The caches have executed invalidations.
    Applied,
    Stop,
}

/// The way to the thread.
#[derive(Debug, Clone)]
pub(super) struct Inputs(Arc<SyncSender<Input>>);

/// Wakes the thread. Unlike [`Inputs`], it does not keep it running.
#[derive(Debug, Clone)]
pub(super) struct Waker(Weak<SyncSender<Input>>);

impl Waker {
    pub(super) fn wake(&self) {
        if let Some(inputs) = self.0.upgrade() {
            // A thread with a full queue is awake.
            let _ = inputs.try_send(Input::Applied);
        }
    }
}

impl Inputs {
    pub(super) fn new() -> (Self, Receiver<Input>) {
        let (sender, receiver) = sync_channel(WAITING);
        (Self(Arc::new(sender)), receiver)
    }

    pub(super) fn waker(&self) -> Waker {
        Waker(Arc::downgrade(&self.0))
    }

    pub(super) fn send(&self, input: Input) -> CacheResult<()> {
        self.0.try_send(input).map_err(|error| match error {
            Full(_) => CacheError::Backend("this node of the cluster is overloaded; try again later"),
            Disconnected(_) => stopped(),
        })
    }
}

/// The error of a node whose thread has exited.
pub(super) fn stopped() -> CacheError {
    CacheError::Backend("this node of the cluster has stopped; restart the process")
}
