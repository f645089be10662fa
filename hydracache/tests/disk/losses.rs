//! A value ends only for a cause.

use std::fs::File;
use std::path::Path;

use hydracache::{DiskTier, cached};
use tempfile::tempdir;

use crate::support::{VERSION, assert_passes, cache, in_role, loads, role, row, run, runtime, version};

/// Just below the next size of the table of markers, so that the most names share a slot.
const MAX_BYTES: u64 = (8 << 20) - 1;

/// Nearly all that fit.
const VALUES: u64 = 1_800;

fn run_small<T>(folder: impl AsRef<Path>, program: impl FnOnce() -> T) -> T {
    runtime(DiskTier::open(folder).max_bytes(MAX_BYTES)).sync_scope(program)
}

#[test]
fn a_put_or_a_refresh_ends_no_other_value() {
    let folder = tempdir().unwrap();
    run_small(&folder, || (0..VALUES).for_each(|id| row::put(id, (id, 1)).fire()));
    assert_eq!(run_small(&folder, || loads(0..VALUES)), 0);
    run_small(&folder, || (0..200).for_each(|id| _ = row::refresh(id)));
    assert_eq!(run_small(&folder, || loads(0..VALUES)), 0);
}

#[test]
fn invalidations_end_their_own_values_and_no_others() {
    let folder = tempdir().unwrap();
    run_small(&folder, || loads(0..VALUES));
    run_small(&folder, || {
        (0..100).for_each(|id| row::invalidate(id).fire());
        (VALUES - 100..VALUES + 10_000).for_each(|id| cache().invalidate_tag(format!("row:{id}")).fire());
    });
    let parts = [0..100, 100..VALUES - 100, VALUES - 100..VALUES];
    assert_eq!(parts.map(|ids| run_small(&folder, || loads(ids))), [100, 0, 100]);
}

#[cached(name = "large", tier_only)]
fn large(length: usize) -> String {
    let mut random = fastrand::Rng::with_seed(1);
    (0..length).map(|_| random.alphanumeric()).collect()
}

#[test]
fn a_large_value_that_was_just_read_outlasts_small_old_ones() {
    let folder = tempdir().unwrap();
    runtime(DiskTier::open(&folder).max_bytes(2 << 20)).sync_scope(|| {
        // About 30 small values fit beside it.
        for round in 0..16 {
            large(1_480_000);
            loads(round * 5..round * 5 + 5);
        }
        assert_eq!(large::stats().loads, 1);
    });
}

fn assert_passes_with_limit(limit: &str, folder: &Path) {
    let mut limited = test_tools::child::command("sh");
    limited.args(["-c", &format!(r#"ulimit {limit}; exec "$0" "$@""#)]).arg(std::env::current_exe().unwrap());
    assert_passes(in_role(limited, "limited", folder));
}

#[test]
fn a_moment_without_descriptors_loses_nothing() {
    if let Some((_, folder)) = role() {
        return run(folder, || {
            let _all: Vec<_> = std::iter::from_fn(|| File::open("/dev/null").ok()).collect();
            row::invalidate(0).wait_blocking().unwrap();
            assert_eq!(version(1), 1);
        });
    }
    let folder = tempdir().unwrap();
    run(&folder, || loads(0..20));
    assert_passes_with_limit("-n 64", folder.path());
    assert_eq!([0..1, 1..20].map(|ids| run(&folder, || loads(ids))), [1, 0]);
}

#[test]
fn a_limit_on_the_size_of_files_keeps_only_larger_values_out() {
    if let Some((_, folder)) = role() {
        return run(folder, || assert_eq!((large(1 << 20).len(), loads(0..20)), (1 << 20, 20)));
    }
    let folder = tempdir().unwrap();
    assert_passes_with_limit("-f 512", folder.path());
    assert_eq!(run(&folder, || loads(0..20)), 0);
}

#[cfg(target_os = "linux")]
#[test]
fn an_invalidation_beyond_the_limit_on_the_size_of_files_ends_only_its_value() {
    if let Some((_, folder)) = role() {
        return run(folder, || _ = row::invalidate(0).wait_blocking().unwrap());
    }
    let folder = tempdir().unwrap();
    run(&folder, || loads(0..3));
    assert_passes_with_limit("-f 512", folder.path());
    VERSION.set(2);
    assert_eq!(run(&folder, || [0, 1, 2].map(version)), [2, 1, 1]);
}
