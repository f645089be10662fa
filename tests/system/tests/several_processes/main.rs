//! Annotated functions in processes that share a cluster, a Redis or a change feed. That includes the
//! functions that the owner of a key runs for others: within a `HydraCluster`, and over plain HTTP.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod advice;
mod blocking;
mod cluster;
mod fleet;
mod frozen;
mod gate;
mod gauges;
mod incidents;
mod kinds_of_values;
mod lambda;
mod nested;
mod pools;
mod replicas;
mod row_tags;
mod without_result;

use std::sync::Arc;

use hydracache::cluster::{ClusterCandidate, ClusterGeneration, InMemoryCluster};
use hydracache::{HydraCache, cached};
use hydracache_cluster::http::{
    AxumPeerFetchService, OwnerLoadDescriptor, OwnerLoadRegistry, PeerFetchReadThrough,
};
use test_tools::{log, random, speed};

#[cached(name = "http.square", loader)]
async fn square(number: u32) -> u64 {
    u64::from(number) * u64::from(number)
}

#[tokio::test]
async fn a_member_finds_its_annotated_functions_by_itself() {
    let generation = ClusterGeneration::new(1);
    let cache = Arc::new(HydraCache::local().build());
    let service = AxumPeerFetchService::new("member-a", generation, cache);
    let routes = service.with_owner_loads(OwnerLoadRegistry::discovered()).routes();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, routes).await });

    let cluster = InMemoryCluster::new("orders");
    let member = ClusterCandidate::member("member-a").generation(generation).peer_fetch_base_url(url);
    cluster.join_member(member).unwrap();
    let near = HydraCache::local().build();
    let load = OwnerLoadDescriptor::new("http.square").arg("number", 12_u32);
    let owner = cluster.owner_for_key("square:12");
    let outcome = PeerFetchReadThrough::new(near.clone()).get_or_load_encoded(owner, load).await.unwrap();
    assert!(outcome.is_hit(), "{outcome:?}");
    assert_eq!(near.get::<u64>("square:12").await.unwrap(), Some(144));
    assert_eq!(square(12).await, 144);
}
