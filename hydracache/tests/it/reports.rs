//! Values that are never cached are reported, and healthy functions are not.

use std::time::{Duration, SystemTime};

#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::{HydraCache, Runtime, cached};
use tokio::time::{sleep, timeout};

use crate::support::{Down, runtime_over, simulated, warnings};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_mins(1);

fn is_listed(text: &str) -> bool {
    Runtime::current().problems().iter().any(|problem| problem.contains(text))
}

/// It borrows, so a load ends with its caller. Tenant 404 does not exist.
#[cached(name = "reports.report", skip(takes), ttl = "500ms")]
async fn report(tenant: u64, takes: &Duration) -> Result<u64, Down> {
    sleep(*takes).await;
    if tenant == 404 { Err(Down) } else { Ok(tenant) }
}

async fn give_up(tenant: u64) {
    timeout(3 * SECOND, report(tenant, &MINUTE)).await.unwrap_err();
}

async fn load(tenant: u64) {
    let _ = report(tenant, &(SECOND / 10)).await;
}

#[test]
fn a_key_that_is_always_too_slow_is_listed_until_it_loads() {
    simulated(HydraCache::local(), async || {
        for round in 1..=20 {
            // Other callers give up too, on more keys than are counted.
            give_up(1_000 + round).await;
            give_up(0).await;
            load(round).await;
            assert_eq!(is_listed("adopt"), round >= 10, "{round}");
        }
        load(0).await;
        assert!(!is_listed("adopt"));
    });
}

#[test]
fn a_slow_key_that_nobody_asks_for_again_is_withdrawn() {
    simulated(HydraCache::local(), async || {
        for _ in 0..12 {
            give_up(0).await;
        }
        load(1).await;
        assert!(is_listed("adopt"));
        sleep(4 * MINUTE).await;
        assert!(!is_listed("adopt"));
    });
}

#[test]
fn disconnects_from_keys_that_load_or_fail_in_time_are_no_problem() {
    simulated(HydraCache::local(), async || {
        for round in 0..100 {
            for tenant in [0, 404, 1_000 + round] {
                give_up(tenant).await;
                assert!(!is_listed("adopt"), "{round}");
            }
            load(404).await;
            load(0).await;
            sleep(SECOND).await;
        }
    });
}

#[cached(name = "reports.token", ttl = |end| *end - 30 * SECOND)]
async fn token(lasts: u32) -> SystemTime {
    SystemTime::now() + lasts * SECOND
}

#[test]
fn past_deadlines_are_counted_and_listed_until_a_valid_value_comes() {
    simulated(HydraCache::local(), async || {
        for round in 1..=20 {
            token(20).await;
            assert_eq!(is_listed("the margin"), round >= 10, "{round}");
            sleep(SECOND).await;
        }
        assert_eq!(token::stats().not_stored, 20);
        token(3_600).await;
        for _ in 0..20 {
            token(20).await;
            sleep(MINUTE).await;
        }
        assert_eq!((token::stats().not_stored, Runtime::current().problems()), (40, vec![]));
    });
}

#[test]
fn past_deadlines_beside_a_valid_one_are_no_problem() {
    simulated(HydraCache::local(), async || {
        token(20).await;
        token(3_600).await;
        for _ in 0..100 {
            token(20).await;
            sleep(SECOND).await;
            assert!(!is_listed("the margin"));
        }
    });
}

#[test]
fn past_deadlines_beside_a_value_that_was_put_are_no_problem() {
    simulated(HydraCache::local(), async || {
        token::put(3_600, SystemTime::now() + 60 * MINUTE).fire();
        for _ in 0..20 {
            token(3_600).await;
            token(20).await;
            sleep(SECOND).await;
            assert!(!is_listed("the margin"));
        }
    });
}

#[cached(name = "reports.session", ttl = |end| *end)]
async fn session() -> tokio::time::Instant {
    tokio::time::Instant::now() + 60 * MINUTE
}

#[test]
fn a_deadline_of_tokio_follows_its_paused_clock() {
    simulated(HydraCache::local(), async || {
        for _ in 0..600 {
            assert!(session().await > tokio::time::Instant::now());
            sleep(MINUTE).await;
        }
        assert_eq!(session::stats().loads, 10);
    });
}

#[cached(name = "reports.unlimited", max_capacity = usize::MIN)]
fn unlimited(id: u8) -> u8 {
    id
}

#[cached(name = "reports.limited", max_capacity = 100)]
fn limited(id: u8) -> u8 {
    id
}

#[cfg(feature = "sharing")]
#[test]
fn a_size_of_zero_is_logged_once_unless_a_tier_has_the_values() {
    let logged = |cache: HydraCache| {
        let runtime = runtime_over(cache);
        warnings(|| runtime.sync_scope(|| (0..5).for_each(|id| _ = (unlimited(id), limited(id)))))
    };
    let lines = logged(HydraCache::local().build());
    assert!(
        lines.len() == 1 && lines[0].contains("`reports.unlimited`") && lines[0].contains("zero"),
        "{lines:?}"
    );
    assert_eq!(logged(HydraCache::local().tier(InMemoryTier::new()).build()), [""; 0]);
}

#[cached(name = "reports.inferred", ttl = limit.into())]
fn inferred(limit: Seconds) -> u64 {
    limit.0
}

#[cached(name = "reports.optional", ttl = ttl.unwrap_or(Duration::MAX), errors = ttl.unwrap_or_default())]
fn optional(ttl: Option<Duration>) -> Result<(), Down> {
    ttl.map_or(Ok(()), |_| Err(Down))
}

#[derive(Clone, Copy, hydracache::KeySegment)]
struct Seconds(u64);

impl From<Seconds> for Duration {
    fn from(seconds: Seconds) -> Self {
        Self::from_secs(seconds.0)
    }
}

#[test]
fn a_duration_may_have_an_inferred_type_or_come_from_an_option() {
    simulated(HydraCache::local(), async || {
        assert_eq!((inferred(Seconds(5)), optional(None)), (5, Ok(())));
        sleep(100_000 * MINUTE).await;
        assert_eq!(optional::peek(None), Some(()));
    });
}
