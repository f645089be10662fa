//! A shell usually allows 1,024 open files, or 256 on macOS. Several nodes in one process need more.

use crate::servers::{Required, missing};

/// Enough for each test program, and below the 10,240 that macOS accepts.
const WANTED: u64 = 8_192;

/// Raises the limit of this process as far as it needs and may. Returns the new limit.
#[cfg(unix)]
pub fn raise_limit() -> u64 {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let allowed = maximum.unwrap_or(WANTED).min(WANTED);
    if current.is_some_and(|current| current < allowed) {
        setrlimit(Resource::Nofile, Rlimit { current: Some(allowed), maximum }).unwrap();
    }
    allowed
}

/// Other systems have no such limit.
#[cfg(not(unix))]
pub fn raise_limit() -> u64 {
    WANTED
}

/// Whether this process may open that many files. If not, the test counts as one that lacks its server.
pub fn allow(files: u64) -> bool {
    let is_allowed = raise_limit() >= files;
    if !is_allowed {
        missing(&format!("a hard limit of {files} open files (`ulimit -Hn`)"), Required::InCi);
    }
    is_allowed
}
