//! What differs between operating systems, and small helpers for files.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::base::time::sleep::system_sleep;

/// A lock is held for microseconds, so a sleep would mostly be too long.
const ATTEMPTS_WITHOUT_PAUSE: u32 = 32;
const FIRST_PAUSE: Duration = Duration::from_micros(100);
const LONGEST_PAUSE: Duration = Duration::from_millis(2);

/// An open file that knows whether its path still leads to it.
#[derive(Debug)]
pub(super) struct NamedFile {
    pub(super) file: File,
    path: PathBuf,
    id: FileId,
}

impl NamedFile {
    pub(super) fn open(path: PathBuf, options: &OpenOptions) -> io::Result<Self> {
        let file = options.open(&path)?;
        Ok(Self { id: id_of(&file)?, file, path })
    }

    /// The length of the file. `None` if it was removed or replaced.
    pub(super) fn length_in_place(&self) -> Option<u64> {
        let (id, length) = look_at(&self.path).ok()?;
        (id == self.id).then_some(length)
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }
}

/// On Linux they refuse a symbolic link, whose target would be a file of somebody else.
pub(super) fn read_write() -> OpenOptions {
    let mut options = File::options();
    #[cfg(target_os = "linux")]
    std::os::unix::fs::OpenOptionsExt::custom_flags(
        &mut options,
        rustix::fs::OFlags::NOFOLLOW.bits().cast_signed(),
    );
    options.read(true).write(true);
    options
}

/// Whether the error says that there is no file at the path.
pub(super) fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory | ErrorKind::IsADirectory)
}

/// Succeeds if there is no file at the path afterwards.
pub(super) fn remove(path: &Path) -> io::Result<()> {
    // A read-only file system refuses also a file that does not exist.
    let is_gone = || fs::metadata(path).map_or_else(|error| is_absent(&error), |found| !found.is_file());
    fs::remove_file(path).or_else(|error| if is_absent(&error) || is_gone() { Ok(()) } else { Err(error) })
}

/// Repeats `attempt` until it returns something.
pub(super) async fn retry<T>(mut attempt: impl FnMut() -> Option<T>) -> T {
    let (mut attempts, mut pause) = (0_u32, FIRST_PAUSE);
    loop {
        if let Some(result) = attempt() {
            return result;
        }
        attempts = attempts.saturating_add(1);
        if attempts < ATTEMPTS_WITHOUT_PAUSE {
            std::thread::yield_now();
        } else {
            system_sleep(pause).await;
            pause = (2 * pause).min(LONGEST_PAUSE);
        }
    }
}

/// Fills the buffer as far as the file goes, and returns how far that is.
pub(super) fn read_at(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    let mut filled = 0;
    while filled < buffer.len() {
        match read_some(file, &mut buffer[filled..], offset + filled as u64) {
            Ok(0) => break,
            Ok(read) => filled += read,
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(filled)
}

/// Whether locks and writes of other machines may not be visible at once.
#[cfg(target_os = "linux")]
pub(super) fn is_on_network(path: &Path) -> bool {
    /// NFS, SMB, CIFS, SMB 2 and 9P, as in `statfs(2)`.
    const TYPES: [i128; 5] = [0x6969, 0x517B, 0xFF53_4D42, 0xFE53_4D42, 0x0102_1997];
    rustix::fs::statfs(path).is_ok_and(|system| TYPES.contains(&(i128::from(system.f_type) & 0xFFFF_FFFF)))
}

#[cfg(not(target_os = "linux"))]
pub(super) fn is_on_network(_: &Path) -> bool {
    false
}

#[cfg(not(any(unix, windows)))]
mod this_system {
    compile_error!(
        "the feature `disk` of HydraCache needs the files and threads of Unix or Windows; for other targets, \
         such as WASI, leave it out: enable it under `[target.'cfg(any(unix, windows))'.dependencies]`"
    );
}
#[cfg(unix)]
use unix as this_system;
#[cfg(windows)]
use windows as this_system;

use this_system::{FileId, id_of, look_at, read_some};
pub(super) use this_system::{create_private_folder, sync_folder, write_at};

#[cfg(unix)]
mod unix {
    use std::os::unix::fs::{DirBuilderExt as _, FileExt as _, MetadataExt as _};

    use super::{File, Path, fs, io};

    /// The device and the inode. No other file gets them while this one is open.
    pub(super) type FileId = (u64, u64);

    pub(super) fn id_of(file: &File) -> io::Result<FileId> {
        file.metadata().map(|found| (found.dev(), found.ino()))
    }

    pub(super) fn look_at(path: &Path) -> io::Result<(FileId, u64)> {
        fs::metadata(path).map(|found| ((found.dev(), found.ino()), found.len()))
    }

    pub(super) fn read_some(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        file.read_at(buffer, offset)
    }

    pub(in crate::sharing::tier::disk) fn write_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
        file.write_all_at(bytes, offset)
    }

    pub(in crate::sharing::tier::disk) fn create_private_folder(path: &Path) -> io::Result<()> {
        fs::DirBuilder::new().mode(0o700).create(path)
    }

    pub(in crate::sharing::tier::disk) fn sync_folder(path: &Path) -> io::Result<()> {
        File::open(path)?.sync_all()
    }
}

#[cfg(windows)]
mod windows {
    use std::os::windows::fs::FileExt as _;

    use super::{File, Path, fs, io};

    pub(super) type FileId = same_file::Handle;

    pub(super) fn id_of(file: &File) -> io::Result<FileId> {
        FileId::from_file(file.try_clone()?)
    }

    pub(super) fn look_at(path: &Path) -> io::Result<(FileId, u64)> {
        let file = File::open(path)?;
        let length = file.metadata()?.len();
        Ok((FileId::from_file(file)?, length))
    }

    pub(super) fn read_some(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        file.seek_read(buffer, offset)
    }

    pub(in crate::sharing::tier::disk) fn write_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
        let mut written = 0;
        while written < bytes.len() {
            match file.seek_write(&bytes[written..], offset + written as u64)? {
                0 => return Err(io::ErrorKind::WriteZero.into()),
                more => written += more,
            }
        }
        Ok(())
    }

    pub(in crate::sharing::tier::disk) fn create_private_folder(path: &Path) -> io::Result<()> {
        fs::create_dir(path)
    }

    /// `std` cannot open a folder here.
    #[allow(clippy::unnecessary_wraps, reason = "as on other systems")]
    pub(in crate::sharing::tier::disk) fn sync_folder(_: &Path) -> io::Result<()> {
        Ok(())
    }
}
