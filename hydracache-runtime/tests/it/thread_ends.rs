//! The cache in destructors of thread-locals, which run while their thread exits.

use std::cell::RefCell;

use hydracache_runtime::HydraCache;

use crate::support::{EVICTIONS, plain, ready};

/// Uses its cache when it is dropped.
struct LastUse(HydraCache);

impl Drop for LastUse {
    fn drop(&mut self) {
        let cache = &self.0;
        for n in 0..20_u64 {
            ready(cache.put(format!("late:{n}"), n, plain())).unwrap();
        }
        assert_eq!(ready(cache.get::<u64>("late:19")).unwrap(), Some(19));
        ready(cache.remove("late:19")).unwrap();
        ready(cache.get_or_insert_with("loaded", plain(), || async { 1_u64 })).unwrap();
        cache.stats();
    }
}

thread_local! {
    static LAST_USE: RefCell<Option<LastUse>> = const { RefCell::new(None) };
}

/// A panic in such a destructor would abort the whole process.
#[test]
fn a_cache_works_in_the_destructor_of_a_thread_local() {
    for eviction in EVICTIONS {
        // Destructors run in the reverse order of first use. So those of the cache run before or after ours.
        for uses_cache_first in [true, false] {
            let cache = HydraCache::local().eviction(eviction).max_capacity(100).build();
            let used = cache.clone();
            let thread = std::thread::spawn(move || {
                if uses_cache_first {
                    ready(used.put("first", 1_u64, plain())).unwrap();
                }
                LAST_USE.with(|last| last.replace(Some(LastUse(used.clone()))));
                ready(used.put("second", 2_u64, plain())).unwrap();
            });
            thread.join().unwrap();
            assert_eq!(ready(cache.get::<u64>("loaded")).unwrap(), Some(1), "{eviction:?}");
            assert_eq!(ready(cache.get::<u64>("late:19")).unwrap(), None, "{eviction:?}");
            cache.stats();
        }
    }
}
