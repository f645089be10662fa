//! A stream that is deleted or purged costs a replica few flushes, and no invalidation.

use std::time::Duration;

use hydracache_cluster::NatsBus;
use hydracache_cluster::async_nats::{self, jetstream};
use hydracache_runtime::{CacheOptions, ErrorKind, HydraCache};
use test_tools::proxy::Proxy;
use test_tools::wait::until;

use crate::{server, unique};

async fn replica(url: &str, stream: &str) -> HydraCache {
    let bus = NatsBus::new(async_nats::connect(url).await.unwrap()).unwrap();
    HydraCache::local().invalidation_bus(bus.stream(stream).max_lag(Duration::from_secs(600))).build()
}

async fn store(cache: &HydraCache, key: &str) {
    cache.get_or_insert_with(key, CacheOptions::new(), || async { 0 }).await.unwrap();
}

async fn until_invalidated(writer: &HydraCache, reader: &HydraCache) {
    store(reader, "fence").await;
    until("a write is confirmed", async || writer.invalidate_key("fence").await.is_ok()).await;
    until("the invalidation arrives", async || !reader.contains_key("fence").await).await;
}

/// The reader is cut off while five peers write, and until the stream is lost.
async fn assert_few_flushes(url: &str, lose: impl AsyncFnOnce(&jetstream::Context, &str)) {
    let stream = unique();
    let admin = jetstream::new(async_nats::connect(url).await.unwrap());
    let proxy = Proxy::to(url);
    let reader = replica(&proxy.url, &stream).await;
    let mut peers = Vec::new();
    for _ in 0..5 {
        peers.push(replica(url, &stream).await);
    }
    until_invalidated(&peers[0], &reader).await;
    store(&reader, "row").await;
    proxy.set_target(None);
    for peer in &peers {
        peer.invalidate_key("row").await.unwrap();
    }
    lose(&admin, &stream).await;
    proxy.fail_over(url);
    until("the loss is noticed", async || !reader.contains_key("row").await).await;
    for peer in &peers {
        until_invalidated(peer, &reader).await;
    }
    let flushes = reader.stats().flushes;
    assert!(flushes <= 3, "{flushes} flushes");
}

#[tokio::test]
async fn a_deleted_stream_costs_few_flushes() {
    let Some(url) = server() else { return };
    assert_few_flushes(&url, async |admin, stream| {
        admin.delete_stream(stream).await.unwrap();
    })
    .await;
}

#[tokio::test]
async fn a_purged_stream_costs_few_flushes() {
    let Some(url) = server() else { return };
    assert_few_flushes(&url, async |admin, stream| {
        admin.get_stream(stream).await.unwrap().purge().await.unwrap();
    })
    .await;
}

#[tokio::test]
async fn a_newcomer_flushes_once_on_a_full_stream() {
    let Some(url) = server() else { return };
    let stream = unique();
    let config = jetstream::stream::Config {
        name: stream.clone(),
        subjects: vec![stream.clone()],
        max_messages: 40,
        ..Default::default()
    };
    jetstream::new(async_nats::connect(&url).await.unwrap()).create_stream(config).await.unwrap();
    let mut peers = Vec::new();
    for _ in 0..4 {
        peers.push(replica(&url, &stream).await);
    }
    for peer in peers.iter().cycle().take(60) {
        peer.invalidate_key("other").await.unwrap();
    }
    let newcomer = replica(&url, &stream).await;
    for peer in peers.iter().cycle().take(8) {
        until_invalidated(peer, &newcomer).await;
    }
    assert_eq!(newcomer.stats().flushes, 1);
}

#[tokio::test]
async fn catch_up_names_the_setups_that_have_it() {
    let Some(url) = server() else { return };
    let error = replica(&url, &unique()).await.catch_up().await.unwrap_err();
    assert!(error.kind() == ErrorKind::Configuration && error.to_string().contains("`RedisBus`"), "{error}");
}
