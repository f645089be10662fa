//! Typed caches that share entries with raw keys, and the effect of `clear`.

use std::pin::pin;

use futures_util::poll;
use hydracache_runtime::CacheOptions;

use super::{Bench, tagged};
use crate::support::EVICTIONS;
use crate::support::source::Source;

#[tokio::test]
async fn clear_hides_a_raw_entry_from_the_typed_cache() {
    for eviction in EVICTIONS {
        let (bench, source) = (Bench::new(eviction), Source::new(1));
        bench.cache.put("rows:k", source.row(), tagged()).await.unwrap();
        assert!(bench.get().await.is_some(), "both keys name the same entry");
        source.bump();
        bench.rows.clear().await.unwrap();
        assert_eq!(bench.get().await, None, "{eviction:?}");
        assert_eq!(bench.call(source.load()).await.unwrap().version, 1, "{eviction:?}");
        assert_eq!(source.loads(), 1, "{eviction:?}");
    }
}

#[tokio::test]
async fn after_clear_the_typed_cache_does_not_join_an_earlier_raw_load() {
    for eviction in EVICTIONS {
        let (bench, source) = (Bench::new(eviction), Source::new(1));
        let (gate, load) = source.gated();
        let mut raw = pin!(bench.cache.get_or_insert_with("rows:k", tagged(), || load));
        assert!(poll!(raw.as_mut()).is_pending());
        source.bump();
        bench.rows.clear().await.unwrap();
        let (view_gate, load) = source.gated();
        let mut call = pin!(bench.call(load));
        assert!(poll!(call.as_mut()).is_pending());
        gate.open();
        raw.await.unwrap();
        view_gate.open();
        assert_eq!(call.await.unwrap().version, 1, "{eviction:?}");
        assert_eq!(bench.get().await.unwrap().version, 1, "{eviction:?}");
    }
}

#[tokio::test]
async fn a_raw_load_that_ends_after_clear_is_hidden_from_the_typed_cache() {
    for eviction in EVICTIONS {
        let (bench, source) = (Bench::new(eviction), Source::new(1));
        let (gate, load) = source.gated();
        let mut raw = pin!(bench.cache.get_or_insert_with("rows:k", tagged(), || load));
        assert!(poll!(raw.as_mut()).is_pending());
        source.bump();
        bench.rows.clear().await.unwrap();
        gate.open();
        raw.await.unwrap();
        assert_eq!(bench.get().await, None, "{eviction:?}");
        assert_eq!(bench.call(source.load()).await.unwrap().version, 1, "{eviction:?}");
    }
}

#[tokio::test]
async fn clearing_a_namespace_keeps_other_namespaces() {
    for eviction in EVICTIONS {
        let (bench, source) = (Bench::new(eviction), Source::new(1));
        let neighbour = bench.cache.typed::<u8>("rows2");
        neighbour.put("k", 1, CacheOptions::new()).await.unwrap();
        let (gate, load) = source.gated();
        let mut call = pin!(bench.call(load));
        assert!(poll!(call.as_mut()).is_pending());
        neighbour.clear().await.unwrap();
        gate.open();
        call.await.unwrap();
        assert!(bench.get().await.is_some(), "{eviction:?}");
        assert_eq!(neighbour.get("k").await.unwrap(), None, "{eviction:?}");
    }
}
