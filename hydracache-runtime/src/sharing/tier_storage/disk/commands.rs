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
    /// # use hydracache_runtime as hydracache;
    /// use hydracache::{CacheOptions, DiskTier, HydraCache};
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
    /// # use hydracache_runtime as hydracache;
    /// # let folder = tempfile::tempdir()?;
    /// println!("removed {}", hydracache::DiskTier::open(&folder).clear()?);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn clear(&self) -> CacheResult<DiskUsage> {
        let removed = self.with_files(|folder, files| {
            // A new table alone would leave the copies of other processes until their leases end.
            block_on(folder.change(&markers_of_caches(files)?))?;
            folder.close(files);
            let locked = block_on(files.values.lock.lock())?;
            Markers::replace(&files.root, folder.max_bytes, &locked)?;
            drop(locked);
            // The values have ended with their markers. Removing their files only frees the space.
            folder.sync()?;
            remove_unless(files, WITH_NAME, &|name, _| Names::is_types(name))
        });
        // A tier does not report its own changes, so the copies of this process are ended here.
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
    /// # use hydracache_runtime as hydracache;
    /// # let folder = tempfile::tempdir()?;
    /// println!("removed {}", hydracache::DiskTier::open(&folder).prune()?);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn prune(&self) -> CacheResult<DiskUsage> {
        self.with_files(|_, files| {
            remove_unless(files, files.values.limit, &|name, bytes| is_valid(files, name, bytes))
        })
    }

    /// Runs a command on the open files, also for a tier that no cache has started. If the folder is missing,
    /// the result is the default, and no folder is created.
    fn with_files<T: Default>(
        &self,
        work: impl FnOnce(&Folder, &Arc<Files>) -> io::Result<T>,
    ) -> CacheResult<T> {
        self.check()?;
        let folder = self.folder.get().cloned().unwrap_or_else(|| {
            let no_copies = NearCopies::new(Arc::new(SystemClock::new()), Duration::ZERO, Arc::new(|_| ()));
            Arc::new(Folder::new(&self.path, self.max_bytes, no_copies))
        });
        let done = match if_present(fs::metadata(&folder.path)) {
            Ok(Some(_)) => block_on(folder.files()).and_then(|(files, _lease)| work(&folder, &files)),
            Ok(None) => Ok(T::default()),
            Err(error) => Err(error),
        };
        folder.problems.reported(done)
    }
}

/// The function of a file that begins like this. `None` for load locks and other records of the tier itself.
fn function_of(beginning: &[u8]) -> Option<String> {
    let (name, record) = ValueFile::name_in(beginning)?;
    if Record::is_lock(record) { None } else { Names::function_of_value(name) }
}

/// The room of all values, and that of each function.
fn count(files: &Files) -> io::Result<(DiskUsage, BTreeMap<String, DiskUsage>)> {
    let mut total = DiskUsage::default();
    let mut functions = BTreeMap::<String, DiskUsage>::new();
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
            if let Some((name, _)) = ValueFile::name_in(&beginning)
                && let Some(names) = Names::of_cache_in(name)
            {
                markers.insert(names.all());
            }
        })?;
    }
    Ok(markers.into_iter().collect())
}

/// Whether a file is intact, and no marker of its value has changed.
fn is_valid(files: &Files, name: &str, bytes: &Bytes) -> bool {
    let Some(file) = ValueFile::read(bytes, name) else { return false };
    // Other records stay, because one that cannot be read may be that of a later release.
    let Some(Record::Value(value)) = Record::read(&file.record) else { return true };
    // The marker of an absence is not in the table, so it cannot be compared here.
    let mut in_table = value.markers.iter().filter(|(name, _)| !Names::is_absence(name));
    in_table.all(|(name, marker)| files.markers.read(name).is_ok_and(|now| now == Some(*marker)))
}

/// Removes the files that have expired or that `keeps` refuses, and returns the room of the values among
/// them. `keeps` gets the name of the value, and the first `most` bytes of the file.
fn remove_unless(files: &Files, most: u64, keeps: &dyn Fn(&str, &Bytes) -> bool) -> io::Result<DiskUsage> {
    let values = &files.values;
    let mut removed = DiskUsage::default();
    for subfolder in 0..SUBFOLDERS {
        let mut useless = Vec::new();
        values.visit(subfolder, most, &mut |file, bytes| {
            let bytes = Bytes::from(bytes);
            let is_kept =
                file.is_alive && ValueFile::name_in(&bytes).is_some_and(|(name, _)| keeps(name, &bytes));
            if is_kept {
                return;
            }
            if function_of(&bytes).is_some() {
                removed.add(file.bytes);
            }
            useless.push(file);
        })?;
        for some in useless.chunks(REMOVED_AT_ONCE) {
            let locked = block_on(values.lock.lock())?;
            values.update_usage(&locked, |usage| values.remove_all(some, usage))??;
        }
        remove_leftovers(&values.subfolder(subfolder));
        // A folder keeps the room of the names that it had, so an empty one is removed. For any other this
        // fails. The lock keeps it from vanishing under a writer that is about to create a file in it.
        let _locked = block_on(values.lock.lock())?;
        drop(fs::remove_dir(values.subfolder(subfolder)));
    }
    remove_leftovers(&files.root.path);
    Ok(removed)
}

/// Windows renames a file before it removes it. This removes those that a killed process has left.
fn remove_leftovers(folder: &Path) {
    if !cfg!(windows) {
        return;
    }
    let Ok(entries) = fs::read_dir(folder) else { return };
    for path in entries.flatten().map(|entry| entry.path()) {
        if path.to_string_lossy().ends_with(REMOVED) {
            drop(fs::remove_file(path));
        }
    }
}
