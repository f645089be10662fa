//! Connects the functions with `#[memoize]` to the runtime: its off switch and its problems.
//!
//! Their tables belong to the process, not to a cache, so all runtimes share them.

use hydracache_memoize::__memoize::{Site, on_cached_read, sites};

use crate::problem::{Problem, ProblemKind, finding};

/// Applies the `enabled` setting of the installed runtime, which can also come from a file or from a variable
/// with another prefix.
pub(super) fn set_enabled(is_enabled: bool) {
    for site in sites() {
        if site.is_enabled() != is_enabled {
            site.set_enabled(is_enabled);
        }
    }
}

/// From now on, their problems go to the log, like all others.
pub(super) fn log_problems() {
    on_cached_read(|site| tracing::warn!("{}", cached_read(site)));
}

pub(super) fn problems() -> impl Iterator<Item = Problem> {
    sites().filter(|site| site.reads_cache()).map(cached_read)
}

fn cached_read(site: &Site) -> Problem {
    let name = site.name();
    let file = site.file();
    let line = site.line();
    Problem::new(ProblemKind::MemoizedReadsCache, name, finding!("`{name}` ({file}:{line}) reads a cache"))
}
