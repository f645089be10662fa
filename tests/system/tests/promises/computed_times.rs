//! Computed windows, deadlines and long times to live, for values that another node finds in a second tier.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::{Duration, SystemTime};

use hydracache::{CacheOptions, HydraCache, LocalBuilder, cached_impl};
use serde::{Deserialize, Serialize};

use crate::places::Place;
use crate::support::cache;
use crate::world::{Cell, Outcome, World};

const MINUTE: Duration = Duration::from_mins(1);
const DAY: Duration = Duration::from_hours(24);

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Token {
    /// The minute of the test in which it was issued. It is valid for ten minutes.
    issued: u64,
}

#[derive(Clone, Default)]
struct Issuer {
    minute: Arc<AtomicU64>,
    is_down: Arc<AtomicBool>,
    window: Duration,
}

impl Issuer {
    fn issue(&self) -> Result<Token, ()> {
        if self.is_down.load(SeqCst) { Err(()) } else { Ok(Token { issued: self.minute.load(SeqCst) }) }
    }

    /// The wall clock does not follow the clock of the test, so the deadline moves instead.
    fn deadline(&self, token: Token) -> SystemTime {
        let age = Duration::from_mins(self.minute.load(SeqCst) - token.issued);
        SystemTime::now() + 10 * MINUTE - age
    }

    fn advance(&self, world: &World, minutes: u64) {
        self.minute.fetch_add(minutes, SeqCst);
        world.nodes.advance(Duration::from_mins(minutes));
    }
}

#[cached_impl(name = "issuer", receiver = skip)]
impl Issuer {
    #[cached(ttl = "10m", stale_on_error = self.window)]
    async fn by_span(&self) -> Result<Token, ()> {
        self.issue()
    }

    #[cached(ttl = |token| self.deadline(*token), stale_on_error = self.window)]
    async fn by_deadline(&self) -> Result<Token, ()> {
        self.issue()
    }

    #[cached(ttl = |token| has_end.then(|| self.deadline(*token)), skip(has_end))]
    async fn maybe_endless(&self, id: u8, has_end: bool) -> Result<Token, ()> {
        self.issue()
    }

    #[cached(ttl = ttl, stale_while_revalidate = "1h")]
    async fn living(&self, ttl: Duration) -> Result<Token, ()> {
        self.issue()
    }
}

fn worlds(settings: impl Fn() -> LocalBuilder) -> impl Iterator<Item = (Place, World)> {
    let places = Place::all().filter(|place| matches!(place, Place::Tier | Place::Disk | Place::Redis));
    places.map(move |place| {
        (place, World::with(Cell { entrance: 0, outcome: Outcome::Value, place }, settings(), settings()))
    })
}

#[test]
fn a_new_node_serves_an_expired_value_only_in_its_own_window_and_while_the_source_fails() {
    for (place, mut world) in worlds(HydraCache::local) {
        let writer = Issuer { window: 60 * MINUTE, ..Issuer::default() };
        let both = async |issuer: &Issuer| [issuer.by_span().await, issuer.by_deadline().await];
        let first = world.far(both(&writer));
        writer.advance(&world, 15);
        for (is_down, window, expected) in [
            (true, 60 * MINUTE, first),
            (true, 2 * MINUTE, [Err(()); 2]),
            (true, Duration::ZERO, [Err(()); 2]),
            (false, 60 * MINUTE, [Ok(Token { issued: 15 }); 2]),
        ] {
            writer.is_down.store(is_down, SeqCst);
            world.nodes.restart_near(HydraCache::local());
            let reader = Issuer { window, ..writer.clone() };
            assert_eq!(world.near(both(&reader)), expected, "{place:?}, down: {is_down}, {window:?}");
        }
    }
}

#[test]
fn a_node_shares_a_value_until_its_deadline_even_if_the_writer_has_seen_none() {
    for has_end in [true, false] {
        for (place, world) in worlds(HydraCache::local) {
            let issuer = Issuer::default();
            let first = world.far(issuer.maybe_endless(1, has_end));
            world.far(issuer.maybe_endless(2, has_end)).unwrap();
            issuer.advance(&world, 9);
            assert_eq!(world.near(issuer.maybe_endless(1, true)), first, "{place:?}");
            issuer.advance(&world, 2);
            for (id, what) in [(1, "the copy in memory"), (2, "the value in the tier")] {
                let token = world.near(issuer.maybe_endless(id, true));
                assert_eq!(token, Ok(Token { issued: 11 }), "{what}: {place:?}, has_end: {has_end}");
            }
        }
    }
}

#[test]
fn only_a_ttl_that_the_default_limit_cuts_is_reported() {
    let reported = |world: &World| {
        let problems = world.nodes.near.problems();
        problems.into_iter().filter(|problem| problem.contains("tier_max_ttl")).collect::<Vec<_>>()
    };
    let issuer = Issuer::default();
    for (place, world) in worlds(HydraCache::local) {
        for ttl in [DAY, Duration::MAX] {
            world.near(issuer.living(ttl)).unwrap();
        }
        assert_eq!(reported(&world), [""; 0], "{place:?}");
        world.near(issuer.living(30 * DAY)).unwrap();
        let options = CacheOptions::new().ttl(30 * DAY);
        world.near(async { cache().put("s3cret", 1_u8, options).await }).unwrap();
        let problems = reported(&world);
        assert_eq!(problems.len(), 2, "{place:?}: {problems:?}");
        assert!(problems.concat().contains("issuer.living") && !problems.concat().contains("s3cret"));
    }
    for (place, world) in worlds(|| HydraCache::local().tier_max_ttl(DAY)) {
        world.near(issuer.living(30 * DAY)).unwrap();
        assert_eq!(reported(&world), [""; 0], "{place:?}");
    }
}
