//! A source of versioned rows, and loaders that pause after they have read it.

use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

/// The cached value: a row with its key and version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Row {
    /// The key of its source.
    pub key: u64,
    /// The number of writes before it was read.
    pub version: u64,
}

/// The row of one key, as a database would contain it. Counts its loads.
#[derive(Debug, Default)]
pub struct Source {
    key: u64,
    version: AtomicU64,
    loads: AtomicU64,
}

impl Source {
    /// A source whose row has the version 0.
    pub fn new(key: u64) -> Arc<Self> {
        Arc::new(Self { key, ..Self::default() })
    }

    /// Writes the row and returns its new version.
    pub fn bump(&self) -> u64 {
        self.version.fetch_add(1, Ordering::SeqCst) + 1
    }

    /// The current row, without counting a load.
    pub fn row(&self) -> Row {
        Row { key: self.key, version: self.version.load(Ordering::SeqCst) }
    }

    /// The number of loads.
    pub fn loads(&self) -> u64 {
        self.loads.load(Ordering::SeqCst)
    }

    /// A load that reads the row at its first poll and returns at once.
    pub fn load(self: &Arc<Self>) -> impl Future<Output = Row> + Send + 'static {
        let source = Arc::clone(self);
        async move { source.read() }
    }

    /// A load that reads the row at its first poll and returns when its gate is opened.
    pub fn gated(self: &Arc<Self>) -> (Gate, impl Future<Output = Row> + Send + 'static) {
        let (open, opened) = oneshot::channel();
        let source = Arc::clone(self);
        let load = async move {
            let row = source.read();
            opened.await.expect("every gate is opened");
            row
        };
        (Gate(open), load)
    }

    /// The current row. Counts as a load.
    pub fn read(&self) -> Row {
        self.loads.fetch_add(1, Ordering::SeqCst);
        self.row()
    }
}

/// Keeps a load waiting between its read and its return.
#[derive(Debug)]
#[must_use = "a load whose gate is dropped panics"]
pub struct Gate(oneshot::Sender<()>);

impl Gate {
    /// Lets the load return.
    pub fn open(self) {
        self.0.send(()).expect("the load is waiting at its gate");
    }
}
