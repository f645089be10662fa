//! Child processes whose output a test reads.

use std::env;
use std::ffi::OsStr;
use std::process::Command;

/// What a program needs to start, to find cargo and its temporary directory, and to record its coverage.
const INHERITED: &[&str] = &[
    "CARGO",
    "CARGO_HOME",
    "CARGO_MANIFEST_DIR",
    "DYLD_FALLBACK_LIBRARY_PATH",
    "HOME",
    "LD_LIBRARY_PATH",
    "LLVM_PROFILE_FILE",
    "PATH",
    "RUSTUP_HOME",
    "RUSTUP_TOOLCHAIN",
    "SYSTEMROOT",
    "TEMP",
    "TMP",
    "TMPDIR",
    "USERPROFILE",
];

/// How the variables with the addresses of servers begin.
const OF_SERVERS: &str = "HYDRACACHE_TEST_";

/// A command with a fixed environment. Variables of the user's shell, such as `RUST_BACKTRACE`, a proxy or
/// `HYDRACACHE_AUDIT`, would change what the program prints.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.env_clear().envs(env::vars_os().filter(|(name, _)| is_inherited(name)));
    command
}

/// A [`command`] that starts the running test program again.
pub fn this_program() -> Command {
    command(env::current_exe().unwrap())
}

fn is_inherited(name: &OsStr) -> bool {
    // Windows spells them as `Path` and `SystemRoot`.
    let name = name.to_string_lossy().to_ascii_uppercase();
    INHERITED.contains(&name.as_str()) || name.starts_with(OF_SERVERS)
}
