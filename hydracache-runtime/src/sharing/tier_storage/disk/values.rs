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

use super::problems::Reporter;
use super::system::{
    Access, Root, beside, check_length, if_present, is_refused, open, read_at, remove, write_at,
};
use super::thrashing::Thrashing;
use super::usage::{FolderLock, Locked, SUBFOLDERS, Usage};
use super::value_file::{HEAD, Lifetime, ValueFile};
use crate::base::sync::{Arc, PlainMutex};

pub(super) const FOLDER: &str = "values";
const EXTENSION: &str = ".value";

/// What most file systems allocate at once.
pub(super) const BLOCK: u64 = 4096;

/// What the name of a file takes in its folder, with the room that a folder keeps free.
const NAME_BYTES: u64 = 128;

/// A read sets the time of a file, which eviction goes by, if that is older than this.
const MARK_USE_AFTER: Duration = Duration::from_hours(1);

/// Each read sets the time of a file of this length, because that costs little beside the read.
const MARK_USE_FROM: u64 = 64 << 10;

#[derive(Debug)]
pub(super) struct Values {
    root: Arc<Root>,
    problems: Arc<Reporter>,
    path: PathBuf,
    pub(super) lock: FolderLock,
    /// How many bytes all values may take.
    pub(super) limit: u64,
    /// Eviction is near, so each read sets the time of its file.
    is_half_full: AtomicBool,
    pub(super) thrashing: PlainMutex<Thrashing>,
}

/// What a read has found.
pub(super) enum Found {
    Value(ValueFile),
    Damaged,
    Nothing,
}

/// The file of a value.
pub(super) struct Present {
    /// `None` if it cannot be opened.
    file: Option<File>,
    access: Access,
    pub(super) length: u64,
    pub(super) used: SystemTime,
}

/// The bytes that a file of this length takes on the disk.
pub(super) fn on_disk(length: u64) -> u64 {
    length.max(1).div_ceil(BLOCK).saturating_mul(BLOCK).saturating_add(NAME_BYTES)
}

impl Present {
    /// Opens it as far as this user may.
    pub(super) fn open(path: &Path, access: Access) -> io::Result<Option<Self>> {
        let (metadata, file) = match if_present(open(path, access)) {
            Ok(None) => return Ok(None),
            Ok(Some(file)) => (Some(file.metadata()?), Some(file)),
            Err(error) if !is_refused(&error) => return Err(error),
            Err(_) if access == Access::Write => return Self::open(path, Access::Read),
            Err(_) => (fs::symlink_metadata(path).ok(), None),
        };
        let Some(metadata) = metadata else { return Ok(None) };
        let file = if metadata.is_file() { file } else { None };
        Ok(Some(Self { file, access, length: metadata.len(), used: metadata.modified()? }))
    }

    /// Reads up to this many bytes; none if the file cannot be opened.
    pub(super) fn beginning(&self, most: u64) -> io::Result<Vec<u8>> {
        let Some(file) = &self.file else { return Ok(Vec::new()) };
        let mut bytes = vec![0; usize::try_from(self.length.min(most)).unwrap_or(0)];
        read_at(file, &mut bytes, 0).map(|_| bytes)
    }

    /// `None` if it is damaged.
    fn read(&self, name: &str, limit: u64) -> io::Result<Option<ValueFile>> {
        if self.length > limit {
            return Ok(None);
        }
        Ok(ValueFile::read(&self.beginning(limit)?.into(), name))
    }
}

impl Values {
    pub(super) fn new(root: Arc<Root>, lock: FolderLock, limit: u64, problems: Arc<Reporter>) -> Self {
        let is_half_full = Usage::peek(&root.path).is_some_and(|usage| usage.total() > limit / 2);
        Self {
            path: root.path.join(FOLDER),
            root,
            problems,
            lock,
            limit,
            is_half_full: is_half_full.into(),
            thrashing: PlainMutex::new(Thrashing::new()),
        }
    }

    pub(super) fn subfolder(&self, number: usize) -> PathBuf {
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
        let Some(present) = Present::open(path, Access::Read)? else { return Ok(Found::Nothing) };
        let Some(value) = present.read(name, self.limit)? else { return Ok(Found::Damaged) };
        if self.is_half_full.load(Ordering::Relaxed)
            || present.length >= MARK_USE_FROM
            || present.used.elapsed().is_ok_and(|unused| unused > MARK_USE_AFTER)
        {
            // Without it, the value is only evicted earlier.
            drop(present.file.map(|file| file.set_modified(SystemTime::now())));
            self.thrashing.lock().record_hit();
        }
        Ok(Found::Value(value))
    }

    /// The limit that keeps a record of this length from ever being stored.
    pub(super) fn exceeded_by(&self, name: &str, record: &Bytes) -> Option<&'static str> {
        let length = (HEAD + 4 + name.len() + record.len()) as u64;
        if on_disk(length) > self.limit {
            Some("`max_bytes`")
        } else {
            check_length(length).err().map(|_| "`ulimit -f`")
        }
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
            let present = Present::open(&path, Access::Write)?;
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
            if before == 0 && after > 0 {
                self.check_size(&path);
            }
            let written = new.as_ref().map_or(Ok(()), |bytes| self.write(&path, present, bytes));
            let left =
                if new.is_some() && written.is_ok() { after } else { self.remove(&path).map(|()| 0)? };
            if left < before.max(after) {
                self.update_usage(&locked, |usage| usage.resize(subfolder, before.max(after), left))?;
            }
            return written.map(|()| true);
        }
    }

    fn check_size(&self, new_file: &Path) {
        if self.is_half_full.load(Ordering::Relaxed) && self.thrashing.lock().record_new_file(new_file) {
            self.problems.add_too_small(self.limit / on_disk(1));
        }
    }

    fn write(&self, path: &Path, present: Option<Present>, bytes: &[u8]) -> io::Result<()> {
        let (file, length) = match present {
            Some(Present { file: Some(file), access: Access::Write, length, .. }) => (file, length),
            unwritable => {
                unwritable.map_or(Ok(()), |_| self.remove(path))?;
                (self.in_own_subfolder(path, || self.root.create_file(path, Access::Write))?, 0)
            }
        };
        write_at(&file, bytes, 0)?;
        if length > bytes.len() as u64 { file.set_len(bytes.len() as u64) } else { Ok(()) }
    }

    /// Hold the lock.
    pub(super) fn remove(&self, path: &Path) -> io::Result<()> {
        self.in_own_subfolder(path, || remove(path))
    }

    /// Creates or removes a file. Earlier releases left subfolders to root. The owner of the folder can
    /// neither write to those nor delete them, but can move them out of the way.
    fn in_own_subfolder<T>(&self, file: &Path, change: impl Fn() -> io::Result<T>) -> io::Result<T> {
        let move_aside = |folder: &Path| fs::rename(folder, beside(folder, ".foreign")).is_ok();
        change().or_else(|error| {
            if !(cfg!(unix) && is_refused(&error) && file.ancestors().skip(1).take(2).any(move_aside)) {
                return Err(error);
            }
            self.problems.add(&"a subfolder of another user was renamed to `*.foreign`; let root delete it");
            change()
        })
    }

    /// Counts bytes that are about to be written, if they fit.
    fn reserve(&self, locked: &Locked<'_>, subfolder: usize, bytes: u64) -> io::Result<bool> {
        self.update_usage(locked, |usage| {
            let fits = self.fits(usage, bytes);
            usage.resize(subfolder, 0, if fits { bytes } else { 0 });
            fits
        })
    }

    pub(super) fn fits(&self, usage: &Usage, more: u64) -> bool {
        usage.total().saturating_add(more) <= self.limit
    }

    /// Counts all files first, if the counts are lost.
    pub(super) fn update_usage<T>(
        &self,
        locked: &Locked<'_>,
        update: impl FnOnce(&mut Usage) -> T,
    ) -> io::Result<T> {
        let mut usage = locked.usage()?.map_or_else(|| self.count(), Ok)?;
        let result = update(&mut usage);
        self.is_half_full.store(usage.total() > self.limit / 2, Ordering::Relaxed);
        locked.set_usage(&usage).map(|()| result)
    }

    fn count(&self) -> io::Result<Usage> {
        let mut usage = Usage([0; SUBFOLDERS]);
        for subfolder in 0..SUBFOLDERS {
            for found in self.files_in(subfolder)?.filter_map(|path| fs::metadata(path).ok()) {
                usage.resize(subfolder, 0, on_disk(found.len()));
            }
        }
        Ok(usage)
    }

    /// The files that this tier has made. Others are neither counted nor removed.
    pub(super) fn files_in(&self, subfolder: usize) -> io::Result<impl Iterator<Item = PathBuf> + use<>> {
        let is_ours = |entry: &fs::DirEntry| {
            let name = entry.file_name();
            let hash = name.to_str().and_then(|name| name.strip_suffix(EXTENSION));
            hash.is_some_and(|hash| hash.len() == 32 && hash.bytes().all(|digit| digit.is_ascii_hexdigit()))
                && entry.file_type().is_ok_and(|kind| kind.is_file())
        };
        let entries = match fs::read_dir(self.subfolder(subfolder)) {
            Err(error) if is_refused(&error) => None,
            listed => if_present(listed)?,
        };
        Ok(entries.into_iter().flatten().flatten().filter(is_ours).map(|entry| entry.path()))
    }
}

/// A claim that has expired while its process was suspended can still be replaced by its value.
fn is_expected(present: Option<&ValueFile>, expected: &[u8]) -> bool {
    if expected.is_empty() {
        return present.is_none_or(|value| value.lifetime.remaining().is_none());
    }
    present.is_some_and(|value| value.record.starts_with(expected))
}
