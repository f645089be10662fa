//! Files on Windows. A folder has the rights of its parent.
#![allow(unreachable_pub, reason = "`system` re-exports them for the disk tier")]
#![allow(clippy::unnecessary_wraps, reason = "the signatures are those of Unix")]

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind};
use std::os::windows::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use super::{Access, REMOVED, beside};

const GENERIC_READ: u32 = 0x8000_0000;
const FILE_WRITE_ATTRIBUTES: u32 = 0x100;
const ERROR_TOO_MANY_OPEN_FILES: i32 = 4;

/// The folder of the tier.
#[derive(Debug)]
pub struct Root {
    pub path: PathBuf,
}

impl Root {
    pub fn open(path: &Path) -> io::Result<Self> {
        fs::metadata(path).map(|_| Self { path: path.to_owned() })
    }

    pub fn create(path: &Path) -> io::Result<Self> {
        fs::create_dir_all(path).and_then(|()| Self::open(path))
    }

    /// Creates a file that does not exist, and the subfolders on its way.
    pub fn create_file(&self, path: &Path, access: Access) -> io::Result<File> {
        let create = || options(access).create_new(true).open(path);
        create().or_else(|_| {
            let subfolders: Vec<_> = path.ancestors().skip(1).take_while(|one| *one != self.path).collect();
            subfolders.iter().rev().for_each(|one| drop(fs::create_dir(one)));
            create()
        })
    }

    pub fn sync(&self) -> io::Result<()> {
        sync_folder(&self.path)
    }
}

fn options(access: Access) -> OpenOptions {
    let mut options = File::options();
    match access {
        // A read sets the time of its file.
        Access::Read => options.read(true).access_mode(GENERIC_READ | FILE_WRITE_ATTRIBUTES),
        Access::Write => options.read(true).write(true),
        Access::Append => options.read(true).append(true),
    };
    options
}

pub fn open(path: &Path, access: Access) -> io::Result<File> {
    options(access).open(path)
}

/// Whether the error says that this file will never open.
pub fn is_refused(error: &io::Error) -> bool {
    error.kind() == ErrorKind::PermissionDenied
}

pub fn lacks_descriptors(error: &io::Error) -> bool {
    error.raw_os_error() == Some(ERROR_TOO_MANY_OPEN_FILES)
}

pub fn longest_file() -> u64 {
    u64::MAX
}

/// Does nothing, because `std` cannot open a folder on Windows.
pub fn sync_folder(_: &Path) -> io::Result<()> {
    Ok(())
}

pub(super) type FileId = same_file::Handle;

pub(super) fn id_of(file: &File) -> io::Result<FileId> {
    FileId::from_file(file.try_clone()?)
}

/// The id and the length of the file that is at the path now.
pub(super) fn look_at(path: &Path) -> io::Result<(FileId, u64)> {
    let file = File::open(path)?;
    let length = file.metadata()?.len();
    Ok((FileId::from_file(file)?, length))
}

pub(super) fn read_some(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    file.seek_read(buffer, offset)
}

pub(super) fn write_all_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    let mut written = 0;
    while written < bytes.len() {
        match file.seek_write(&bytes[written..], offset + written as u64)? {
            0 => return Err(ErrorKind::WriteZero.into()),
            more => written += more,
        }
    }
    Ok(())
}

/// FAT, exFAT and older NTFS keep the name of a removed file until all processes have closed it. A rename
/// frees the name at once.
pub(super) fn remove_file(path: &Path) -> io::Result<()> {
    let aside = beside(path, REMOVED);
    let is_moved = path.is_file() && fs::rename(path, &aside).is_ok();
    fs::remove_file(if is_moved { &aside } else { path })
}
