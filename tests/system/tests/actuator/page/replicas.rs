//! The page of a replica: its waits, the writes of other processes, and the recipe that the advice links to.

use std::sync::Arc;

use hydracache::HydraCache;
use hydracache::actuator::HydraCacheActuator;
use hydracache::bus::InMemoryInvalidationBus;
use test_fixtures::browser::Browser;

use super::memoized::serve;
use crate::catch_up::{distant, requests};
use crate::reloads::{read_beside, replicas};

async fn page_with_waits() -> String {
    let shelf = distant();
    let _cache = shelf.runtime.enter();
    let routes = HydraCacheActuator::discover().show_keys().routes();
    requests(&shelf, 100, 1).await;
    serve(routes).await
}

async fn page_beside_worker() -> String {
    let bus = Arc::new(InMemoryInvalidationBus::default());
    let [reader, worker] = replicas(|| HydraCache::local().shared_invalidation_bus(bus.clone()));
    let _cache = reader.enter();
    let routes = HydraCacheActuator::discover().show_keys().routes();
    read_beside(&worker).await;
    serve(routes).await
}

#[tokio::test]
async fn the_page_shows_what_other_processes_cost() {
    let test = async |browser: &Browser, (): &()| {
        let waits =
            ["Sharing has cost callers", "100 calls of catch_up waited", "has just written", "causes 2%"];
        browser.expect("catch-up", &waits).await;

        browser.visit(&page_beside_worker().await).await;
        browser.run("document.querySelector('.problems .cure a').click()").await;
        browser.expect("recipe", &["How do I narrow a read"]).await;
        browser.show("functions/mail.inbox").await;
        browser.expect("remote-write", &["another process clears the tag mails"]).await;
        browser.show("functions/mail.answer").await;
        browser.expect("not-compared", &["Reloads are not compared, because .*Deserialize"]).await;
    };
    Browser::test_at(async || ((), page_with_waits().await), test).await;
}
