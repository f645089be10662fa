//! The folder is private, and stays that of its owner. Tests with two users need root, and end early without.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown, symlink};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::thread;

use tempfile::{TempDir, tempdir};

use crate::support::{
    NOBODY, VERSION, assert_passes, cache, file, in_role, loads, role, row, run, unprivileged, version, walk,
};

fn set_mode(path: &Path, mode: u32) {
    fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
}

/// The home of another user. `None` unless this is root.
fn home_of_nobody() -> Option<TempDir> {
    let home = tempdir().unwrap();
    // For `nobody` itself, the `chown` would succeed too.
    if home.path().metadata().unwrap().uid() != 0 {
        return None;
    }
    chown(&home, Some(NOBODY), Some(NOBODY)).ok().map(|()| home)
}

#[test]
fn all_that_root_creates_belongs_to_the_owner_of_the_folder() {
    let Some(home) = home_of_nobody() else { return };
    run(home.path().join(".cache/program"), || (loads(0..20), row::invalidate(0).wait_blocking().unwrap()));
    assert!(walk(home.path()).len() > 20);
    for path in walk(home.path()) {
        let found = path.metadata().unwrap();
        assert_eq!((found.uid(), found.gid()), (NOBODY, NOBODY), "{}", path.display());
    }
}

#[test]
fn files_that_an_earlier_release_left_to_root_are_read_or_replaced() {
    if let Some((first_loads, folder)) = role() {
        assert_eq!(run(&folder, || loads(0..20)).to_string(), first_loads);
        run(&folder, || cache().invalidate_tag("rows").wait_blocking().unwrap());
        let counts = || run(&folder, || (loads(0..40), cache().tier_status().unwrap().failures));
        return assert_eq!([counts(), counts()], [(40, 0), (0, 0)]);
    }
    let Some(home) = home_of_nobody() else { return };
    let cases =
        [(".value", 0o755, "0"), (".value", 0o700, "20"), ("/values", 0o755, "0"), ("-1/", 0o700, "20")];
    for (number, (of_root, mode, first_loads)) in cases.into_iter().enumerate() {
        let folder = home.path().join(number.to_string());
        run(&folder, || loads(0..20));
        for path in walk(&folder) {
            let is_of_root = path.to_str().unwrap().contains(of_root);
            chown(&path, Some(if is_of_root { 0 } else { NOBODY }), None).unwrap();
            set_mode(&path, if is_of_root { mode } else { 0o700 });
        }
        assert_passes(in_role(unprivileged(home.path()), first_loads, &folder));
    }
}

#[test]
fn the_folder_of_another_user_is_not_used() {
    if let Some((_, folder)) = role() {
        let (loads, status) = run(&folder, || (loads(0..1), cache().tier_status().unwrap()));
        assert_eq!(loads, 1);
        return assert!(status.limitations[0].contains("belongs to the user 0"), "{status:?}");
    }
    let Some(home) = home_of_nobody() else { return };
    run(&home, || version(0));
    chown(file(&home, ""), Some(0), None).unwrap();
    for mode in [0o777, 0o700] {
        for path in walk(home.path()) {
            set_mode(&path, 0o777);
        }
        set_mode(&file(&home, ""), mode);
        assert_passes(in_role(unprivileged(home.path()), "reader", home.path()));
    }
}

#[test]
fn a_folder_that_others_can_read_is_closed_and_keeps_its_values() {
    let folder = tempdir().unwrap();
    run(&folder, || version(0));
    set_mode(&file(&folder, ""), 0o755);
    assert_eq!(run(&folder, || loads(0..1)), 0);
    assert_eq!(file(&folder, "").metadata().unwrap().mode() & 0o777, 0o700);
}

#[test]
fn a_folder_that_all_can_write_is_not_read_but_still_invalidated() {
    let folder = tempdir().unwrap();
    run(&folder, || version(0));
    set_mode(&file(&folder, ""), 0o777);
    VERSION.set(2);
    run(&folder, || {
        assert_eq!(version(0), 2);
        assert!(cache().tier_status().unwrap().limitations[0].contains("chmod 700"));
        row::invalidate(0).wait_blocking().unwrap();
    });
    set_mode(&file(&folder, ""), 0o700);
    assert_eq!(run(&folder, || version(0)), 2);
}

#[test]
fn a_folder_that_is_deleted_during_writes_comes_back_private() {
    let (folder, has_ended) = (tempdir().unwrap(), AtomicBool::new(false));
    thread::scope(|scope| {
        let ids = (0..).take_while(|_| !has_ended.load(SeqCst));
        let writer = scope.spawn(|| run(&folder, || ids.for_each(|id| _ = version(id))));
        for number in 0..40 {
            while !file(&folder, "values").exists() && !writer.is_finished() {
                thread::yield_now();
            }
            drop(fs::rename(file(&folder, ""), folder.path().join(number.to_string())));
        }
        has_ended.store(true, SeqCst);
    });
    for number in 0..40 {
        assert_eq!(folder.path().join(number.to_string()).metadata().unwrap().mode() & 0o777, 0o700);
    }
}

#[test]
fn no_file_is_created_behind_a_link_in_the_place_of_a_subfolder() {
    let (folder, theirs) = (tempdir().unwrap(), tempdir().unwrap());
    run(&folder, || version(0));
    fs::remove_dir_all(file(&folder, "values")).unwrap();
    symlink(&theirs, file(&folder, "values")).unwrap();
    assert_eq!(run(&folder, || loads(0..5)), 5);
    assert!(walk(theirs.path()).is_empty());
}
