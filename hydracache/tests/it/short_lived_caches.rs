//! Each request has its own cache, which functions choose with `cache = EXPRESSION`.

use std::future::pending;
use std::pin::pin;
use std::sync::Arc;

use futures_util::FutureExt as _;
use hydracache::CacheOptions;
use hydracache::prelude::*;
use test_tools::wait::until_blocking;

use crate::support::{isolated, isolated_sync, poll_once};

#[cached(cache = cache, skip(cache, row), tags = ["cart"])]
fn tagged(cache: &HydraCache, row: &Arc<u8>) -> Arc<u8> {
    Arc::clone(row)
}

#[cached(cache = cache, skip(cache, row))]
fn untagged(cache: &HydraCache, id: u8, row: &Arc<u8>) -> Arc<u8> {
    Arc::clone(row)
}

#[invalidates(tags = ["cart"])]
async fn by_tag() {
    pending::<()>().await;
}

#[invalidates(untagged(cache, *result), new_row = false)]
async fn by_result(cache: &HydraCache) -> Result<u8, &'static str> {
    pending().await
}

fn assert_is_freed(cache: HydraCache, row: &Arc<u8>) {
    assert!(Arc::strong_count(row) > 1, "the cache has the row");
    drop(cache);
    until_blocking("the cache is freed", || Arc::strong_count(row) == 1);
}

#[test]
fn a_running_write_does_not_keep_a_cache_that_has_taken_over_its_hiding() {
    isolated_sync(|| {
        let mut write = pin!(by_tag());
        assert!(poll_once(&mut write).is_pending());
        let (cache, row) = (HydraCache::local().build(), Arc::new(1));
        tagged(&cache, &row);
        assert_is_freed(cache, &row);
    });
}

#[test]
fn a_write_that_does_not_know_its_entry_keeps_no_other_cache() {
    isolated_sync(|| {
        let [own, other] = [(); 2].map(|()| HydraCache::local().build());
        let row = Arc::new(1);
        untagged(&other, 1, &row);
        let mut write = pin!(by_result(&own));
        assert!(poll_once(&mut write).is_pending());
        assert_eq!(*untagged(&other, 1, &Arc::new(2)), 2, "the write hides the entry there");
        untagged(&other, 2, &row);
        assert_is_freed(other, &row);
    });
}

#[test]
fn a_target_that_cannot_be_evaluated_again_reaches_each_cache() {
    #[invalidates(untagged(cache, id.unwrap()))]
    fn forget(cache: &HydraCache, id: &mut Option<u8>) {
        *id = None;
    }
    isolated_sync(|| {
        let [own, other] = [(); 2].map(|()| HydraCache::local().build());
        let read = |row| [&own, &other].map(|cache| *untagged(cache, 2, &Arc::new(row)));
        assert_eq!([read(1), read(2)], [[1; 2]; 2]);
        forget(&own, &mut Some(1));
        assert_eq!(read(3), [3; 2]);
    });
}

#[tokio::test]
async fn a_cache_of_functions_without_tags_takes_over_no_paused_tag() {
    isolated(async {
        assert!(by_tag().now_or_never().is_none());
        let cache = HydraCache::local().build();
        untagged(&cache, 1, &Arc::new(1));
        for row in [1_u8, 2] {
            let options = CacheOptions::new().tag("cart");
            let read = cache.get_or_insert_with("cart", options, move || async move { row });
            assert_eq!(read.await.unwrap(), 1);
        }
    })
    .await;
}
