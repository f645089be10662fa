//! Opens the files of a folder, and creates those that are missing.

use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use super::changes::Changes;
use super::markers::Markers;
use super::problems::Reporter;
use super::system::{Access, NamedFile, Root, if_present, write_at};
use super::usage::{FolderLock, Locked, SUBFOLDERS};
use super::values::{self, BLOCK, Values};
use crate::base::sync::Arc;
use crate::lease::{NearCopies, NearLease};
use crate::problem::finding;

const TAG: &str = "CACHEDIR.TAG";

/// These files keep the folder out of git and out of backups, see <https://bford.info/cachedir/>.
const NOTICES: [(&str, &str); 2] = [
    (".gitignore", "*\n"),
    (TAG, "Signature: 8a477f597d28d172789f06886806bc55\n# A cache of HydraCache. It can be deleted.\n"),
];

const MAX_CHANGES_BYTES: u64 = 1 << 20;

#[derive(Debug)]
pub(super) struct Files {
    pub(super) root: Arc<Root>,
    pub(super) markers: Markers,
    pub(super) changes: Changes,
    pub(super) values: Values,
    pub(super) lease: NearLease,
    /// The entry of the table in the folder is on the disk, so a power cut brings no earlier table back.
    is_synced: AtomicBool,
}

/// All that it takes to open the files of a folder.
pub(super) struct Opener<'a> {
    pub(super) path: &'a Path,
    pub(super) max_bytes: u64,
    pub(super) near: &'a NearCopies,
    pub(super) problems: &'a Arc<Reporter>,
    /// The memory may have copies, so all changes in the folder are reported.
    pub(super) was_open: bool,
}

/// The most bytes besides the values and the pins, with a table of this length.
pub(super) fn overhead(table: u64) -> u64 {
    table + table.min(MAX_CHANGES_BYTES) + (SUBFOLDERS as u64 + 8) * BLOCK
}

/// Whether somebody is deleting the folder, and may have to wait until its files are closed.
///
/// Windows can keep open files in their places, so they do not show a deletion. The tag file does, because it
/// is never kept open.
pub(super) fn is_being_deleted(root: &Root) -> bool {
    cfg!(windows) && !root.path.join(TAG).exists()
}

impl Files {
    /// Writes the table of markers to the disk. The first call also syncs the folder, which has its name.
    pub(super) fn sync(&self) -> io::Result<()> {
        if !self.is_synced.load(Ordering::Acquire) {
            self.root.sync()?;
            self.is_synced.store(true, Ordering::Release);
        }
        self.markers.sync()
    }
}

impl Opener<'_> {
    /// Opens the files without waiting for the lock. `None` if the folder or its table would have to be
    /// created.
    pub(super) fn existing(&self) -> io::Result<Option<Files>> {
        let Some(root) = if_present(Root::open(self.path))? else { return Ok(None) };
        let Some(markers) = self.usable_table(&root)? else { return Ok(None) };
        let lock = FolderLock::open(&root)?;
        self.open_the_rest(lock, root, markers).map(Some)
    }

    pub(super) async fn existing_or_new(&self) -> io::Result<Files> {
        if let Some(files) = self.existing()? {
            return Ok(files);
        }
        let root = Root::create(self.path)?;
        let lock = FolderLock::open(&root)?;
        let markers = self.new_table(&root, &lock.lock().await?)?;
        self.open_the_rest(lock, root, markers)
    }

    /// Opens the files besides the table and the lock, under a new lease.
    fn open_the_rest(&self, lock: FolderLock, root: Root, markers: Markers) -> io::Result<Files> {
        // The folder is used again. Without its tag file, the watching thread would close it at once.
        if is_being_deleted(&root) {
            write_notices(&root)?;
        }
        let changes = Changes::open(&root, markers.bytes().min(MAX_CHANGES_BYTES), self.was_open)?;
        let root = Arc::new(root);
        let limit = self.max_bytes - overhead(markers.bytes()) - markers.pins.bytes();
        let values = Values::new(Arc::clone(&root), lock, limit, Arc::clone(self.problems));
        Ok(Files { root, markers, changes, values, lease: self.near.lease(), is_synced: false.into() })
    }

    /// `None` if the table is missing or damaged, or if it was made for a much larger `max_bytes` and would
    /// leave too little room for values.
    fn usable_table(&self, root: &Root) -> io::Result<Option<Markers>> {
        let Some(table) = Markers::open(root, self.max_bytes)? else { return Ok(None) };
        let leaves_room = overhead(table.bytes()) <= self.max_bytes / 2;
        Ok(if leaves_room { Some(table) } else { None })
    }

    /// Creates the table, unless another process was faster.
    fn new_table(&self, root: &Root, locked: &Locked<'_>) -> io::Result<Markers> {
        if let Some(table) = self.usable_table(root)? {
            return Ok(table);
        }
        if self.path.join(values::FOLDER).exists() {
            self.problems
                .add_passing(&finding!("its markers are missing or damaged, or `max_bytes` was lowered a lot, so its values are loaded again"));
        }
        write_notices(root)?;
        Markers::replace(root, self.max_bytes, locked)?;
        self.usable_table(root)?.ok_or_else(|| io::Error::other("it was deleted while it was created"))
    }
}

fn write_notices(root: &Root) -> io::Result<()> {
    for (name, text) in NOTICES {
        let notice = NamedFile::open_or_create(root, name, Access::Write)?;
        write_at(&notice.file, text.as_bytes(), 0)?;
    }
    Ok(())
}
