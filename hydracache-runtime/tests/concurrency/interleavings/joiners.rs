//! Callers that join a running load, and whether its value is new enough for them.

use std::pin::pin;

use futures_util::poll;

use super::Bench;
use crate::support::function::{Function, late_tag};
use crate::support::joiner::masked_invalidation;
use crate::support::source::Source;
use crate::support::stress::Upset;
use crate::support::{EVICTIONS, roomy};

#[tokio::test]
async fn a_joiner_shares_a_load_without_invalidations() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        let (gate, load) = source.gated();
        let mut leader = pin!(function.call(1, || load));
        assert!(poll!(leader.as_mut()).is_pending());
        let mut joiner = pin!(function.call(1, || source.load()));
        assert!(poll!(joiner.as_mut()).is_pending());
        // Unrelated invalidations do not affect the waiters.
        function.cache.invalidate_tag(late_tag(2)).await.unwrap();
        function.invalidate(2).await.unwrap();
        gate.open();
        assert_eq!(leader.await, joiner.await);
        assert_eq!((source.loads(), function.cache.stats().rejoins), (1, 0), "{eviction:?}");
        assert_eq!(function.cache.stats().joins, 1);
    }
}

#[tokio::test]
async fn a_joiner_loads_again_if_a_late_tag_was_invalidated_before_its_call() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        let (gate, load) = source.gated();
        let mut leader = pin!(function.call(1, || load));
        assert!(poll!(leader.as_mut()).is_pending());
        let current = source.bump();
        function.cache.invalidate_tag(late_tag(1)).await.unwrap();
        let mut joiner = pin!(function.call(1, || source.load()));
        assert!(poll!(joiner.as_mut()).is_pending());
        gate.open();
        assert_eq!(leader.await.version, 0);
        assert_eq!(joiner.await.version, current, "{eviction:?}");
        assert_eq!(function.get(1).unwrap().version, current, "{eviction:?}");
    }
}

#[tokio::test]
async fn a_later_invalidation_does_not_hide_an_earlier_one() {
    for eviction in EVICTIONS {
        let cache = roomy(eviction);
        let masked = masked_invalidation(&cache).await;
        assert!(masked.joiner.version >= masked.acknowledged, "{eviction:?}: {masked:?}");
        assert_eq!(masked.loads, 2, "{eviction:?}: the joiner loaded once");
        assert_eq!(cache.stats().rejoins, 1, "{eviction:?}");
    }
}

#[tokio::test]
async fn a_joiner_waits_for_at_most_one_more_load() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        let (first_gate, load) = source.gated();
        let mut first = pin!(function.call(1, || load));
        assert!(poll!(first.as_mut()).is_pending());
        let acknowledged = source.bump();
        function.cache.invalidate_tag(late_tag(1)).await.unwrap();
        let mut joiner = pin!(function.call(1, || source.load()));
        assert!(poll!(joiner.as_mut()).is_pending());
        first_gate.open();
        first.await;

        // Another caller leads the second load, so the joiner joins again.
        let (second_gate, load) = source.gated();
        let mut second = pin!(function.call(1, || load));
        assert!(poll!(second.as_mut()).is_pending());
        assert!(poll!(joiner.as_mut()).is_pending());
        source.bump();
        function.cache.invalidate_tag(late_tag(1)).await.unwrap();
        second_gate.open();
        second.await;

        // The second load was invalidated too, but it began after the joiner's call.
        let row = joiner.await;
        assert_eq!(
            row.version, acknowledged,
            "{eviction:?}: the joiner accepts a load that began after its call"
        );
        assert_eq!((source.loads(), function.cache.stats().rejoins), (2, 1), "{eviction:?}");
        assert_eq!(
            function.get(1),
            None,
            "an invalidated value is only returned to the callers that waited for it"
        );
    }
}

#[tokio::test]
async fn all_callers_that_load_again_share_one_load() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        let (gate, load) = source.gated();
        let mut leader = pin!(function.call(1, || load));
        assert!(poll!(leader.as_mut()).is_pending());
        source.bump();
        function.cache.invalidate_tag(late_tag(1)).await.unwrap();
        let calls: Vec<_> = (0..100).map(|_| Box::pin(function.call(1, || source.load()))).collect();
        let mut joiners = pin!(futures_util::future::join_all(calls));
        assert!(poll!(joiners.as_mut()).is_pending());
        gate.open();
        leader.await;
        assert!(joiners.await.iter().all(|row| row.version == 1), "{eviction:?}");
        assert_eq!(source.loads(), 2, "{eviction:?}");
    }
}

#[tokio::test]
async fn a_joiner_is_not_affected_by_invalidations_after_its_call() {
    for upset in [
        Upset::Key,
        Upset::Tag,
        Upset::Clear,
        Upset::Flush,
        Upset::Expire,
        Upset::Put,
        Upset::Prefix,
        Upset::Intent,
    ] {
        for eviction in EVICTIONS {
            let (bench, source) = (Bench::new(eviction), Source::new(1));
            let (gate, load) = source.gated();
            let mut leader = pin!(bench.call(load));
            assert!(poll!(leader.as_mut()).is_pending());
            let mut joiner = pin!(bench.call(source.load()));
            assert!(poll!(joiner.as_mut()).is_pending());
            source.bump();
            bench.upset(upset, source.row()).await;
            gate.open();
            assert_eq!(leader.await.unwrap().version, 0, "{upset:?}");
            joiner.await.unwrap();
            // Both versions are valid results. The cache must contain the new one or nothing.
            assert_ne!(bench.get().await.map(|row| row.version), Some(0), "{upset:?}");
            assert!(source.loads() <= 2, "{upset:?}: at most one more load");
        }
    }
}
