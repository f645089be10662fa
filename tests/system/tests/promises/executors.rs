//! A blocking wait of the cache does not disturb the executor of its caller.
//!
//! A small executor keeps its wake-up in the park token of its thread, and hangs if other code consumes that.

use std::fs::File;
use std::thread;

use hydracache::tier::RedisTier;
use hydracache::{CacheOptions, DiskTier, HydraCache, Runtime, cached};

use crate::places::{TOKIO, redis};
use crate::support::{HUNG, wait_for_wake_up};

#[track_caller]
fn assert_keeps_the_wake_up<T>(wait: impl FnOnce() -> T) -> T {
    thread::current().unpark();
    let output = wait();
    wait_for_wake_up();
    output
}

#[test]
fn a_wait_for_another_load_keeps_the_wake_up() {
    /// The first load lasts until the second caller has stopped waiting for it.
    #[cached(key = "one", skip(is_first), wait_timeout = "20ms")]
    fn slow(is_first: bool) -> u8 {
        if is_first {
            let runtime = Runtime::current();
            let second = move || {
                // With a runtime, the wait passes through both of its stages.
                let _tokio = TOKIO.enter();
                assert_keeps_the_wake_up(|| runtime.sync_scope(|| slow(false)))
            };
            thread::spawn(second).join().unwrap();
        }
        1
    }
    assert_eq!(Runtime::builder().build().unwrap().sync_scope(|| slow(true)), 1);
}

#[test]
fn a_wait_for_a_lock_of_the_disk_keeps_the_wake_up() {
    /// Takes the lock as another process would, so the store of its value waits.
    #[cached(skip(lock), adopt = false)]
    async fn locks(id: u8, lock: &File) -> u8 {
        lock.lock().unwrap();
        id
    }
    let folder = tempfile::tempdir().unwrap();
    let cache = HydraCache::local().tier(DiskTier::open(folder.path())).tier_timeout(HUNG);
    let runtime = Runtime::builder().cache(cache).build().unwrap();
    runtime.default_cache().put("creates the files", 0, CacheOptions::new()).wait_blocking().unwrap();
    let lock = File::open(folder.path().join("hydracache-disk-1/usage")).unwrap();
    // Outside the check, because a wait for a `LazyLock` parks on some platforms.
    let tokio = TOKIO.handle();
    assert_eq!(assert_keeps_the_wake_up(|| tokio.block_on(runtime.scope(locks(7, &lock)))), 7);
}

#[test]
fn the_start_of_a_connection_keeps_the_wake_up() {
    let Some(url) = redis() else { return };
    assert_keeps_the_wake_up(|| HydraCache::local().tier(RedisTier::connect(url)).build());
}
