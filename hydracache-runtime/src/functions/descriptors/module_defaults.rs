//! `cached_defaults!`: the default time to live, tags and cache of all annotated functions in a module.
//!
//! A macro cannot see the tokens of another one. So the defaults are looked up at run time, by module path,
//! and the compiler does not know them. Settings that depend on the time to live at compile time need a `ttl`
//! in the attribute itself.

use std::sync::LazyLock;
use std::time::Duration;

use crate::problem::{Finding, finding};

/// The defaults of one module, as `cached_defaults!` registers them.
#[doc(hidden)]
#[derive(Debug)]
pub struct ModuleDefaults {
    pub module: &'static str,
    pub ttl: Option<(&'static str, Duration)>,
    pub cache: Option<&'static str>,
    pub tags: &'static [&'static str],
    pub independent: Option<bool>,
    pub lag: Option<Duration>,
    pub file: &'static str,
    pub line: u32,
}

inventory::collect!(ModuleDefaults);

/// The defaults of all modules. Inner modules come after outer ones.
static ALL: LazyLock<Vec<&'static ModuleDefaults>> = LazyLock::new(|| {
    let mut all: Vec<_> = inventory::iter::<ModuleDefaults>.into_iter().collect();
    all.sort_by_key(|defaults| (defaults.module.len(), defaults.module, defaults.file, defaults.line));
    // A module that is part of both `main.rs` and `lib.rs` registers the same defaults twice.
    all.dedup_by_key(|one| (one.module, one.file, one.line, one.ttl, one.cache, one.tags));
    all
});

/// The defaults that apply in a module. The tags of all modules add up. For each other setting the innermost
/// module wins.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Defaults {
    pub(crate) ttl: Option<(&'static str, Duration)>,
    pub(crate) cache: Option<&'static str>,
    pub(crate) tags: &'static [&'static str],
    pub(crate) independent: Option<bool>,
    pub(crate) lag: Option<Duration>,
}

/// The defaults that apply in the module with this path. Call it only once for each function, because it
/// leaks the list of tags.
pub(crate) fn of_module(module: &str) -> Defaults {
    let mut found = Defaults::default();
    let mut tags = Vec::new();
    // Outer modules come first, so each inner one replaces what it sets.
    for defaults in ALL.iter().filter(|defaults| contains(defaults.module, module)) {
        found.ttl = defaults.ttl.or(found.ttl);
        found.independent = defaults.independent.or(found.independent);
        found.lag = defaults.lag.or(found.lag);
        found.cache = defaults.cache.or(found.cache);
        for &tag in defaults.tags {
            if !tags.contains(&tag) {
                tags.push(tag);
            }
        }
    }
    Defaults { tags: tags.leak(), ..found }
}

/// Whether the module `inner` is `outer` or lies inside it.
fn contains(outer: &str, inner: &str) -> bool {
    inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

/// The problems with modules that have several `cached_defaults!`.
pub(in crate::functions) fn problems() -> impl Iterator<Item = Finding> {
    ALL.windows(2).filter(|pair| pair[0].module == pair[1].module).map(|pair| {
        let ModuleDefaults { module, file, line, .. } = pair[0];
        let ModuleDefaults { file: other_file, line: other_line, .. } = pair[1];
        finding!(
            "the module `{module}` has two `cached_defaults!`, at {file}:{line} and at {other_file}:{other_line}",
            fix = "remove one"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_module_contains_itself_and_its_submodules() {
        assert!(contains("a::b", "a::b") && contains("a::b", "a::b::c"));
        assert!(!contains("a::b", "a::bc") && !contains("a::b::c", "a::b") && !contains("a::b", "b"));
    }
}
