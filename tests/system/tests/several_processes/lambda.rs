//! The manual's recipe for hosts that freeze the process after each response.

use std::time::{Duration, Instant};

use hydracache::prelude::*;
use hydracache::tier::{Marker, RedisTier};
use test_tools::proxy::Proxy;
use test_tools::servers::redis;

const BRIEFLY: Duration = Duration::from_millis(100);
const HUNG: Duration = Duration::from_mins(1);

/// Without a `source`, the load hangs.
#[cached(skip(source), ttl = "1h", stale_while_revalidate = "1h")]
async fn fare(source: Option<u32>) -> u32 {
    match source {
        Some(fare) => fare,
        None => std::future::pending().await,
    }
}

#[tokio::test]
async fn a_brief_drain_fails_for_an_unsent_invalidation_but_not_for_a_hung_refresh() {
    let Some(url) = redis() else { return };
    let proxy = Proxy::to(&url);
    let prefix = format!("lambda-{:?}", Marker::random());
    let process = |url: String| {
        let cache = HydraCache::local().tier(RedisTier::connect(url).prefix(&prefix)).tier_timeout(HUNG);
        Runtime::builder().cache(cache).build().unwrap()
    };
    let handler = process(format!("redis://{}", proxy.address()));
    let cache = handler.default_cache();
    handler.scope(fare(Some(1))).await;
    handler.sync_scope(fare::expire).await.unwrap();
    cache.drain(HUNG).await.unwrap();

    assert_eq!(handler.scope(fare(None)).await, 1);
    let began = Instant::now();
    cache.drain(BRIEFLY).await.unwrap();
    assert!(began.elapsed() < HUNG);

    proxy.hold(true);
    handler.sync_scope(fare::invalidate).fire();
    cache.drain(BRIEFLY).await.unwrap_err();
    proxy.hold(false);
    cache.drain(Duration::from_secs(10)).await.unwrap();
    assert_eq!(process(url).scope(fare(Some(2))).await, 2);
}
