//! Shared by all tests: caches over each store, and checks of error messages.

use std::time::Duration;

use futures_util::FutureExt;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{
    CacheEvent, CacheEventKind, CacheEvents, CacheOptions, Error, ErrorKind, Eviction, HydraCache,
};

/// The built-in stores of this build.
pub(crate) const EVICTIONS: [Eviction; if cfg!(feature = "eviction") { 3 } else { 1 }] = cfg_select! {
    feature = "eviction" => [Eviction::Clock, Eviction::S3Fifo, Eviction::TinyLfu],
    _ => [Eviction::Clock],
};

/// Generates tests from each function, one for each built-in store.
///
/// With `soak:`, the test command runs only the default store. That is for tests whose result should not
/// depend on how a store keeps, replaces or evicts entries.
macro_rules! over_all_stores {
    (soak: $($(#[$only:meta])* $test:ident,)*) => {
        over_all_stores!(clock Clock $($(#[$only])* $test)*);
        #[cfg(feature = "eviction")]
        mod other_stores {
            $($(#[$only])* use super::$test;)*
            over_all_stores!(s3_fifo S3Fifo $($(#[$only])* #[ignore = "only in the soak"] $test)*);
            over_all_stores!(tiny_lfu TinyLfu $($(#[$only])* #[ignore = "only in the soak"] $test)*);
        }
    };
    ($($(#[$only:meta])* $test:ident,)*) => {
        over_all_stores!(clock Clock $($(#[$only])* $test)*);
        #[cfg(feature = "eviction")]
        over_all_stores!(s3_fifo S3Fifo $($(#[$only])* $test)*);
        #[cfg(feature = "eviction")]
        over_all_stores!(tiny_lfu TinyLfu $($(#[$only])* $test)*);
    };
    ($module:ident $eviction:ident $($(#[$attribute:meta])* $test:ident)*) => {
        mod $module {
            $(
                $(#[$attribute])*
                #[tokio::test]
                async fn $test() {
                    super::$test(hydracache_runtime::Eviction::$eviction).await;
                }
            )*
        }
    };
}

pub(crate) fn cache(eviction: Eviction) -> HydraCache {
    HydraCache::local().eviction(eviction).build()
}

/// A cache with a manual clock.
pub(crate) fn timed(eviction: Eviction) -> (HydraCache, ManualClock) {
    let clock = ManualClock::new();
    (HydraCache::local().eviction(eviction).clock(clock.clone()).build(), clock)
}

pub(crate) fn plain() -> CacheOptions {
    CacheOptions::new()
}

pub(crate) fn tagged(tag: &str) -> CacheOptions {
    CacheOptions::new().tag(tag)
}

pub(crate) fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// What `(end - now) as u64` gives for an `end` that has just passed. As a lifetime it is refused.
pub(crate) const WRAPPED: Duration = Duration::from_secs(u64::MAX);

/// Checks the kind of an error, and that its message contains each of `pieces`.
#[track_caller]
pub(crate) fn assert_says<T: std::fmt::Debug>(result: Result<T, Error>, kind: ErrorKind, pieces: &[&str]) {
    let error = result.expect_err("the call must return an error");
    assert_eq!(error.kind(), kind, "{error}");
    let message = error.to_string();
    for piece in pieces {
        assert!(message.contains(piece), "the message must contain `{piece}`: {message}");
    }
}

/// The result of a call that does not wait.
pub(crate) fn ready<F: Future>(call: F) -> F::Output {
    call.now_or_never().expect("the call must not wait")
}

/// All events that can be received without waiting.
pub(crate) fn read_all(events: &mut CacheEvents) -> Vec<CacheEvent> {
    std::iter::from_fn(|| events.try_recv().unwrap()).collect()
}

/// The kinds of all events that can be received without waiting.
pub(crate) fn kinds(events: &mut CacheEvents) -> Vec<CacheEventKind> {
    read_all(events).iter().map(CacheEvent::kind).collect()
}

/// The only event that can be received without waiting.
#[track_caller]
pub(crate) fn only(events: &mut CacheEvents) -> CacheEvent {
    match &read_all(events)[..] {
        [event] => event.clone(),
        others => panic!("expected one event, but received {others:?}"),
    }
}

/// Waits for an event that must happen. The timeout only stops a failed test.
pub(crate) async fn soon<F: Future>(future: F) -> F::Output {
    tokio::time::timeout(seconds(20), future).await.expect("the event must happen within 20 seconds")
}

/// The number of repetitions: from the environment variable for soak tests, otherwise `usual`.
pub(crate) fn count(variable: &str, usual: u32) -> u32 {
    std::env::var(variable)
        .map_or(usual, |count| count.parse().expect("the environment variable must be a number"))
}

/// Loads `key`, which needs `other`, which needs `key`.
pub(crate) fn in_cycle(
    cache: HydraCache,
    key: &'static str,
    other: &'static str,
) -> futures_util::future::BoxFuture<'static, hydracache_runtime::CacheResult<u8>> {
    Box::pin(async move { cache.get_or_load(key, plain(), || in_cycle(cache.clone(), other, key)).await })
}
