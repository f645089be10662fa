//! A folder with its open files. Each call first checks that they are still the ones in the folder.
//!
//! Anybody may remove the folder or its files at any time. A new table of markers has none of the old ones,
//! so that ends all values. Files that are opened again come with a new lease, because changes in between
//! were not reported.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;

use super::files::{Files, Opener, is_being_deleted, overhead};
use super::problems::{Reporter, with_cure};
use super::system::{Access, if_present, is_on_network, lacks_descriptors, open, remove, retry, sync_folder};
use super::usage::Usage;
use super::values::Found;
use super::{changes, markers, pins};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::fork::process_id;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::sleep::{first_of, system_sleep};
use crate::lease::{Marker, NearCopies, NearLease, random_number};
use crate::sharing::tier_storage::TierRead;

/// The subfolder of format 1. A later format gets its own.
const FORMAT_1: &str = "hydracache-disk-1";

const LONGEST_REPORT: Duration = Duration::from_millis(250);

/// How long an invalidation waits for a free descriptor, before it drops all values.
const WAIT_FOR_DESCRIPTORS: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Folder {
    pub(super) path: PathBuf,
    pub(super) max_bytes: u64,
    pub(super) near: NearCopies,
    pub(super) problems: Arc<Reporter>,
    id: u64,
    files: PlainMutex<Option<Arc<Files>>>,
    was_open: AtomicBool,
    /// The table was lost, and no call has reported that yet.
    has_lost_table: AtomicBool,
    /// Why the files did not open at the last attempt.
    refusal: PlainMutex<Option<String>>,
}

impl Folder {
    pub(super) fn new(path: &Path, max_bytes: u64, near: NearCopies) -> Self {
        Self {
            path: Self::path_in(path),
            max_bytes,
            near,
            problems: Arc::new(Reporter::new(Self::path_in(path))),
            id: random_number(),
            files: PlainMutex::default(),
            was_open: AtomicBool::new(false),
            has_lost_table: AtomicBool::new(false),
            refusal: PlainMutex::default(),
        }
    }

    pub(super) fn path_in(parent: &Path) -> PathBuf {
        parent.join(FORMAT_1)
    }

    /// Opens a folder that has values, so that an invalidation needs no free descriptor later. The first call
    /// meets any error again, and reports it.
    pub(super) fn open_early(&self) {
        *self.files.lock() = self.opener().existing().ok().flatten().map(Arc::new);
    }

    /// The lease under which all changes are reported, while it lasts. It accesses no file.
    pub(super) fn lease(&self) -> Option<NearLease> {
        Some(self.open_files()?.lease.clone()).filter(NearLease::is_valid)
    }

    pub(super) async fn read(&self, name: Option<&str>, markers: &[String]) -> io::Result<TierRead> {
        let (files, lease) = self.files().await?;
        let found = if let Some(name) = name { files.values.read(name).await? } else { Found::Nothing };
        let value = match found {
            Found::Value(value) => value.lifetime.remaining().map(|remaining| (value.record, remaining)),
            Found::Damaged => {
                self.problems.add(
                    &"the file of a value is damaged or cannot be opened, and the value is loaded again",
                );
                None
            }
            Found::Nothing => None,
        };
        Ok(TierRead { value, markers: files.markers.read_all(markers)?, lease })
    }

    pub(super) async fn create(&self, names: &[String]) -> io::Result<TierRead> {
        let (files, lease) = self.files().await?;
        let missing: Vec<_> =
            names.iter().filter(|name| !files.markers.is_created(name).unwrap_or(false)).collect();
        if !missing.is_empty() {
            let locked = files.values.lock.lock().await?;
            missing.iter().try_for_each(|name| files.markers.create(name, &locked))?;
        }
        // Only now: an epoch must be read after the tags before it have their markers.
        Ok(TierRead { value: None, markers: files.markers.read_all(names)?, lease })
    }

    pub(super) async fn change(&self, names: &[String]) -> io::Result<()> {
        let (began, mut is_repeated) = (Instant::now(), false);
        loop {
            match self.change_once(names).await {
                Ok(false) if !is_repeated => is_repeated = true,
                Ok(_) => return Ok(()),
                Err(error) if lacks_descriptors(&error) && began.elapsed() < WAIT_FOR_DESCRIPTORS => {
                    system_sleep(WAIT_FOR_DESCRIPTORS / 100).await;
                }
                Err(error) => return self.drop_all_values(&error),
            }
        }
    }

    /// The last way to make an invalidation final.
    fn drop_all_values(&self, cause: &io::Error) -> io::Result<()> {
        let dropped = remove(&self.path.join(markers::FILE));
        let effect = if dropped.is_ok() { "all values are dropped" } else { "old values may return" };
        self.problems.add(&format_args!("an invalidation has failed, so {effect}: {}", with_cure(cause)));
        dropped
    }

    /// As [`Tier::change_from`](crate::Tier::change_from). Whatever is unusual takes the way of a plain
    /// change.
    pub(super) async fn change_from(&self, name: &str, expected: Marker) -> io::Result<Option<Marker>> {
        let names = [name.to_owned()];
        if let Ok((files, _)) = self.files().await
            && let Some(Ok(Some(new))) =
                files.values.lock.lock_soon().map(|locked| files.markers.change_from(name, expected, &locked))
            && files.changes.append(self.writer(), &names).unwrap_or(false)
        {
            return Ok(Some(new));
        }
        self.change(&names).await.map(|()| None)
    }

    /// Changes the markers, and then notifies the other processes, so that they read the new markers.
    /// `false` asks for a second round: they have moved on to a new file of changes, or may have created a
    /// marker that was missing, which does not tell of this change.
    async fn change_once(&self, names: &[String]) -> io::Result<bool> {
        let (files, are_current) = match self.files().await {
            Ok((files, _)) => (files, Ok(())),
            Err(error) => match self.with_table() {
                Some(files) => (files, Err(error)),
                None => return Err(error),
            },
        };
        let mut are_written = true;
        for name in names {
            if let Err(error) = files.markers.change(name, &files.values.lock) {
                files.markers.erase(name).map_err(|_| error)?;
                are_written = false;
            }
        }
        let appended = are_current.and_then(|()| files.changes.append(self.writer(), names));
        let is_reported = appended.or_else(|error| {
            // That ends the leases of the others.
            self.problems.add(&with_cure(&error));
            remove(&self.path.join(changes::FILE)).map(|()| true)
        })?;
        Ok(is_reported && are_written)
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        if let Some(files) = self.with_table() {
            return files.sync();
        }
        let table = if_present(open(&self.path.join(markers::FILE), Access::Write))?;
        if_present(sync_folder(&self.path))?;
        table.map_or(Ok(()), |table| table.sync_data())
    }

    pub(super) async fn replace(
        &self,
        name: &str,
        expected: &[u8],
        new: Option<(Bytes, Duration)>,
    ) -> io::Result<bool> {
        let files = match self.open_files() {
            Some(files) if files.values.lock.is_in_place() => files,
            outdated => self.reopen(outdated).await?,
        };
        if let Some(limit) = new.as_ref().and_then(|(record, _)| files.values.exceeded_by(name, record)) {
            self.problems.add(&format_args!("a value is too large to be stored; raise {limit}"));
            return files.values.replace(name, expected, None).await.map(|_| false);
        }
        files.values.replace(name, expected, new).await
    }

    /// One round of the thread that watches the folder. It creates no folder that its user has removed.
    pub(super) fn watch(&self) {
        let Some(files) = self.open_files() else { return };
        let has_its_pins = files.markers.pins.is_in_place() || planted(PlantedBug::DiskKeepsRemovedMarkers);
        let is_outdated = self.follow(&files) == Some(false) || !has_its_pins;
        if is_being_deleted(&files.root) || (is_outdated && !files.markers.is_in_place()) {
            self.has_lost_table.store(true, Ordering::Relaxed);
            self.close(&files);
        } else if is_outdated && let Ok(Some(opened)) = self.opener_again().existing() {
            self.put_in_place(opened, Some(&files));
        }
    }

    pub(super) fn bytes(&self) -> Option<u64> {
        let table = fs::metadata(self.path.join(markers::FILE)).ok()?.len();
        let values = Usage::peek(&self.path).map_or(0, |usage| usage.total());
        let pins = fs::metadata(self.path.join(pins::FILE)).map_or(0, |pins| pins.len());
        // Both files are sparse: each value fills a few of their blocks.
        Some(values + (overhead(table) + pins).min(values.saturating_mul(4)))
    }

    pub(super) fn limitations(&self) -> Vec<String> {
        let (path, mut all) = (self.path.display(), Vec::from_iter(self.refusal.lock().clone()));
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

    /// Marks the own records of changes. The child of a `fork` must hear of those of its parent.
    fn writer(&self) -> u64 {
        self.id ^ u64::from(process_id())
    }

    fn open_files(&self) -> Option<Arc<Files>> {
        self.files.lock().clone()
    }

    /// The open files, if at least their table is the one in the folder.
    fn with_table(&self) -> Option<Arc<Files>> {
        self.open_files().filter(|files| files.markers.is_in_place())
    }

    /// The files that are in the folder now. With their lease, if all earlier changes were reported.
    pub(super) async fn files(&self) -> io::Result<(Arc<Files>, Option<NearLease>)> {
        let open = self.open_files();
        if let Some(files) = &open {
            match self.follow_soon(files).await {
                Some(true) => return Ok((Arc::clone(files), Some(files.lease.clone()))),
                None if files.markers.is_in_place() => return Ok((Arc::clone(files), None)),
                _ => {}
            }
        }
        let files = self.reopen(open).await?;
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

    /// Does nothing if other files are open by now.
    pub(super) fn close(&self, files: &Arc<Files>) {
        self.was_open.store(true, Ordering::Relaxed);
        self.files.lock().take_if(|open| Arc::ptr_eq(open, files));
    }

    async fn reopen(&self, mut outdated: Option<Arc<Files>>) -> io::Result<Arc<Files>> {
        let is_lost = outdated.as_ref().is_some_and(|files| !files.markers.is_in_place());
        if self.has_lost_table.swap(false, Ordering::Relaxed) || is_lost {
            self.problems.add(&"it was cleared, deleted or damaged, and its values are loaded again");
        }
        // Windows may keep the name of a removed file until it is closed.
        if let Some(files) = outdated.take_if(|_| is_lost || cfg!(windows)) {
            self.close(&files);
        }
        let opener = if outdated.is_some() { self.opener_again() } else { self.opener() };
        let opened = opener.existing_or_new().await;
        *self.refusal.lock() = opened.as_ref().err().map(|error| self.problems.sentence(&with_cure(error)));
        Ok(self.put_in_place(opened?, outdated.as_ref()))
    }

    /// Replaces the open files, unless another thread has done that since `outdated` were open.
    fn put_in_place(&self, opened: Files, outdated: Option<&Arc<Files>>) -> Arc<Files> {
        let mut files = self.files.lock();
        let newer = files.take().filter(|open| {
            outdated.is_none_or(|outdated| !Arc::ptr_eq(open, outdated)) && open.markers.is_in_place()
        });
        Arc::clone(files.insert(newer.unwrap_or_else(|| Arc::new(opened))))
    }

    fn opener(&self) -> Opener<'_> {
        let Self { path, near, problems, .. } = self;
        Opener {
            path,
            max_bytes: self.max_bytes,
            near,
            problems,
            was_open: self.was_open.load(Ordering::Relaxed),
        }
    }

    fn opener_again(&self) -> Opener<'_> {
        Opener { was_open: true, ..self.opener() }
    }
}
