//! Deep recursions, which continue on additional stack segments.

use hydracache::{Runtime, cached};

/// On platforms with segments, this needs many times the stack of a thread.
const LEVELS: u64 = if cfg!(any(
    all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")),
    target_os = "macos",
    all(windows, target_arch = "x86_64")
)) {
    5_000
} else {
    50
};

#[cached]
fn count_down(from: u64, panics: bool) -> u64 {
    match from {
        0 if panics => panic!("the end of the recursion"),
        0 => 0,
        _ => count_down(from - 1, panics) + 1,
    }
}

#[test]
fn a_deep_recursion_returns_its_value() {
    Runtime::isolated().sync_scope(|| {
        assert_eq!(count_down(LEVELS, false), LEVELS);
    });
}

#[test]
fn a_panic_unwinds_through_all_segments() {
    Runtime::isolated().sync_scope(|| {
        let panic = std::panic::catch_unwind(|| count_down(LEVELS / 5, true)).unwrap_err();
        assert_eq!(panic.downcast_ref(), Some(&"the end of the recursion"));
        assert_eq!(count_down(LEVELS / 5, false), LEVELS / 5, "the segments can be used again");
    });
}

/// Each level needs 16 KiB.
fn parse(levels: u64) -> u8 {
    let frame = std::hint::black_box([1_u8; 16 << 10]);
    if levels == 0 { frame[0] } else { parse(levels - 1) & frame[0] }
}

#[cached]
fn parsed_below(levels: u64) -> u8 {
    if levels == 0 { parse(400) } else { parsed_below(levels - 1) }
}

#[test]
fn a_loader_on_a_segment_has_the_stack_of_its_thread() {
    let call = || Runtime::isolated().sync_scope(|| parsed_below(LEVELS / 10));
    assert_eq!(std::thread::Builder::new().stack_size(256 << 20).spawn(call).unwrap().join().unwrap(), 1);
}

#[test]
fn memoized_recursions_on_several_threads_agree() {
    #[hydracache::memoize]
    fn ways(right: u32, down: u32) -> u64 {
        if right == 0 || down == 0 { 1 } else { ways(right - 1, down) + ways(right, down - 1) }
    }

    let threads = [(); 4].map(|()| std::thread::spawn(|| ways(30, 30)));
    assert_eq!(threads.map(|thread| thread.join().unwrap()), [118_264_581_564_861_424; 4]);
    assert_eq!(ways::stats().entries, 960);
}
