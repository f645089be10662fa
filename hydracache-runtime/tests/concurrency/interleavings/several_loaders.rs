//! Several loads of one key at once: each may be stored as long as the key was not written.

use std::pin::pin;

use futures_util::future::BoxFuture;
use futures_util::{FutureExt, poll};

use crate::support::function::Function;
use crate::support::source::{Gate, Row, Source};
use crate::support::{EVICTIONS, roomy};

#[tokio::test]
async fn a_load_is_stored_although_a_newer_load_runs() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        let (first_gate, load) = source.gated();
        let mut first = pin!(function.call(1, || load));
        assert!(poll!(first.as_mut()).is_pending());
        let (second_gate, load) = source.gated();
        let mut second = pin!(function.refresh(1, || load));
        assert!(poll!(second.as_mut()).is_pending());
        assert_eq!(source.loads(), 2, "a forced reload does not join a running load");
        first_gate.open();
        first.await;
        assert!(function.get(1).is_some(), "{eviction:?}: the first load does not wait for the second");
        second_gate.open();
        second.await;
        assert!(function.get(1).is_some(), "{eviction:?}");
        assert_eq!(function.cache.stats().stale_discards, 0, "{eviction:?}");
    }
}

#[tokio::test]
async fn overlapping_slow_loads_still_fill_the_cache() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        let mut under_way: Vec<(Gate, BoxFuture<'static, Row>)> = Vec::new();
        for _ in 0..10 {
            let (gate, load) = source.gated();
            let function = function.clone();
            let mut call = async move { function.refresh(1, || load).await }.boxed();
            assert!(poll!(call.as_mut()).is_pending());
            under_way.push((gate, call));
            // Two loads are always running. So the older one is never the current one when it returns.
            if under_way.len() > 2 {
                let (gate, call) = under_way.remove(0);
                gate.open();
                call.await;
            }
        }
        assert!(function.get(1).is_some(), "{eviction:?}");
        for (gate, call) in under_way {
            gate.open();
            call.await;
        }
        assert_eq!(function.cache.stats().stale_discards, 0, "{eviction:?}");
    }
}

#[tokio::test]
async fn a_write_discards_earlier_loads_and_no_later_ones() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        let (first_gate, load) = source.gated();
        let mut first = pin!(function.call(1, || load));
        assert!(poll!(first.as_mut()).is_pending());
        let (second_gate, load) = source.gated();
        let mut second = pin!(function.refresh(1, || load));
        assert!(poll!(second.as_mut()).is_pending());
        let current = source.bump();
        function.invalidate(1).await.unwrap();
        let (third_gate, load) = source.gated();
        let mut third = pin!(function.call(1, || load));
        assert!(poll!(third.as_mut()).is_pending());
        assert_eq!(source.loads(), 3);

        first_gate.open();
        first.await;
        assert_eq!(function.get(1), None, "{eviction:?}");
        third_gate.open();
        third.await;
        assert_eq!(function.get(1).unwrap().version, current, "{eviction:?}");
        second_gate.open();
        second.await;
        assert_eq!(function.get(1).unwrap().version, current, "{eviction:?}");
        assert_eq!(function.cache.stats().stale_discards, 2, "{eviction:?}");
    }
}

#[tokio::test]
async fn a_write_is_remembered_until_all_earlier_loads_have_ended() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        let (slow_gate, load) = source.gated();
        let mut slow = pin!(function.call(1, || load));
        assert!(poll!(slow.as_mut()).is_pending());
        source.bump();
        function.invalidate(1).await.unwrap();
        // Other loads of the key start and finish while the slow one is running.
        for _ in 0..10 {
            function.refresh(1, || source.load()).await;
        }
        slow_gate.open();
        assert_eq!(slow.await.version, 0);
        assert_eq!(function.get(1).unwrap().version, 1, "{eviction:?}");
    }
}
