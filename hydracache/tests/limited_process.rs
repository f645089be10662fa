//! Calls under the limits of `ulimit`. Each test runs on the main thread of a process of its own, because
//! only that thread has the stack that `ulimit -s` sets.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

use std::hint::black_box;

use hydracache::key::MAX_KEY_BYTES;
use hydracache::{ErrorKind, LoadError, cached};
use libtest_mimic::{Arguments, Failed, Trial};

/// The name of the test that a child process runs.
const CHOSEN: &str = "HYDRACACHE_TEST_LIMITED";

/// The tests need `/proc` and segments.
const IS_SUPPORTED: bool =
    cfg!(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")));

struct Test {
    name: &'static str,
    /// The shell commands that set the limits.
    limits: &'static str,
    run: fn(),
}

macro_rules! tests {
    ($($test:ident: $limits:literal,)*) => {
        &[$(Test { name: stringify!($test), limits: $limits, run: $test },)*]
    };
}

const TESTS: &[Test] = tests![
    an_unlimited_stack_leaves_address_space_for_the_heap: "ulimit -s unlimited && ulimit -v 4194304",
    an_unlimited_stack_has_room_below_a_recursion_and_its_memory_is_freed: "ulimit -s unlimited",
    the_segments_of_a_large_stack_are_mapped_in_proportion_to_their_use: "ulimit -s 65536",
    an_oversized_argument_takes_no_more_memory_than_the_longest_key: "ulimit -s 8192",
    a_load_cycle_is_refused_within_100_megabytes: "ulimit -s 8192",
];

fn main() {
    if let Ok(name) = std::env::var(CHOSEN) {
        let test = TESTS.iter().find(|test| test.name == name).unwrap();
        return (test.run)();
    }
    let trials = TESTS.iter().map(|test| Trial::test(test.name, || run_in_child(test)));
    libtest_mimic::run(&Arguments::from_args(), trials.filter(|_| IS_SUPPORTED).collect()).exit();
}

fn run_in_child(test: &Test) -> Result<(), Failed> {
    let output = test_tools::child::command("sh")
        .args(["-c", &format!(r#"{} && exec "$0""#, test.limits)])
        .arg(std::env::current_exe()?)
        .env(CHOSEN, test.name)
        .output()?;
    if output.status.success() {
        return Ok(());
    }
    Err(format!("{}: {}", output.status, String::from_utf8_lossy(&output.stderr)).into())
}

/// A line of `/proc/self/status`, in MiB.
fn mebibytes(name: &str) -> usize {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix(name)).unwrap();
    line.split_whitespace().nth(1).unwrap().parse::<usize>().unwrap() >> 10
}

/// Each level takes at least 64 KiB of stack. The deepest one runs `bottom`.
#[cached(key = levels, skip(bottom))]
fn descend(levels: usize, bottom: fn() -> usize) -> usize {
    let frame = [0_u8; 64 << 10];
    black_box(&frame);
    if levels == 0 { bottom() } else { descend(levels - 1, bottom) }
}

/// Descends without the cache.
#[allow(clippy::large_stack_arrays, reason = "it fills the stack")]
fn descend_plainly(levels: usize) -> usize {
    let frame = [0_u8; 64 << 10];
    black_box(&frame);
    if levels == 0 { 0 } else { black_box(descend_plainly(levels - 1)) + 1 }
}

fn an_unlimited_stack_leaves_address_space_for_the_heap() {
    let allocate = || black_box(vec![0_u8; 1 << 30]).len();
    assert_eq!(descend(1_000, allocate), 1 << 30);
}

fn an_unlimited_stack_has_room_below_a_recursion_and_its_memory_is_freed() {
    let before = mebibytes("VmRSS");
    assert_eq!(descend(1_000, || descend_plainly(1_000)), 1_000);
    let kept = mebibytes("VmRSS") - before;
    assert!(kept < 32, "{kept} MiB");
}

fn the_segments_of_a_large_stack_are_mapped_in_proportion_to_their_use() {
    let before = mebibytes("VmSize");
    // About 150 MiB of stack, and then most of what the thread has.
    let mapped = descend(2_000, || descend_plainly(900) + mebibytes("VmSize")) - 900 - before;
    assert!(mapped < 1_000, "{mapped} MiB");
}

#[cached]
fn last_byte(upload: &[u8]) -> u8 {
    upload[upload.len() - 1]
}

fn an_oversized_argument_takes_no_more_memory_than_the_longest_key() {
    let upload = vec![200; 12 * MAX_KEY_BYTES];
    assert_eq!(last_byte(&upload[..1_000]), 200);
    let before = mebibytes("VmHWM");
    assert_eq!(last_byte(&upload), 200);
    let taken = mebibytes("VmHWM") - before;
    assert!(taken < 24, "{taken} MiB");
    assert_eq!(last_byte::stats().bypassed, 1);
}

#[cached]
fn ring(node: u64) -> Result<u64, LoadError> {
    ring((node + 1) % 3)
}

fn a_load_cycle_is_refused_within_100_megabytes() {
    let before = mebibytes("VmHWM");
    assert_eq!(ring(0).unwrap_err().kind(), ErrorKind::LoadCycle);
    let taken = mebibytes("VmHWM") - before;
    assert!(taken < 95, "{taken} MiB");
}
