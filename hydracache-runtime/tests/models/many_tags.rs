//! Models of an entry with many tags, whose checks ask the log of changes.

use std::sync::Arc;

use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, HydraCache};
use shuttle::sync::atomic::{AtomicBool, Ordering::SeqCst};
use shuttle::thread;

use crate::world::join;

/// A write invalidates one of the tags between unrelated ones, while two readers check the entry.
fn race(unrelated_after: usize) -> impl Fn() + Send + Sync {
    move || {
        let cache = HydraCache::local().max_capacity(64).clock(ManualClock::new()).build();
        cache.put("list", 0_u64, CacheOptions::new().tags(["a", "b", "c", "d", "e"])).fire();
        let has_returned = Arc::new(AtomicBool::new(false));
        let read = {
            let cache = cache.clone();
            let has_returned = Arc::clone(&has_returned);
            move || {
                let must_miss = has_returned.load(SeqCst);
                let found = cache.peek::<u64>("list").unwrap();
                assert!(
                    !(must_miss && found.is_some()),
                    "the entry has outlived the invalidation of its tag"
                );
            }
        };
        read();
        cache.invalidate_tag("other").fire();
        let readers = [thread::spawn(read.clone()), thread::spawn(read.clone())];
        cache.invalidate_tag("c").fire();
        has_returned.store(true, SeqCst);
        (0..unrelated_after).for_each(|_| cache.invalidate_tag("other").fire());
        join(readers);
        read();
    }
}

hold! {
    a_tag_among_many_reaches_its_entry: race(0);
    a_change_that_leaves_the_log_still_counts: race(2);
}

notice! {
    a_reader_of_an_unwritten_slot_is_noticed: LogHasNoGaps, race(0);
    a_check_that_counts_for_later_changes_is_noticed: LogEndAfterCheck, race(0);
}
