//! A failing bus while the clock of its cache stands still: no caller waits for a time that never comes.

use std::sync::Arc;

use futures_util::future::{BoxFuture, join_all};
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheResult, ErrorKind, HydraCache, WriteReceipt};

use crate::bus_support::{assert_linked, join, two};
use crate::hooked_bus::{HookedBus, with_outages};
use crate::support::{plain, soon};

/// The result of publishing a write.
fn publication<T: Unpin + Send + 'static>(applied: WriteReceipt<T>) -> BoxFuture<'static, CacheResult<()>> {
    Box::pin(async { applied.await.map(drop) })
}

/// Performs every operation that is published, and returns their publications.
fn everything(cache: &HydraCache) -> [BoxFuture<'static, CacheResult<()>>; 8] {
    [
        publication(cache.remove("k")),
        publication(cache.expire_key("k")),
        publication(cache.invalidate_tag("t")),
        publication(cache.invalidate_tags(["t", "u"])),
        publication(cache.invalidate_namespace("v")),
        publication(cache.typed::<u8>("v").clear()),
        publication(cache.write_intent("k").unwrap().put(1_u8, plain())),
        publication(cache.flush()),
    ]
}

#[tokio::test]
async fn every_caller_gets_an_error_while_the_bus_fails() {
    let (bus, outage) = with_outages();
    let (a, mut b) = two(&bus);
    outage.begin();
    for round in 0..5 {
        for applied in everything(&a.cache) {
            let error = soon(applied).await.unwrap_err();
            assert_eq!(error.kind(), ErrorKind::NotConfirmed, "round {round}");
        }
    }
    // Also with many concurrent calls.
    let together = (0..5).flat_map(|_| everything(&a.cache));
    for publication in soon(join_all(together)).await {
        assert_eq!(publication.unwrap_err().kind(), ErrorKind::NotConfirmed);
    }
    assert_eq!(a.stats().distributed_invalidation_publish_failures, 1, "the next attempt needs time to pass");
    outage.end();
    b.caught_up_with(&a).await;
    assert_linked(&a, &mut b).await;
}

#[tokio::test]
async fn every_caller_gets_an_error_while_publishing_panics() {
    let a = join(
        &Arc::new(HookedBus::new().publishing(|_| panic!("`publish` panics"))),
        &ManualClock::new(),
        "a",
    );
    for _ in 0..5 {
        for applied in everything(&a.cache) {
            assert_eq!(soon(applied).await.unwrap_err().kind(), ErrorKind::NotConfirmed);
        }
    }
}

#[tokio::test]
async fn a_failing_receiver_does_not_stop_publishing() {
    let bus =
        Arc::new(HookedBus::new().receiving(|_| panic!("`recv` panics")).subscribing(|before| before < 1));
    let a = join(&bus, &ManualClock::new(), "a");
    for _ in 0..5 {
        for applied in everything(&a.cache) {
            soon(applied).await.unwrap();
        }
    }
}

#[tokio::test]
async fn reads_and_writes_do_not_wait_for_a_failing_bus() {
    let (bus, outage) = with_outages();
    let (mut a, _b) = two(&bus);
    outage.begin();
    soon(a.cache.remove("k")).await.unwrap_err();
    a.hold(&["k"]);
    assert_eq!(soon(a.cache.get::<u8>("k")).await.unwrap(), Some(1));
    assert_eq!(soon(a.cache.get_or_insert_with("l", plain(), || async { 2_u8 })).await.unwrap(), 2);
    a.hold(&["m"]);
    assert_eq!(soon(a.cache.diagnostics()).await.unpublished_invalidations, 1);
    assert_eq!(a.stats().distributed_invalidations_published, 0);
}
