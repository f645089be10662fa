//! Durations that are expressions, and caches that store nothing.

use std::time::Duration;

use hydracache::actuator::HydraCacheActuator;
use hydracache::{HydraCache, LocalBuilder, Runtime, cached_impl};
use test_fixtures::browser::Browser;

use super::memoized::serve;
use crate::client::Shelf;

const NO_ROOM: u64 = 0;

#[derive(Clone)]
struct Rates {
    ttl: Duration,
    grace: Duration,
}

const RATES: Rates = Rates { ttl: Duration::from_mins(1), grace: Duration::from_hours(1) };

#[cached_impl(name = "rates", receiver = skip)]
impl Rates {
    #[cached(key = "rate:{id}", ttl = self.ttl, stale_while_revalidate = self.grace, retry_after = "5s")]
    async fn computed(&self, id: u8) -> u8 {
        id
    }

    #[cached(max_capacity = NO_ROOM)]
    async fn plain(&self, id: u8) -> u8 {
        id
    }
}

async fn page_of(cache: LocalBuilder) -> String {
    let _cache = Runtime::builder().cache(cache).build().unwrap().enter();
    let routes = HydraCacheActuator::discover().routes();
    RATES.computed(1).await;
    RATES.plain(1).await;
    serve(routes).await
}

#[tokio::test]
async fn an_entry_is_explained_with_the_window_of_its_load() {
    Shelf::new(10)
        .with(async |client| {
            RATES.computed(1).await;
            let entry = &client.get("/caches/main/explain?key=rate:1").await["entry"];
            let window = entry["usable_until"].as_u64().unwrap() - entry["fresh_until"].as_u64().unwrap();
            assert_eq!(Duration::from_millis(window), RATES.grace);
            assert_eq!(client.get("/functions/rates.computed").await["refreshes_in_background"], true);
        })
        .await;
}

#[tokio::test]
async fn the_page_shows_expressions_as_written_and_says_what_stores_nothing() {
    let test = async |browser: &Browser, (): &()| {
        browser.expect("zero-size", &["default stores nothing in memory, because its size is zero"]).await;
        browser.show("memory").await;
        browser.expect("zero-size-memory", &["The cache stores nothing"]).await;
        browser.show("functions/rates.computed").await;
        let written =
            ["computes it: self.ttl", "ttl = self.ttl,", "revalidate = self.grace,", "after = \"5s\","];
        browser.expect("computed-times", &written).await;

        browser.visit(&page_of(HydraCache::local().default_ttl(Duration::ZERO)).await).await;
        browser.expect("zero-ttl", &["stores nothing by default, because its TTL is zero"]).await;
        browser.show("functions/rates.plain").await;
        browser
            .expect(
                "zero-function",
                &["It is zero: the function stores nothing", r"Own size\s+stores nothing"],
            )
            .await;
    };
    Browser::test_at(async || ((), page_of(HydraCache::local().max_capacity(0)).await), test).await;
}
