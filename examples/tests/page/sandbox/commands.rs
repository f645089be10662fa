//! `sandbox run` and `sandbox export`.

use std::collections::HashSet;

use super::{COURSE, FIXTURES, RELEASED, assert_contains, files, output, sandbox};

/// Side by side, because clusters mostly wait. A released scenario that has not changed since runs only once.
#[test]
fn all_scenarios_pass() {
    let (mut files, mut texts) = ([COURSE, FIXTURES, RELEASED].map(files).concat(), HashSet::new());
    files.retain(|file| texts.insert(std::fs::read(file).unwrap()));
    assert!(files.len() > 12, "{files:?}");
    std::thread::scope(|threads| {
        for file in &files {
            threads.spawn(|| assert_contains(&output(&mut sandbox(&["run", file]), 0), "1 passed, 0 failed"));
        }
    });
}

#[test]
fn a_failure_does_not_hide_the_files_after_it() {
    let printed = output(&mut sandbox(&["run", "absent.yaml", &format!("{COURSE}/golden-path.json")]), 1);
    assert_contains(&printed, "FAILED absent.yaml");
    assert_eq!(printed.lines().last(), Some("1 passed, 1 failed"));
}

#[test]
fn the_scenario_of_the_manual_passes() {
    let manual = include_str!("../../../src/bin/sandbox/README.md");
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, manual.split("```").find_map(|block| block.strip_prefix("yaml")).unwrap()).unwrap();
    assert_contains(&output(sandbox(&["run"]).arg(file.path()), 0), "1 passed, 0 failed");
}

/// `exported.rs` is a module of this program, so the export is compiled and run without another build.
#[test]
fn the_export_is_the_module_that_runs_here() {
    let files = ["one-cache", "eviction"].map(|name| format!("{FIXTURES}/{name}.yaml"));
    let (code, path) = (output(sandbox(&["export"]).args(files), 0), "tests/page/sandbox/exported.rs");
    if std::env::var_os("UPDATE_EXPECTED").is_some() {
        std::fs::write(path, &code).unwrap();
    }
    assert!(code == std::fs::read_to_string(path).unwrap(), "run with UPDATE_EXPECTED=1 to write {path}");
}

#[test]
fn wrong_arguments_get_a_cure() {
    let cases: [(&[&str], &str); 6] = [
        (&["exprot"], "did you mean `export`?"),
        (&["run"], "needs the file of a scenario"),
        (&["--profil", "memory"], "did you mean `profile`?"),
        (&["--profile", "postgress"], "did you mean `postgres`?"),
        (&["--bind", "3000"], "write it as 127.0.0.1:3000"),
        (&["--token", ""], "--token is empty"),
    ];
    for (arguments, cure) in cases {
        assert_contains(&output(&mut sandbox(arguments), 2), cure);
    }
}

#[test]
fn a_server_that_is_not_installed_is_named() {
    let empty = tempfile::tempdir().unwrap();
    let printed = output(sandbox(&["run", &format!("{COURSE}/09-redis.yaml")]).env("PATH", empty.path()), 1);
    assert_contains(&printed, "cannot start Redis; install it, or pass --redis-url");
}
