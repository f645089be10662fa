//! Processes that share the folder of a disk tier. A value names the process that has loaded it.

use std::fs;
use std::path::Path;

use tempfile::tempdir;
use test_tools::wait::until_blocking;

use crate::process::{Process, command};

#[test]
fn values_and_invalidations_survive_each_end_of_a_process() {
    let ends: [fn(Process); 3] = [drop, |mut process| process.send("exit"), Process::kill];
    for end in ends {
        let folder = tempdir().unwrap();
        let mut first = Process::start(&folder, "first");
        for line in ["read kept", "read by_tag", "read by_key", "invalidate by_tag", "forget by_key"] {
            first.ask(line);
        }
        end(first);
        let mut next = Process::start(&folder, "next");
        assert_eq!(["kept", "by_tag", "by_key"].map(|name| next.read(name)), ["first", "next", "next"]);
    }
}

#[test]
fn running_processes_share_values_and_invalidations() {
    keeps_sharing_after(|_, _| {});
}

#[test]
fn the_load_of_a_killed_process_is_taken_over() {
    let folder = tempdir().unwrap();
    let [mut killed, mut waiting] = ["killed", "waiting"].map(|name| Process::start(&folder, name));
    assert_eq!(killed.read("held"), "loading");
    waiting.send("read held");
    killed.kill();
    assert_eq!(waiting.answer(), "loading");
    assert_eq!(waiting.ask("continue"), "waiting");
    assert_eq!(Process::start(&folder, "later").read("held"), "waiting");
}

#[test]
fn processes_that_store_at_the_same_time_lose_nothing() {
    let folder = tempdir().unwrap();
    let mut writers = [(); 3].map(|()| Process::start(&folder, "writer"));
    (0..90).for_each(|name| writers[name % 3].send(&format!("read {name}")));
    drop(writers);
    let mut reader = Process::start(&folder, "reader");
    (0..90).for_each(|name| assert_eq!(reader.read(name), "writer", "value {name}"));
}

#[test]
fn the_files_stay_within_the_limit() {
    let folder = tempdir().unwrap();
    let large = incompressible(60_000);
    let mut writer = Process::start(&folder, &large);
    (0..50).for_each(|name| _ = writer.read(name));
    assert_eq!(writer.ask("error"), "none");
    assert!(bytes_in(folder.path()) <= 2 << 20);
    assert!(Process::start(&folder, "reader").read(49) == large, "the newest value was evicted");
}

#[test]
fn long_and_canonical_paths_work() {
    let folder = tempdir().unwrap();
    // Above the 260 characters that Windows allows by default.
    let long =
        (0..8).fold(folder.path().to_owned(), |path, _| path.join("a long name with spaces, Zoë and 名前"));
    // On Windows it begins with `\\?\`.
    let canonical = folder.path().canonicalize().unwrap();
    for path in [long, canonical] {
        Process::start(&path, "first").read("name");
        assert_eq!(Process::start(&path, "next").read("name"), "first", "{}", path.display());
    }
}

#[test]
fn a_settings_file_with_a_byte_order_mark_names_the_folder() {
    let folder = tempdir().unwrap();
    let (file, cache) = (folder.path().join("settings.toml"), folder.path().join("cache"));
    fs::write(
        &file,
        format!("\u{feff}[caches.default]\r\ndisk = '{}'\r\ndisk_max_bytes = '2MiB'\r\n", cache.display()),
    )
    .unwrap();
    Process::of(command().env("HYDRACACHE_CONFIG", file), "first").read("name");
    assert_eq!(Process::start(cache, "next").read("name"), "first");
}

/// FAT and Wine keep the name of a removed file while it is open.
mod replacing_open_files {
    use super::*;

    #[test]
    fn the_folder_may_be_deleted() {
        // There, the folder goes only after the process has noticed the deletion and closed its files.
        keeps_sharing_after(|files, _| until_blocking("it is deleted", || fs::remove_dir_all(files).is_ok()));
    }

    #[test]
    fn the_markers_may_be_damaged() {
        keeps_sharing_after(|files, _| fs::write(files.join("markers"), "damaged").unwrap());
    }

    #[test]
    fn the_list_of_changes_stays_short() {
        keeps_sharing_after(|files, process| {
            (0..400).for_each(|name| _ = process.ask(&format!("forget {name:0400}")));
            assert!(fs::metadata(files.join("changes")).map_or(0, |file| file.len()) < 100_000);
        });
    }
}

/// `event` gets the folder with the files of the tier, and a process that has them open.
fn keeps_sharing_after(event: impl FnOnce(&Path, &mut Process)) {
    let folder = tempdir().unwrap();
    let mut one = Process::start(&folder, "old");
    one.read("changed");
    event(&folder.path().join("hydracache-disk-1"), &mut one);
    one.ask("source one");

    let mut other = Process::start(&folder, "other");
    other.read("of_other");
    other.ask("invalidate changed");
    until_blocking("the invalidation arrives", || one.read("changed") == "one");
    assert_eq!([one.read("of_other"), one.read("of_one"), other.read("of_one")], ["other", "one", "one"]);
    assert_eq!([one.ask("error"), other.ask("error")], ["none"; 2]);
}

fn incompressible(length: usize) -> String {
    let mut state = 1_u64;
    let letter = || {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        char::from(b'a' + state.to_be_bytes()[0] % 26)
    };
    std::iter::repeat_with(letter).take(length).collect()
}

fn bytes_in(path: &Path) -> u64 {
    if path.is_file() {
        return path.metadata().unwrap().len();
    }
    fs::read_dir(path).unwrap().map(|entry| bytes_in(&entry.unwrap().path())).sum()
}
