//! Cached errors count towards `max_bytes`, and `share_error` may be a closure.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::time::Duration;

use anyhow::anyhow;
use futures_util::future::join_all;
use hydracache::{CacheOptions, HydraCache, cached};

use crate::support::{isolated_sync, simulated};

/// Its message leaves the body of the response out.
#[derive(Debug, Clone)]
struct Refused {
    body: Arc<String>,
}

impl Refused {
    fn large() -> Self {
        Self { body: Arc::new("x".repeat(100_000)) }
    }
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("refused")
    }
}

impl std::error::Error for Refused {}

/// Fails 100 keys with large errors. Returns how many of the errors stay in memory.
fn errors_kept(mut fail: impl FnMut(u32) -> Refused) -> usize {
    let bodies: Vec<_> = (0..100).map(|id| Arc::downgrade(&fail(id).body)).collect();
    bodies.iter().filter(|body| body.strong_count() > 0).count()
}

#[test]
fn large_errors_stay_within_the_size_of_their_function() {
    #[cached(max_bytes = "1MiB", errors = "1m")]
    fn large_page(_id: u32) -> Result<String, Refused> {
        Err(Refused::large())
    }
    isolated_sync(|| assert_eq!(errors_kept(|id| large_page(id).unwrap_err()), 10));
}

#[test]
fn large_errors_of_manual_loads_stay_within_the_size_of_their_cache() {
    let cache = HydraCache::local().max_bytes(1 << 20).build();
    let kept = errors_kept(|id| {
        let options = CacheOptions::new().cache_errors(Duration::from_mins(1));
        let call = cache.get_or_load(id.to_string(), options, || async { Err::<u8, _>(Refused::large()) });
        let error = futures_util::FutureExt::now_or_never(call).unwrap().unwrap_err();
        error.downcast_ref::<Refused>().unwrap().clone()
    });
    assert_eq!(kept, 10);
}

#[test]
fn an_error_that_is_too_large_to_be_cached_is_reported() {
    #[cached(max_bytes = "64KiB", errors = "1m")]
    fn huge_page() -> Result<String, Refused> {
        Err(Refused::large())
    }
    isolated_sync(|| {
        assert!(huge_page().is_err());
        let problems = format!("{:?}", hydracache::Runtime::current().problems());
        assert!(problems.contains("its error weighs more"), "{problems}");
    });
}

#[test]
fn small_errors_all_stay_even_without_debug() {
    #[derive(Clone)]
    struct Silent;
    #[cached(max_bytes = "1MiB", errors = "1m")]
    fn text(id: u32) -> Result<u32, String> {
        Err(format!("{id} is unknown"))
    }
    #[cached(max_bytes = "1MiB", errors = "1m")]
    fn silent(_id: u32) -> Result<u32, Silent> {
        Err(Silent)
    }
    isolated_sync(|| {
        for id in (0..1000).chain(0..1000) {
            assert!(text(id).is_err() && silent(id).is_err());
        }
        assert_eq!([text::stats().loads, silent::stats().loads], [1000, 1000]);
    });
}

#[test]
fn an_error_whose_debug_fails_or_panics_is_cached() {
    #[derive(Clone)]
    struct Unprintable(bool);
    impl fmt::Debug for Unprintable {
        fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
            assert!(!self.0, "this error cannot be printed");
            Err(fmt::Error)
        }
    }
    #[cached(max_bytes = "1MiB", errors = "1m")]
    fn unprintable(panics: bool) -> Result<u32, Unprintable> {
        Err(Unprintable(panics))
    }
    isolated_sync(|| {
        assert!([false, true, false, true].into_iter().all(|panics| unprintable(panics).is_err()));
        assert_eq!(unprintable::stats().loads, 2);
    });
}

/// With `{:?}`, `anyhow` would resolve its backtrace, which reads the symbols of the whole program.
#[test]
fn an_error_is_formatted_only_where_bytes_count_and_in_the_alternate_form() {
    static WAS_FORMATTED: [AtomicBool; 2] = [const { AtomicBool::new(false) }; 2];
    #[derive(Clone)]
    struct Watched;
    impl fmt::Debug for Watched {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            WAS_FORMATTED[usize::from(f.alternate())].store(true, SeqCst);
            Ok(())
        }
    }
    #[cached(errors = "1m")]
    fn counted_as_one() -> Result<u32, Watched> {
        Err(Watched)
    }
    #[cached(max_bytes = "1MiB", errors = "1m")]
    fn counted_in_bytes() -> Result<u32, Watched> {
        Err(Watched)
    }
    let forms = || WAS_FORMATTED.each_ref().map(|form| form.load(SeqCst));
    isolated_sync(|| {
        assert_eq!((counted_as_one().is_err(), forms()), (true, [false, false]));
        assert_eq!((counted_in_bytes().is_err(), forms()), (true, [false, true]));
    });
}

#[test]
fn a_closure_copies_an_error_for_waiters_and_later_calls() {
    #[cached(errors = "1m", share_error = |error| anyhow!("{error:#}"))]
    async fn profile(id: u32) -> anyhow::Result<String> {
        tokio::task::yield_now().await;
        Err(anyhow!("status 503").context(format!("profile {id}")))
    }
    simulated(HydraCache::local(), async || {
        let mut results = join_all((0..10).map(|_| profile(1))).await;
        results.push(profile(1).await);
        for result in results {
            assert_eq!(format!("{:#}", result.unwrap_err()), "profile 1: status 503");
        }
        assert_eq!(profile::stats().loads, 1);
    });
}
