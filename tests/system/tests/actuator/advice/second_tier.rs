//! Advice about values that the second tier does not get, or cannot confirm.

use std::time::Duration;

use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::{Runtime, cached};
use test_fixtures::cures::{assert_cured, cures};

use super::{SECOND, advice, local, with_tier};

macro_rules! constant {
    ($value:literal, $name:literal) => {{
        #[cached(name = $name)]
        async fn constant() -> u8 {
            $value
        }
        constant().await
    }};
}

#[tokio::test]
async fn namesakes_are_cured() {
    let before = advice(with_tier(), async |_, _| (constant!(1, "twin"), constant!(2, "twin"))).await;
    let after = advice(with_tier(), async |_, _| (constant!(1, "first"), constant!(2, "second"))).await;
    assert_cured("namesake", "its own `name`", [&before, &after]);
}

#[tokio::test]
async fn an_absent_row_that_depends_on_every_tag_is_cured() {
    #[cached(none = "cache", tags = |found| found.map(|id| format!("row:{id}")))]
    async fn tagged_by_value(_id: u8) -> Option<u8> {
        None
    }
    #[cached(none = "cache", tags = ["row:{_id}"])]
    async fn tagged_by_id(_id: u8) -> Option<u8> {
        None
    }
    #[cached]
    async fn before() -> Option<u8> {
        tagged_by_value(1).await
    }
    #[cached]
    async fn after() -> Option<u8> {
        tagged_by_id(1).await
    }
    let before = advice(with_tier(), async |_, _| before().await).await;
    let after = advice(with_tier(), async |_, _| after().await).await;
    assert_cured("kept_from_tier", "a tag that an insert invalidates", [&before, &after]);
}

#[tokio::test]
async fn a_stale_value_that_the_tier_cannot_confirm_is_cured() {
    #[cached(skip(is_down), ttl = "1m", stale_on_error = "1h")]
    async fn rate(is_down: bool) -> Result<u8, u8> {
        if is_down { Err(0) } else { Ok(1) }
    }
    let during_an_outage = async |serves: bool, is_tier_back: bool| {
        let (tier, clock) = (InMemoryTier::new(), ManualClock::new());
        let cache = local().clock(clock.clone()).tier(tier.same_connection()).tier_timeout(60 * SECOND);
        let runtime = Runtime::builder().cache(cache.serve_unverified_stale(serves)).build().unwrap();
        runtime.scope(rate(false)).await.unwrap();
        runtime.default_cache().drain(60 * SECOND).await.unwrap();
        tier.disconnect();
        clock.advance(Duration::from_mins(2));
        if is_tier_back {
            tier.resume();
        }
        // One failure is no problem yet.
        _ = runtime.scope(rate(true)).await;
        (runtime.scope(rate(true)).await, cures(&runtime).await)
    };
    let (answer, before) = during_an_outage(false, false).await;
    assert_eq!(answer, Err(0));
    for (advised, serves, is_tier_back) in
        [("tier back", false, true), ("`serve_unverified_stale`", true, false)]
    {
        let (answer, after) = during_an_outage(serves, is_tier_back).await;
        assert_cured("unverified", advised, [&before, &after]);
        assert_eq!(answer, Ok(1), "{advised}");
    }
}
