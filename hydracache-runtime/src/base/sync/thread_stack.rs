//! How much stack the current thread has left.
//!
//! Only Linux is asked. Its thread library knows the stacks that it has created. `/proc` knows the others:
//! that of the main thread, which grows, and those of coroutines.

use std::cell::Cell;
use std::fs;

thread_local! {
    /// The addresses of the stack that was last asked about. Its start is 0 if that is unknown.
    static KNOWN: Cell<(usize, usize)> = const { Cell::new((0, 0)) };
}

/// The bytes of stack below an address on it. `None` if the system does not say, or sets no limit.
pub(super) fn below(address: usize) -> Option<usize> {
    let (start, end) = KNOWN.get();
    if cfg!(target_os = "linux") && !(start..end).contains(&address) {
        // Unknown bounds cover all addresses, so that the system is not asked again.
        KNOWN.set(bounds(address).unwrap_or((0, usize::MAX)));
    }
    let (start, _) = KNOWN.get();
    if start == 0 { None } else { Some(address - start) }
}

/// The lowest and the highest address of the stack that contains `address`.
fn bounds(address: usize) -> Option<(usize, usize)> {
    // A coroutine does not run on the stack that the library knows for this thread.
    let of_thread = of_thread_library().filter(|(start, end)| (*start..*end).contains(&address));
    let Some(maps) = read_text("/proc/self/maps") else { return of_thread };
    find(address, of_thread, &maps, || read_text("/proc/self/limits"))
}

fn read_text(path: &str) -> Option<String> {
    let bytes = fs::read(path).ok()?;
    Some(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(all(target_os = "linux", not(miri)))]
#[allow(unsafe_code, reason = "the well-kept crates that wrap these calls need a C compiler")]
fn of_thread_library() -> Option<(usize, usize)> {
    let mut attributes = std::mem::MaybeUninit::<libc::pthread_attr_t>::uninit();
    let mut start = std::ptr::null_mut();
    let mut size = 0;
    // SAFETY: The current thread is alive, and each pointer leads to a local of the expected type. If
    // `pthread_getattr_np` returns 0, it has initialised the attributes. Only then are they read, and
    // destroyed once. `start` is used only as a number.
    let is_known = unsafe {
        if libc::pthread_getattr_np(libc::pthread_self(), attributes.as_mut_ptr()) != 0 {
            return None;
        }
        let status = libc::pthread_attr_getstack(attributes.as_ptr(), &raw mut start, &raw mut size);
        libc::pthread_attr_destroy(attributes.as_mut_ptr());
        status == 0
    };
    if is_known { Some((start.addr(), start.addr().saturating_add(size))) } else { None }
}

#[cfg(not(all(target_os = "linux", not(miri))))]
fn of_thread_library() -> Option<(usize, usize)> {
    None
}

/// The bounds of the stack at `address`, from the texts of `/proc/self/maps` and `/proc/self/limits`.
/// `of_thread` is the answer of the thread library.
fn find(
    address: usize,
    of_thread: Option<(usize, usize)>,
    maps: &str,
    limits: impl FnOnce() -> Option<String>,
) -> Option<(usize, usize)> {
    let (line, start, end) = mapping_of(address, maps)?;
    let is_main_thread = line.ends_with("[stack]");
    if !is_main_thread {
        // The library comes first. One mapping may hold several stacks, because the guard pages of glibc 2.42
        // do not split it.
        return of_thread.or(Some((start, end)));
    }
    // The stack of the main thread grows up to its limit, which musl does not tell. The limit `unlimited` is
    // no number, and gives `None`.
    let limits = limits()?;
    let limit = limits.lines().find_map(|line| line.strip_prefix("Max stack size"))?;
    let limit: usize = limit.split_whitespace().next()?.parse().ok()?;
    Some((end.checked_sub(limit)?.min(start), end))
}

/// The line of `maps` whose range contains `address`, with the start and the end of that range.
fn mapping_of(address: usize, maps: &str) -> Option<(&str, usize, usize)> {
    maps.lines().find_map(|line| {
        let (start, end) = line.split(' ').next()?.split_once('-')?;
        let start = usize::from_str_radix(start, 16).ok()?;
        let end = usize::from_str_radix(end, 16).ok()?;
        if (start..end).contains(&address) { Some((line, start, end)) } else { None }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const MAPS: &str = "1000-2000 ---p 00000000 00:00 0\n2000-9000 rw-p 00000000 00:00 0\n\
                        70000-80000 rw-p 00000000 00:00 0    [stack]\n";

    #[test]
    fn the_main_thread_has_its_limit_and_others_their_mapping() {
        let limits =
            |soft: &str| Some(format!("Max cpu time  9  9\nMax stack size  {soft}  unlimited  bytes\n"));
        assert_eq!(find(0x8000, None, MAPS, || None), Some((0x2000, 0x9000)));
        assert_eq!(find(0x7f000, None, MAPS, || limits("262144")), Some((0x40000, 0x80000)));
        assert_eq!(find(0x7f000, None, MAPS, || limits("unlimited")), None);
        assert_eq!(find(0x8000, Some((0x6000, 0x9000)), MAPS, || None), Some((0x6000, 0x9000)));
        assert_eq!(
            find(0x7f000, Some((0x70000, 0x80000)), MAPS, || limits("262144")),
            Some((0x40000, 0x80000))
        );
        assert_eq!(find(0xa000, None, MAPS, || None), None);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_new_thread_has_nearly_its_whole_stack() {
        let left = || below(std::ptr::from_ref(&std::hint::black_box(0_u8)).addr());
        let left = std::thread::Builder::new().stack_size(40 << 20).spawn(left).unwrap().join().unwrap();
        assert!((39 << 20..41 << 20).contains(&left.unwrap()), "{left:?}");
    }
}
