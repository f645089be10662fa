//! Batches with nested calls, writes, replicas and the audit.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use futures_util::future::join_all;
use futures_util::join;
use hydracache::audit::Audit;
use hydracache::{HydraCache, cached, choose_source, invalidates};

use super::{each, rows};
use crate::support::{Desk, isolated, runtime_over};

#[cached(name = "batching.rate", skip(source))]
async fn rate(source: &AtomicU64) -> u64 {
    source.load(SeqCst)
}

#[cached(name = "batching.prices", bulk = ids, batch, skip(source))]
async fn prices(source: &AtomicU64, ids: &[u64]) -> HashMap<u64, u64> {
    let rate = rate(source).await;
    ids.iter().map(|id| (*id, id * rate)).collect()
}

#[cached(name = "batching.page", skip(source))]
async fn page(source: &AtomicU64, id: u64) -> Option<u64> {
    prices::one(source, id).await
}

#[tokio::test]
async fn each_caller_depends_on_its_own_key_and_on_what_the_query_has_read() {
    isolated(async {
        let source = AtomicU64::new(1);
        let pages = || join_all([1, 2, 3].map(|id| page(&source, id)));
        assert_eq!((pages().await, prices::stats().bulk_queries), ([1, 2, 3].map(Some).into(), 1));
        prices::invalidate(&2).await.unwrap();
        assert_eq!([1, 2, 3].map(|id| page::peek(id).is_some()), [true, false, true]);
        source.store(5, SeqCst);
        rate::invalidate().await.unwrap();
        assert_eq!(pages().await, [5, 10, 15].map(Some));
    })
    .await;
}

/// The depth of each node of a binary tree.
#[cached(name = "batching.depths", bulk = ids, batch)]
async fn depths(ids: &[u64]) -> HashMap<u64, u64> {
    let mut found = HashMap::new();
    for &id in ids {
        found.insert(id, if id == 1 { 0 } else { Box::pin(depths(&[id / 2])).await[&(id / 2)] + 1 });
    }
    found
}

#[tokio::test]
async fn a_query_may_need_keys_of_its_own_batch() {
    for ids in [[1, 2, 4, 9], [9, 4, 2, 1]] {
        let found = isolated(join_all(ids.map(depths::one))).await;
        assert_eq!(found, ids.map(|id| Some(id.ilog2().into())));
    }
}

/// `summary(1)` needs `parts(1)`, and `parts(2)` needs `summary(1)`. Only a batch of both has a cycle.
#[cached(name = "batching.parts", bulk = ids, batch)]
async fn parts(ids: &[u64]) -> HashMap<u64, u64> {
    let of_two = if ids.contains(&2) { Box::pin(summary(1)).await } else { 0 };
    ids.iter().map(|id| (*id, if *id == 2 { of_two + 1 } else { 7 })).collect()
}

#[cached(name = "batching.summary", adopt = false)]
async fn summary(id: u64) -> u64 {
    parts::one(id).await.unwrap()
}

#[tokio::test]
async fn a_cycle_that_only_the_batch_has_is_no_deadlock() {
    for is_runner in [true, false] {
        isolated(async {
            let (part, whole) = if is_runner {
                join!(parts::one(2), summary(1))
            } else {
                let (whole, part) = join!(summary(1), parts::one(2));
                (part, whole)
            };
            assert_eq!(
                (part, whole, parts::stats().wait_timeouts + summary::stats().hedges),
                (Some(8), 7, 0)
            );
        })
        .await;
    }
}

#[invalidates(tags = ["batching:1"])]
async fn write_and_read_back(desk: &Desk) {
    each(desk, [1, 2]).await;
}

#[tokio::test]
async fn calls_in_a_write_and_refreshes_are_not_merged() {
    isolated(async {
        let desk = Desk::default();
        let _ = join!(
            rows::one(&desk, 3),
            write_and_read_back(&desk),
            rows::refresh(&desk, &[4]),
            rows::one(&desk, 5)
        );
        assert_eq!(desk.asked(), [vec![1], vec![2], vec![4], vec![3, 5]]);
    })
    .await;
}

#[cached(name = "batching.sources", bulk = ids, batch, lag = "1h")]
async fn sources(ids: &[u64]) -> HashMap<u64, String> {
    let source = choose_source("primary", "replica");
    ids.iter().map(|id| (*id, source.to_owned())).collect()
}

#[tokio::test]
async fn one_changed_key_sends_the_whole_query_to_the_primary() {
    let clock = hydracache::testing::ManualClock::new();
    let test = async {
        sources::one(0).await;
        clock.advance(std::time::Duration::from_hours(2));
        assert_eq!(
            join_all([1, 2].map(sources::one)).await,
            ["replica"; 2].map(|source| Some(source.into()))
        );
        sources::invalidate(&2).await.unwrap();
        assert_eq!(
            join_all([3, 2].map(sources::one)).await,
            ["primary"; 2].map(|source| Some(source.into()))
        );
        assert_eq!(sources::stats().primary_loads, 3);
    };
    runtime_over(HydraCache::local().clock(clock.clone()).build()).scope(test).await;
}

#[cfg(feature = "audit")]
#[tokio::test]
async fn an_audited_test_counts_the_same_queries() {
    let desk = Desk::default();
    let test = async {
        each(&desk, 0..3).await;
        each(&desk, 0..3).await;
        let stats = rows::stats();
        assert_eq!((stats.bulk_queries, stats.audit_loads, &desk.asked()[0][..]), (1, 3, &[0, 1, 2][..]));
    };
    runtime_over(HydraCache::local().audit("test-hits".parse::<Audit>().unwrap()).build()).scope(test).await;
}
