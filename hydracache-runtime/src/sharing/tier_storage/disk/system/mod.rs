//! What differs between operating systems, and small helpers for files.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::base::time::sleep::system_sleep;
use crate::lease::random_number;

/// A lock is held for microseconds, so a sleep would mostly be too long.
const ATTEMPTS_WITHOUT_PAUSE: u32 = 32;
const FIRST_PAUSE: Duration = Duration::from_micros(100);
const LONGEST_PAUSE: Duration = Duration::from_millis(2);

/// The end of the name of a file that is about to be removed. A killed process may leave one on Windows.
pub(super) const REMOVED: &str = ".removed";

/// What a file is opened for. Each kind can also read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    Read,
    Write,
    Append,
}

/// An open file that knows whether its path still leads to it.
#[derive(Debug)]
pub(super) struct NamedFile {
    pub(super) file: File,
    path: PathBuf,
    id: FileId,
}

impl NamedFile {
    /// `None` if there is no such file. One that this user cannot open is removed, because every loss is
    /// safe.
    pub(super) fn open(root: &Root, name: &str, access: Access) -> io::Result<Option<Self>> {
        let path = root.path.join(name);
        match open(&path, access) {
            Err(error) if is_absent(&error) => Ok(None),
            Err(error) if is_refused(&error) => remove(&path).map(|()| None),
            opened => Self::new(opened?, path).map(Some),
        }
    }

    pub(super) fn open_or_create(root: &Root, name: &str, access: Access) -> io::Result<Self> {
        if let Some(named) = Self::open(root, name, access)? {
            return Ok(named);
        }
        let path = root.path.join(name);
        match root.create_file(&path, access) {
            // Another process has created it meanwhile.
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Self::new(open(&path, access)?, path),
            created => Self::new(created?, path),
        }
    }

    fn new(file: File, path: PathBuf) -> io::Result<Self> {
        Ok(Self { id: id_of(&file)?, file, path })
    }

    /// The length of the file. `None` if it was removed or replaced.
    pub(super) fn length_in_place(&self) -> Option<u64> {
        let (id, length) = look_at(&self.path).ok()?;
        if id == self.id { Some(length) } else { None }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }
}

/// Whether the error says that there is no file at the path.
pub(super) fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory | ErrorKind::IsADirectory)
}

/// Turns the error for an absent file into `None`.
pub(super) fn if_present<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Ok(found) => Ok(Some(found)),
        Err(error) if is_absent(&error) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Another name beside this one, which no file has.
pub(super) fn beside(path: &Path, ending: &str) -> PathBuf {
    path.with_extension(format!("{:016x}{ending}", random_number()))
}

/// Fails if a file of this length would exceed `ulimit -f`. Call it before a write, because Unix would kill
/// the process instead of returning an error.
pub(super) fn check_length(length: u64) -> io::Result<()> {
    if length <= longest_file() { Ok(()) } else { Err(ErrorKind::FileTooLarge.into()) }
}

pub(super) fn write_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    check_length(offset + bytes.len() as u64)?;
    write_all_at(file, bytes, offset)
}

pub(super) fn set_length(file: &File, length: u64) -> io::Result<()> {
    check_length(length).and_then(|()| file.set_len(length))
}

cfg_select! {
    target_os = "linux" => {
        /// Sets bytes to zero without a write. That needs no space, and works beyond [`longest_file`].
        pub(super) fn erase(file: &File, offset: u64, length: u64) -> io::Result<()> {
            use rustix::fs::{FallocateFlags, fallocate};
            Ok(fallocate(file, FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE, offset, length)?)
        }
    }
    _ => {
        pub(super) fn erase(_: &File, _: u64, _: u64) -> io::Result<()> {
            Err(ErrorKind::Unsupported.into())
        }
    }
}

/// Succeeds if there is no file at the path afterwards.
pub(super) fn remove(path: &Path) -> io::Result<()> {
    let Err(error) = remove_file(path) else { return Ok(()) };
    // A read-only file system also refuses to remove a file that does not exist.
    if is_absent(&error) || has_no_file(path) { Ok(()) } else { Err(error) }
}

/// Whether it is certain that no file is at the path.
fn has_no_file(path: &Path) -> bool {
    match fs::metadata(path) {
        Ok(found) => !found.is_file(),
        Err(error) => is_absent(&error),
    }
}

/// Repeats `attempt` until it returns something: at once at first, and then with growing pauses.
pub(super) async fn retry<T>(mut attempt: impl FnMut() -> Option<T>) -> T {
    let mut attempts = 0_u32;
    let mut pause = FIRST_PAUSE;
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

cfg_select! {
    target_os = "linux" => {
        /// Whether locks and writes of other machines may not be visible at once.
        pub(super) fn is_on_network(path: &Path) -> bool {
            /// NFS, SMB, CIFS, SMB 2 and 9P, as in `statfs(2)`.
            const TYPES: [i128; 5] = [0x6969, 0x517B, 0xFF53_4D42, 0xFE53_4D42, 0x0102_1997];
            rustix::fs::statfs(path)
                .is_ok_and(|system| TYPES.contains(&(i128::from(system.f_type) & 0xFFFF_FFFF)))
        }
    }
    _ => {
        pub(super) fn is_on_network(_: &Path) -> bool {
            false
        }
    }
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

use this_system::{FileId, id_of, look_at, read_some, remove_file, write_all_at};
pub(super) use this_system::{Root, is_refused, lacks_descriptors, longest_file, open, sync_folder};
