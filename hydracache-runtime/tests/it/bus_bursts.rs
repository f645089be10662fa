//! Bursts of invalidations: other caches apply them one by one. They do not lose their other entries to a
//! flush.
//!
//! `cargo test --release -p hydracache-runtime --all-features --test it bursts -- --nocapture` prints the
//! rates. `BURST` sets the number of invalidations.

use std::sync::Arc;
use std::time::{Duration, Instant};

use hydracache_runtime::{CacheEventKind, CacheInvalidationBus, HydraCache, InMemoryInvalidationBus};

use crate::bus_support::framed;
use crate::hooked_bus::Gated;
use crate::support::{count, soon, tagged};

fn join(bus: &Arc<impl CacheInvalidationBus>) -> HydraCache {
    let bus = Arc::clone(bus) as Arc<dyn CacheInvalidationBus>;
    HydraCache::local().shared_invalidation_bus(bus).build()
}

/// Invalidates many tags at once, and checks what that does to another cache.
///
/// The gate makes them arrive at once, however slow this thread is. Spread over seconds, they would take more
/// messages than the bus keeps, and a receiver that gets no processor for that long must flush.
async fn assert_no_flush(name: &str, bus: Arc<impl CacheInvalidationBus>, tags: u32) {
    let gate = Gated::before(Arc::clone(&bus) as _);
    let (a, b) = (join(&gate), join(&bus));
    crate::bus_support::store(&b, "other", 1_u8, tagged("other"));
    let mut last = b.subscribe_tag("last");
    let began = Instant::now();
    for n in 0..tags {
        a.invalidate_tag(format!("user:{n}")).fire();
    }
    let queued = began.elapsed();
    // Enough only if the invalidations share messages.
    gate.let_pass(100 + tags as usize / 100);
    // Its receipt would fail at once if this thread has kept the gate closed for ten seconds.
    a.invalidate_tag("last").fire();
    soon(a.drain(Duration::from_secs(60))).await.unwrap();
    assert_eq!(soon(last.recv()).await.unwrap().kind(), CacheEventKind::TagInvalidated);
    let rate = f64::from(tags) / began.elapsed().as_secs_f64();
    println!(
        "{name}: {tags} invalidations, queued in {queued:?}, {rate:.0} a second applied in the other cache"
    );
    let (of_a, of_b, tags) = (a.stats(), b.stats(), u64::from(tags));
    assert_eq!(
        (of_a.distributed_invalidations_replaced, of_b.distributed_invalidation_flushes),
        (0, 0),
        "{of_b:?}"
    );
    assert_eq!((of_b.flushes, of_b.distributed_invalidation_gaps), (0, 0));
    assert_eq!(of_a.distributed_invalidations_published, tags + 1);
    assert_eq!(
        (of_b.distributed_invalidations_received, of_b.distributed_invalidations_applied),
        (tags + 1, tags + 1)
    );
    assert_eq!(b.get::<u8>("other").await.unwrap(), Some(1), "this entry was not invalidated");
}

#[tokio::test]
async fn a_burst_of_100_000_invalidations_causes_no_flush() {
    let tags = count("BURST", 100_000);
    assert_no_flush("in memory", Arc::new(InMemoryInvalidationBus::default()), tags).await;
    assert_no_flush("framed", framed(4_096), tags).await;
}
