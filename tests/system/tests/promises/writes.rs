//! Invalidation is final also for loaders that write, and for writes with several targets.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::thread;

use hydracache::nested::untracked_sync;
use hydracache::{CacheOptions, Runtime, cached, invalidates};

use crate::support::{cache, runtime};

#[test]
fn a_loader_that_invalidates_what_it_has_read_is_never_stored() {
    static PREMIUM: AtomicBool = AtomicBool::new(true);
    #[cached]
    fn is_premium() -> bool {
        PREMIUM.load(SeqCst)
    }
    #[invalidates(is_premium())]
    fn downgrade(succeeds: bool) {
        PREMIUM.store(!succeeds, SeqCst);
    }
    #[cached(skip(succeeds))]
    fn menu(succeeds: bool) -> bool {
        let premium = is_premium();
        if premium {
            downgrade(succeeds);
        }
        premium
    }
    let menus = runtime().0.sync_scope(|| [false, true, true].map(menu));
    assert_eq!(menus, [true, true, false]);
}

#[tokio::test]
async fn a_loader_may_put_what_it_has_not_found_but_not_overwrite_what_it_has() {
    #[cached]
    async fn increment(key: String) -> u64 {
        let next = cache().get::<u64>(&key).await.unwrap().unwrap_or(0) + 1;
        cache().put(&key, next, CacheOptions::new()).await.unwrap();
        next
    }
    let (runtime, _) = runtime();
    runtime.default_cache().put("found", 10_u64, CacheOptions::new()).await.unwrap();
    for (key, expected) in [("new", 1), ("new", 1), ("found", 11), ("found", 12), ("found", 13)] {
        assert_eq!(runtime.scope(increment(key.to_owned())).await, expected);
    }
}

#[test]
fn a_reader_between_two_targets_of_a_write_stores_nothing_old() {
    static ROW: AtomicU64 = AtomicU64::new(1);
    static READS_AT_DROP: AtomicBool = AtomicBool::new(false);
    /// The invalidation of the page drops it, which lets a reader in before the next target.
    #[derive(Clone)]
    struct Page(u64);
    impl Drop for Page {
        fn drop(&mut self) {
            if READS_AT_DROP.swap(false, SeqCst) {
                let runtime = Runtime::current();
                thread::spawn(move || runtime.sync_scope(page)).join().unwrap();
            }
        }
    }
    #[cached]
    fn row() -> u64 {
        ROW.load(SeqCst)
    }
    #[cached(memory_only, weight = |_| 8)]
    fn page() -> Page {
        Page(untracked_sync(row))
    }
    #[invalidates(page(), row())]
    fn write() {
        ROW.store(2, SeqCst);
        READS_AT_DROP.store(true, SeqCst);
    }
    runtime().0.sync_scope(|| {
        assert_eq!(page().0, 1);
        write();
        assert!(!READS_AT_DROP.load(SeqCst), "the reader has come during the write");
        assert_eq!(page().0, 2);
    });
}
