//! Makes room: expired values go first, and then those that were not read for the longest time.
//!
//! The files are compared without the lock, because that takes long on a cold disk.

use std::fs;
use std::io;
use std::path::PathBuf;
use std::time::SystemTime;

use super::system::Access;
use super::usage::{SUBFOLDERS, Usage};
use super::value_file::{HEAD, Lifetime};
use super::values::{Present, Values, on_disk};
use crate::lease::random_number;

/// An eviction compares at least this many files.
const SAMPLE: usize = 1024;

/// An eviction removes one of this many parts of the compared files, by their number or by their bytes,
/// whichever is less.
const PARTS: u8 = 8;

/// A file as it was seen without the lock.
pub(super) struct Candidate {
    subfolder: usize,
    path: PathBuf,
    pub(super) bytes: u64,
    /// `false` if it has expired or is damaged.
    pub(super) is_alive: bool,
    used: SystemTime,
}

fn bytes_of(candidates: &[Candidate]) -> u64 {
    candidates.iter().map(|candidate| candidate.bytes).fold(0, u64::saturating_add)
}

impl Values {
    /// Calls `visit` for each file of a subfolder, with up to `most` of its first bytes.
    pub(super) fn visit(
        &self,
        subfolder: usize,
        most: u64,
        visit: &mut dyn FnMut(Candidate, Vec<u8>),
    ) -> io::Result<()> {
        for path in self.files_in(subfolder)? {
            let Some(present) = Present::open(&path, Access::Read)? else { continue };
            let bytes = present.beginning(most).unwrap_or_default();
            let is_alive = Lifetime::of_head(&bytes).and_then(Lifetime::remaining).is_some();
            visit(
                Candidate { subfolder, path, bytes: on_disk(present.length), is_alive, used: present.used },
                bytes,
            );
        }
        Ok(())
    }

    /// Removes the least useful files of some subfolders, unless `needed` bytes fit by then.
    pub(super) async fn evict(&self, needed: u64) -> io::Result<()> {
        // Each lock of this function lasts for one statement.
        let before = self.update_usage(&self.lock.lock().await?, |usage| usage.clone())?;
        // A random start spreads the evictions over all subfolders.
        let first = usize::from(random_number().to_le_bytes()[0]);
        let mut candidates = Vec::new();
        let mut counted = Vec::new();
        while candidates.len() < SAMPLE && counted.len() < SUBFOLDERS {
            let subfolder = (first + counted.len()) % SUBFOLDERS;
            let known = candidates.len();
            self.visit(subfolder, HEAD as u64, &mut |candidate, _| candidates.push(candidate))?;
            counted.push((subfolder, bytes_of(&candidates[known..])));
        }
        candidates.sort_by_key(|candidate| (candidate.is_alive, candidate.used));
        self.update_usage(&self.lock.lock().await?, |usage| {
            // A killed process leaves a count too high, so the bytes that were just seen replace it. If the
            // count has changed meanwhile, somebody has written, and those bytes are outdated.
            for (subfolder, bytes) in counted {
                if usage.0[subfolder] == before.0[subfolder] {
                    usage.0[subfolder] = bytes;
                }
            }
            if self.fits(usage, needed) {
                return Ok(());
            }
            let evicted = first_part(&candidates);
            for file in evicted.iter().filter(|file| file.is_alive) {
                self.thrashing.lock().record_eviction(&file.path, file.used);
            }
            self.remove_all(evicted, usage)
        })?
    }

    /// Removes the files, and subtracts their present sizes from `usage`. The caller must hold the lock.
    pub(super) fn remove_all(&self, candidates: &[Candidate], usage: &mut Usage) -> io::Result<()> {
        for Candidate { subfolder, path, .. } in candidates {
            // Another process may have removed or rewritten it.
            let Ok(now) = fs::metadata(path) else { continue };
            self.remove(path)?;
            usage.resize(*subfolder, on_disk(now.len()), 0);
        }
        Ok(())
    }
}

/// The first eighth of the files, or fewer if they have an eighth of the bytes.
///
/// By bytes alone, one large value would make all small ones before it go, and then go itself.
fn first_part(candidates: &[Candidate]) -> &[Candidate] {
    let most_files = candidates.len().div_ceil(PARTS.into());
    let mut wanted_bytes = bytes_of(candidates).div_ceil(PARTS.into());
    let mut count = 0;
    while wanted_bytes > 0 && count < most_files {
        wanted_bytes = wanted_bytes.saturating_sub(candidates[count].bytes);
        count += 1;
    }
    &candidates[..count]
}
