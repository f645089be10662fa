//! A schedule in which a later invalidation of a tag hides an earlier one, for the normal tests and for a
//! deliberate bug.

use std::pin::pin;

use futures_util::poll;
use hydracache_runtime::HydraCache;

use super::function::{Function, late_tag};
use super::source::{Row, Source};

/// The result of [`masked_invalidation`].
#[derive(Debug)]
pub(crate) struct Masked {
    /// The version that was invalidated before the joiner called.
    pub(crate) acknowledged: u64,
    /// The version that the joiner received.
    pub(crate) joiner: Row,
    /// The number of loads.
    pub(crate) loads: u64,
}

/// A load reads the row. The row is changed, and its tag is invalidated. The load does not know this tag yet,
/// so a new caller joins it. The tag is invalidated again, and the load returns. Now the tag version only
/// contains the second invalidation. The new caller must not conclude that nothing was invalidated before it
/// joined.
pub(crate) async fn masked_invalidation(cache: &HydraCache) -> Masked {
    let function = Function::new(cache.clone());
    let source = Source::new(1);
    let (gate, load) = source.gated();
    let mut leader = pin!(function.call(1, || load));
    assert!(poll!(leader.as_mut()).is_pending(), "the leader waits at its gate");
    let acknowledged = source.bump();
    cache.invalidate_tag(late_tag(1)).await.expect("the invalidation succeeds");

    let mut joiner = pin!(function.call(1, || source.load()));
    assert!(poll!(joiner.as_mut()).is_pending(), "the joiner waits for the leader");
    assert_eq!(source.loads(), 1, "the joiner joined");
    cache.invalidate_tag(late_tag(1)).await.expect("the invalidation succeeds");

    gate.open();
    assert_eq!(leader.await.version, 0, "the leader gets the row that it read");
    let joiner = joiner.await;
    Masked { acknowledged, joiner, loads: source.loads() }
}
