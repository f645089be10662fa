//! What the `cache` commands of a program call: `info`, `clear` and `prune`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use bytes::Bytes;

use super::files::Files;
use super::folder::Folder;
use super::markers::Markers;
use super::system::{REMOVED, if_present};
use super::usage::SUBFOLDERS;
use super::value_file::ValueFile;
use super::{DiskInfo, DiskTier, DiskUsage};
use crate::base::error::CacheResult;
use crate::base::sync::{Arc, block_on};
use crate::base::time::clock::SystemClock;
use crate::lease::NearCopies;
use crate::sharing::tier_storage::{Names, Record, Tier as _};

/// The bytes of a file that are sure to contain its name and the kind of its record.
const WITH_NAME: u64 = 5 << 10;

/// Other processes cannot store while files are removed, so the lock is released after this many.
const REMOVED_AT_ONCE: usize = 128;

impl DiskTier {
    /// Counts the entries and the bytes of each function. Expired and invalidated values count until they are
    /// [pruned](Self::prune) or evicted. It opens each file, and blocks meanwhile.
    ///
    /// # Errors
    ///
    /// [`Backend`](crate::ErrorKind::Backend) if the folder cannot be used; a missing one is empty.
    /// [`Configuration`](crate::ErrorKind::Configuration) for invalid settings.
    ///
    /// ```
    /// use hydracache_runtime::{CacheOptions, DiskTier, HydraCache};
    ///
    /// # let folder = tempfile::tempdir()?;
    /// let cache = HydraCache::local().tier(DiskTier::open(&folder)).build();
    /// cache.put("user:1", "Ada", CacheOptions::new()).wait_blocking()?;
    /// assert_eq!(DiskTier::open(&folder).info()?.functions["user"].entries, 1);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn info(&self) -> CacheResult<DiskInfo> {
        let (total, functions) = self.with_files(|_, files| count(files))?;
        Ok(DiskInfo { folder: Folder::path_in(&self.path), max_bytes: self.max_bytes, total, functions })
    }

    /// Removes all values, frees their space, and returns how much that was. It blocks meanwhile.
    ///
    /// Like an awaited invalidation, it also ends copies in memory, and the values of loads that are running.
    /// Other processes go on, and store new values.
    ///
    /// # Errors
    ///
    /// As [`info`](Self::info).
    ///
    /// ```
    /// # let folder = tempfile::tempdir()?;
    /// println!("removed {}", hydracache_runtime::DiskTier::open(&folder).clear()?);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn clear(&self) -> CacheResult<DiskUsage> {
        let removed = self.with_files(|folder, files| {
            // A new table alone would leave the copies of other processes until their leases end.
            block_on(folder.change(&markers_of_caches(files)?))?;
            folder.close(files);
            Markers::replace(&files.root, folder.max_bytes, &block_on(files.values.lock.lock())?)?;
            folder.sync()?;
            remove_unless(files, WITH_NAME, &|name, _| Names::is_types(name))
        });
        if let Some(folder) = self.folder.get() {
            folder.near.all_changed();
        }
        removed
    }

    /// Removes the values that are expired, invalidated or damaged, and returns how much that was. It reads
    /// each file, and blocks meanwhile. Other processes go on.
    ///
    /// Values of earlier versions of a function stay, because another program may use them.
    ///
    /// # Errors
    ///
    /// As [`info`](Self::info).
    ///
    /// ```
    /// # let folder = tempfile::tempdir()?;
    /// println!("removed {}", hydracache_runtime::DiskTier::open(&folder).prune()?);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn prune(&self) -> CacheResult<DiskUsage> {
        self.with_files(|_, files| {
            remove_unless(files, files.values.limit, &|name, bytes| is_valid(files, name, bytes))
        })
    }

    /// Also for a tier that no cache has. It creates no folder.
    fn with_files<T: Default>(
        &self,
        work: impl FnOnce(&Folder, &Arc<Files>) -> io::Result<T>,
    ) -> CacheResult<T> {
        self.check()?;
        let folder = self.folder.get().cloned().unwrap_or_else(|| {
            let no_copies = NearCopies::new(Arc::new(SystemClock::new()), Duration::ZERO, Arc::new(|_| ()));
            Arc::new(Folder::new(&self.path, self.max_bytes, no_copies))
        });
        let done = if_present(fs::metadata(&folder.path))
            .and_then(|found| found.map(|_| work(&folder, &block_on(folder.files())?.0)).transpose());
        folder.problems.reported(done).map(Option::unwrap_or_default)
    }
}

/// The function of a file that begins like this. `None` for claims and other records of the tier itself.
fn function_of(beginning: &[u8]) -> Option<String> {
    ValueFile::name_in(beginning)
        .filter(|(_, record)| !Record::is_claim(record))
        .and_then(|(name, _)| Names::function_of_value(name))
}

fn count(files: &Files) -> io::Result<(DiskUsage, BTreeMap<String, DiskUsage>)> {
    let (mut total, mut functions) = <(DiskUsage, BTreeMap<_, DiskUsage>)>::default();
    for subfolder in 0..SUBFOLDERS {
        files.values.visit(subfolder, WITH_NAME, &mut |file, beginning| {
            if let Some(function) = function_of(&beginning) {
                functions.entry(function).or_default().add(file.bytes);
                total.add(file.bytes);
            }
        })?;
    }
    Ok((total, functions))
}

/// The marker of all values, for each cache that has a file.
fn markers_of_caches(files: &Files) -> io::Result<Vec<String>> {
    let mut markers = BTreeSet::new();
    for subfolder in 0..SUBFOLDERS {
        files.values.visit(subfolder, WITH_NAME, &mut |_, beginning| {
            markers.extend(
                ValueFile::name_in(&beginning).and_then(|(name, _)| Some(Names::of_cache_in(name)?.all())),
            );
        })?;
    }
    Ok(markers.into_iter().collect())
}

fn is_valid(files: &Files, name: &str, bytes: &Bytes) -> bool {
    ValueFile::read(bytes, name).is_some_and(|file| match Record::read(&file.record) {
        Some(Record::Value(value)) => value
            .markers
            .iter()
            .filter(|(name, _)| !Names::is_absence(name))
            .all(|(name, marker)| files.markers.read(name).is_ok_and(|now| now == Some(*marker))),
        // Also the record of a later release.
        _ => true,
    })
}

/// Removes the files that have expired or that `keeps` refuses. It gets the name and up to `most` bytes.
fn remove_unless(files: &Files, most: u64, keeps: &dyn Fn(&str, &Bytes) -> bool) -> io::Result<DiskUsage> {
    let (values, mut removed) = (&files.values, DiskUsage::default());
    for subfolder in 0..SUBFOLDERS {
        let mut useless = Vec::new();
        values.visit(subfolder, most, &mut |file, bytes| {
            let bytes = Bytes::from(bytes);
            if !(file.is_alive && ValueFile::name_in(&bytes).is_some_and(|(name, _)| keeps(name, &bytes))) {
                if function_of(&bytes).is_some() {
                    removed.add(file.bytes);
                }
                useless.push(file);
            }
        })?;
        for some in useless.chunks(REMOVED_AT_ONCE) {
            values.update_usage(&block_on(values.lock.lock())?, |usage| values.remove_all(some, usage))??;
        }
        remove_leftovers(&values.subfolder(subfolder));
        // A folder keeps the room of its names. This fails unless it is empty.
        block_on(values.lock.lock()).map(|_locked| drop(fs::remove_dir(values.subfolder(subfolder))))?;
    }
    remove_leftovers(&files.root.path);
    Ok(removed)
}

fn remove_leftovers(folder: &Path) {
    if cfg!(windows) {
        let paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
        paths
            .filter(|path| path.to_string_lossy().ends_with(REMOVED))
            .for_each(|path| drop(fs::remove_file(path)));
    }
}
