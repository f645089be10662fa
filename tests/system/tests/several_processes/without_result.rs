//! An insert whose tag uses `result` fails after its statement, and another process has cached the table.

use std::time::Duration;

use hydracache::prelude::*;
use hydracache::tier::{Marker, RedisTier};
use test_fixtures::nodes::three;
use test_tools::servers::redis;

const HUNG: Duration = Duration::from_mins(1);

#[derive(Debug, Clone, serde::Serialize, serde::Deserialize, HydraCacheEntity)]
#[hydracache(entity = "ferry", collection = "ferries")]
struct Ferry {
    #[hydracache(id)]
    id: usize,
}

#[cached(skip(rows))]
async fn ferries(rows: usize) -> Vec<Ferry> {
    (0..rows).map(|id| Ferry { id }).collect()
}

#[cached(skip(rows), tags = ["ferry:*"])]
async fn count(rows: usize) -> usize {
    rows
}

#[cached(skip(rows), tags = ["ferry:{name}"])]
async fn by_name(name: &str, rows: usize) -> Option<Ferry> {
    (rows > 1).then_some(Ferry { id: 1 })
}

#[invalidates(tags = ["ferry:{result.id}"], new_row)]
async fn insert() -> Result<Ferry, &'static str> {
    Err("the mail server is down")
}

fn runtime(cache: &HydraCache) -> Runtime {
    Runtime::builder().cache(cache.clone()).build().unwrap()
}

/// What a process answers while the table has this many rows.
async fn answers(cache: &HydraCache, rows: usize) -> (usize, usize, bool) {
    let reads =
        async { (ferries(rows).await.len(), count(rows).await, by_name("tern", rows).await.is_some()) };
    runtime(cache).scope(reads).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_node_of_a_cluster_sees_the_row_when_the_error_returns() {
    let [writer, reader, _third] = three().await;
    assert_eq!(answers(&reader.cache, 1).await, (1, 1, false));
    assert!(runtime(&writer.cache).scope(insert()).await.is_err());
    assert_eq!(answers(&reader.cache, 2).await, (2, 2, true));
}

#[tokio::test]
async fn the_records_in_redis_are_invalidated() {
    let Some(url) = redis() else { return };
    let prefix = format!("without-result-{:?}", Marker::random());
    let process = || {
        HydraCache::local().tier(RedisTier::connect(url.clone()).prefix(&prefix)).tier_timeout(HUNG).build()
    };
    let first = process();
    assert_eq!(answers(&first, 1).await, (1, 1, false));
    first.drain(HUNG).await.unwrap();
    assert!(runtime(&process()).scope(insert()).await.is_err());
    assert_eq!(answers(&process(), 2).await, (2, 2, true));
}
