//! Relays, which publish the rows on an invalidation bus.

use std::sync::Arc;
use std::time::Duration;

use hydracache_db::DbCache;
use hydracache_db::outbox::OutboxRelay;
use hydracache_runtime::{HydraCache, InMemoryInvalidationBus};
use sqlx::Pool;

use crate::outbox::{NEVER, Statements, cache, commit, follow, following, is_cached, process, trim};

pub(crate) async fn a_relay_publishes_each_row_once_and_deletes_old_ones<DB: Statements>(pool: Pool<DB>) {
    let bus = Arc::new(InMemoryInvalidationBus::default());
    let on_bus = |node: &str| {
        let cache =
            HydraCache::local().shared_invalidation_bus(bus.clone()).invalidation_node_id(node).build();
        DbCache::new(cache, "db")
    };
    let (publisher, other) = (on_bus("publisher"), on_bus("other"));
    cache(&other, "a").await;
    commit(&pool, &process(), "b").await;
    DB::run(&pool, "update hydracache_outbox set kind = 'order placed'").await;
    commit(&pool, &process(), "a").await;
    let relay = OutboxRelay::new(pool.clone()).publish_for(&publisher).keep(NEVER);
    let relayed = relay.run_once().await.unwrap();
    assert_eq!((relayed.published, relayed.unknown, relayed.trimmed), (1, 1, 0));
    deliver(&publisher, &other).await;
    assert!(!is_cached(&other, "a").await);
    cache(&other, "a").await;
    let relayed = relay.keep(Duration::ZERO).run_once().await.unwrap();
    assert_eq!(
        (relayed.published, relayed.unknown, relayed.skipped),
        (0, 0, 0),
        "each row is published once"
    );
    deliver(&publisher, &other).await;
    assert!(is_cached(&other, "a").await);
    assert_eq!(relayed.trimmed + trim(&pool).await, 2);
}

/// Waits until `to` has applied all that `from` has published. The event of a row's own tag would come too
/// early, because the row stands for several tags.
async fn deliver(from: &DbCache, to: &DbCache) {
    let mut events = to.cache().subscribe_tag("fence");
    from.cache().invalidate_tag("fence").await.unwrap();
    while events.recv().await.unwrap().tag() != Some("fence") {}
}

pub(crate) async fn an_outbox_row_with_a_too_long_tag_is_skipped<DB: Statements>(pool: Pool<DB>) {
    let reader = process();
    let follower = follow(following(&pool, &reader)).await;
    cache(&reader, "a").await;
    commit(&pool, &process(), &"x".repeat(5_000)).await;
    commit(&pool, &process(), "a").await;
    follower.caught_up().await.unwrap();
    assert!(!is_cached(&reader, "a").await);
    let relayed = OutboxRelay::new(pool).publish_for(&reader).run_once().await.unwrap();
    assert_eq!(relayed.published, 2);
}
