//! An expiry from a `ttl` closure holds for everything that is computed from its value.

use std::time::Duration;

use hydracache::clock::Clock as _;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime, cached};

use crate::support::runtime_over;

const SECOND: Duration = Duration::from_secs(1);

fn with_clock(test: impl FnOnce(&ManualClock)) {
    let clock = ManualClock::new();
    runtime_over(HydraCache::local().clock(clock.clone()).build()).sync_scope(|| test(&clock));
}

/// For how many seconds something stays cached.
fn life(clock: &ManualClock, is_cached: impl Fn() -> bool) -> Option<u32> {
    (0..999).find(|_| {
        let is_gone = !is_cached();
        clock.advance(SECOND);
        is_gone
    })
}

#[cached(ttl = |seconds| SECOND * *seconds, when = seconds != 77)]
fn session(seconds: u32) -> u32 {
    seconds
}

#[cached(ttl = "1m")]
fn permissions(seconds: u32) -> u32 {
    session(seconds)
}

#[cached(ttl = "5m")]
fn menu(seconds: u32) -> u32 {
    permissions(seconds)
}

#[test]
fn it_holds_at_any_depth_while_plain_durations_add_up() {
    with_clock(|clock| {
        for (seconds, of_menu) in [(0, 0), (20, 20), (77, 77), (100, 100), (900, 300)] {
            menu(seconds);
            assert_eq!(life(clock, || menu::peek(seconds).is_some()), Some(of_menu), "{seconds}");
        }
    });
}

#[test]
fn it_holds_after_a_hit_and_after_a_put() {
    with_clock(|clock| {
        session(40);
        session::put(900, 40).fire();
        clock.advance(30 * SECOND);
        assert_eq!((session(40), menu(40), menu(900)), (40, 40, 40));
        assert_eq!(life(clock, || menu::peek(40).or(menu::peek(900)).is_some()), Some(10));
    });
}

#[test]
fn it_holds_for_a_cached_error() {
    #[cached(ttl = "5m", errors = "5m")]
    fn denial() -> Result<(), u32> {
        Err(session(20))
    }
    with_clock(|clock| {
        assert_eq!(life(clock, || denial().is_err() && session::stats().loads == 1), Some(20));
    });
}

#[test]
fn an_option_cuts_off_the_expiry_and_keeps_invalidations() {
    #[cached(ttl = "1m", inherit_ttl = false)]
    fn response() -> u32 {
        session(20)
    }
    #[cached(ttl = "5m")]
    fn page() -> u32 {
        response()
    }
    with_clock(|clock| {
        page();
        assert_eq!(life(clock, || response::peek().is_some()), Some(60));
        assert_eq!(page::peek(), Some(20));
        session::invalidate(20).fire();
        assert_eq!(page::peek(), None);
    });
}

#[test]
fn what_is_made_of_a_stale_value_lives_for_a_second() {
    #[cached(skip(answer), ttl = |seconds| SECOND * *seconds, stale_on_error = "1h")]
    fn rate(answer: Result<u32, ()>) -> Result<u32, ()> {
        answer
    }
    #[cached(ttl = "5m")]
    fn price() -> u32 {
        rate(Err(())).unwrap()
    }
    with_clock(|clock| {
        rate(Ok(20)).unwrap();
        clock.advance(30 * SECOND);
        assert_eq!(price(), 20);
        assert_eq!(life(clock, || price::peek().is_some()), Some(1));
    });
}

#[test]
fn a_token_that_rarely_cuts_a_ttl_short_is_no_problem() {
    #[cached(skip(clock), ttl = "1m")]
    fn response(clock: &ManualClock) -> u32 {
        let token = session(600);
        clock.advance(10 * SECOND);
        token
    }
    with_clock(|clock| {
        while clock.now() < Duration::from_hours(10) {
            response(clock);
            clock.advance(7 * SECOND);
        }
        assert_eq!(Runtime::current().problems(), [""; 0]);
    });
}
