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

use super::changes::Followed;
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
use crate::problem::finding;
use crate::sharing::tier_storage::TierRead;

/// The subfolder of format 1. A later format gets its own.
const FORMAT_1: &str = "hydracache-disk-1";

/// How long a call waits for another thread that is reporting changes.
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
    /// Files were open before, so the memory may have copies. New files then report all their changes.
    was_open: AtomicBool,
    /// The table was lost, and no call has reported that yet.
    has_lost_table: AtomicBool,
    /// Why the files did not open at the last attempt.
    refusal: PlainMutex<Option<String>>,
}

/// How one attempt to change markers has ended.
enum Round {
    /// The markers are changed, and the other processes will hear of it.
    Complete,
    /// The others may miss the change. They have moved on to a new file of changes, or a marker could only be
    /// erased, and they may have created a new one that does not tell of this change.
    Incomplete,
}

impl Folder {
    pub(super) fn new(path: &Path, max_bytes: u64, near: NearCopies) -> Self {
        let problems = Arc::new(Reporter::new(Self::path_in(path), Arc::clone(near.clock())));
        Self {
            path: Self::path_in(path),
            max_bytes,
            near,
            problems,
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
        let lease = self.open_files()?.lease.clone();
        if lease.is_valid() { Some(lease) } else { None }
    }

    /// As [`Tier::read`](crate::Tier::read), which demands that the value is read before the markers.
    pub(super) async fn read(&self, name: Option<&str>, markers: &[String]) -> io::Result<TierRead> {
        let (files, lease) = self.files().await?;
        let found = if let Some(name) = name { files.values.read(name).await? } else { Found::Nothing };
        let value = match found {
            Found::Value(value) => value.lifetime.remaining().map(|remaining| (value.record, remaining)),
            Found::Damaged => {
                self.problems.add_passing(&finding!(
                    "the file of a value is damaged or cannot be opened, and the value is loaded again"
                ));
                None
            }
            Found::Nothing => None,
        };
        Ok(TierRead { value, markers: files.markers.read_all(markers)?, lease })
    }

    /// As [`Tier::create`](crate::Tier::create). The lock is taken only if a marker or a pin is missing.
    pub(super) async fn create(&self, names: &[String]) -> io::Result<TierRead> {
        let (files, lease) = self.files().await?;
        let missing: Vec<_> =
            names.iter().filter(|name| !files.markers.is_created(name).unwrap_or(false)).collect();
        if !missing.is_empty() {
            let locked = files.values.lock.lock().await?;
            missing.iter().try_for_each(|name| files.markers.create(name, &locked))?;
        }
        // All are read only now, because an epoch must be read after the tags before it have their markers.
        Ok(TierRead { value: None, markers: files.markers.read_all(names)?, lease })
    }

    /// As [`Tier::change`](crate::Tier::change). If the markers cannot be changed, all values are dropped.
    pub(super) async fn change(&self, names: &[String]) -> io::Result<()> {
        let began = Instant::now();
        let mut is_repeated = false;
        loop {
            match self.change_once(names).await {
                Ok(Round::Incomplete) if !is_repeated => is_repeated = true,
                Ok(Round::Complete | Round::Incomplete) => return Ok(()),
                Err(error) if lacks_descriptors(&error) && began.elapsed() < WAIT_FOR_DESCRIPTORS => {
                    system_sleep(WAIT_FOR_DESCRIPTORS / 100).await;
                }
                Err(error) => return self.drop_all_values(&error),
            }
        }
    }

    /// The last way to make an invalidation final: removes the table of markers, which ends all values.
    fn drop_all_values(&self, cause: &io::Error) -> io::Result<()> {
        let dropped = remove(&self.path.join(markers::FILE));
        let effect = if dropped.is_ok() { "all values are dropped" } else { "stale values may return" };
        self.problems
            .add(&with_cure(cause).prefixed(format_args!("an invalidation has failed, so {effect}: ")));
        dropped
    }

    /// As [`Tier::change_from`](crate::Tier::change_from). Whatever is unusual takes the way of a plain
    /// change.
    pub(super) async fn change_from(&self, name: &str, expected: Marker) -> io::Result<Option<Marker>> {
        let names = [name.to_owned()];
        if let Ok((files, _)) = self.files().await
            && let Some(new) = self.try_change_from(&files, &names, expected)
        {
            return Ok(Some(new));
        }
        self.change(&names).await.map(|()| None)
    }

    /// Changes one marker if it is `expected`, and tells the other processes. After `None`, anything may have
    /// failed, and the marker needs a plain change.
    fn try_change_from(&self, files: &Files, names: &[String; 1], expected: Marker) -> Option<Marker> {
        let locked = files.values.lock.lock_soon()?;
        let changed = files.markers.change_from(&names[0], expected, &locked);
        drop(locked);
        let Ok(Some(new)) = changed else { return None };
        let is_reported = files.changes.append(self.writer(), names).unwrap_or(false);
        if is_reported { Some(new) } else { None }
    }

    /// Changes the markers, and only then notifies the other processes, so that they read the new markers.
    async fn change_once(&self, names: &[String]) -> io::Result<Round> {
        // Even if some file does not open, the markers can be changed while the open table is in the folder.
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
                // Erasing needs no space on the disk. If it fails too, the first error is the one to report.
                files.markers.erase(name).map_err(|_| error)?;
                are_written = false;
            }
        }
        let appended = are_current.and_then(|()| files.changes.append(self.writer(), names));
        let is_reported = match appended {
            Ok(is_in_place) => is_in_place,
            Err(error) => {
                self.problems.add_passing(&with_cure(&error));
                // The others cannot be told. Removing the file ends their leases, and so their copies.
                remove(&self.path.join(changes::FILE))?;
                true
            }
        };
        Ok(if is_reported && are_written { Round::Complete } else { Round::Incomplete })
    }

    /// Makes the changes of markers survive a power cut.
    pub(super) fn sync(&self) -> io::Result<()> {
        if let Some(files) = self.with_table() {
            return files.sync();
        }
        // No table is open, or the open one was removed or replaced, which has ended all values. The folder
        // is synced too, so that a power cut does not bring the old table back.
        let table = if_present(open(&self.path.join(markers::FILE), Access::Write))?;
        if_present(sync_folder(&self.path))?;
        table.map_or(Ok(()), |table| table.sync_data())
    }

    /// As [`Tier::replace`](crate::Tier::replace). A store needs only a lock that excludes the others, so it
    /// does not look for changes.
    pub(super) async fn replace(
        &self,
        name: &str,
        expected: &[u8],
        new: Option<(Bytes, Duration)>,
    ) -> io::Result<bool> {
        let files = self.files_in_place().await?;
        if let Some(limit) = new.as_ref().and_then(|(record, _)| files.values.exceeded_by(name, record)) {
            self.problems.add(&finding!("a value is too large to be stored", fix = "raise {limit}"));
            // The expected record is removed all the same. Others would wait for a load lock that stayed.
            return files.values.replace(name, expected, None).await.map(|_| false);
        }
        let writes = new.is_some();
        let is_replaced = files.values.replace(name, expected, new).await?;
        if writes && is_replaced {
            self.problems.record_health();
        }
        Ok(is_replaced)
    }

    /// One round of the thread that watches the folder. It creates no folder that its user has removed.
    pub(super) fn watch(&self) {
        let Some(files) = self.open_files() else { return };
        let has_its_pins = files.markers.pins.is_in_place() || planted(PlantedBug::DiskKeepsRemovedMarkers);
        let is_outdated = self.follow(&files) == Followed::Outdated || !has_its_pins;
        if is_being_deleted(&files.root) || (is_outdated && !files.markers.is_in_place()) {
            // The next call of the cache reports the loss, and creates new files.
            self.has_lost_table.store(true, Ordering::Relaxed);
            self.close(&files);
        } else if is_outdated && let Ok(Some(opened)) = self.opener_again().existing() {
            self.put_in_place(opened, Some(&files));
        }
    }

    /// An estimate of the room that the folder takes. `None` if it has no table.
    pub(super) fn bytes(&self) -> Option<u64> {
        let table = fs::metadata(self.path.join(markers::FILE)).ok()?.len();
        let values = Usage::peek(&self.path).map_or(0, |usage| usage.total());
        let pins = fs::metadata(self.path.join(pins::FILE)).map_or(0, |pins| pins.len());
        // The table and the pins are sparse files: each value fills only a few of their blocks.
        Some(values + (overhead(table) + pins).min(values.saturating_mul(4)))
    }

    pub(super) fn limitations(&self) -> Vec<String> {
        let path = self.path.display();
        let mut all = Vec::from_iter(self.refusal.lock().clone());
        if is_on_network(&self.path) {
            all.push(format!(
                "`{path}` is on a network file system, where invalidations may arrive late; use a local disk"
            ));
        }
        let is_small = |files: Arc<Files>| 16 * files.markers.bytes() <= markers::bytes_for(self.max_bytes);
        if self.open_files().is_some_and(is_small) {
            all.push(format!(
                "`{path}` was created with a much smaller `max_bytes`, so invalidations also remove \
                 unrelated values; delete it"
            ));
        }
        all
    }

    /// The number by which this tier knows its own records of changes, and skips them. It includes the
    /// process, because the child of a `fork` must hear of the changes of its parent.
    fn writer(&self) -> u64 {
        self.id ^ u64::from(process_id())
    }

    pub(super) fn open_files(&self) -> Option<Arc<Files>> {
        self.files.lock().clone()
    }

    /// The open files, if at least their table is the one in the folder.
    fn with_table(&self) -> Option<Arc<Files>> {
        self.open_files().filter(|files| files.markers.is_in_place())
    }

    /// As [`files`](Self::files), without a look for changes.
    pub(super) async fn files_in_place(&self) -> io::Result<Arc<Files>> {
        match self.open_files() {
            Some(files) if files.values.lock.is_in_place() => Ok(files),
            outdated => self.reopen(outdated).await,
        }
    }

    /// The files that are in the folder now, which are opened or created if necessary.
    ///
    /// The lease is missing while another thread is reporting, because a read may return it only after all
    /// earlier changes were reported.
    pub(super) async fn files(&self) -> io::Result<(Arc<Files>, Option<NearLease>)> {
        let open = self.open_files();
        if let Some(files) = &open {
            match self.follow_soon(files).await {
                Followed::UpToDate => return Ok((Arc::clone(files), Some(files.lease.clone()))),
                Followed::Busy if files.markers.is_in_place() => return Ok((Arc::clone(files), None)),
                Followed::Busy | Followed::Outdated => {}
            }
        }
        let files = self.reopen(open).await?;
        let lease = match self.follow_soon(&files).await {
            Followed::UpToDate | Followed::Outdated => Some(files.lease.clone()),
            Followed::Busy => None,
        };
        Ok((files, lease))
    }

    /// As [`follow`](Self::follow), but waits a while if another thread is reporting.
    ///
    /// The wait must end: a report drops values, and their code may be what has called the tier.
    async fn follow_soon(&self, files: &Files) -> Followed {
        let attempt = move || match self.follow(files) {
            Followed::Busy => None,
            followed => Some(followed),
        };
        if let Some(followed) = attempt() {
            return followed;
        }
        first_of(retry(attempt), system_sleep(LONGEST_REPORT)).await.unwrap_or(Followed::Busy)
    }

    /// Reports the changes of other processes, and renews the lease if the files are still in place.
    fn follow(&self, files: &Files) -> Followed {
        // The lease counts from before the look at the file, because later changes may be missing in it.
        let renewal = files.lease.renewal();
        let followed = files.changes.follow(self.writer(), |name| self.near.changed(name));
        if followed != Followed::UpToDate {
            return followed;
        }
        // The removal of the table ends all values, and no record tells of it.
        let has_its_table = files.markers.is_in_place() || planted(PlantedBug::DiskKeepsRemovedMarkers);
        if !has_its_table {
            return Followed::Outdated;
        }
        renewal.confirm();
        Followed::UpToDate
    }

    /// Lets go of these files. If other files are open by now, they stay.
    pub(super) fn close(&self, files: &Arc<Files>) {
        self.was_open.store(true, Ordering::Relaxed);
        self.files.lock().take_if(|open| Arc::ptr_eq(open, files));
    }

    /// Opens or creates the files, in the place of those that the caller has found `outdated`.
    async fn reopen(&self, mut outdated: Option<Arc<Files>>) -> io::Result<Arc<Files>> {
        let is_lost = outdated.as_ref().is_some_and(|files| !files.markers.is_in_place());
        if self.has_lost_table.swap(false, Ordering::Relaxed) || is_lost {
            self.problems.add_passing(&finding!(
                "it was cleared, deleted or damaged, and its values are loaded again"
            ));
        }
        // Windows may keep the name of a removed file until it is closed.
        if (is_lost || cfg!(windows))
            && let Some(files) = outdated.take()
        {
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
        if let Some(open) = files.take() {
            let is_newer = outdated.is_none_or(|outdated| !Arc::ptr_eq(&open, outdated));
            if is_newer && open.markers.is_in_place() {
                return Arc::clone(files.insert(open));
            }
        }
        Arc::clone(files.insert(Arc::new(opened)))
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

    /// The opener for files that replace open ones, whether or not those were closed yet.
    fn opener_again(&self) -> Opener<'_> {
        Opener { was_open: true, ..self.opener() }
    }
}
