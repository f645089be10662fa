//! Files on Unix: owners, modes, links, and the limits of a process.
#![allow(unreachable_pub, reason = "`system` re-exports them for the disk tier")]

use std::ffi::OsStr;
use std::fs::{self, File, Metadata, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{FileExt as _, MetadataExt as _, PermissionsExt as _, fchown};
use std::path::{Path, PathBuf};

use rustix::fs::{Mode, OFlags, mkdirat, openat};
use rustix::io::Errno;
use rustix::process::{Resource, geteuid, getrlimit};

use super::Access;
use crate::problem::{Finding, finding};

const FOLDER: OFlags = OFlags::DIRECTORY.union(OFlags::CLOEXEC);

/// The folder of the tier, after a check that it is private.
///
/// Files are created through its descriptor. So none gets into a folder that has taken its place, or behind a
/// link, and a deleted folder does not come back by accident.
#[derive(Debug)]
pub struct Root {
    pub path: PathBuf,
    folder: File,
    owner: Owner,
}

/// The user and the group that get new files, if root works in the folder of another user.
#[derive(Debug, Clone, Copy)]
struct Owner(Option<(u32, u32)>);

impl Owner {
    fn of(folder: &Metadata) -> Self {
        let is_root_in_foreign_folder = folder.uid() != 0 && geteuid().is_root();
        Self(if is_root_in_foreign_folder { Some((folder.uid(), folder.gid())) } else { None })
    }

    /// Hands a new file over to the owner. A failure is ignored: the root of a container may lack the right,
    /// and the owner then replaces the file.
    fn give(self, new: File) -> File {
        if let Some((user, group)) = self.0 {
            drop(fchown(&new, Some(user), Some(group)));
        }
        new
    }

    /// Opens a subfolder, which is created if it is missing.
    fn subfolder(self, parent: &File, name: &OsStr, mode: Mode) -> io::Result<File> {
        let open = || openat(parent, name, FOLDER | OFlags::NOFOLLOW, Mode::empty()).map(File::from);
        match open() {
            Err(Errno::NOENT) => match mkdirat(parent, name, mode) {
                Ok(()) => Ok(self.give(open()?)),
                // Another process has created it meanwhile.
                Err(Errno::EXIST) => Ok(open()?),
                Err(error) => Err(error.into()),
            },
            opened => Ok(opened?),
        }
    }
}

impl Root {
    /// Opens the folder. One that belongs to another user, or that all users can write to, is refused,
    /// because its values cannot be trusted. Any other is made private.
    pub fn open(path: &Path) -> io::Result<Self> {
        let named = fs::symlink_metadata(path)?;
        check_owner(&named)?;
        // A link is followed only if it was just checked, and not if it has replaced the folder since.
        let links = if named.is_symlink() { OFlags::empty() } else { OFlags::NOFOLLOW };
        let folder = File::from(rustix::fs::open(path, FOLDER | links, Mode::empty())?);
        let found = folder.metadata()?;
        // Otherwise a user could lead root to a folder of the system.
        if named.uid() != 0 && named.uid() != found.uid() {
            return Err(refusal(finding!(
                "it is a link to another user's directory",
                fix = "remove the link"
            )));
        }
        check_owner(&found)?;
        if found.mode() & 0o002 != 0 {
            return Err(refusal(finding!(
                "all users can write to it",
                fix = "delete it, or `chmod 700` it if you trust its values"
            )));
        }
        if found.mode() & 0o077 != 0 {
            folder.set_permissions(Permissions::from_mode(found.mode() & 0o700))?;
        }
        Ok(Self { path: path.to_owned(), folder, owner: Owner::of(&found) })
    }

    pub fn create(path: &Path) -> io::Result<Self> {
        open_or_create_folder(path, Mode::RWXU).and_then(|_| Self::open(path))
    }

    /// Creates a file that does not exist, and the subfolders on its way.
    pub fn create_file(&self, path: &Path, access: Access) -> io::Result<File> {
        let mut parts = path.strip_prefix(&self.path).expect("the file is in the folder").iter();
        let name = parts.next_back().expect("a file has a name");
        let mut inner = None;
        for part in parts {
            let parent = inner.as_ref().unwrap_or(&self.folder);
            inner = Some(self.owner.subfolder(parent, part, Mode::RWXU)?);
        }
        let parent = inner.as_ref().unwrap_or(&self.folder);
        let flags = flags(access) | OFlags::CREATE | OFlags::EXCL;
        let file = openat(parent, name, flags, Mode::RUSR | Mode::WUSR)?;
        Ok(self.owner.give(file.into()))
    }

    pub fn sync(&self) -> io::Result<()> {
        self.folder.sync_all()
    }
}

/// Refuses what belongs to another user. Root may use any folder, and anybody may follow a link of root.
fn check_owner(found: &Metadata) -> io::Result<()> {
    let user = geteuid();
    let owner = found.uid();
    if user.is_root() || user.as_raw() == owner || (found.is_symlink() && owner == 0) {
        return Ok(());
    }
    Err(refusal(finding!(
        "it belongs to the user {owner}",
        fix = "choose a directory that you own, or let root `chown -R` it"
    )))
}

fn refusal(why: Finding) -> io::Error {
    io::Error::new(ErrorKind::PermissionDenied, why)
}

/// Opens a folder, and creates it and its parents if they are missing. Only the folder itself gets `mode`.
/// What root creates belongs to the owner of its parent.
fn open_or_create_folder(path: &Path, mode: Mode) -> io::Result<File> {
    match (rustix::fs::open(path, FOLDER, Mode::empty()), path.parent().zip(path.iter().next_back())) {
        (Err(Errno::NOENT), Some((parent, name))) => {
            let parent = open_or_create_folder(parent, Mode::RWXU | Mode::RWXG | Mode::RWXO)?;
            Owner::of(&parent.metadata()?).subfolder(&parent, name, mode)
        }
        (opened, _) => Ok(opened?.into()),
    }
}

/// The flags to open a file. They refuse a link, whose target would be a file of somebody else, and do not
/// wait for a pipe.
fn flags(access: Access) -> OFlags {
    let own = match access {
        Access::Read => OFlags::RDONLY,
        Access::Write => OFlags::RDWR,
        Access::Append => OFlags::RDWR | OFlags::APPEND,
    };
    own | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC
}

pub fn open(path: &Path, access: Access) -> io::Result<File> {
    Ok(rustix::fs::open(path, flags(access), Mode::empty())?.into())
}

/// Whether the error says that this file will never open: it is that of another user, or a link.
pub fn is_refused(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::ACCESS | Errno::PERM | Errno::LOOP))
}

pub fn lacks_descriptors(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE))
}

/// The limit of `ulimit -f`, in bytes.
pub fn longest_file() -> u64 {
    getrlimit(Resource::Fsize).current.unwrap_or(u64::MAX)
}

pub fn sync_folder(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// The device and the inode. No other file gets them while this one is open.
pub(super) type FileId = (u64, u64);

pub(super) fn id_of(file: &File) -> io::Result<FileId> {
    file.metadata().map(|found| (found.dev(), found.ino()))
}

/// The id and the length of the file that is at the path now.
pub(super) fn look_at(path: &Path) -> io::Result<(FileId, u64)> {
    fs::metadata(path).map(|found| ((found.dev(), found.ino()), found.len()))
}

pub(super) fn read_some(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    file.read_at(buffer, offset)
}

pub(super) fn write_all_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    file.write_all_at(bytes, offset)
}

pub(super) fn remove_file(path: &Path) -> io::Result<()> {
    fs::remove_file(path)
}
