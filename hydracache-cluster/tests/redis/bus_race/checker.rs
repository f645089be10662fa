//! The source, and the check of each read against the writes that were confirmed before it.

use std::fs::{File, OpenOptions};
use std::io::Write as _;
use std::path::Path;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};

use tempfile::TempDir;

use super::replica::Client;
use super::service::ROWS;
use crate::random::Random;

pub(super) struct Checker {
    /// The version of a row is the length of its file, which all processes can change and read atomically.
    directory: TempDir,
    /// The highest version of each row whose invalidation has returned.
    confirmed: [AtomicU64; ROWS],
    pub(super) reads: AtomicU64,
    pub(super) stale: AtomicU64,
    /// A replica may still read a former primary. A request that begins meanwhile is not checked.
    pub(super) has_two_primaries: AtomicBool,
}

impl Checker {
    pub(super) fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        for row in 0..ROWS {
            File::create(directory.path().join(row.to_string())).unwrap();
        }
        Self {
            directory,
            confirmed: Default::default(),
            reads: 0.into(),
            stale: 0.into(),
            has_two_primaries: false.into(),
        }
    }

    pub(super) fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// Writes one of the first `rows`. Returns whether that was confirmed, or `None` if the replica is gone.
    pub(super) fn write(&self, client: &mut Client, rows: usize, random: &mut Random) -> Option<bool> {
        let row = usize::try_from(random.next()).unwrap() % rows;
        let mut file = OpenOptions::new().append(true).open(self.directory().join(row.to_string())).unwrap();
        file.write_all(b".").unwrap();
        let version = file.metadata().unwrap().len();
        let way = random.pick(&["key", "tag"]);
        let is_confirmed = client.ask(&format!("invalidate-{way} {row}"))? == [1];
        if is_confirmed {
            self.confirmed[row].fetch_max(version, SeqCst);
        }
        Some(is_confirmed)
    }

    /// Reads all rows after `catch_up`, and counts the stale ones. `None` if the replica is gone.
    pub(super) fn check(&self, client: &mut Client) -> Option<()> {
        self.check_and(client, || {})
    }

    /// Checks all rows, with a step between the request and its answer.
    pub(super) fn check_and(&self, client: &mut Client, step: impl FnOnce()) -> Option<()> {
        let mut is_checked = true;
        let stale = self.stale_rows(|| {
            // After the confirmed versions were read, so that none is from a failover that began since.
            is_checked = !self.has_two_primaries.load(SeqCst);
            client.ask_and("catch-up-and-read", step)
        })?;
        if is_checked {
            self.reads.fetch_add(ROWS as u64, SeqCst);
            self.stale.fetch_add(stale, SeqCst);
        }
        Some(())
    }

    /// Reads all rows without `catch_up`, so they may be stale for a while.
    pub(super) fn is_fresh(&self, client: &mut Client) -> Option<bool> {
        Some(self.stale_rows(|| client.ask("read"))? == 0)
    }

    fn stale_rows(&self, read_all: impl FnOnce() -> Option<Vec<u64>>) -> Option<u64> {
        let oldest_allowed = self.confirmed.each_ref().map(|version| version.load(SeqCst));
        let versions = read_all()?;
        assert_eq!(versions.len(), ROWS);
        Some(versions.iter().zip(&oldest_allowed).map(|(read, allowed)| u64::from(read < allowed)).sum())
    }
}
