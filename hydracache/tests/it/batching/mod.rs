//! `batch`: concurrent misses share one query.

mod callers;
mod deadlines;
mod groups;
mod histories;
mod sizes;
mod slow;
mod timeouts;
mod with_features;

use std::collections::HashMap;
use std::time::Duration;

use futures_util::future::join_all;
use hydracache::settings::HydraCacheConfig;
use hydracache::{HydraCache, Runtime, cached};

use crate::support::{Desk, isolated, poll_once, settle, simulated};

/// The ids that the source leaves out, fails for, and panics for.
const MISSING: u64 = 404;
const BAD: u64 = 500;
const FATAL: u64 = 666;

/// Not `Clone`, like the error of sqlx.
#[derive(Debug, PartialEq)]
struct Failed;

async fn query(desk: &Desk, ids: &[u64]) -> Result<HashMap<u64, u64>, Failed> {
    desk.load(ids).await.map_err(|_| Failed)?;
    assert!(!ids.contains(&FATAL), "a fatal key");
    let found = ids.iter().filter(|id| **id != MISSING).map(|id| (*id, id * 10));
    if ids.contains(&BAD) { Err(Failed) } else { Ok(found.collect()) }
}

#[cached(name = "batching.rows", bulk = ids, batch, skip(desk), tags = ["batching:{ids}"])]
async fn rows(desk: &Desk, ids: &[u64]) -> Result<HashMap<u64, u64>, Failed> {
    query(desk, ids).await
}

#[cached(name = "batching.threes", bulk = ids, batch = 3, skip(desk))]
async fn threes(desk: &Desk, ids: Vec<u64>) -> Result<HashMap<u64, u64>, Failed> {
    query(desk, &ids).await
}

fn each(
    desk: &Desk,
    ids: impl IntoIterator<Item = u64>,
) -> impl Future<Output = Vec<Result<Option<u64>, Failed>>> {
    join_all(ids.into_iter().map(|id| rows::one(desk, id)).collect::<Vec<_>>())
}

/// Caching is off, but calls of `rows` are merged.
fn switched_off() -> Runtime {
    with_settings(r#"{ "enabled": false, "functions": { "batching.rows": { "batch_when_off": true } } }"#)
}

fn with_settings(settings: &str) -> Runtime {
    let config: HydraCacheConfig = serde_json::from_str(settings).unwrap();
    Runtime::builder().named("side", HydraCache::local()).config(config).build().unwrap()
}

#[tokio::test]
async fn the_misses_of_one_join_are_one_query() {
    // `join_all` polls few futures in another way than many.
    for count in [2, 30, 31, 300] {
        isolated(async {
            let desk = Desk::default();
            rows::put(&0, 7).await.unwrap();
            let found = each(&desk, (0..=count).chain([MISSING, 1])).await;
            assert_eq!((&found[0], &found[2]), (&Ok(Some(7)), &Ok(Some(20))));
            assert_eq!(found[found.len() - 2..], [Ok(None), Ok(Some(10))]);
            assert_eq!(desk.asked(), [(1..=count).chain([MISSING]).collect::<Vec<_>>()]);
            assert_eq!((rows::stats().bulk_queries, rows::stats().bulk_keys), (1, count + 1));
            each(&desk, 0..=count).await;
            assert_eq!(desk.loads(), 1, "all are stored");
        })
        .await;
    }
}

#[test]
fn a_lone_miss_needs_two_polls_and_no_timer() {
    crate::support::isolated_sync(|| {
        let desk = Desk::default();
        let mut call = Box::pin(rows::one(&desk, 1));
        assert!(poll_once(&mut call).is_pending());
        assert_eq!(poll_once(&mut call), Ok(Some(10)).into());
    });
}

#[tokio::test]
async fn a_batch_has_at_most_its_limit_of_keys() {
    isolated(async {
        let desk = Desk::default();
        join_all(
            [vec![1], vec![2, 3], vec![4, 5], vec![6, 7], vec![8], vec![9, 10, 11, 12]]
                .map(|ids| threes(&desk, ids)),
        )
        .await;
        let mut asked = desk.asked();
        asked.sort();
        assert_eq!(asked, [vec![1, 2, 3], vec![4, 5], vec![6, 7, 8], vec![9, 10, 11, 12]]);
    })
    .await;
}

#[test]
fn misses_of_different_tasks_collect_while_the_source_is_busy() {
    simulated(HydraCache::local(), async || {
        let desk = Desk::closed();
        let mut tasks = Vec::new();
        for id in 0..20 {
            let desk = desk.clone();
            tasks.push(hydracache::spawn(async move { rows::one(&desk, id).await }));
            settle().await;
        }
        assert_eq!(desk.loads(), 4);
        tokio::time::sleep(Duration::from_millis(49)).await;
        assert_eq!(desk.loads(), 4);
        desk.open(20);
        for (id, task) in (0..).zip(tasks) {
            assert_eq!(task.await.unwrap(), Ok(Some(id * 10)));
        }
        assert_eq!(desk.loads(), 5, "{:?}", desk.asked());
    });
}

#[tokio::test]
async fn a_batch_does_not_wait_for_queries_that_hang() {
    isolated(async {
        let (hung, desk) = (Desk::closed(), Desk::default());
        for id in 0..4 {
            let hung = hung.clone();
            hydracache::spawn(async move { rows::one(&hung, id).await });
            settle().await;
        }
        assert_eq!((rows::one(&desk, 4).await, hung.loads()), (Ok(Some(40)), 4));
    })
    .await;
}

#[tokio::test]
async fn while_caching_is_switched_off_each_call_runs_with_its_own_arguments() {
    let cache_off = crate::support::runtime_over(HydraCache::local().enabled(false).build());
    let function_off = with_settings(r#"{ "functions": { "batching.rows": { "enabled": false } } }"#);
    for runtime in [with_settings(r#"{ "enabled": false }"#), cache_off, function_off] {
        let (admin, guest) = (Desk::default(), Desk::default());
        runtime.scope(join_all([rows::one(&admin, 1), rows::one(&guest, 2)])).await;
        assert_eq!((admin.asked(), guest.asked()), (vec![vec![1]], vec![vec![2]]));
    }
}

#[tokio::test]
async fn a_setting_keeps_the_merging_while_caching_is_switched_off() {
    let (runtime, desk) = (switched_off(), Desk::default());
    for _ in 0..2 {
        assert_eq!(runtime.scope(each(&desk, [1, 2, 1])).await, [10, 20, 10].map(|row| Ok(Some(row))));
    }
    assert_eq!(desk.asked(), [[1, 2], [1, 2]]);
}

#[tokio::test]
async fn an_invalidation_during_the_query_discards_its_key_alone() {
    isolated(async {
        let desk = Desk::closed();
        let write = async {
            settle().await;
            assert_eq!(desk.asked(), [[1, 2, 3, 4]]);
            rows::invalidate(&1).await.unwrap();
            Runtime::current().default_cache().invalidate_tag("batching:3").await.unwrap();
            desk.open(2);
            rows::one(&desk, 3).await.unwrap();
            assert_eq!(desk.asked()[1], [3], "a later call does not take the old row");
            rows::invalidate(&3).await.unwrap();
        };
        tokio::join!(each(&desk, 1..=4), write);
        assert_eq!([1, 2, 3, 4].map(|id| rows::peek(&id)), [None, Some(20), None, Some(40)]);
    })
    .await;
}
