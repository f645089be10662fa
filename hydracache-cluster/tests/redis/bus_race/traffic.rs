//! The clients that read and write during one round.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use test_tools::wait::until_blocking;

use super::checker::Checker;
use super::replica::{Client, Replica};
use super::service::ROWS;
use crate::random::Random;

/// The time between two requests of a client. It leaves the cores to the servers.
const THINKING: Duration = Duration::from_millis(5);

/// Dropping it ends the clients.
pub(super) struct Traffic {
    shared: Arc<Shared>,
    clients: Vec<JoinHandle<()>>,
}

struct Shared {
    checker: Arc<Checker>,
    /// Writes go to the rows below this one.
    written_rows: AtomicUsize,
    is_over: AtomicBool,
}

/// The confirmed writes of one replica.
pub(super) struct Writes(Arc<AtomicU64>);

impl Writes {
    pub(super) fn wait_for_more(&self, count: u64) {
        let end = self.0.load(SeqCst) + count;
        until_blocking("a replica confirms writes", || self.0.load(SeqCst) >= end);
    }
}

impl Traffic {
    pub(super) fn new(checker: &Arc<Checker>) -> Self {
        let shared =
            Shared { checker: Arc::clone(checker), written_rows: ROWS.into(), is_over: false.into() };
        Self { shared: Arc::new(shared), clients: Vec::new() }
    }

    /// Adds a client that neither writes nor calls `catch_up`. It keeps the cache of the replica filled.
    pub(super) fn add_plain_reader(&mut self, replica: &Replica) {
        self.add(replica, |shared, client| shared.checker.is_fresh(client).map(drop));
    }

    /// Adds a client that reads, and one that reads and writes. So calls of `catch_up` overlap.
    pub(super) fn add_reader_and_writer(&mut self, replica: &Replica, seed: u64) -> Writes {
        self.add(replica, |shared, client| shared.checker.check(client));

        let writes = Arc::new(AtomicU64::new(0));
        let counted = Arc::clone(&writes);
        let mut random = Random::new(seed);
        self.add(replica, move |shared, client| {
            shared.checker.check(client)?;
            let is_confirmed = shared.checker.write(client, shared.written_rows.load(SeqCst), &mut random)?;
            counted.fetch_add(is_confirmed.into(), SeqCst);
            Some(())
        });
        Writes(writes)
    }

    /// Repeats a request until the round is over, or the replica is gone.
    fn add(
        &mut self,
        replica: &Replica,
        mut request: impl FnMut(&Shared, &mut Client) -> Option<()> + Send + 'static,
    ) {
        let shared = Arc::clone(&self.shared);
        let mut client = replica.connect();
        self.clients.push(thread::spawn(move || {
            while !shared.is_over.load(SeqCst) && request(&shared, &mut client).is_some() {
                thread::sleep(THINKING);
            }
        }));
    }

    /// From now on most rows are not written, because a later write of a row would hide a lost one.
    pub(super) fn spare_most_rows(&self) {
        self.shared.written_rows.store(2, SeqCst);
    }

    pub(super) fn finish(mut self) {
        self.shared.is_over.store(true, SeqCst);
        for client in self.clients.drain(..) {
            client.join().unwrap();
        }
    }
}

impl Drop for Traffic {
    fn drop(&mut self) {
        self.shared.is_over.store(true, SeqCst);
    }
}
