//! The files in `values/`: one for each value, named by a hash, within the limit of the folder.
//!
//! A file is written in place, under the lock. That leaves no temporary file after a kill, and is faster than
//! a rename. A read that meets a write finds a wrong checksum, and reads again under the lock.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_128;

use super::system::{is_absent, read_at, read_write, remove, write_at};
use super::usage::{FolderLock, Locked, SUBFOLDERS, Usage};
use super::value_file::{HEAD, Lifetime, ValueFile};
use crate::lease::random_number;

const EXTENSION: &str = ".value";

/// What most file systems allocate at once.
pub(super) const BLOCK: u64 = 4096;

/// What the name of a file takes in its folder, with the room that a folder keeps free.
const NAME_BYTES: u64 = 128;

/// An eviction compares at least this many files, and frees an eighth of their bytes.
const SAMPLE: usize = 1024;

/// A read sets the time of a file, which eviction goes by, if that is older than this.
const MARK_USE_AFTER: Duration = Duration::from_hours(1);

#[derive(Debug)]
pub(super) struct Values {
    path: PathBuf,
    pub(super) lock: FolderLock,
    /// How many bytes all values may take.
    limit: u64,
    /// Eviction is near, so each read sets the time of its file.
    is_half_full: AtomicBool,
}

/// What a read has found.
pub(super) enum Found {
    Value(ValueFile),
    Damaged,
    Nothing,
}

/// An open file of a value, with the bytes that it takes.
struct Present {
    file: File,
    length: u64,
    used: SystemTime,
}

/// A file that an eviction has seen.
struct Candidate {
    subfolder: usize,
    path: PathBuf,
    bytes: u64,
    /// `None` if it has expired or is damaged.
    used: Option<SystemTime>,
}

/// The bytes that a file of this length takes on the disk.
fn on_disk(length: u64) -> u64 {
    length.max(1).div_ceil(BLOCK).saturating_mul(BLOCK).saturating_add(NAME_BYTES)
}

impl Present {
    fn open(path: &Path) -> io::Result<Option<Self>> {
        let file = match read_write().open(path) {
            Err(error) if is_absent(&error) => return Ok(None),
            opened => opened?,
        };
        let metadata = file.metadata()?;
        Ok(Some(Self { file, length: metadata.len(), used: metadata.modified()? }))
    }

    /// `None` if it is damaged.
    fn read(&self, name: &str, limit: u64) -> io::Result<Option<ValueFile>> {
        let Some(length) = usize::try_from(self.length).ok().filter(|_| self.length <= limit) else {
            return Ok(None);
        };
        let mut bytes = vec![0; length];
        read_at(&self.file, &mut bytes, 0)?;
        Ok(ValueFile::read(&bytes.into(), name))
    }
}

impl Values {
    pub(super) fn new(folder: &Path, lock: FolderLock, limit: u64) -> Self {
        let is_half_full = Usage::peek(folder).is_some_and(|usage| usage.total() > limit / 2);
        Self { path: folder.join("values"), lock, limit, is_half_full: is_half_full.into() }
    }

    fn subfolder(&self, number: usize) -> PathBuf {
        self.path.join(format!("{number:02x}"))
    }

    fn place_of(&self, name: &str) -> (usize, PathBuf) {
        let hash = xxh3_128(name.as_bytes());
        let number = usize::from(hash.to_le_bytes()[0]) % SUBFOLDERS;
        (number, self.path.join(format!("{number:02x}/{hash:032x}{EXTENSION}")))
    }

    pub(super) async fn read(&self, name: &str) -> io::Result<Found> {
        let (_, path) = self.place_of(name);
        match self.read_file(&path, name)? {
            Found::Damaged => self.lock.lock().await.and_then(|_locked| self.read_file(&path, name)),
            found => Ok(found),
        }
    }

    fn read_file(&self, path: &Path, name: &str) -> io::Result<Found> {
        let Some(present) = Present::open(path)? else { return Ok(Found::Nothing) };
        let Some(value) = present.read(name, self.limit)? else { return Ok(Found::Damaged) };
        if self.is_half_full.load(Ordering::Relaxed)
            || present.used.elapsed().is_ok_and(|unused| unused > MARK_USE_AFTER)
        {
            // Without it, the value is only evicted earlier.
            drop(present.file.set_modified(SystemTime::now()));
        }
        Ok(Found::Value(value))
    }

    /// Whether a record of this length can ever be stored.
    pub(super) fn has_room_for(&self, name: &str, record: &Bytes) -> bool {
        on_disk((HEAD + 4 + name.len() + record.len()) as u64) <= self.limit
    }

    /// As [`Tier::replace`](crate::Tier::replace).
    pub(super) async fn replace(
        &self,
        name: &str,
        expected: &[u8],
        new: Option<(Bytes, Duration)>,
    ) -> io::Result<bool> {
        let new =
            new.map(|(record, ttl)| ValueFile { lifetime: Lifetime::from_now(ttl), record }.write(name));
        let (subfolder, path) = self.place_of(name);
        let after = new.as_ref().map_or(0, |bytes| on_disk(bytes.len() as u64));
        loop {
            let locked = self.lock.lock().await?;
            let present = Present::open(&path)?;
            let value = present.as_ref().map(|present| present.read(name, self.limit)).transpose()?;
            if !is_expected(value.flatten().as_ref(), expected) {
                return Ok(false);
            }
            let before = present.as_ref().map_or(0, |present| on_disk(present.length));
            if after > before && !self.reserve(&locked, subfolder, after - before)? {
                drop(locked);
                self.evict(after - before).await?;
                continue;
            }
            let written = new.as_ref().map_or(Ok(()), |bytes| self.write(subfolder, &path, present, bytes));
            let left = if new.is_some() && written.is_ok() { after } else { remove(&path).map(|()| 0)? };
            if left < before.max(after) {
                self.update_usage(&locked, |usage| usage.resize(subfolder, before.max(after), left))?;
            }
            return written.map(|()| true);
        }
    }

    fn write(&self, subfolder: usize, path: &Path, present: Option<Present>, bytes: &[u8]) -> io::Result<()> {
        let create = || read_write().create(true).open(path);
        let (file, length) = match present {
            Some(present) => (present.file, present.length),
            None => (create().or_else(|_| fs::create_dir_all(self.subfolder(subfolder)).and(create()))?, 0),
        };
        write_at(&file, bytes, 0)?;
        if length > bytes.len() as u64 { file.set_len(bytes.len() as u64) } else { Ok(()) }
    }

    /// Counts bytes that are about to be written, if they fit.
    fn reserve(&self, locked: &Locked<'_>, subfolder: usize, bytes: u64) -> io::Result<bool> {
        self.update_usage(locked, |usage| {
            let fits = self.fits(usage, bytes);
            usage.resize(subfolder, 0, if fits { bytes } else { 0 });
            fits
        })
    }

    fn fits(&self, usage: &Usage, more: u64) -> bool {
        usage.total().saturating_add(more) <= self.limit
    }

    /// Counts all files first, if the counts are lost.
    fn update_usage<T>(&self, locked: &Locked<'_>, update: impl FnOnce(&mut Usage) -> T) -> io::Result<T> {
        let count = |subfolder| {
            let lengths = self.files_in(subfolder).filter_map(|path| Some(fs::metadata(path).ok()?.len()));
            lengths.map(on_disk).fold(0, u64::saturating_add)
        };
        let mut usage = locked.usage()?.unwrap_or_else(|| Usage(std::array::from_fn(count)));
        let result = update(&mut usage);
        self.is_half_full.store(usage.total() > self.limit / 2, Ordering::Relaxed);
        locked.set_usage(&usage).map(|()| result)
    }

    /// The files that this tier has made. Others are neither counted nor removed.
    fn files_in(&self, subfolder: usize) -> impl Iterator<Item = PathBuf> + use<> {
        let is_ours = |entry: &fs::DirEntry| {
            let name = entry.file_name();
            let hash = name.to_str().and_then(|name| name.strip_suffix(EXTENSION));
            hash.is_some_and(|hash| hash.len() == 32 && hash.bytes().all(|digit| digit.is_ascii_hexdigit()))
                && entry.file_type().is_ok_and(|kind| kind.is_file())
        };
        let entries = fs::read_dir(self.subfolder(subfolder)).into_iter().flatten().flatten();
        entries.filter(is_ours).map(|entry| entry.path())
    }

    /// Removes the least useful files of some subfolders, unless `needed` bytes fit by then.
    ///
    /// The files are compared without the lock, because that takes long on a cold disk.
    async fn evict(&self, needed: u64) -> io::Result<()> {
        let before = self.update_usage(&self.lock.lock().await?, |usage| usage.clone())?;
        let first = usize::from(random_number().to_le_bytes()[0]);
        let (mut candidates, mut counted) = (Vec::new(), Vec::new());
        while candidates.len() < SAMPLE && counted.len() < SUBFOLDERS {
            let (subfolder, known) = ((first + counted.len()) % SUBFOLDERS, candidates.len());
            candidates.extend(self.files_in(subfolder).filter_map(|path| Candidate::new(subfolder, path)));
            counted.push((subfolder, bytes_of(&candidates[known..])));
        }
        candidates.sort_by_key(|candidate| candidate.used);
        self.update_usage(&self.lock.lock().await?, |usage| {
            for (subfolder, bytes) in counted {
                if usage.0[subfolder] == before.0[subfolder] {
                    usage.0[subfolder] = bytes;
                }
            }
            if self.fits(usage, needed) { Ok(()) } else { remove_first(&candidates, usage) }
        })?
    }
}

/// A claim that has expired while its process was suspended can still be replaced by its value.
fn is_expected(present: Option<&ValueFile>, expected: &[u8]) -> bool {
    if expected.is_empty() {
        return present.is_none_or(|value| value.lifetime.remaining().is_none());
    }
    present.is_some_and(|value| value.record.starts_with(expected))
}

impl Candidate {
    /// `None` if the file is gone.
    fn new(subfolder: usize, path: PathBuf) -> Option<Self> {
        let metadata = fs::metadata(&path).ok()?;
        let mut head = [0; HEAD];
        let read = File::open(&path).and_then(|file| read_at(&file, &mut head, 0));
        let remaining = read.ok().and_then(|_| Lifetime::of_head(&head)?.remaining());
        let used = metadata.modified().ok().filter(|_| remaining.is_some());
        Some(Self { subfolder, path, bytes: on_disk(metadata.len()), used })
    }
}

fn bytes_of(candidates: &[Candidate]) -> u64 {
    candidates.iter().map(|candidate| candidate.bytes).fold(0, u64::saturating_add)
}

/// Removes an eighth of the bytes of the candidates, and at least one of them.
fn remove_first(candidates: &[Candidate], usage: &mut Usage) -> io::Result<()> {
    let mut wanted = bytes_of(candidates).div_ceil(8);
    for Candidate { subfolder, path, bytes, .. } in candidates {
        if wanted == 0 {
            break;
        }
        wanted = wanted.saturating_sub(*bytes);
        // Another process may have removed or rewritten it.
        let Ok(now) = fs::metadata(path) else { continue };
        remove(path)?;
        usage.resize(*subfolder, on_disk(now.len()), 0);
    }
    Ok(())
}
