//! What happens to a key while its loader is in its first poll, and has no flight yet.

use std::thread;

use futures_util::FutureExt as _;
use hydracache_runtime::{CacheOptions, CacheResult, HydraCache};

type Output = Result<u8, &'static str>;

fn call(cache: &HydraCache, load: impl Future<Output = Output> + Send + 'static) -> CacheResult<u8> {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    runtime.block_on(cache.get_or_load("key", CacheOptions::new().tag("tag"), || load))
}

/// The result of a caller that arrives during the first poll of a load, which then goes on with `rest`.
fn second_caller(rest: impl Future<Output = Output> + Send + 'static) -> CacheResult<u8> {
    let cache = HydraCache::local().build();
    let (same, (send, second)) = (cache.clone(), std::sync::mpsc::channel());
    let load = async move {
        let other = same.clone();
        thread::spawn(move || send.send(call(&other, async { Ok(2) })));
        while same.stats().joins == 0 {
            thread::yield_now();
        }
        rest.await
    };
    drop(thread::spawn(move || call(&cache, load)).join());
    second.recv().unwrap()
}

#[test]
fn a_second_caller_gets_the_value() {
    assert_eq!(second_caller(async { Ok(1) }).unwrap(), 1);
}

#[test]
fn a_second_caller_gets_the_value_of_a_loader_that_waits() {
    assert_eq!(second_caller(tokio::task::yield_now().map(|()| Ok(1))).unwrap(), 1);
}

#[test]
fn a_second_caller_gets_the_error() {
    let error = second_caller(async { Err("down") }).unwrap_err();
    assert_eq!(std::error::Error::source(&error).unwrap().to_string(), "down");
}

#[test]
fn a_second_caller_loads_after_a_panic() {
    assert_eq!(second_caller(async { panic!("the loader panics") }).unwrap(), 2);
}

#[test]
fn a_change_wins_over_the_load() {
    let cached_after = |change: fn(&HydraCache)| {
        let cache = HydraCache::local().build();
        let same = cache.clone();
        let load =
            async move { thread::spawn(move || change(&same)).join().map(|()| 1).map_err(|_| "panicked") };
        assert_eq!(call(&cache, load).unwrap(), 1);
        cache.peek::<u8>("key").unwrap()
    };
    assert_eq!(cached_after(|_| ()), Some(1));
    assert_eq!(cached_after(|cache| cache.put("key", 9_u8, CacheOptions::new()).fire()), Some(9));
    assert_eq!(cached_after(|cache| cache.remove("key").fire()), None);
    assert_eq!(cached_after(|cache| cache.invalidate_tag("tag").fire()), None);
    assert_eq!(cached_after(|cache| cache.flush().fire()), None);
}

#[test]
fn a_loader_that_waits_is_polled_once_for_each_poll_of_its_caller() {
    let cache = HydraCache::local().build();
    let call = cache.get_or_insert_with("key", CacheOptions::new(), tokio::task::yield_now);
    assert!(call.now_or_never().is_none());
}
