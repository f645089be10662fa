//! How much stack the current thread has left.
//!
//! Linux tells it in `/proc`. Other systems tell it only to `unsafe` code.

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
        let read = |name| fs::read(name).map(|text| String::from_utf8_lossy(&text).into_owned()).ok();
        let found =
            read("/proc/self/maps").and_then(|maps| find(address, &maps, || read("/proc/self/limits")));
        KNOWN.set(found.unwrap_or((0, usize::MAX)));
    }
    let (start, _) = KNOWN.get();
    (start != 0).then(|| address - start)
}

/// The stack of the main thread grows up to its limit. Those of other threads are mapped whole.
fn find(address: usize, maps: &str, limits: impl FnOnce() -> Option<String>) -> Option<(usize, usize)> {
    let (line, start, end) = maps.lines().find_map(|line| {
        let (start, end) = line.split(' ').next()?.split_once('-')?;
        let (start, end) = (usize::from_str_radix(start, 16).ok()?, usize::from_str_radix(end, 16).ok()?);
        (start..end).contains(&address).then_some((line, start, end))
    })?;
    if !line.ends_with("[stack]") {
        return Some((start, end));
    }
    let limits = limits()?;
    let limit = limits.lines().find_map(|line| line.strip_prefix("Max stack size"))?;
    let limit: usize = limit.split_whitespace().next()?.parse().ok()?;
    Some((end.checked_sub(limit)?.min(start), end))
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
        assert_eq!(find(0x8000, MAPS, || None), Some((0x2000, 0x9000)));
        assert_eq!(find(0x7f000, MAPS, || limits("262144")), Some((0x40000, 0x80000)));
        assert_eq!(find(0x7f000, MAPS, || limits("unlimited")), None);
        assert_eq!(find(0xa000, MAPS, || None), None);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_new_thread_has_nearly_its_whole_stack() {
        let left = || below(std::ptr::from_ref(&std::hint::black_box(0_u8)).addr());
        let left = std::thread::Builder::new().stack_size(40 << 20).spawn(left).unwrap().join().unwrap();
        assert!((39 << 20..41 << 20).contains(&left.unwrap()), "{left:?}");
    }
}
