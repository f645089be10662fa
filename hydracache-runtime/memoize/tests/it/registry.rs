//! What the runtime of `#[cached]` sees and controls.

use std::sync::Mutex;

use hydracache_memoize::__memoize::{ignore_cached_reads, note_cached_read, on_cached_read};
use hydracache_memoize::memoize;

use crate::site;

#[test]
fn a_function_is_listed_before_its_first_call_and_can_be_disabled() {
    #[memoize]
    fn listed() {}
    let line = line!() - 1;
    let site = site("it::registry::listed");
    assert_eq!((site.file(), site.line()), (file!(), line));
    assert_eq!((site.package(), site.module()), (env!("CARGO_PKG_NAME"), module_path!()));
    assert_eq!(site.lacks_audit(), !cfg!(debug_assertions));
    for (is_enabled, loads) in [(false, 2), (true, 3), (false, 5), (true, 6)] {
        site.set_enabled(is_enabled);
        listed();
        listed();
        assert_eq!((site.is_enabled(), site.stats().loads), (is_enabled, loads));
    }
}

#[test]
fn no_caller_stores_what_came_from_a_cache() {
    static REPORTED: Mutex<Vec<&str>> = Mutex::new(Vec::new());
    #[memoize]
    fn inner(is_tracked: bool) {
        if is_tracked { note_cached_read() } else { ignore_cached_reads(note_cached_read) }
    }
    #[memoize]
    fn outer(is_tracked: bool) {
        inner(is_tracked);
    }
    on_cached_read(|site| REPORTED.lock().unwrap().push(site.name()));
    outer(false);
    assert!(!site("it::registry::outer").reads_cache());
    outer(true);
    outer(true);
    assert!(site("it::registry::outer").reads_cache());
    assert_eq!((outer::stats().entries, inner::stats().entries, inner::stats().loads), (1, 1, 3));
    assert_eq!(*REPORTED.lock().unwrap(), ["it::registry::inner", "it::registry::outer"]);
}
