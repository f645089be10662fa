//! A running load, combined with every kind of invalidation and put.

use std::pin::pin;

use futures_util::poll;

use super::Bench;
use crate::support::EVICTIONS;
use crate::support::source::Source;
use crate::support::stress::Upset;

/// Whether it stores a new value.
fn puts(upset: Upset) -> bool {
    matches!(upset, Upset::Put | Upset::Intent)
}

/// The load returns after the invalidation: its caller gets the loaded row, and no other caller does.
async fn returns_the_loaded_row_only_to_its_own_caller(upset: Upset) {
    for eviction in EVICTIONS {
        let (bench, source) = (Bench::new(eviction), Source::new(1));
        let (gate, load) = source.gated();
        let mut overtaken = pin!(bench.call(load));
        assert!(poll!(overtaken.as_mut()).is_pending());
        let current = source.bump();
        bench.upset(upset, source.row()).await;
        gate.open();
        assert_eq!(overtaken.await.unwrap().version, 0, "the caller gets the row that it loaded");
        assert_eq!(bench.cache.stats().stale_discards, 1, "the load stored nothing");
        let left = bench.get().await.map(|row| row.version);
        assert_eq!(left, puts(upset).then_some(current), "{eviction:?}");
        assert_eq!(bench.call(source.load()).await.unwrap().version, current, "{eviction:?}");
        assert_eq!(bench.get().await.unwrap().version, current, "the next load is stored");
    }
}

/// A caller after the invalidation gets the new version. It stays cached, whichever load returns last.
async fn a_later_caller_gets_the_new_version(upset: Upset) {
    for eviction in EVICTIONS {
        for overtaken_returns_first in [true, false] {
            let (bench, source) = (Bench::new(eviction), Source::new(1));
            let (old_gate, load) = source.gated();
            let mut overtaken = pin!(bench.call(load));
            assert!(poll!(overtaken.as_mut()).is_pending());
            let current = source.bump();
            bench.upset(upset, source.row()).await;

            let (new_gate, load) = source.gated();
            let mut later = pin!(bench.call(load));
            if puts(upset) {
                assert_eq!(later.await.unwrap().version, current, "it finds the value of the put");
                old_gate.open();
                assert_eq!(overtaken.await.unwrap().version, 0);
            } else {
                assert!(poll!(later.as_mut()).is_pending());
                assert_eq!(source.loads(), 2, "it does not join the invalidated load");
                let gates = if overtaken_returns_first { [old_gate, new_gate] } else { [new_gate, old_gate] };
                let mut versions = Vec::new();
                for (gate, first) in
                    gates.into_iter().zip([overtaken_returns_first, !overtaken_returns_first])
                {
                    gate.open();
                    let row = if first { overtaken.as_mut().await } else { later.as_mut().await };
                    versions.push((first, row.unwrap().version));
                }
                versions.sort_unstable();
                assert_eq!(
                    versions,
                    [(false, current), (true, 0)],
                    "each caller gets the row of its own load"
                );
            }
            assert_eq!(bench.get().await.unwrap().version, current, "{eviction:?}");
        }
    }
}

/// Invalidations before a load have no effect on it.
async fn does_not_affect_a_later_load(upset: Upset) {
    for eviction in EVICTIONS {
        let (bench, source) = (Bench::new(eviction), Source::new(1));
        bench.call(source.load()).await.unwrap();
        let current = source.bump();
        bench.upset(upset, source.row()).await;
        assert_eq!(bench.call(source.load()).await.unwrap().version, current, "{eviction:?}");
        assert_eq!(bench.get().await.unwrap().version, current, "{eviction:?}");
        assert_eq!(bench.cache.stats().stale_discards, 0, "{eviction:?}");
    }
}

macro_rules! overtaken_by {
    ($($name:ident: $upset:expr),* $(,)?) => {$(
        mod $name {
            use crate::support::stress::Upset;

            #[tokio::test]
            async fn returns_the_loaded_row_only_to_its_own_caller() {
                super::returns_the_loaded_row_only_to_its_own_caller($upset).await;
            }

            #[tokio::test]
            async fn a_later_caller_gets_the_new_version() {
                super::a_later_caller_gets_the_new_version($upset).await;
            }

            #[tokio::test]
            async fn does_not_affect_a_later_load() {
                super::does_not_affect_a_later_load($upset).await;
            }
        }
    )*};
}

overtaken_by! {
    a_load_overtaken_by_the_invalidation_of_its_key: Upset::Key,
    a_load_overtaken_by_the_invalidation_of_its_tag: Upset::Tag,
    a_load_overtaken_by_a_clear_of_its_namespace: Upset::Clear,
    a_load_overtaken_by_a_flush: Upset::Flush,
    a_load_overtaken_by_an_expiry: Upset::Expire,
    a_load_overtaken_by_a_put: Upset::Put,
    a_load_overtaken_by_the_invalidation_of_its_prefix: Upset::Prefix,
    a_load_overtaken_by_a_put_that_was_announced: Upset::Intent,
}

#[tokio::test]
async fn a_fill_does_not_replace_a_running_load_of_its_key() {
    for eviction in EVICTIONS {
        let (bench, source) = (Bench::new(eviction), Source::new(1));
        let token = bench.cache.fill_token("rows:k").unwrap();
        let read = source.row();
        source.bump();
        let (gate, load) = source.gated();
        let mut loading = pin!(bench.call(load));
        assert!(poll!(loading.as_mut()).is_pending());
        assert!(!bench.cache.fill(&token, read, super::tagged()).unwrap(), "the key is loading");
        gate.open();
        assert_eq!(loading.await.unwrap().version, 1);
        assert_eq!(bench.get().await.unwrap().version, 1, "the load is not affected");
    }
}

#[tokio::test]
async fn a_put_is_not_replaced_by_earlier_loads() {
    for (eviction, upset) in EVICTIONS.into_iter().flat_map(|it| [(it, Upset::Put), (it, Upset::Intent)]) {
        let (bench, source) = (Bench::new(eviction), Source::new(1));
        let (gate, load) = source.gated();
        let mut leader = pin!(bench.call(load));
        assert!(poll!(leader.as_mut()).is_pending());
        let mut joiner = pin!(bench.call(source.load()));
        assert!(poll!(joiner.as_mut()).is_pending());
        source.bump();
        bench.upset(upset, source.row()).await;
        gate.open();
        leader.await.unwrap();
        joiner.await.unwrap();
        assert_eq!(bench.get().await.unwrap().version, 1, "{eviction:?}");
        assert_eq!(source.loads(), 1, "{eviction:?}");
    }
}

#[tokio::test]
async fn an_invalidated_entry_is_not_served_while_its_successor_loads() {
    for upset in [Upset::Key, Upset::Tag, Upset::Clear, Upset::Flush, Upset::Expire, Upset::Prefix] {
        for eviction in EVICTIONS {
            let (bench, source) = (Bench::new(eviction), Source::new(1));
            bench.call(source.load()).await.unwrap();
            source.bump();
            bench.upset(upset, source.row()).await;
            let (gate, load) = source.gated();
            let mut loading = pin!(bench.call(load));
            assert!(poll!(loading.as_mut()).is_pending());
            assert_eq!(bench.get().await, None, "{upset:?}");
            assert_eq!(bench.rows.peek("k").unwrap(), None, "{upset:?}");
            assert!(!bench.rows.contains_key("k").await, "{upset:?}");
            gate.open();
            loading.await.unwrap();
            assert_eq!(bench.get().await.unwrap().version, 1, "{upset:?}");
        }
    }
}
