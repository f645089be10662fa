//! What the author of a command calls.

use std::path::Path;

use hydracache::{CacheOptions, DiskTier, ErrorKind, HydraCache, Runtime, cached};
use serde::{Deserialize, Serialize};
use tempfile::{NamedTempFile, tempdir};

use crate::support::{VERSION, bytes_on_disk, cache, file, loads, row, run, version};

#[cached]
fn summary(page: u64) -> (u64, u64) {
    (page, version(0))
}

#[cached(name = "report", tier_only)]
fn report() -> u64 {
    summary(0).1
}

#[cfg(target_os = "linux")]
#[test]
fn the_folder_of_a_program_follows_xdg() {
    use crate::support::{assert_passes, process, role, runtime};

    if role().is_some() {
        return runtime(DiskTier::for_program("tool").unwrap()).sync_scope(|| _ = version(0));
    }
    let home = tempdir().unwrap();
    for (xdg, expected) in [(home.path().join("xdg"), "xdg/tool"), ("relative".into(), ".cache/tool")] {
        let mut program = process("command", &home);
        program.env("HOME", home.path()).env("XDG_CACHE_HOME", xdg).current_dir(&home);
        assert_passes(program);
        assert_eq!(run(home.path().join(expected), || loads(0..1)), 0);
    }
}

#[test]
fn the_name_of_a_program_is_no_path() {
    for name in ["", ".", "..", "/etc", "a/b"] {
        assert_eq!(DiskTier::for_program(name).unwrap_err().kind(), ErrorKind::Configuration);
    }
}

#[test]
fn info_counts_each_function() {
    let folder = tempdir().unwrap();
    let info = run(&folder, || (report(), loads(0..3), cache().disk().unwrap().info().unwrap()).2);
    let lines = "5 entries, 20.6 KiB of 1.0 GiB\n  disk::commands::summary: 1 entry, 4.1 KiB\n  \
                 report: 1 entry, 4.1 KiB\n  row: 3 entries, 12.4 KiB";
    assert_eq!(info.to_string(), format!("{}/hydracache-disk-1: {lines}", folder.path().display()));
}

#[test]
fn the_commands_create_no_folder() {
    let folder = tempdir().unwrap();
    let disk = DiskTier::open(&folder);
    assert_eq!(
        [disk.info().unwrap().total, disk.clear().unwrap(), disk.prune().unwrap()].map(|all| all.entries),
        [0; 3]
    );
    assert!(!file(&folder, "").exists());
}

#[test]
fn clear_frees_the_space_and_ends_the_copies_of_running_processes() {
    let folder = tempdir().unwrap();
    run(&folder, || {
        loads(0..200);
        assert_eq!(DiskTier::open(&folder).clear().unwrap().entries, 200);
        assert!(bytes_on_disk(folder.path()) < 64 << 10);
        VERSION.set(2);
        cache().catch_up_blocking().unwrap();
        assert_eq!(version(0), 2);
        VERSION.set(3);
        cache().disk().unwrap().clear().unwrap();
        assert_eq!(version(0), 3);
    });
    assert_eq!(run(&folder, || (loads(0..1), Runtime::current().problems())), (0, vec![]));
}

#[cached(name = "cleared_meanwhile", skip(folder))]
fn cleared_meanwhile(folder: Option<&Path>) -> bool {
    folder.map(|folder| DiskTier::open(folder).clear().unwrap()).is_some()
}

#[test]
fn a_load_does_not_outlast_clear() {
    let folder = tempdir().unwrap();
    assert!(run(&folder, || cleared_meanwhile(Some(folder.path()))));
    assert!(!run(&folder, || cleared_meanwhile(None)));
}

#[test]
fn prune_removes_only_what_no_call_can_use() {
    let folder = tempdir().unwrap();
    run(&folder, || (report(), loads(0..10), row::invalidate(0).fire()));
    let damaged = file(&folder, "values/00/0123456789abcdef0123456789abcdef.value");
    std::fs::create_dir_all(damaged.parent().unwrap()).and_then(|()| std::fs::write(&damaged, "x")).unwrap();
    let disk = DiskTier::open(&folder);
    assert_eq!((disk.prune().unwrap().entries, disk.info().unwrap().total.entries), (3, 9));
    assert_eq!((run(&folder, || loads(1..10)), damaged.exists()), (0, false));
}

fn refreshing(folder: impl AsRef<Path>) -> Runtime {
    Runtime::builder()
        .cache(HydraCache::local().tier(DiskTier::open(folder)).refresh_all(true))
        .build()
        .unwrap()
}

#[test]
fn refresh_all_loads_what_the_run_needs_once_and_ends_what_was_made_of_it() {
    let folder = tempdir().unwrap();
    run(&folder, || (report(), summary(1), version(1)));
    VERSION.set(2);
    refreshing(&folder)
        .sync_scope(|| assert_eq!(([report(), report(), version(0)], cache().stats().loads), ([2; 3], 3)));
    VERSION.set(3);
    assert_eq!(run(&folder, || [report(), summary(1).1, version(1)]), [2, 2, 1]);
}

#[tokio::test]
async fn refresh_all_also_applies_to_reads_without_a_loader() {
    let folder = tempdir().unwrap();
    run(&folder, || cache().put("key", 1_u8, CacheOptions::new()).fire());
    assert_eq!(refreshing(&folder).default_cache().get::<u8>("key").await.unwrap(), None);
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Lossy {
    #[serde(skip)]
    lost: u8,
}

#[cached(name = "lossy")]
fn lossy() -> Lossy {
    Lossy { lost: 1 }
}

#[test]
fn problems_name_the_folder_or_the_function_once() {
    let (folder, no_folder) = (tempdir().unwrap(), NamedTempFile::new().unwrap());
    for (path, expected) in
        [(folder.path(), "`lossy`: a value stays"), (no_folder.path(), no_folder.path().to_str().unwrap())]
    {
        let problems = run(path, || (lossy(), loads(0..5), Runtime::current().problems()).2);
        assert!(matches!(&problems[..], [one] if one.contains(expected)), "{problems:?}");
    }
}

#[cached(memory_only)]
fn secret(id: u64) -> (u64, u64) {
    (id, VERSION.get())
}

#[cached(bulk = ids, by = |row| row.0)]
fn many(ids: &[u64]) -> Vec<(u64, u64)> {
    ids.iter().map(|id| (*id, VERSION.get())).collect()
}

#[cached]
fn derived() -> [u64; 2] {
    [secret(0).1, many(&[0])[0].1]
}

#[test]
fn refresh_all_keeps_what_was_made_of_a_value_in_memory() {
    let folder = tempdir().unwrap();
    run(&folder, derived);
    VERSION.set(2);
    refreshing(&folder).sync_scope(|| {
        for id in [0, 1, 0, 1] {
            secret(id);
            cache().catch_up_blocking().unwrap();
        }
        assert_eq!(secret::stats().loads, 2);
    });
    assert_eq!(run(&folder, derived), [1, 1]);
}

#[test]
fn a_refresh_ends_the_stored_value_although_caching_is_switched_off() {
    for setting in ["enabled = false", "caches.default.enabled = false"] {
        let folder = tempdir().unwrap();
        VERSION.set(1);
        run(&folder, || (report(), derived()));
        VERSION.set(2);
        let off = Runtime::builder().config(hydracache::settings::HydraCacheConfig::from_toml(setting));
        let off = off.cache(HydraCache::local().tier(DiskTier::open(&folder))).build().unwrap();
        off.sync_scope(|| (row::refresh(0), many::refresh(&[0])));
        assert_eq!(run(&folder, || (report(), derived())), (2, [2, 2]), "{setting}");
    }
}
