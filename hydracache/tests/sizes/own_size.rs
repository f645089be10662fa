//! `max_capacity` and `max_bytes` of a function.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::SeqCst};

use hydracache::settings::HydraCacheConfig;
use hydracache::{CacheOptions, HydraCache, Runtime, cached, cached_impl};

use super::{cache, entries, runtime};
use crate::EVICTIONS;

#[cached(name = "plain")]
fn plain(id: u64) -> u64 {
    id
}

#[cached(name = "sized", max_capacity = 64, tags = ["sized:{id}"])]
fn sized(id: u64) -> u64 {
    id
}

#[cached(name = "heavy", max_bytes = "1MiB")]
fn heavy(_id: u64, bytes: usize) -> String {
    "x".repeat(bytes)
}

#[cached(name = "unmeasured", memory_only, max_capacity = 2)]
fn unmeasured(id: u64) -> u64 {
    id
}

fn configured(name: &str, value: &str) -> hydracache::CacheResult<Runtime> {
    let (function, setting) = name.split_once('.').unwrap();
    let text = format!("functions.{function:?}.{setting} = {value:?}");
    Runtime::builder().config(HydraCacheConfig::from_toml(&text)).build()
}

#[test]
fn a_function_holds_exactly_its_size() {
    for size in [1, 2, 64, 1_000, 1_500] {
        configured("plain.max_capacity", &size.to_string()).unwrap().sync_scope(|| {
            (0..2 * size).for_each(|id| _ = plain(id % size));
            assert_eq!(plain::stats().loads, size);
            for id in (0..2 * size + 9).map(|id| id * 7 % (2 * size)) {
                assert_eq!((plain(id), plain::peek(id)), (id, Some(id)), "the newest entry stays");
            }
            assert_eq!(entries(), size);
        });
    }
}

#[test]
fn neighbours_displace_nothing_in_any_cache() {
    #[cached(max_capacity = "unlimited")]
    fn word(text: &str) -> usize {
        text.len()
    }
    let in_entries = |eviction| HydraCache::local().max_capacity(32).eviction(eviction);
    let caches = EVICTIONS.map(in_entries);
    for cache in caches.into_iter().chain([HydraCache::local().max_bytes(10_000)]) {
        runtime(cache).sync_scope(|| {
            for n in 0..600 {
                _ = (sized(n % 64), word(&format!("{}th", n % 300)), unmeasured(1), plain(n), plain(n));
            }
            assert_eq!([sized::stats(), word::stats(), unmeasured::stats()].map(|it| it.loads), [64, 300, 1]);
            assert!(entries() <= 365 + 40);
        });
    }
}

#[tokio::test]
async fn a_size_in_bytes_holds_in_a_cache_of_entries() {
    let runtime = runtime(HydraCache::local().max_capacity(1));
    let refused = runtime.sync_scope(|| {
        (0..30).for_each(|id| _ = heavy(id, 100_000));
        assert_eq!(entries(), 10);
        _ = (heavy(0, 1_000_000), heavy(0, 2_000_000));
        assert_eq!((entries(), heavy::peek(0, 1_000_000).is_some()), (1, true));
        heavy::put(0, 0, "x".repeat(2_000_000))
    });
    assert!(refused.await.unwrap_err().to_string().contains("its function accepts at most 1048576 bytes"));
}

#[test]
fn every_invalidation_reaches_the_function_and_its_readers() {
    #[cached]
    fn outer() -> u64 {
        sized(7)
    }
    let changes: [fn(); 6] = [
        || sized::invalidate(7).fire(),
        || sized::clear().fire(),
        || cache().invalidate_key(sized::key(7)).fire(),
        || cache().invalidate_prefix(sized::key(7)).fire(),
        || cache().invalidate_tag("sized:7").fire(),
        || cache().flush().fire(),
    ];
    for change in changes {
        runtime(HydraCache::local()).sync_scope(|| {
            sized::put(7, 0).fire();
            assert_eq!([outer(), sized(7), sized(7)], [0; 3]);
            change();
            cache().sweep();
            assert_eq!([entries(), sized(7), outer()], [0, 7, 7]);
        });
    }
}

#[test]
fn an_entry_from_before_the_first_call_is_found_and_replaced() {
    runtime(HydraCache::local()).sync_scope(|| {
        cache().put("sized@0:7", 1_u64, CacheOptions::new()).fire();
        assert_eq!(sized(7), 1);
        sized::put(7, 2).fire();
        assert_eq!((sized(7), entries()), (2, 1));
    });
}

#[test]
fn an_expression_is_evaluated_at_the_first_call_and_holds_in_each_cache() {
    static SIZE: AtomicUsize = AtomicUsize::new(0);
    struct Shop(HydraCache);
    #[cached_impl]
    impl Shop {
        #[cached(receiver = skip, cache = self.0, max_capacity = SIZE.swap(0, SeqCst))]
        fn price(&self, id: u64) -> u64 {
            id
        }
    }
    runtime(HydraCache::local()).sync_scope(|| {
        SIZE.store(3, SeqCst);
        for shop in [(); 2].map(|()| Shop(HydraCache::local().build())) {
            (0..10).for_each(|id| _ = shop.price(id));
            assert_eq!(shop.0.stats().evictions, 7);
        }
    });
    runtime(HydraCache::local()).sync_scope(|| {
        assert_eq!((Shop(cache()).price(1), entries()), (1, 0), "a size of zero keeps nothing");
    });
}

#[test]
fn bulk_functions_have_their_size_or_that_of_their_entries() {
    #[cached(bulk = ids, max_capacity = 1 << 2)]
    fn own(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
    #[cached(bulk = ids, entries = sized(*ids))]
    fn shared(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
    let ids: Vec<_> = (0..100).collect();
    runtime(HydraCache::local()).sync_scope(|| {
        assert_eq!((own(&ids).len(), shared(&ids).len(), entries()), (100, 100, 4 + 64));
    });
    let problem = configured(&format!("{}.max_capacity", shared::NAME), "5").unwrap_err();
    assert!(problem.to_string().contains("uses the entries of another function"), "{problem}");
}

#[test]
fn a_recursion_stays_within_the_size_and_reports_that_once() {
    #[cached(max_capacity = 4)]
    fn chain(n: u64) -> u64 {
        let length = n.checked_sub(1).map_or(0, |n| chain(n) + 1);
        assert!(hydracache::nested::untracked_sync(|| (0..n).filter_map(chain::peek).count()) <= 4);
        length
    }
    runtime(HydraCache::local()).sync_scope(|| assert_eq!((chain(30), chain::stats().not_stored), (30, 1)));
}

#[test]
fn a_setting_replaces_the_size_but_never_drops_a_limit_in_bytes() {
    for (name, value, kept) in [
        ("sized.max_capacity", "unlimited", 100 + 10),
        ("sized.max_bytes", "1MB", 100 + 10),
        ("sized.max_capacity", "0", 10),
        ("sized.max_bytes", "0", 10),
        ("heavy.max_bytes", "0", 64),
        ("heavy.max_bytes", "2MiB", 64 + 20),
        ("heavy.max_capacity", "50", 64 + 10),
    ] {
        configured(name, value).unwrap().sync_scope(|| {
            (0..100).for_each(|id| _ = (sized(id), heavy(id, 100_000)));
            assert_eq!(entries(), kept, "{name}");
        });
    }
}

#[test]
fn an_invalid_setting_is_refused_with_its_cure() {
    for (name, value, cure) in [
        ("sized.max_capacity", "many", "or `unlimited`"),
        ("sized.max_bytes", "1 bit", "`256MB`"),
        ("unmeasured.max_bytes", "1MB", "add a `weight`"),
    ] {
        let problem = configured(name, value).unwrap_err().to_string();
        assert!(problem.contains(cure), "{problem}");
    }
}

#[test]
fn racing_readers_get_nothing_that_was_invalidated() {
    #[cached(name = "raced", max_capacity = 2, key = "{id}", skip(source))]
    fn row(id: u64, source: &AtomicU64) -> u64 {
        source.load(SeqCst)
    }
    for _ in 0..20 {
        let (runtime, source, announced) =
            (runtime(HydraCache::local()), AtomicU64::new(0), AtomicU64::new(0));
        let read = |n: u64| assert!(announced.load(SeqCst) <= row(n % 7 % 3, &source), "a stale value");
        std::thread::scope(|scope| {
            let readers = [(); 2].map(|()| scope.spawn(|| runtime.sync_scope(|| (0..200).for_each(read))));
            while !readers.iter().all(std::thread::ScopedJoinHandle::is_finished) {
                let version = source.fetch_add(1, SeqCst) + 1;
                (0..3).for_each(|id| runtime.default_cache().invalidate_key(format!("raced@0:{id}")).fire());
                announced.store(version, SeqCst);
            }
        });
        assert!(runtime.sync_scope(entries) <= 2);
    }
}
