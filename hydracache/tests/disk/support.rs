//! Runs of a program, in this process or in another one.

use std::cell::Cell;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use std::{env, fs, thread};

use hydracache::tier::Tier;
use hydracache::{DiskTier, HydraCache, Runtime, cached};
use test_tools::log::Log;

/// Real time after which a test counts as hung.
pub(crate) const HUNG: Duration = Duration::from_secs(60);

pub(crate) const NOBODY: u32 = 65_534;

thread_local! {
    /// What the source has.
    pub(crate) static VERSION: Cell<u64> = const { Cell::new(1) };
}

#[cached(name = "row", tags = ["row:{id}", "rows"])]
pub(crate) fn row(id: u64) -> (u64, u64) {
    (id, VERSION.get())
}

/// The version of a row that a call returns.
pub(crate) fn version(id: u64) -> u64 {
    let (found, version) = row(id);
    assert_eq!(found, id);
    version
}

/// Reads these rows, and returns the number of loads of the run so far.
pub(crate) fn loads(ids: std::ops::Range<u64>) -> u64 {
    ids.for_each(|id| _ = version(id));
    row::stats().loads
}

/// A cache with nothing in its memory.
pub(crate) fn runtime(tier: impl Tier) -> Runtime {
    Runtime::builder().cache(HydraCache::local().tier(tier)).build().unwrap()
}

pub(crate) fn run<T>(folder: impl AsRef<Path>, program: impl FnOnce() -> T) -> T {
    runtime(DiskTier::open(folder)).sync_scope(program)
}

pub(crate) fn cache() -> HydraCache {
    Runtime::current().default_cache().clone()
}

/// A file of the tier.
pub(crate) fn file(folder: impl AsRef<Path>, name: &str) -> PathBuf {
    folder.as_ref().join("hydracache-disk-1").join(name)
}

/// All files and folders below this one.
pub(crate) fn walk(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| [walk(&path), vec![path]].concat()).collect()
}

/// As `du` counts them.
pub(crate) fn bytes_on_disk(folder: &Path) -> u64 {
    walk(folder).iter().map(|path| path.metadata().unwrap().blocks() * 512).sum()
}

/// Starts the current test again. There, [`role`] returns `role` and `folder`.
pub(crate) fn process(role: &str, folder: impl AsRef<Path>) -> Command {
    in_role(test_tools::child::this_program(), role, folder.as_ref())
}

/// A copy of this program in `folder`. It does not run as root, whom permissions do not stop.
pub(crate) fn unprivileged(folder: &Path) -> Command {
    let program = folder.join("program");
    // Not `fs::copy`: a process that another test starts could inherit the open file, which then cannot run.
    assert!(Command::new("cp").arg(env::current_exe().unwrap()).arg(&program).status().unwrap().success());
    let mut command = test_tools::child::command(&program);
    if program.metadata().unwrap().uid() == 0 {
        command.uid(NOBODY).gid(NOBODY).current_dir("/");
    }
    command
}

pub(crate) fn in_role(mut command: Command, role: &str, folder: &Path) -> Command {
    command.args(["--exact", thread::current().name().unwrap(), "--nocapture"]);
    command.env("DISK_TEST_ROLE", role).env("DISK_TEST_FOLDER", folder);
    command
}

pub(crate) fn role() -> Option<(String, PathBuf)> {
    Some((env::var("DISK_TEST_ROLE").ok()?, env::var_os("DISK_TEST_FOLDER")?.into()))
}

pub(crate) fn assert_passes(mut process: Command) {
    let output = process.output().unwrap();
    let [out, error] = [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
    assert!(output.status.success() && out.contains("1 passed"), "{out}{error}");
}

/// The number of warnings that `work` logs on this thread.
pub(crate) fn warnings(work: impl FnOnce()) -> usize {
    let (log, _collecting) = Log::of_this_thread();
    work();
    log.count(&["WARN "]) + log.count(&["ERROR "])
}
