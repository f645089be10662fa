//! The functions with `#[memoize]`, and their counters.
//!
//! They are reported apart from the cached functions. They measure no time, and the millions of calls of one
//! recursion would drown every total and hit ratio.

use hydracache_memoize::__memoize::{Site, sites};
use serde::Serialize;

#[derive(Default)]
pub(super) struct MemoizedFunctions(Vec<Memoized>);

/// A memoized function with a name that no other one has.
struct Memoized {
    name: String,
    site: &'static Site,
}

/// A memoized function. Its counters cover the whole process, since its start.
#[derive(Debug, Serialize)]
pub struct MemoizedReport {
    pub name: String,
    file: &'static str,
    line: u32,
    enabled: bool,
    pub hits: u64,
    pub loads: u64,
    pub evictions: u64,
    pub entries: u64,
    /// `None` if there is no limit.
    max_capacity: Option<usize>,
}

impl MemoizedFunctions {
    /// All of the program, sorted by name. Further functions with the same name get `-2`, `-3` and so on, in
    /// source order. No path ends like that.
    pub(super) fn all() -> Self {
        let mut sites: Vec<_> = sites().collect();
        sites.sort_by_key(|site| (site.name(), site.file(), site.line()));
        let mut all = Vec::new();
        for namesakes in sites.chunk_by(|one, other| one.name() == other.name()) {
            for (number, &site) in (1..).zip(namesakes) {
                let path = site.name();
                let name = if number == 1 { path.to_owned() } else { format!("{path}-{number}") };
                all.push(Memoized { name, site });
            }
        }
        Self(all)
    }

    pub(super) fn reports(&self) -> Vec<MemoizedReport> {
        self.0.iter().map(Memoized::report).collect()
    }

    pub(super) fn site(&self, function: &str) -> Option<&'static Site> {
        self.0.iter().find(|known| known.name == function).map(|known| known.site)
    }
}

impl Memoized {
    fn report(&self) -> MemoizedReport {
        let stats = self.site.stats();
        MemoizedReport {
            name: self.name.clone(),
            file: self.site.file(),
            line: self.site.line(),
            enabled: self.site.is_enabled(),
            hits: stats.hits,
            loads: stats.loads,
            evictions: stats.evictions,
            entries: stats.entries,
            max_capacity: self.site.max_capacity(),
        }
    }
}
