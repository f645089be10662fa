//! The file `usage`: how many bytes the values in each subfolder take. Its lock is that of the folder.
//!
//! A count rises before a file grows, and falls after it has shrunk. So a process that is killed leaves it
//! too high, and the next eviction corrects it.

use std::fs::{self, TryLockError};
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use xxhash_rust::xxh3::xxh3_64;

use super::system::{Access, NamedFile, Root, read_at, retry, write_at};
use crate::base::sync::fork::process_id;
use crate::problem::finding;

const FILE: &str = "usage";

pub(super) const SUBFOLDERS: usize = 64;

/// A caller gives up when it has found the lock with another process for this long, and this often. The count
/// is for a caller that was paused itself.
const LONGEST_WAIT: Duration = Duration::from_secs(2);
const LEAST_REFUSALS: u32 = 150;

/// How often [`FolderLock::lock_soon`] tries.
const QUICK_ATTEMPTS: u32 = 1_000;

/// The counts, and their checksum.
const BYTES: usize = 8 * SUBFOLDERS + 8;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Usage(pub(super) [u64; SUBFOLDERS]);

impl Usage {
    /// Reads the counts without the lock, for estimates. `None` if the file is missing, damaged or being
    /// written.
    pub(super) fn peek(folder: &Path) -> Option<Self> {
        let mut bytes = [0; BYTES];
        read_at(&fs::File::open(folder.join(FILE)).ok()?, &mut bytes, 0).ok()?;
        Self::parse(&bytes)
    }

    fn parse(bytes: &[u8; BYTES]) -> Option<Self> {
        let (counts, checksum) = bytes.split_last_chunk()?;
        if xxh3_64(counts) != u64::from_le_bytes(*checksum) {
            return None;
        }
        Some(Self(std::array::from_fn(|at| u64::from_le_bytes(counts.as_chunks().0[at]))))
    }

    pub(super) fn total(&self) -> u64 {
        self.0.iter().copied().fold(0, u64::saturating_add)
    }

    /// Counts a file that took `before` bytes, and takes `after` now.
    pub(super) fn resize(&mut self, subfolder: usize, before: u64, after: u64) {
        self.0[subfolder] = self.0[subfolder].saturating_sub(before).saturating_add(after);
    }
}

/// Excludes other processes and threads. The operating system releases it when its process dies.
#[derive(Debug)]
pub(super) struct FolderLock {
    named: NamedFile,
    /// The child of a `fork` shares the open file, so the lock does not exclude its parent.
    opened_by: u32,
    /// The lock of a file does not exclude the threads that share it.
    is_held: AtomicBool,
    /// Another process has not released it for long, and nobody here has got it since.
    is_stuck: AtomicBool,
}

/// The outcome of one attempt to take the lock.
enum Attempt<'a> {
    Taken(Locked<'a>),
    HeldByThread,
    HeldByProcess,
    Failed(io::Error),
}

impl FolderLock {
    pub(super) fn open(root: &Root) -> io::Result<Self> {
        let named = NamedFile::open_or_create(root, FILE, Access::Write)?;
        Ok(Self {
            named,
            opened_by: process_id(),
            is_held: AtomicBool::new(false),
            is_stuck: AtomicBool::new(false),
        })
    }

    /// Whether it excludes the processes that open the folder now.
    pub(super) fn is_in_place(&self) -> bool {
        self.opened_by == process_id() && self.named.length_in_place().is_some()
    }

    /// Waits for the lock. Only the wait for another process is limited, because that one may be stopped.
    pub(super) async fn lock(&self) -> io::Result<Locked<'_>> {
        let mut refusals = 0;
        let mut since = None;
        retry(|| match self.try_lock() {
            Attempt::Taken(locked) => Some(Ok(locked)),
            Attempt::Failed(error) => Some(Err(error)),
            Attempt::HeldByThread => None,
            Attempt::HeldByProcess => {
                refusals += 1;
                let waited = since.get_or_insert_with(Instant::now).elapsed();
                let has_waited_enough = waited > LONGEST_WAIT && refusals > LEAST_REFUSALS;
                // After one caller has given up, the others do so at once. So a stopped process delays only
                // the first store.
                let gives_up = has_waited_enough || self.is_stuck.load(Ordering::Relaxed);
                if !gives_up {
                    return None;
                }
                self.is_stuck.store(true, Ordering::Relaxed);
                Some(Err(io::Error::new(
                    io::ErrorKind::TimedOut,
                    finding!(
                        "another process holds the lock on the directory",
                        fix = "resume or end that process"
                    ),
                )))
            }
        })
        .await
    }

    /// The lock, unless somebody else keeps it for longer than a write takes.
    pub(super) fn lock_soon(&self) -> Option<Locked<'_>> {
        for _ in 0..QUICK_ATTEMPTS {
            if let Attempt::Taken(locked) = self.try_lock() {
                return Some(locked);
            }
            std::thread::yield_now();
        }
        None
    }

    /// Takes the flag, which excludes other threads, and then the lock of the file, which excludes other
    /// processes.
    fn try_lock(&self) -> Attempt<'_> {
        let was_held = self.is_held.swap(true, Ordering::Acquire);
        if was_held {
            return Attempt::HeldByThread;
        }
        match self.named.file.try_lock() {
            Ok(()) => {
                self.is_stuck.store(false, Ordering::Release);
                Attempt::Taken(Locked(self))
            }
            Err(error) => {
                self.is_held.store(false, Ordering::Release);
                match error {
                    TryLockError::WouldBlock => Attempt::HeldByProcess,
                    TryLockError::Error(error) => Attempt::Failed(error),
                }
            }
        }
    }
}

pub(super) struct Locked<'a>(&'a FolderLock);

impl Locked<'_> {
    /// See [`FolderLock::is_in_place`].
    pub(super) fn is_in_place(&self) -> bool {
        self.0.is_in_place()
    }

    /// `None` if the file is new or damaged.
    pub(super) fn usage(&self) -> io::Result<Option<Usage>> {
        let mut bytes = [0; BYTES];
        read_at(&self.0.named.file, &mut bytes, 0)?;
        Ok(Usage::parse(&bytes))
    }

    pub(super) fn set_usage(&self, usage: &Usage) -> io::Result<()> {
        let mut bytes = usage.0.map(u64::to_le_bytes).concat();
        bytes.extend(xxh3_64(&bytes).to_le_bytes());
        write_at(&self.0.named.file, &bytes, 0)
    }
}

impl Drop for Locked<'_> {
    fn drop(&mut self) {
        // The file is unlocked first. Otherwise another thread could lock it, and lose that lock here.
        drop(self.0.named.file.unlock());
        self.0.is_held.store(false, Ordering::Release);
    }
}
