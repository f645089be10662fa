//! The capacity of a cache is used for live values.

use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::thread::ThreadId;
use std::time::Duration;

use hydracache::store::{Displaced, Entry, KeyRef, Store, StoreKey};
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, cached};

use super::{cache, entries, runtime};
use crate::EVICTIONS;

const MIB: u32 = 1 << 20;

#[cached(ttl = "1s", stale_on_error = "1h", skip(is_up))]
fn forecast(is_up: bool) -> Result<u8, String> {
    if is_up { Ok(20) } else { Err("down".to_owned()) }
}

#[test]
fn a_stale_window_keeps_only_the_values_of_its_function() {
    #[cached(ttl = "1s")]
    fn report(id: u64) -> u64 {
        id
    }
    let clock = ManualClock::new();
    runtime(HydraCache::local().clock(clock.clone()).default_ttl(Duration::from_secs(1))).sync_scope(|| {
        assert_eq!((forecast(true), report(1)), (Ok(20), 1));
        cache().put("manual", 1, hydracache::CacheOptions::new()).fire();
        clock.advance(Duration::from_secs(2));
        cache().sweep();
        assert_eq!((entries(), forecast(false)), (1, Ok(20)));
    });
}

#[test]
fn a_value_that_was_put_before_the_first_call_has_the_stale_window() {
    let clock = ManualClock::new();
    runtime(HydraCache::local().clock(clock.clone())).sync_scope(|| {
        forecast::put(7).fire();
        clock.advance(Duration::from_secs(2));
        cache().sweep();
        assert_eq!(forecast(false), Ok(7));
    });
}

/// It claims to have this many bytes.
#[cached(weight = |bytes| *bytes)]
fn document(_id: u32, bytes: u32) -> u32 {
    bytes
}

#[test]
fn large_values_fill_nine_tenths_of_a_cache_without_an_eviction() {
    for eviction in EVICTIONS {
        for (count, bytes) in [(92, 5 * MIB), (10, 10 * MIB), (3, 128 * MIB)] {
            runtime(HydraCache::local().eviction(eviction).max_bytes(512 << 20)).sync_scope(|| {
                (0..3 * count).for_each(|call| _ = document(call % count, bytes));
                assert_eq!(document::stats().loads, u64::from(count), "{eviction:?}");
            });
        }
    }
}

#[test]
fn popular_large_values_survive_a_scan_of_a_full_cache() {
    for scanned in [MIB / 4, 5 * MIB] {
        runtime(HydraCache::local().max_bytes(512 << 20)).sync_scope(|| {
            for id in 0..4_000 {
                _ = (document(id % 10, 20 * MIB), document(id, scanned));
            }
            let loads = document::stats().loads - 4_000;
            assert!(loads <= 40, "{loads} loads of 10 values");
        });
    }
}

#[tokio::test]
async fn racing_writers_of_mixed_sizes_leave_the_budget_exact() {
    let runtime = runtime(HydraCache::local().max_bytes(64 << 20));
    let key = |n: u32| (n % 700, 1 << (10 + n % 14));
    let write = |from: u32| {
        for n in from..from + 2_000 {
            document(key(n).0, key(n).1);
            document::invalidate(key(3 * n).0, key(3 * n).1).fire();
        }
    };
    std::thread::scope(|scope| {
        let runtime = &runtime;
        (0..4).for_each(|number| _ = scope.spawn(move || runtime.sync_scope(|| write(number * 111))));
    });
    let cache = runtime.default_cache();
    let seen = cache.diagnostics().await;
    assert!(seen.weight <= 64 << 20 && seen.estimated_entries == seen.live_entries, "{seen:?}");
    cache.flush().fire();
    cache.sweep();
    assert_eq!(cache.diagnostics().await.weight, 0);
}

#[test]
fn invalidated_entries_give_way_before_valid_ones() {
    #[cached]
    fn product(id: u64) -> u64 {
        id
    }
    #[cached(tags = ["round:{round}"])]
    fn offer(round: u64, id: u64) -> Arc<u64> {
        Arc::new(round + id)
    }
    for offers in [20, 400] {
        runtime(HydraCache::local().max_capacity(5 * offers)).sync_scope(|| {
            (0..3 * offers).for_each(|id| _ = product(id));
            for round in 0..10 {
                for id in 0..offers {
                    _ = (
                        offer(round, id),
                        offer(round, id),
                        product((round * offers + id) * 7 % (3 * offers)),
                    );
                }
                cache().invalidate_tag(format!("round:{round}")).fire();
            }
            let misses = product::stats().loads - 3 * offers;
            assert!(misses <= 10 * offers / 50, "{misses} misses in {} reads", 10 * offers);
        });
    }
}

/// An empty store that reports the thread of each pass.
#[derive(Debug)]
struct Passes(Sender<ThreadId>);

impl Store for Passes {
    fn get(&self, _: KeyRef<'_>) -> Option<Arc<Entry>> {
        None
    }

    fn peek(&self, _: KeyRef<'_>) -> Option<Arc<Entry>> {
        None
    }

    fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        displaced.evict(key, entry);
    }

    fn remove(&self, _: KeyRef<'_>, _: &mut Displaced) {}

    fn len(&self) -> usize {
        0
    }

    fn weight(&self) -> u64 {
        0
    }

    fn max_entry_weight(&self) -> u64 {
        1
    }

    fn visit(&self, _: &mut dyn FnMut(KeyRef<'_>, &Arc<Entry>)) {
        _ = self.0.send(std::thread::current().id());
    }
}

#[tokio::test]
async fn a_full_record_of_tags_leaves_the_pass_to_the_sweeper() {
    let (sender, passes) = channel();
    let cache = HydraCache::local().store(Passes(sender)).build();
    // While it hangs, only a full record is emptied.
    let load = cache.get_or_insert_with("hangs", hydracache::CacheOptions::new(), std::future::pending::<u8>);
    let mut load = Box::pin(load);
    assert!(futures_util::FutureExt::now_or_never(&mut load).is_none());
    (0..70_000).for_each(|n| cache.invalidate_tag(n.to_string()).fire());
    assert!(passes.iter().take(1).chain(passes.try_iter()).all(|by| by != std::thread::current().id()));
}
