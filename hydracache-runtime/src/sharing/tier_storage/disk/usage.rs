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

const FILE: &str = "usage";

pub(super) const SUBFOLDERS: usize = 64;

/// A caller gives up when it has found the lock with another process for this long, and this often. The count
/// is for a caller that was paused itself.
const LONGEST_WAIT: Duration = Duration::from_secs(2);
const LEAST_REFUSALS: u32 = 150;

const QUICK_ATTEMPTS: u32 = 1_000;

/// The counts, and their checksum.
const BYTES: usize = 8 * SUBFOLDERS + 8;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Usage(pub(super) [u64; SUBFOLDERS]);

impl Usage {
    /// Without the lock, for reports. `None` if the file is missing, damaged or being written.
    pub(super) fn peek(folder: &Path) -> Option<Self> {
        let mut bytes = [0; BYTES];
        read_at(&fs::File::open(folder.join(FILE)).ok()?, &mut bytes, 0).ok()?;
        Self::parse(&bytes)
    }

    fn parse(bytes: &[u8; BYTES]) -> Option<Self> {
        let (counts, checksum) = bytes.split_last_chunk()?;
        let usage = Self(std::array::from_fn(|at| u64::from_le_bytes(counts.as_chunks().0[at])));
        (xxh3_64(counts) == u64::from_le_bytes(*checksum)).then_some(usage)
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

    /// Only the wait for another process is limited, because that one may be stopped.
    pub(super) async fn lock(&self) -> io::Result<Locked<'_>> {
        let (mut refusals, mut since) = (0, None);
        retry(|| match self.try_lock()? {
            Err(TryLockError::WouldBlock) => {
                refusals += 1;
                let is_long = since.get_or_insert_with(Instant::now).elapsed() > LONGEST_WAIT;
                ((is_long && refusals > LEAST_REFUSALS) || self.is_stuck.load(Ordering::Relaxed)).then(|| {
                    self.is_stuck.store(true, Ordering::Relaxed);
                    Err(io::Error::new(
                        io::ErrorKind::TimedOut,
                        "another process holds the lock of the folder; resume or end that process",
                    ))
                })
            }
            result => Some(result.map_err(io::Error::from)),
        })
        .await
    }

    /// The lock, unless somebody else keeps it for longer than a write takes.
    pub(super) fn lock_soon(&self) -> Option<Locked<'_>> {
        (0..QUICK_ATTEMPTS).find_map(|_| {
            self.try_lock().and_then(Result::ok).or_else(|| {
                std::thread::yield_now();
                None
            })
        })
    }

    /// `None` if another thread of this process has it.
    fn try_lock(&self) -> Option<Result<Locked<'_>, TryLockError>> {
        if self.is_held.swap(true, Ordering::Acquire) {
            return None;
        }
        let result = self.named.file.try_lock().map(|()| Locked(self));
        if result.is_ok() { &self.is_stuck } else { &self.is_held }.store(false, Ordering::Release);
        Some(result)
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
        drop(self.0.named.file.unlock());
        self.0.is_held.store(false, Ordering::Release);
    }
}
