//! `NatsBus` on a real server.

#![allow(clippy::unwrap_used, reason = "clippy recognises test functions, but not their helpers")]

mod dead_node;
mod lost_stream;

use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;
use std::thread;

use hydracache_cluster::{NatsBus, async_nats};
use hydracache_runtime::{CacheOptions, HydraCache};
use test_tools::servers as shared;
use test_tools::wait::until;
use tokio::runtime::Runtime;

/// The runtime of the clients. It lasts longer than each test.
static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
    tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap()
});

fn server() -> Option<String> {
    shared::server("HYDRACACHE_TEST_NATS")
}

fn client() -> async_nats::Client {
    let url = server().expect("the tests are skipped without a server");
    // On a thread of its own, because some tests already run in a runtime.
    thread::spawn(|| RUNTIME.block_on(async_nats::connect(url)).unwrap()).join().unwrap()
}

fn unique() -> String {
    format!("test-{:x}", RandomState::new().hash_one(0))
}

hydracache_runtime::bus_suite!(
    jetstream,
    |capacity: usize| NatsBus::new(client()).unwrap().stream(unique()).capacity(capacity),
    if server().is_some()
);

#[tokio::test]
async fn invalidations_arrive_also_after_the_stream_was_deleted() {
    if server().is_none() {
        return;
    }
    let (client, stream) = (client(), unique());
    let context = async_nats::jetstream::new(client.clone());
    let [here, there] = [(); 2].map(|()| {
        let bus = NatsBus::new(client.clone()).unwrap().stream(&stream);
        HydraCache::local().invalidation_bus(bus).build()
    });
    for _ in 0..3 {
        there.get_or_insert_with("user:1", CacheOptions::new().tag("users"), || async { 1 }).await.unwrap();
        // In later rounds the first attempt can fail. The cache publishes the message again.
        drop(here.invalidate_tag("users").await);
        until("the invalidation arrives", async || !there.contains_key("user:1").await).await;
        context.delete_stream(&stream).await.unwrap();
    }
}

#[tokio::test]
async fn a_blocking_write_waits_unless_it_would_stop_the_client() {
    let Some(url) = server() else { return };
    let bus = NatsBus::new(async_nats::connect(url).await.unwrap()).unwrap().stream(unique());
    let cache = HydraCache::local().invalidation_bus(bus).build();
    let error = cache.invalidate_tag("users").wait_blocking().unwrap_err();
    assert!(error.to_string().contains("`spawn_blocking`"), "{error}");
    tokio::task::spawn_blocking(move || cache.invalidate_tag("users").wait_blocking())
        .await
        .unwrap()
        .unwrap();
}
