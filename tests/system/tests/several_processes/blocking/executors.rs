//! Many blocking calls in one poll, in each kind of executor.

use std::collections::HashMap;

use hydracache::prelude::*;
use hydracache_cluster::RedisBus;
use test_fixtures::nodes::three;
use test_tools::servers::redis;
use tokio::runtime::Builder;
use tokio::task::{LocalSet, spawn_blocking, spawn_local};

use super::{TIMEOUT, on_redis, unique};
use crate::cluster::runtimes;

/// More than the budget of a task allows.
const CALLS: u32 = 150;

#[cached(name = "blocking.row", tags = ["blocking:{id}"], skip(source))]
fn row(id: u32, source: u32) -> u32 {
    source
}

#[cached(bulk = ids, entries = row(*ids))]
fn rows(ids: &[u32]) -> HashMap<u32, u32> {
    ids.iter().map(|id| (*id, 0)).collect()
}

#[invalidates(tags = ["blocking:{id}"])]
fn write(id: u32) {}

type Work = Box<dyn FnOnce() + Send>;

/// Runs work inside one poll of a task, or on a thread without a runtime.
fn in_each_executor(work: impl Fn() -> Work) {
    let in_task = |work: Work| async { tokio::spawn(async { work() }).await.unwrap() };
    let in_local_task = |work: Work| async { spawn_local(async { work() }).await.unwrap() };
    let many = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    work()();
    many.block_on(async { work()() });
    many.block_on(in_task(work()));
    many.block_on(async { spawn_blocking(work()).await.unwrap() });
    LocalSet::new().block_on(&many, in_local_task(work()));
    Builder::new_current_thread().enable_all().build().unwrap().block_on(in_task(work()));
    #[cfg(feature = "actix-web")]
    actix_web::rt::System::new().block_on(in_local_task(work()));
}

#[test]
fn a_healthy_tier_never_times_out() {
    let Some(url) = redis() else { return };
    in_each_executor(|| {
        let cache = on_redis(&url, &unique()).build();
        let caches = Runtime::builder().cache(cache.clone()).build().unwrap();
        Box::new(move || {
            caches.sync_scope(|| {
                assert_eq!(rows(&(CALLS..2 * CALLS).collect::<Vec<_>>()).len(), CALLS as usize);
                for id in 0..CALLS {
                    assert_eq!(row(id, 1), 1);
                    write(id);
                    let status = cache.tier_status().unwrap();
                    assert_eq!((status.failures, status.skipped, status.waiting_invalidations), (0, 0, 0));
                }
            });
            cache.drain_blocking(TIMEOUT).unwrap();
        })
    });
}

#[test]
fn a_bus_has_each_invalidation_when_its_write_returns() {
    let Some(url) = redis() else { return };
    in_each_executor(|| {
        let cache =
            HydraCache::local().invalidation_bus(RedisBus::connect(&url).unwrap().stream(unique())).build();
        let caches = Runtime::builder().cache(cache.clone()).build().unwrap();
        Box::new(move || {
            for id in 0..CALLS {
                caches.sync_scope(|| write(id));
                assert_eq!(cache.stats().distributed_invalidations_published, u64::from(id) + 1);
            }
        })
    });
}

/// The nodes are started in the runtime whose only thread then blocks.
#[tokio::test]
async fn a_blocking_write_is_final_in_a_cluster() {
    let [a, b, c] = three().await;
    let [here, there, _] = runtimes([&a.cache, &b.cache, &c.cache]).await;
    let work = || -> Work {
        let (here, there, cache) = (here.clone(), there.clone(), a.cache.clone());
        Box::new(move || {
            for id in 0..5 {
                there.sync_scope(|| row(id, 1));
                here.sync_scope(|| write(id));
                assert_eq!(there.sync_scope(|| row::peek(id)), None);
            }
            cache.invalidate_tag("blocking:0").wait_blocking().unwrap();
        })
    };
    work()();
    std::thread::scope(|scope| drop(scope.spawn(|| in_each_executor(work))));
}
