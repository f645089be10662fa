//! A time to live of zero, as a configuration writes "off": nothing is stored, and nothing is reported.

use std::collections::HashMap;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime, cache_put, cached, cached_impl};
use serde_json::json;

use crate::support::runtime_over;

const SECOND: Duration = Duration::from_secs(1);

#[derive(Default)]
struct Rates {
    rate: AtomicU64,
    clock: ManualClock,
}

#[cached_impl(receiver = skip)]
impl Rates {
    #[cached(ttl = Duration::ZERO)]
    fn rate(&self) -> u64 {
        self.clock.advance(SECOND);
        self.rate.load(SeqCst)
    }

    #[cached(ttl = Duration::ZERO, bulk = ids)]
    fn rates(&self, ids: &[u8]) -> HashMap<u8, u64> {
        ids.iter().map(|id| (*id, self.rate.load(SeqCst))).collect()
    }

    #[cached(ttl = Duration::ZERO)]
    fn failure(&self) -> Result<u64, u64> {
        Err(self.rate.load(SeqCst))
    }

    #[cached]
    fn total(&self) -> u64 {
        self.rate()
    }

    #[cached]
    fn page(&self) -> u64 {
        self.total()
    }

    #[cached]
    fn of_bulk(&self) -> u64 {
        self.rates(&[1])[&1]
    }

    #[cached]
    fn of_failure(&self) -> u64 {
        self.failure().unwrap_err()
    }

    #[cached(ttl = "1h", inherit_ttl)]
    fn inheriting(&self) -> u64 {
        self.rate()
    }

    #[cached(ttl = "1h")]
    fn with_own_ttl(&self) -> u64 {
        self.rate()
    }

    #[cached]
    fn over_own_ttl(&self) -> u64 {
        self.with_own_ttl()
    }

    #[cache_put(Self::rate())]
    fn set(&self, rate: u64) -> u64 {
        self.rate.store(rate, SeqCst);
        rate
    }
}

fn with_rates(test: impl FnOnce(&Rates)) {
    let rates = Rates::default();
    let runtime = runtime_over(HydraCache::local().clock(rates.clock.clone()).build());
    runtime.sync_scope(|| test(&rates));
    assert_eq!(runtime.problems(), [""; 0]);
}

#[test]
fn a_caller_that_inherits_a_zero_follows_the_source() {
    let callers = [Rates::total, Rates::page, Rates::of_bulk, Rates::of_failure, Rates::inheriting];
    for (at, caller) in callers.into_iter().enumerate() {
        with_rates(|rates| {
            assert_eq!(caller(rates), 0);
            rates.rate.store(2, SeqCst);
            assert_eq!(caller(rates), 2, "caller {at}");
        });
    }
}

#[test]
fn a_caller_with_its_own_ttl_stays_cached() {
    with_rates(|rates| {
        rates.over_own_ttl();
        rates.rate.store(2, SeqCst);
        assert_eq!([rates.with_own_ttl(), rates.over_own_ttl()], [0, 0]);
        assert_eq!(Rates::over_own_ttl_cache().stats().loads, 1);
    });
}

#[test]
fn a_zero_stores_nothing_and_counts_as_a_bypass() {
    with_rates(|rates| {
        rates.rate();
        rates.set(2);
        Rates::rate_cache().put(3).local().unwrap();
        assert_eq!((Rates::rate_cache().peek(), Rates::rate_cache().stats().bypassed), (None, 1));
    });
}

#[test]
fn a_stale_value_does_not_extend_a_zero() {
    #[cached(skip(rates), ttl = "1s", stale_on_error = "1h")]
    fn currency(rates: &Rates) -> Result<u8, ()> {
        if rates.rate.load(SeqCst) == 0 { Ok(1) } else { Err(()) }
    }
    #[cached(skip(rates))]
    fn price(rates: &Rates) -> u64 {
        rates.rate() * u64::from(currency(rates).unwrap())
    }
    with_rates(|rates| {
        for rate in 0..4 {
            rates.rate.store(rate, SeqCst);
            assert_eq!(price(rates), rate);
        }
    });
}

#[test]
fn callers_of_other_bypassed_calls_stay_cached() {
    #[cached(ttl = Duration::from_secs(u64::MAX))]
    fn endless() {}
    #[cached(when = false)]
    fn declined() {}
    #[cached]
    fn caller() {
        endless();
        declined();
    }
    crate::support::isolated_sync(|| {
        (0..3).for_each(|_| caller());
        assert_eq!(caller::stats().loads, 1);
        assert!(Runtime::current().problems().concat().contains("292 years"));
    });
}

#[test]
fn the_setting_may_be_zero_even_with_a_refresh_window() {
    #[cached(name = "zero.fixed", ttl = "1h", refresh_ahead = "1m", none = "1m")]
    fn fixed() -> Option<u8> {
        None
    }
    let config = serde_json::from_value(json!({"functions": {"zero.fixed": {"ttl": "0"}}})).unwrap();
    let runtime = Runtime::builder().named("side", HydraCache::local()).config(config).build().unwrap();
    runtime.sync_scope(|| {
        fixed();
        fixed::put(None).local().unwrap();
        assert_eq!(fixed::peek(), None);
    });
    assert_eq!(runtime.problems(), [""; 0]);
}

#[test]
fn a_zero_idle_or_size_stores_no_outcome_and_is_not_a_problem() {
    const NO_ROOM: u64 = 0;
    #[cached(idle = Duration::ZERO, none = "1h", errors = "1h")]
    fn idling(id: u8) -> Result<Option<u8>, u8> {
        [Ok(Some(id)), Ok(None), Err(id)][usize::from(id)]
    }
    #[cached(bulk = ids, idle = Duration::ZERO, none = "cache")]
    fn missing(ids: &[u8]) -> HashMap<u8, u8> {
        ids.iter().filter(|id| **id == 0).map(|id| (*id, 1)).collect()
    }
    #[cached(max_capacity = NO_ROOM)]
    fn in_entries() {}
    #[cached(max_bytes = NO_ROOM)]
    fn in_bytes() {}
    with_rates(|_| {
        for id in [0, 1, 2, 0, 1, 2] {
            let _ = (idling(id), missing(&[id]), in_entries(), in_bytes());
        }
        let all = [idling::stats(), missing::stats(), in_entries::stats(), in_bytes::stats()];
        assert_eq!(all.map(|stats| stats.loads), [6; 4]);
    });
}

#[test]
fn a_zero_default_of_the_cache_leaves_only_functions_with_a_ttl_cached() {
    let runtime = runtime_over(HydraCache::local().default_ttl(Duration::ZERO).build());
    runtime.sync_scope(|| {
        let rates = Rates::default();
        for _ in 0..3 {
            rates.over_own_ttl();
        }
        let all = [Rates::over_own_ttl_cache().stats(), Rates::with_own_ttl_cache().stats()];
        assert_eq!(all.map(|stats| stats.loads), [3, 1]);
    });
    assert_eq!(runtime.problems(), [""; 0]);
}

#[test]
fn a_recursion_that_inherits_a_zero_takes_linear_time_in_each_call() {
    #[cached(skip(rates))]
    fn cost(rates: &Rates, stops: u64) -> u64 {
        if stops < 2 { rates.rate() } else { cost(rates, stops - 1) + cost(rates, stops - 2) }
    }
    #[cached(skip(rates), ttl = "1h")]
    fn offer(rates: &Rates) -> u64 {
        cost(rates, 20)
    }
    with_rates(|rates| {
        for rate in [1, 2] {
            rates.rate.store(rate, SeqCst);
            assert_eq!(cost(rates, 20), 10_946 * rate);
            // The outer and the inner levels keep no expired state, so that a function can poll itself.
            assert!(cost::stats().loads <= 35 * rate, "{:?}", cost::stats());
        }
        assert_eq!((offer(rates), offer::peek()), (21_892, Some(21_892)));
        rates.set(3);
        assert_eq!(offer(rates), 32_838);
    });
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn so_does_an_async_recursion_over_a_bulk_function_also_with_a_tier() {
    #[cached(skip(rates))]
    async fn cost(rates: &Rates, stops: u8) -> u64 {
        if stops < 2 {
            return fees(rates, &[stops]).await[&stops];
        }
        Box::pin(cost(rates, stops - 1)).await + Box::pin(cost(rates, stops - 2)).await
    }
    #[cached(skip(rates), ttl = Duration::ZERO, bulk = ids)]
    async fn fees(rates: &Rates, ids: &[u8]) -> HashMap<u8, u64> {
        tokio::task::yield_now().await;
        rates.clock.advance(SECOND);
        ids.iter().map(|id| (*id, rates.rate.load(SeqCst))).collect()
    }
    let with_tier = HydraCache::local().tier(InMemoryTier::new()).tier_timeout(60 * SECOND);
    for cache in [HydraCache::local(), with_tier] {
        let rates = Rates::default();
        let calls = async {
            for rate in [1, 2] {
                rates.rate.store(rate, SeqCst);
                assert_eq!(cost(&rates, 20).await, 10_946 * rate);
                assert!(cost::stats().loads <= 35 * rate, "{:?}", cost::stats());
            }
        };
        runtime_over(cache.clock(rates.clock.clone()).build()).scope(calls).await;
    }
}

#[tokio::test]
async fn expired_states_are_swept_only_after_their_recursion() {
    fn sweep() {
        Runtime::current().default_cache().sweep();
    }
    #[cached(skip(rates))]
    fn cost(rates: &Rates, stops: u64) -> u64 {
        sweep();
        if stops < 2 { rates.rate() } else { cost(rates, stops - 1) + cost(rates, stops - 2) }
    }
    #[cached(skip(rates), max_capacity = 1_000)]
    fn sized(rates: &Rates, stops: u64) -> u64 {
        sweep();
        if stops < 2 { rates.rate() } else { sized(rates, stops - 1) + sized(rates, stops - 2) }
    }
    let rates = Rates { rate: 1.into(), ..Rates::default() };
    let cache = HydraCache::local().clock(rates.clock.clone()).build();
    runtime_over(cache.clone()).sync_scope(|| {
        assert_eq!([cost(&rates, 15), sized(&rates, 15)], [987; 2]);
        let loads = [cost::stats().loads, sized::stats().loads];
        assert!(loads.iter().all(|loads| *loads <= 30), "{loads:?}");
    });
    cache.sweep();
    assert_eq!(cache.diagnostics().await.dead_entries, 0);
}

#[test]
fn an_invalidation_by_another_thread_ends_the_reuse_of_an_expired_state() {
    #[cached(skip(rates), tags = ["zero.levels"])]
    fn level(rates: &Rates, left: u8) -> u64 {
        if left != 6 {
            return if left == 0 { rates.rate() } else { level(rates, left - 1) };
        }
        level(rates, 5);
        let (cache, loads) = (Runtime::current().default_cache().clone(), level::stats().loads);
        cache.sweep();
        assert_eq!((level(rates, 5), level::stats().loads), (0, loads), "the state is reused");
        rates.rate.store(2, SeqCst);
        // A write in this thread would make the recursion forget all its states anyway.
        let write = move || (cache.invalidate_tag("zero.levels").wait_blocking().unwrap(), cache.sweep());
        std::thread::spawn(write).join().unwrap();
        level(rates, 5)
    }
    with_rates(|rates| assert_eq!(level(rates, 12), 2));
}

#[test]
fn a_caller_with_its_own_ttl_is_stored_after_a_state_was_loaded_twice() {
    #[cached(skip(rates))]
    fn ways(rates: &Rates, stairs: u8) -> u64 {
        if stairs < 3 { rates.rate() } else { (1..=3).map(|step| ways(rates, stairs - step)).sum() }
    }
    #[cached(skip(rates), ttl = "100h")]
    fn offer(rates: &Rates) -> u64 {
        ways(rates, 15)
    }
    with_rates(|rates| {
        assert_eq!((offer(rates), offer::peek()), (0, Some(0)));
        assert!(ways::stats().loads < 100, "{:?}", ways::stats());
    });
}

#[test]
fn a_function_that_polls_itself_sees_a_change() {
    #[cached(skip(rates))]
    fn status(rates: &Rates, polls: bool) -> u64 {
        if polls {
            status(rates, false);
            rates.rate.store(2, SeqCst);
            return status(rates, false);
        }
        rates.rate()
    }
    with_rates(|rates| {
        rates.rate.store(1, SeqCst);
        assert_eq!(status(rates, true), 2);
    });
}

#[derive(Clone, Copy, hydracache::KeySegment)]
enum Step {
    /// Polls after this many levels.
    Descend(u8),
    /// Takes a minute, with several levels below it.
    Slow,
    /// Reads the rate after this many levels.
    Read(u8),
}

/// The sum of ten polls, each of a rate that has just changed. Without `levels`, it polls the inner function.
#[cached(skip(rates))]
fn polled(rates: &Rates, (levels, has_slow_step): (Option<u8>, bool), step: Step) -> u64 {
    let next = |step| polled(rates, (levels, has_slow_step), step);
    match step {
        Step::Read(0) => rates.rate(),
        Step::Read(left) => next(Step::Read(left - 1)),
        Step::Slow => {
            rates.clock.advance(60 * SECOND);
            next(Step::Read(5))
        }
        Step::Descend(0) => {
            if has_slow_step {
                next(Step::Slow);
            }
            let poll = |rate| {
                rates.clock.advance(2 * SECOND);
                rates.rate.store(rate, SeqCst);
                match levels {
                    Some(levels) => next(Step::Read(levels)),
                    None => rates.rate(),
                }
            };
            (1..=10).map(poll).sum()
        }
        Step::Descend(left) => next(Step::Descend(left - 1)),
    }
}

#[test]
fn a_poll_deep_in_a_recursion_sees_each_change() {
    for form in [(None, true), (Some(0), true), (Some(1), true), (Some(5), false)] {
        with_rates(|rates| assert_eq!(polled(rates, form, Step::Descend(8)), 55, "{form:?}"));
    }
}

#[test]
fn a_table_over_a_slow_zero_takes_few_loads_for_each_cell() {
    #[cached(skip(rates))]
    fn paths(rates: &Rates, row: u8, column: u8) -> Option<u64> {
        // Each cell takes a second, so the previous row is many seconds old when it is read.
        rates.clock.advance(SECOND);
        if row == 0 || column == 0 {
            return Some(rates.rate());
        }
        Some(paths(rates, row - 1, column)? + paths(rates, row, column - 1)?)
    }
    with_rates(|rates| {
        rates.rate.store(1, SeqCst);
        assert_eq!(paths(rates, 20, 20), Some(137_846_528_820));
        assert!(paths::stats().loads < 2 * 21 * 21, "{:?}", paths::stats());
    });
}

#[test]
fn a_value_with_its_own_ttl_is_not_made_of_a_state_that_expired_before_its_load() {
    #[cached(skip(rates))]
    fn level(rates: &Rates, left: u64) -> u64 {
        match left {
            0 => rates.page(),
            1 => {
                level(rates, 0);
                rates.rate.store(2, SeqCst);
                assert_eq!((by_closure(rates), failing(rates)), (2, Err(2)));
                quote(rates)
            }
            _ => level(rates, left - 1),
        }
    }
    #[cached(skip(rates), ttl = "1h")]
    fn quote(rates: &Rates) -> u64 {
        level(rates, 0)
    }
    #[cached(skip(rates), ttl = |_| Duration::from_secs(3_600))]
    fn by_closure(rates: &Rates) -> u64 {
        level(rates, 0)
    }
    #[cached(skip(rates), errors = "1m")]
    fn failing(rates: &Rates) -> Result<u64, u64> {
        Err(level(rates, 0))
    }
    with_rates(|rates| {
        rates.rate.store(1, SeqCst);
        assert_eq!((level(rates, 8), quote(rates)), (2, 2));
    });
}
