//! A folder that is damaged, deleted, full or read-only costs loads and one warning.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use hydracache::{DiskTier, ErrorKind, cached};
use tempfile::tempdir;

use crate::support::{
    VERSION, assert_passes, bytes_on_disk, cache, file, in_role, role, row, run, runtime, unprivileged,
    version, walk, warnings,
};

const MIB: u64 = 1 << 20;

type Damage = fn(&Path);

const DAMAGES: [(&str, Damage); 5] = [
    ("deleted", |path| fs::remove_file(path).unwrap()),
    ("emptied", |path| fs::write(path, "").unwrap()),
    ("halved", |path| {
        File::options().write(true).open(path).unwrap().set_len(path.metadata().unwrap().len() / 2).unwrap();
    }),
    ("zeroed", |path| fs::write(path, vec![0; fs::read(path).unwrap().len()]).unwrap()),
    ("inverted", |path| {
        fs::write(path, fs::read(path).unwrap().iter().map(|byte| !byte).collect::<Vec<_>>()).unwrap();
    }),
];

#[test]
fn damage_never_brings_an_old_value_back_and_heals() {
    for (how, damage) in DAMAGES {
        for part in ["markers", "changes", "usage", "pins", "values", ""] {
            let folder = tempdir().unwrap();
            let small = || runtime(DiskTier::open(&folder).max_bytes(MIB));
            let running = small();
            VERSION.set(1);
            running.sync_scope(|| assert_eq!([0, 1].map(version), [1; 2]));
            VERSION.set(2);
            small().sync_scope(|| row::invalidate(0).wait_blocking().unwrap());
            running.default_cache().catch_up_blocking().unwrap();
            let paths = [walk(&file(&folder, part)), vec![file(&folder, part)]].concat();
            // The watching thread replaces a damaged file of changes at any moment.
            let is_stable = |path: &&std::path::PathBuf| path.is_file() && !path.ends_with("changes");
            if matches!(part, "changes" | "") {
                damage(&file(&folder, "changes"));
            }
            paths.iter().filter(is_stable).for_each(|path| damage(path));
            let logged = warnings(|| {
                small().sync_scope(|| {
                    assert_eq!(version(0), 2, "{part} {how}");
                    row::invalidate(1).wait_blocking().unwrap();
                    assert_eq!(version(1), 2, "{part} {how}");
                });
            });
            assert!(logged <= 1, "{part} {how}");
            running.default_cache().catch_up_blocking().unwrap();
            assert_eq!(running.sync_scope(|| [0, 1].map(version)), [2; 2], "{part} {how}");
            VERSION.set(3);
            assert_eq!(small().sync_scope(|| [0, 1].map(version)), [2; 2], "{part} {how}: stored again");
        }
    }
}

#[test]
fn a_folder_that_is_deleted_under_a_process_is_made_again() {
    let folder = tempdir().unwrap();
    let logged = warnings(|| {
        run(&folder, || {
            for id in 0..3 {
                assert_eq!(version(id), 1);
                fs::rename(file(&folder, ""), folder.path().join(format!("trash {id}"))).unwrap();
            }
            assert_eq!(version(3), 1);
        });
    });
    VERSION.set(2);
    assert_eq!((logged, run(&folder, || [0, 3].map(version))), (1, [2, 1]));
}

#[test]
fn a_file_in_the_place_of_the_folder_fails_no_call_and_no_invalidation() {
    let not_a_folder = tempfile::NamedTempFile::new().unwrap();
    let logged = warnings(|| {
        run(&not_a_folder, || {
            assert_eq!([0, 1, 2, 3, 4].map(version), [1; 5]);
            let error = cache().tier_status().unwrap().last_error.unwrap();
            assert!(error.contains(not_a_folder.path().to_str().unwrap()), "{error}");
            VERSION.set(2);
            row::invalidate(0).wait_blocking().unwrap();
            assert_eq!(version(0), 2);
        });
    });
    assert_eq!(logged, 1);
}

#[cached(name = "blob")]
fn blob(id: u64, length: usize) -> (u64, String) {
    let mut random = fastrand::Rng::with_seed(id);
    (VERSION.get(), (0..length).map(|_| random.alphanumeric()).collect())
}

#[test]
fn writes_that_fail_as_on_a_full_disk_fail_no_call() {
    if let Some((_, folder)) = role() {
        VERSION.set(2);
        let logged = warnings(|| {
            run(&folder, || {
                assert_eq!((version(0), version(1), blob(0, 10_000).0), (1, 2, 2));
                row::invalidate(0).wait_blocking().unwrap();
                assert_eq!(version(0), 2);
            });
        });
        return assert_eq!(logged, 1);
    }
    let folder = tempdir().unwrap();
    run(&folder, || version(0));
    // No byte can be written beyond the first block of any file.
    let mut limited = test_tools::child::command("sh");
    limited
        .args(["-c", r#"trap "" XFSZ; ulimit -f 1; exec "$0" "$@""#])
        .arg(std::env::current_exe().unwrap());
    assert_passes(in_role(limited, "limited", folder.path()));
    VERSION.set(3);
    assert_eq!(run(&folder, || version(0)), 3, "the invalidation has ended all values");
}

#[test]
fn a_read_only_folder_is_not_read_and_its_invalidations_are_not_confirmed() {
    if let Some((_, folder)) = role() {
        VERSION.set(2);
        let logged = warnings(|| {
            run(&folder, || {
                assert_eq!([0, 1, 2, 3].map(version), [2; 4]);
                assert_eq!(row::invalidate(0).wait_blocking().unwrap_err().kind(), ErrorKind::NotConfirmed);
            });
        });
        return assert_eq!(logged, 1);
    }
    let folder = tempdir().unwrap();
    run(&folder, || version(0));
    let reader = unprivileged(folder.path());
    let set_modes = |mode| {
        for path in [walk(folder.path()), vec![folder.path().into()]].concat() {
            fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
        }
    };
    set_modes(0o555);
    assert_passes(in_role(reader, "reader", folder.path()));
    set_modes(0o755);
}

#[test]
fn the_folder_stays_within_its_limit_and_keeps_the_files_of_others() {
    let home = tempdir().unwrap();
    let theirs =
        ["markers", "values/00/0123456789abcdef0123456789abcdef.value", "hydracache-disk-1/values/00/notes"]
            .map(|name| home.path().join(name));
    for path in &theirs {
        fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(path, "")).unwrap();
    }
    // The first limit leaves a table that is too large for the second.
    for (max_bytes, ids) in [(256 * MIB, 0..100), (2 * MIB, 100..700), (MIB, 700..1000)] {
        runtime(DiskTier::open(&home).max_bytes(max_bytes)).sync_scope(|| {
            for id in ids.clone() {
                blob(id, [10, 3000, 40_000][usize::try_from(id % 3).unwrap()]);
                row::invalidate(id).fire();
                assert!(id % 10 != 0 || bytes_on_disk(&file(&home, "")) <= max_bytes, "{id}");
            }
            let status = cache().tier_status().unwrap();
            assert_eq!((status.stores, status.failures), (ids.end - ids.start, 0));
            assert!((MIB / 3..=max_bytes).contains(&status.size.unwrap().bytes), "{status:?}");
        });
    }
    assert!(theirs.iter().all(|path| path.exists()));
}

#[test]
fn a_value_that_is_larger_than_the_folder_stays_in_memory_and_evicts_nothing() {
    let folder = tempdir().unwrap();
    let small = || runtime(DiskTier::open(&folder).max_bytes(MIB));
    let logged = warnings(|| small().sync_scope(|| assert_eq!((version(0), blob(0, 1 << 20).0), (1, 1))));
    VERSION.set(2);
    assert_eq!((logged, small().sync_scope(|| (version(0), blob(0, 1 << 20).0))), (1, (1, 2)));
}

#[test]
fn a_link_in_the_place_of_a_file_is_not_followed() {
    for part in ["values", "changes", "usage", "markers"] {
        let (folder, theirs) = (tempdir().unwrap(), tempfile::NamedTempFile::new().unwrap());
        run(&folder, || version(0));
        let path = walk(&file(&folder, part)).into_iter().next().unwrap_or_else(|| file(&folder, part));
        fs::remove_file(&path).and_then(|()| std::os::unix::fs::symlink(&theirs, &path)).unwrap();
        run(&folder, || (version(0), row::invalidate(0).wait_blocking().unwrap(), version(0)));
        assert!(fs::read(&theirs).unwrap().is_empty(), "{part}");
    }
}
