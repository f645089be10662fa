//! A folder with its open files. Each call first checks that they are still the ones in the folder.
//!
//! Anybody may remove the folder or its files at any time. A new table of markers has none of the old ones,
//! so that ends all values. Files that are opened again come with a new lease, because changes in between
//! were not reported.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;

use super::changes::{self, Changes};
use super::markers::{self, Markers};
use super::system::{
    create_private_folder, is_absent, is_on_network, read_write, remove, retry, sync_folder, write_at,
};
use super::usage::{FolderLock, SUBFOLDERS, Usage};
use super::values::{BLOCK, Found, Values};
use crate::base::error::{CacheResult, Error};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::fork::process_id;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::sleep::{first_of, system_sleep};
use crate::lease::{Marker, NearCopies, NearLease, random_number};
use crate::sharing::tier::TierRead;

/// The subfolder of format 1. A later format gets its own.
const FORMAT_1: &str = "hydracache-disk-1";

/// They keep the folder out of git and out of backups, see <https://bford.info/cachedir/>.
const NOTICES: [(&str, &str); 2] = [
    (".gitignore", "*\n"),
    (
        "CACHEDIR.TAG",
        "Signature: 8a477f597d28d172789f06886806bc55\n# A cache of HydraCache. It can be deleted.\n",
    ),
];

const MAX_CHANGES_BYTES: u64 = 1 << 20;

const LONGEST_REPORT: Duration = Duration::from_millis(250);

#[derive(Debug)]
pub(super) struct Folder {
    path: PathBuf,
    max_bytes: u64,
    near: NearCopies,
    id: u64,
    files: PlainMutex<Option<Arc<Files>>>,
    has_warned: AtomicBool,
    /// The table that was synced last. The entry of another one in the folder must be synced too.
    synced: PlainMutex<Option<Markers>>,
}

#[derive(Debug)]
struct Files {
    markers: Markers,
    changes: Changes,
    values: Values,
    lease: NearLease,
}

/// The most bytes besides the values, with a table of this length.
fn overhead(table: u64) -> u64 {
    table + table.min(MAX_CHANGES_BYTES) + (SUBFOLDERS as u64 + 8) * BLOCK
}

impl Folder {
    pub(super) fn new(path: &Path, max_bytes: u64, near: NearCopies) -> Self {
        Self {
            path: path.join(FORMAT_1),
            max_bytes,
            near,
            id: random_number(),
            files: PlainMutex::default(),
            has_warned: AtomicBool::new(false),
            synced: PlainMutex::default(),
        }
    }

    pub(super) async fn read(&self, name: Option<&str>, markers: &[String]) -> io::Result<TierRead> {
        let (files, lease) = self.files().await?;
        let found = if let Some(name) = name { files.values.read(name).await? } else { Found::Nothing };
        let value = match found {
            Found::Value(value) => value.lifetime.remaining().map(|remaining| (value.record, remaining)),
            Found::Damaged => {
                self.warn(&"the file of a value is damaged, and the value is loaded again");
                None
            }
            Found::Nothing => None,
        };
        Ok(TierRead { value, markers: files.markers.read_all(markers)?, lease })
    }

    pub(super) async fn create(&self, names: &[String]) -> io::Result<TierRead> {
        let (files, lease) = self.files().await?;
        let mut markers = files.markers.read_all(names)?;
        if markers.contains(&None) {
            let locked = files.values.lock.lock().await?;
            for (name, _) in names.iter().zip(&markers).filter(|(_, marker)| marker.is_none()) {
                if files.markers.read(name)?.is_none() {
                    files.markers.write(name, Marker::created())?;
                }
            }
            drop(locked);
            // All of them again: an epoch must be read after the tags before it have their markers.
            markers = files.markers.read_all(names)?;
        }
        Ok(TierRead { value: None, markers, lease })
    }

    pub(super) async fn change(&self, names: &[String]) -> io::Result<()> {
        // If others have moved on to a new file of changes, they are told there.
        for _ in 0..2 {
            match self.change_once(names).await {
                Ok(true) => break,
                Ok(false) => {}
                Err(error) => {
                    let dropped = remove(&self.path.join(markers::FILE));
                    self.warn(&match dropped {
                        Ok(()) => format!("an invalidation has failed, so all values are dropped: {error}"),
                        Err(_) => format!(
                            "an invalidation has failed, so old values may return: {error}; delete the folder"
                        ),
                    });
                    return dropped;
                }
            }
        }
        Ok(())
    }

    /// As [`Tier::change_from`](crate::Tier::change_from). Whatever is unusual takes the way of a plain
    /// change.
    pub(super) async fn change_from(&self, name: &str, expected: Marker) -> io::Result<Option<Marker>> {
        let names = [name.to_owned()];
        if let Ok((files, _)) = self.files().await
            && let Some(Ok(Some(new))) =
                files.values.lock.lock_soon().map(|_locked| files.markers.advance(name, expected))
            && files.changes.append(self.writer(), &names).unwrap_or(false)
        {
            return Ok(Some(new));
        }
        self.change(&names).await.map(|()| None)
    }

    /// Changes the markers, and then notifies the other processes, so that they read the new markers.
    /// Returns whether they were notified.
    async fn change_once(&self, names: &[String]) -> io::Result<bool> {
        let (files, _) = self.files().await?;
        for name in names {
            // A full disk has no room for a new marker. No value depends on a missing one.
            if let Err(error) = files.markers.write(name, Marker::changed())
                && files.markers.read(name)?.is_some()
            {
                return Err(error);
            }
        }
        files.changes.append(self.writer(), names).or_else(|error| {
            self.warn(&error);
            remove(&self.path.join(changes::FILE)).map(|()| true)
        })
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        let mut synced = self.synced.lock();
        if !synced.as_ref().is_some_and(Markers::is_in_place) {
            // Otherwise a power cut could bring an earlier table back.
            let table = Markers::open(&self.path)?;
            sync_folder(&self.path).or_else(|error| if is_absent(&error) { Ok(()) } else { Err(error) })?;
            *synced = table;
        }
        synced.as_ref().map_or(Ok(()), Markers::sync)
    }

    pub(super) async fn replace(
        &self,
        name: &str,
        expected: &[u8],
        new: Option<(Bytes, Duration)>,
    ) -> io::Result<bool> {
        let files = match self.open_files() {
            Some(files) if files.values.lock.is_in_place() => files,
            outdated => self.reopen(outdated.as_ref()).await?,
        };
        if let Some((record, _)) = new.as_ref().filter(|(record, _)| !files.values.has_room_for(name, record))
        {
            self.warn(&format_args!("a value of {} bytes does not fit; raise `max_bytes`", record.len()));
            return files.values.replace(name, expected, None).await.map(|_| false);
        }
        files.values.replace(name, expected, new).await
    }

    /// One round of the thread that watches the folder. It creates no folder that its user has removed.
    pub(super) fn watch(&self) {
        let Some(files) = self.open_files() else { return };
        if self.follow(&files) == Some(false) && files.markers.is_in_place() {
            drop(crate::base::sync::block_on(self.reopen(Some(&files))));
        }
    }

    pub(super) fn bytes(&self) -> Option<u64> {
        let table = fs::metadata(self.path.join(markers::FILE)).ok()?.len();
        let values = Usage::peek(&self.path).map_or(0, |usage| usage.total());
        // The table is sparse: each value fills a few of its blocks.
        Some(values + overhead(table).min(values.saturating_mul(2)))
    }

    pub(super) fn limitations(&self) -> Vec<String> {
        let (path, mut all) = (self.path.display(), Vec::new());
        if is_on_network(&self.path) {
            all.push(format!(
                "`{path}` is on a network file system, where invalidations may arrive late; use a local disk"
            ));
        }
        let is_small = |files: Arc<Files>| 16 * files.markers.bytes() <= markers::bytes_for(self.max_bytes);
        if self.open_files().is_some_and(is_small) {
            all.push(format!(
                "`{path}` was created with a much smaller `max_bytes`, so invalidations also end values that \
                 they do not concern; delete it"
            ));
        }
        all
    }

    /// Turns the error into one that names the folder. The first one is also logged.
    pub(super) fn reported<T>(&self, result: io::Result<T>) -> CacheResult<T> {
        result.map_err(|error| {
            let cure = match error.kind() {
                ErrorKind::StorageFull | ErrorKind::QuotaExceeded => "free some space",
                ErrorKind::TimedOut => "resume or end that process",
                _ => "delete the folder, or name one that can be written",
            };
            self.warn(&format_args!("{error}; {cure}"));
            Error::caused_by(format!("the disk tier cannot use `{}`", self.path.display()), error)
        })
    }

    fn warn(&self, problem: &dyn std::fmt::Display) {
        if !self.has_warned.swap(true, Ordering::Relaxed) {
            let folder = self.path.display();
            tracing::warn!(%folder, %problem, "the disk tier has a problem that costs loads; later ones are not logged");
        }
    }

    /// Marks the own records of changes. The child of a `fork` must hear of those of its parent.
    fn writer(&self) -> u64 {
        self.id ^ u64::from(process_id())
    }

    fn open_files(&self) -> Option<Arc<Files>> {
        self.files.lock().clone()
    }

    /// The files that are in the folder now. With their lease, if all earlier changes were reported.
    async fn files(&self) -> io::Result<(Arc<Files>, Option<NearLease>)> {
        let open = self.open_files();
        if let Some(files) = &open {
            match self.follow_soon(files).await {
                Some(true) => return Ok((Arc::clone(files), Some(files.lease.clone()))),
                None if files.markers.is_in_place() => return Ok((Arc::clone(files), None)),
                _ => {}
            }
        }
        let files = self.reopen(open.as_ref()).await?;
        let lease = self.follow_soon(&files).await.map(|_| files.lease.clone());
        Ok((files, lease))
    }

    /// As [`follow`](Self::follow), and waits a while for another thread. A report drops values, whose code
    /// may be what has called the tier.
    async fn follow_soon(&self, files: &Files) -> Option<bool> {
        match self.follow(files) {
            None => first_of(retry(|| self.follow(files)), system_sleep(LONGEST_REPORT)).await,
            followed => followed,
        }
    }

    /// Reports changes and renews the lease. Returns whether the files are still in place. `None`: another
    /// thread is reporting.
    fn follow(&self, files: &Files) -> Option<bool> {
        let renewal = files.lease.renewal();
        let is_in_place = files.changes.follow(self.writer(), |name| self.near.changed(name))?
            && (files.markers.is_in_place() || planted(PlantedBug::DiskKeepsRemovedMarkers));
        if is_in_place {
            renewal.confirm();
        }
        Some(is_in_place)
    }

    /// Replaces the open files, unless another thread has done that since `outdated` were open.
    async fn reopen(&self, outdated: Option<&Arc<Files>>) -> io::Result<Arc<Files>> {
        if outdated.is_some_and(|files| !files.markers.is_in_place()) {
            self.warn(&"the folder was deleted or damaged, and its values are loaded again");
        }
        let opened = Arc::new(self.open(outdated.is_some()).await?);
        let mut files = self.files.lock();
        let newer = files.take().filter(|open| {
            outdated.is_none_or(|outdated| !Arc::ptr_eq(open, outdated)) && open.markers.is_in_place()
        });
        Ok(Arc::clone(files.insert(newer.unwrap_or(opened))))
    }

    async fn open(&self, was_open: bool) -> io::Result<Files> {
        let lock = FolderLock::open(&self.path).or_else(|error| {
            if is_absent(&error) {
                self.create_folder().and_then(|()| FolderLock::open(&self.path))
            } else {
                Err(error)
            }
        })?;
        let markers = match self.usable_table()? {
            Some(markers) => markers,
            None => lock.lock().await.and_then(|_locked| self.new_table())?,
        };
        let changes = Changes::open(&self.path, markers.bytes().min(MAX_CHANGES_BYTES), was_open)?;
        let values = Values::new(&self.path, lock, self.max_bytes - overhead(markers.bytes()));
        Ok(Files { markers, changes, values, lease: self.near.lease() })
    }

    fn create_folder(&self) -> io::Result<()> {
        self.path.parent().map_or(Ok(()), fs::create_dir_all)?;
        match create_private_folder(&self.path) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
            created => created,
        }
    }

    /// `None` also for the table of a much larger `max_bytes`, which would leave no room for values.
    fn usable_table(&self) -> io::Result<Option<Markers>> {
        Ok(Markers::open(&self.path)?.filter(|table| overhead(table.bytes()) <= self.max_bytes / 2))
    }

    /// Creates the table, unless another process was faster. Hold the lock.
    fn new_table(&self) -> io::Result<Markers> {
        if let Some(table) = self.usable_table()? {
            return Ok(table);
        }
        if self.path.join("values").exists() {
            self.warn(&"its markers are missing, damaged or too large, and its values are loaded again");
        }
        for (name, text) in NOTICES {
            write_at(&read_write().create(true).open(self.path.join(name))?, text.as_bytes(), 0)?;
        }
        Markers::create(&self.path, markers::bytes_for(self.max_bytes))?;
        self.usable_table()?.ok_or_else(|| io::Error::other("it was deleted while it was created"))
    }
}
