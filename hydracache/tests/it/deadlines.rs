//! A `ttl` closure that returns a deadline, as the expiry of a token.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::{Duration, Instant, SystemTime};

use chrono::{DateTime, FixedOffset, TimeDelta, Utc};
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, cache_put, cached};

use crate::support::runtime_over;

const HOUR: i64 = 3600;

/// `Utc::now` needs a feature of chrono that plain `cargo test` lacks.
fn now() -> DateTime<Utc> {
    SystemTime::now().into()
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct Token {
    /// Differs for each login.
    number: u64,
    expires_at: DateTime<Utc>,
}

/// A token that has this many seconds `left`.
fn login(left: i64) -> Token {
    static LOGINS: AtomicU64 = AtomicU64::new(0);
    Token { number: LOGINS.fetch_add(1, SeqCst), expires_at: now() + TimeDelta::seconds(left) }
}

impl Token {
    fn instant(&self) -> Instant {
        Instant::now() + (self.expires_at - now()).to_std().unwrap_or_default()
    }
}

fn of_jiff(token: &Token) -> jiff::Timestamp {
    SystemTime::from(token.expires_at).try_into().unwrap()
}

fn with_clock(test: impl FnOnce(&ManualClock)) {
    let clock = ManualClock::new();
    let runtime = runtime_over(HydraCache::local().clock(clock.clone()).build());
    runtime.sync_scope(|| test(&clock));
    assert_eq!(runtime.problems(), [""; 0]);
}

/// Checks that `call` returns `first` for nearly an hour, and not afterwards.
#[track_caller]
fn assert_lives_an_hour(clock: &ManualClock, first: Token, call: impl Fn() -> Token) {
    clock.advance(Duration::from_mins(55));
    assert_eq!(call(), first, "before the deadline");
    clock.advance(Duration::from_mins(5));
    assert_ne!(call(), first, "at the deadline");
}

macro_rules! deadlines {
    ($($(#[$condition:meta])* $name:ident: $closure:expr,)*) => {$(
        $(#[$condition])*
        mod $name {
            use super::*;

            #[cached(ttl = $closure)]
            fn token(left: i64) -> Token {
                login(left)
            }

            #[test]
            fn ends_a_token_and_stores_no_expired_one() {
                with_clock(|clock| {
                    assert_ne!(token(-5), token(-5));
                    assert_lives_an_hour(clock, token(HOUR), || token(HOUR));
                });
            }
        }
    )*};
}

deadlines! {
    a_date: |token| token.expires_at,
    a_date_with_an_offset: |token| token.expires_at.with_timezone(&FixedOffset::east_opt(9 * 3600).unwrap()),
    a_system_time: |token| SystemTime::from(token.expires_at),
    an_instant: |token| token.instant(),
    an_instant_of_tokio: |token| tokio::time::Instant::from_std(token.instant()),
    a_timestamp_of_jiff: |token| of_jiff(token) - Duration::from_secs(30),
    a_zoned_time_of_jiff: |token| jiff::ZonedDateTime::new(of_jiff(token), jiff::tz::TimeZone::UTC),
    an_optional_timestamp: |token| Some(of_jiff(token)),
    #[cfg(feature = "chrono")]
    a_signed_duration: |token| token.expires_at - now(),
}

#[cached(ttl = |token| token.expires_at, when = id != 0)]
fn token_of(id: u8) -> Token {
    login(HOUR)
}

#[cache_put(token_of(id))]
fn renew(id: u8, left: i64) -> Token {
    login(left)
}

#[test]
fn a_deadline_holds_for_each_way_to_store_a_value() {
    with_clock(|clock| {
        let token = login(HOUR);
        token_of::put(1, token).local().unwrap();
        assert_lives_an_hour(clock, token, || token_of(1));
        assert_lives_an_hour(clock, renew(2, HOUR), || token_of(2));
        assert_lives_an_hour(clock, token_of::refresh(3), || token_of(3));
    });
}

#[test]
fn an_expired_value_that_is_put_removes_the_earlier_one() {
    with_clock(|_| {
        token_of(1);
        token_of(2);
        token_of::put(1, login(-5)).local().unwrap();
        renew(2, -5);
        assert_eq!([token_of::peek(1), token_of::peek(2)], [None, None]);
    });
}

#[test]
fn a_caller_inherits_the_deadline_even_from_a_bypassed_call() {
    #[cached]
    fn header(id: u8) -> Token {
        token_of(id)
    }
    with_clock(|clock| {
        for id in [0, 1] {
            assert_lives_an_hour(clock, header(id), || header(id));
        }
    });
}

#[test]
fn each_row_of_a_bulk_load_has_its_own_deadline() {
    #[cached(bulk = lives, ttl = |token: &Token| token.expires_at)]
    fn tokens(lives: &[i64]) -> HashMap<i64, Token> {
        lives.iter().map(|left| (*left, login(*left))).collect()
    }
    with_clock(|clock| {
        let first = tokens(&[-5, HOUR, 2 * HOUR]);
        assert_eq!(tokens::peek(&-5), None);
        assert_lives_an_hour(clock, first[&HOUR], || tokens(&[HOUR])[&HOUR]);
        assert_eq!(tokens::peek(&(2 * HOUR)), Some(first[&(2 * HOUR)]));
    });
}

#[test]
fn neither_jitter_nor_a_slow_load_shortens_a_deadline() {
    #[cached(skip(clock), ttl = |token| token.expires_at, jitter = "50%")]
    fn slow_token(clock: &ManualClock, _id: u8) -> Token {
        clock.advance(Duration::from_mins(10));
        login(HOUR)
    }
    with_clock(|clock| {
        for id in 0..10 {
            assert_lives_an_hour(clock, slow_token(clock, id), || slow_token(clock, id));
        }
    });
}

#[test]
fn a_missing_or_very_distant_deadline_keeps_the_value() {
    #[cached(ttl = |token| has_end.then_some(token.expires_at))]
    fn lasting(has_end: bool) -> Token {
        login(7_000 * 365 * 24 * HOUR)
    }
    with_clock(|clock| {
        let first = [lasting(false), lasting(true)];
        clock.advance(Duration::from_hours(100 * 365 * 24));
        assert_eq!([lasting(false), lasting(true)], first);
        lasting::put(true, first[1]).local().unwrap();
        assert_eq!(lasting::peek(true), Some(first[1]));
    });
}

#[test]
fn a_deadline_that_does_not_convert_stores_nothing() {
    struct OutOfRange;
    impl TryFrom<OutOfRange> for SystemTime {
        type Error = ();
        fn try_from(_: OutOfRange) -> Result<Self, ()> {
            Err(())
        }
    }
    #[cached(ttl = |_| OutOfRange)]
    fn token() -> Token {
        login(HOUR)
    }
    with_clock(|_| assert_ne!(token(), token()));
}

#[test]
fn a_negative_duration_that_was_cast_to_u64_stores_nothing() {
    #[cached(ttl = |token| Duration::from_secs((token.expires_at - now()).num_seconds().cast_unsigned()))]
    fn wrapped(left: i64) -> Token {
        login(left)
    }
    let runtime = runtime_over(HydraCache::local().build());
    runtime.sync_scope(|| {
        assert_eq!(wrapped(HOUR), wrapped(HOUR));
        assert_ne!(wrapped(-90), wrapped(-90));
    });
    assert!(runtime.problems().concat().contains("cast to `u64`"));
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn a_ttl_that_the_tier_does_not_cut_is_no_problem() {
    #[cached(ttl = "7d", idle = "1h")]
    async fn idle_first(id: u32) -> u32 {
        id
    }
    #[cached(ttl = "7d", memory_only)]
    async fn local(id: u32) -> u32 {
        id
    }
    let cache = HydraCache::local().tier(hydracache::testing::InMemoryTier::new()).build();
    let runtime = crate::support::runtime_over(cache);
    let calls = async {
        assert_eq!(idle_first(1).await, 1);
        local::put(2, 5).await.unwrap();
        assert_eq!(local(2).await, 5);
    };
    runtime.scope(calls).await;
    let problems = format!("{:?}", runtime.problems());
    assert!(!problems.contains("tier_max_ttl"), "{problems}");
}

#[test]
fn a_none_expires_although_the_closure_sets_no_limit() {
    #[hydracache::cached(ttl = |seconds| seconds.map_or(Duration::MAX, Duration::from_secs))]
    fn lifetime() -> Option<u64> {
        None
    }

    let clock = hydracache::testing::ManualClock::new();
    let cache = hydracache::HydraCache::local().clock(clock.clone()).build();
    crate::support::runtime_over(cache).sync_scope(|| {
        assert_eq!((lifetime(), lifetime::peek()), (None, Some(None)));
        clock.advance(Duration::from_secs(31));
        assert_eq!(lifetime::peek(), None);
    });
}
