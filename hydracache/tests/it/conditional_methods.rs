//! A method with `cached` inside `cfg_attr` gets the options of its block, and a handle.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::{HydraCache, cached_impl, invalidates, memoize};

use crate::support::runtime_over;

#[derive(Default)]
struct Orders {
    shop: u32,
    reads: AtomicU64,
}

#[cached_impl(receiver = self.shop, ttl = "30s", tags = ["orders"])]
impl Orders {
    #[cfg_attr(test, cached)]
    fn bare(&self) -> u64 {
        self.reads.fetch_add(1, SeqCst)
    }

    #[cfg_attr(test, cfg_attr(test, inline, hydracache::cached(name = "cfg_attr.named", receiver = self.shop)))]
    fn nested(&self) -> u64 {
        self.reads.fetch_add(1, SeqCst)
    }

    #[cfg_attr(not(test), cached(ttl = "1h"))]
    #[cfg_attr(test, cached(ttl = "10s"))]
    fn alternatives(&self) -> u64 {
        self.reads.fetch_add(1, SeqCst)
    }

    #[cfg_attr(not(test), cached)]
    fn off(&self) -> u64 {
        self.reads.fetch_add(1, SeqCst)
    }

    #[invalidates(tags = ["orders"])]
    fn place() {}
}

#[test]
fn the_receiver_the_ttl_and_the_tags_of_the_block_apply() {
    let clock = ManualClock::new();
    let runtime = runtime_over(HydraCache::local().clock(clock.clone()).build());
    let _scope = runtime.enter();
    let orders = Orders::default();
    let read = || [orders.bare(), orders.nested(), orders.alternatives()];
    assert_eq!([read(), read()], [[0, 1, 2]; 2]);
    assert_eq!(Orders::bare_cache().peek(&orders), Some(0));
    assert_eq!(Orders::bare_cache().peek(&Orders { shop: 2, ..Orders::default() }), None);
    Orders::place();
    assert_eq!(read(), [3, 4, 5]);
    clock.advance(Duration::from_secs(31));
    assert_eq!(read(), [6, 7, 8]);
    assert_eq!([orders.off(), orders.off()], [9, 10]);
}

struct Counter(AtomicU64);

#[cached_impl]
impl Counter {
    #[memoize]
    fn double(n: u64) -> u64 {
        2 * n
    }

    #[cfg_attr(test, cached(receiver = skip))]
    fn next(&self) -> u64 {
        self.0.fetch_add(1, SeqCst)
    }
}

#[test]
fn a_conditional_method_works_next_to_a_memoized_one() {
    let _scope = runtime_over(HydraCache::local().build()).enter();
    let counter = Counter(AtomicU64::new(0));
    assert_eq!([counter.next(), counter.next()], [0, 0]);
    assert_eq!((Counter::double(2), Counter::double_cache().stats().loads), (4, 1));
}
