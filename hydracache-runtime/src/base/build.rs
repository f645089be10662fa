//! Identifies the build of this program, to which the values that its functions compute belong.

use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::sync::LazyLock;

use xxhash_rust::xxh3::{Xxh3, xxh3_64};

/// A hash of the linker's id of the executable or library with this code, or else of its file. `None` if
/// neither can be had. The first call may read that whole file.
pub(crate) fn id() -> Option<u64> {
    static ID: LazyLock<Option<u64>> =
        LazyLock::new(|| id_of_linker().map(xxh3_64).or_else(|| hash_of(own_file()?)));
    *ID
}

fn id_of_linker() -> Option<&'static [u8]> {
    cfg_select! {
        all(unix, not(target_vendor = "apple"), target_pointer_width = "64") => {
            // In a static program, `buildid` finds nothing and logs an error.
            if cfg!(target_feature = "crt-static") { None } else { buildid::build_id() }
        }
        // On Windows, `buildid` gives a library the id of its host. On Apple's systems, a library cannot link
        // it.
        _ => None,
    }
}

fn hash_of(file: File) -> Option<u64> {
    let mut reader = BufReader::with_capacity(1 << 16, file);
    let mut hash = Xxh3::new();
    loop {
        let bytes = reader.fill_buf().ok()?;
        if bytes.is_empty() {
            return Some(hash.digest());
        }
        hash.update(bytes);
        let length = bytes.len();
        reader.consume(length);
    }
}

/// The file with this code. In a plugin or a module of an interpreter, that is not the executable.
#[cfg(any(target_os = "linux", target_os = "android"))]
fn own_file() -> Option<File> {
    const EXECUTABLE: &str = "/proc/self/exe";
    let maps = std::fs::read("/proc/self/maps").ok()?;
    let maps = String::from_utf8_lossy(&maps);
    let path = mapped_file(&maps, (own_file as *const ()).addr())?;
    // The link still opens an executable that a deploy has replaced. The path of a replaced library ends with
    // ` (deleted)`, and so opens nothing.
    let is_executable = std::fs::read_link(EXECUTABLE).is_ok_and(|own| own.to_string_lossy() == path);
    File::open(if is_executable { EXECUTABLE } else { path }).ok()
}

/// The file that is mapped at an address. A line of `maps` has a range, four more fields, and the path.
#[cfg(any(target_os = "linux", target_os = "android"))]
fn mapped_file(maps: &str, address: usize) -> Option<&str> {
    maps.lines().find_map(|line| {
        let mut fields = line.splitn(6, ' ');
        let (start, end) = fields.next()?.split_once('-')?;
        let range = usize::from_str_radix(start, 16).ok()?..usize::from_str_radix(end, 16).ok()?;
        let path = fields.nth(4)?.trim_start();
        if range.contains(&address) && path.starts_with('/') { Some(path) } else { None }
    })
}

#[cfg(target_vendor = "apple")]
#[allow(unsafe_code, reason = "`process_path`, which wraps this call, does not compile for iOS")]
fn own_file() -> Option<File> {
    use std::ffi::{CStr, OsStr};
    use std::os::unix::ffi::OsStrExt as _;

    let mut info = std::mem::MaybeUninit::<libc::Dl_info>::uninit();
    // SAFETY: `dladdr` only looks the address up, and `info` is a local of the expected type. If the result
    // is not 0, it has initialised `info`. Only then is it read. A `dli_fname` that is not null is a C string
    // that the loader keeps while the file is loaded, and it is loaded while this function of it runs.
    let path = unsafe {
        if libc::dladdr((own_file as *const ()).cast(), info.as_mut_ptr()) == 0 {
            return None;
        }
        let name = info.assume_init().dli_fname;
        if name.is_null() {
            return None;
        }
        CStr::from_ptr(name)
    };
    File::open(OsStr::from_bytes(path.to_bytes())).ok()
}

#[cfg(windows)]
fn own_file() -> Option<File> {
    File::open(process_path::get_dylib_path()?).ok()
}

#[cfg(not(any(target_os = "linux", target_os = "android", target_vendor = "apple", windows)))]
fn own_file() -> Option<File> {
    None
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn without_an_id_of_the_linker_the_file_with_this_code_is_hashed() {
        let program = std::fs::read(std::env::current_exe().unwrap()).unwrap();
        assert_eq!(hash_of(own_file().unwrap()), Some(xxh3_64(&program)));
    }

    #[test]
    fn the_code_of_a_library_is_not_that_of_its_host() {
        let maps = "1000-2000 r-xp 00000000 08:01 11      /usr/bin/python\n\
                    2000-3000 r-xp 00000000 08:01 12      /opt/my shop/shop.so\n\
                    3000-4000 rwxp 00000000 00:00 0 \n";
        let files = [0x1fff, 0x2000, 0x3000].map(|address| mapped_file(maps, address));
        assert_eq!(files, [Some("/usr/bin/python"), Some("/opt/my shop/shop.so"), None]);
    }
}
