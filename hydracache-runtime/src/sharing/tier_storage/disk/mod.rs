//! [`DiskTier`]: a second tier in a folder, which the processes of one machine share.
//!
//! | file | contains |
//! |---|---|
//! | `folder.rs` | the open files of a folder, and what happens when they are removed or replaced |
//! | `files.rs` | opens and creates them |
//! | `markers.rs` | the file `markers`, a table of markers by the hashes of their names |
//! | `pins.rs` | the file `pins`, which keeps names that share a slot from ending each other |
//! | `changes.rs` | the file `changes`, which tells running processes of invalidations |
//! | `writes.rs` | the files in `writes/`, which announce the open writes |
//! | `value_file.rs` | the format of the files in `values/` |
//! | `values.rs`, `eviction.rs` | read, replace and evict them |
//! | `usage.rs` | the file `usage`: the bytes in use, and the lock of the folder |
//! | `commands.rs`, `info.rs` | `info`, `clear` and `prune` |
//! | `problems.rs` | what has gone wrong |
//! | `thrashing.rs` | whether the folder is too small for one run |
//! | `system/` | what differs between operating systems, such as the rights of the folder |
//!
//! Every loss is safe, because a value without its markers is a miss. So only the markers are ever synced.
//! Reads and invalidations need no lock, so a stopped process cannot hold them up.

mod changes;
mod commands;
mod eviction;
mod files;
mod folder;
mod info;
mod markers;
mod pins;
mod problems;
mod system;
#[cfg(test)]
mod tests;
mod thrashing;
mod usage;
mod value_file;
mod values;
mod writes;

use std::path::{Path, PathBuf};
use std::sync::{OnceLock, Weak};
use std::time::Duration;
use std::{fmt, thread};

use async_trait::async_trait;
use bytes::Bytes;
use etcetera::BaseStrategy as _;

use self::folder::Folder;
pub use self::info::{DiskInfo, DiskUsage};
use super::{NearCopies, OpenWrites, Tier, TierRead, TierSize};
use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::base::sync::Arc;
use crate::lease::{Marker, NearLease};
use crate::problem::{Problem, finding};

const DEFAULT_MAX_BYTES: u64 = 1 << 30;

/// The files and subfolders besides the values need about 450 KiB.
const LEAST_MAX_BYTES: u64 = 1 << 20;

/// How often a process looks for the invalidations of others.
const WATCH_EVERY: Duration = Duration::from_millis(20);

/// A second tier in a folder on the local disk: the next run of a program finds the values of this one.
///
/// Any number of processes can share the folder, and one of them loads a key. It needs no server, no async
/// runtime and no call at the end. Needs the feature `disk`.
///
/// - A loaded value is in the folder when its call returns. It survives `process::exit` and a kill. A power
///   cut may lose it.
/// - After an invalidation has returned, awaited or not, no process reads the old value from the disk. An
///   awaited one also survives a power cut. Copies in the memory of other processes end at the latest after
///   one [`near_lease`](crate::LocalBuilder::near_lease), usually after 20 ms.
/// - A full, read-only, deleted or damaged folder costs loads and one warning. Calls do not fail. The receipt
///   of an invalidation fails only if the folder was in use and cannot be changed any more.
/// - Files are read and written on the thread of the caller, also in async code.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// use hydracache::{CacheOptions, DiskTier, HydraCache};
///
/// # let folder = tempfile::tempdir()?;
/// # let folder = folder.path();
/// let open = || HydraCache::local().tier(DiskTier::open(folder).max_bytes(100 << 20)).build();
/// open().put("answer", 42_u8, CacheOptions::new()).wait_blocking()?;
///
/// let next_run = open();
/// # tokio::runtime::Builder::new_current_thread().build()?.block_on(async {
/// assert_eq!(next_run.get::<u8>("answer").await?, Some(42));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// # })?;
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub struct DiskTier {
    path: PathBuf,
    max_bytes: u64,
    folder: OnceLock<Arc<Folder>>,
}

impl DiskTier {
    /// A tier in this folder. A relative path counts from the current directory at this call.
    ///
    /// No folder is created before the first call of the cache. All files are in the subfolder
    /// `hydracache-disk-1`, which only its owner can open. Nothing else in the folder is touched.
    pub fn open(folder: impl AsRef<Path>) -> Self {
        let folder = folder.as_ref();
        let path = std::path::absolute(folder).unwrap_or_else(|_| folder.to_owned());
        Self { path, max_bytes: DEFAULT_MAX_BYTES, folder: OnceLock::new() }
    }

    /// A tier in the user's cache folder, under the name of the program.
    ///
    /// | system | folder |
    /// |---|---|
    /// | Linux and other Unix | `$XDG_CACHE_HOME/<program>`, or `~/.cache/<program>` |
    /// | macOS | `~/Library/Caches/<program>` |
    /// | Windows | `%LOCALAPPDATA%\<program>` |
    ///
    /// # Errors
    ///
    /// [`Configuration`](ErrorKind::Configuration) if the user has no home folder, or if `program` is not the
    /// name of one folder.
    ///
    /// ```
    /// # use hydracache_runtime as hydracache;
    /// let disk = hydracache::DiskTier::for_program("my-program")?.max_bytes(100 << 20);
    /// # Ok::<(), hydracache_runtime::Error>(())
    /// ```
    pub fn for_program(program: &str) -> CacheResult<Self> {
        let refuse =
            |why| Error::new(ErrorKind::Configuration, format!("`{program}` gets no cache directory: {why}"));
        if Path::new(program).file_name().is_none_or(|name| name != program) {
            return Err(refuse("pass a name such as `my-program`, or a path to `DiskTier::open`"));
        }
        let folders = etcetera::base_strategy::choose_native_strategy();
        let folders =
            folders.map_err(|_| refuse("the home directory of the user is not known; set `HOME`"))?;
        Ok(Self::open(folders.cache_dir().join(program)))
    }

    /// Sets how many bytes the files may take (default 1 GiB, at least 1 MiB). Each value counts in whole
    /// blocks of 4 KiB.
    ///
    /// A full folder loses its expired values first, and then those whose files were not written or read for
    /// the longest time. A hit in memory does not count.
    #[must_use]
    pub fn max_bytes(self, max_bytes: u64) -> Self {
        Self { max_bytes, ..self }
    }

    /// A tier with these settings in another folder.
    pub(crate) fn moved_to(&self, folder: &Path) -> Self {
        Self::open(folder).max_bytes(self.max_bytes)
    }

    fn folder(&self) -> CacheResult<&Arc<Folder>> {
        self.folder.get().ok_or_else(|| Error::Backend("the disk tier was called before `start`"))
    }
}

/// A clone has the folder and the settings of this tier, and can serve another cache.
impl Clone for DiskTier {
    fn clone(&self) -> Self {
        self.moved_to(&self.path)
    }
}

impl fmt::Debug for DiskTier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { path, max_bytes, .. } = self;
        f.debug_struct("DiskTier").field("folder", path).field("max_bytes", max_bytes).finish_non_exhaustive()
    }
}

#[async_trait]
impl Tier for DiskTier {
    #[allow(clippy::unnecessary_literal_bound, reason = "the trait says so")]
    fn name(&self) -> &str {
        "Disk"
    }

    fn place(&self) -> Option<String> {
        Some(self.path.components().collect::<PathBuf>().display().to_string())
    }

    fn check(&self) -> CacheResult<()> {
        let problem = if self.path.as_os_str().is_empty() {
            finding!(
                "the directory of the disk tier is an empty string",
                fix = "specify one, such as `.cache`"
            )
        } else if self.max_bytes < LEAST_MAX_BYTES {
            let bytes = self.max_bytes;
            finding!(
                "`max_bytes` of the disk tier is {bytes}",
                fix = "use at least 1 MiB ({LEAST_MAX_BYTES})"
            )
        } else {
            return Ok(());
        };
        Err(problem.into_error(ErrorKind::Configuration))
    }

    fn start(&self, near: NearCopies) -> CacheResult<()> {
        // A lease is renewed several times before it would end.
        let pause = WATCH_EVERY.min(near.lease_length() / 4);
        let folder = Arc::new(Folder::new(&self.path, self.max_bytes, near));
        self.folder.set(Arc::clone(&folder)).map_err(|_| {
            Error::new(
                ErrorKind::Configuration,
                "two caches have the same `DiskTier`; give each a clone of it",
            )
        })?;
        folder.open_early();
        // The thread holds the folder weakly, so that it ends when the tier is dropped.
        let watched = Arc::downgrade(&folder);
        let problems = Arc::clone(&folder.problems);
        folder.near.after_standby(move || {
            let thread = thread::Builder::new().name("hydracache-disk".into());
            // Without the thread no lease is renewed, so copies are compared with the folder instead.
            if let Err(error) = thread.spawn(move || watch(&watched, pause)) {
                problems.add(&finding!("no thread watches it: {error}", fix = "raise the limit on threads"));
            }
        });
        Ok(())
    }

    fn problems(&self) -> Vec<Problem> {
        self.folder.get().map_or_default(|folder| folder.problems.all())
    }

    fn lease_of_all_changes(&self) -> Option<NearLease> {
        self.folder.get()?.lease()
    }

    fn limitations(&self) -> Vec<String> {
        self.folder.get().map_or_default(|folder| folder.limitations())
    }

    fn is_local(&self) -> bool {
        true
    }

    fn max_ttl(&self) -> Option<Duration> {
        None
    }

    fn size(&self) -> Option<TierSize> {
        Some(TierSize { bytes: self.folder.get()?.bytes()?, max_bytes: self.max_bytes })
    }

    async fn read(&self, value: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        let folder = self.folder()?;
        folder.problems.reported(folder.read(value, markers).await)
    }

    async fn create(&self, markers: &[String], _: Duration) -> CacheResult<TierRead> {
        let folder = self.folder()?;
        folder.problems.reported(folder.create(markers).await)
    }

    async fn change(&self, markers: &[String], _: Duration) -> CacheResult<()> {
        let folder = self.folder()?;
        folder.problems.reported(folder.change(markers).await)
    }

    async fn change_from(&self, marker: &str, expected: Marker, _: Duration) -> CacheResult<Option<Marker>> {
        let folder = self.folder()?;
        folder.problems.reported(folder.change_from(marker, expected).await)
    }

    fn hides_keys(&self) -> bool {
        true
    }

    fn open_writes(&self) -> Option<&dyn OpenWrites> {
        Some(self)
    }

    fn concealed(&self, name: &str, marker: Marker) -> Option<(String, Marker)> {
        markers::concealed(name, marker)
    }

    async fn sync(&self) -> CacheResult<()> {
        let folder = Arc::clone(self.folder()?);
        let sync = move || folder.problems.reported(folder.sync());
        // The thread that asks also renews load locks, so it must not wait for a slow disk.
        match tokio::runtime::Handle::try_current() {
            Ok(runtime) => runtime.spawn_blocking(sync).await.unwrap_or_else(|error| {
                Err(Error::caused_by("the disk tier could not sync its markers", error))
            }),
            Err(_) => sync(),
        }
    }

    async fn replace(
        &self,
        name: &str,
        expected: &[u8],
        new: Option<(Bytes, Duration)>,
    ) -> CacheResult<bool> {
        let folder = self.folder()?;
        folder.problems.reported(folder.replace(name, expected, new).await)
    }
}

/// Reports the changes of other processes and renews the lease, until the tier is dropped.
fn watch(folder: &Weak<Folder>, pause: Duration) {
    loop {
        thread::sleep(pause);
        let Some(folder) = folder.upgrade() else { return };
        folder.watch();
    }
}
