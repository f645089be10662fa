//! The advice on values that must stay while Redis is down. It is here because this program has a named
//! cache.

use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::tier::RedisTier;
use hydracache::{HydraCache, Runtime, cached};

use crate::setup::planted_picture;

#[test]
fn only_a_cache_without_a_tier_keeps_its_values_while_redis_is_down() {
    #[cached(memory_only, weight = |()| 1)]
    fn model() {}

    // It is bound but does not listen, so it refuses connections.
    let port = tokio::net::TcpSocket::new_v4().unwrap();
    port.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let (url, clock) = (format!("redis://{}", port.local_addr().unwrap()), ManualClock::new());
    let cache = || HydraCache::local().clock(clock.clone());
    let runtime = Runtime::builder()
        .cache(cache().tier(RedisTier::connect(url)))
        .named("pictures", cache().standalone())
        .expect_tag("scores:{id}");
    runtime.build().unwrap().sync_scope(|| {
        for _ in 0..3 {
            model();
            planted_picture();
            clock.advance(Duration::from_secs(2));
        }
        assert_eq!((model::stats().loads, planted_picture::stats().loads), (3, 1));
    });
}
