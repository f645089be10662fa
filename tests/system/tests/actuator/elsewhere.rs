//! What is beyond the process: the cluster and the second tier.

use std::sync::Arc;

use hydracache::HydraCache;
use hydracache::actuator::HydraCacheActuator;
use hydracache::cluster::{ClusterCandidate, InMemoryCluster};
use hydracache::registry::HydraCacheRegistry;
use hydracache::testing::InMemoryTier;
use serde_json::json;

use super::client::Client;

fn client(cache: HydraCache) -> Client {
    Client::of(HydraCacheActuator::new(HydraCacheRegistry::new().with_cache("main", cache)))
}

#[tokio::test]
async fn the_cluster_is_listed_with_the_shares_of_its_members() {
    let cluster = Arc::new(InMemoryCluster::new("orders"));
    cluster.join_member(ClusterCandidate::member("b").weight(3)).unwrap();
    cluster.join_member(ClusterCandidate::client("web")).unwrap();
    let cache = HydraCache::member().shared_cluster(cluster.clone()).node_id("a").start().await.unwrap();
    let client = client(cache);
    let root = client.get("").await;
    assert_eq!((&root["cluster"], &root["tier"], &root["node"]), (&json!(true), &json!(false), &json!("a")));
    let report = client.get("/cluster").await;
    assert_eq!(
        (&report["name"], &report["node"], &report["epoch"]),
        (&json!("orders"), &json!("a"), &json!(3))
    );
    let shares: Vec<_> = report["members"].as_array().unwrap().iter().map(|node| &node["owns"]).collect();
    assert_eq!(shares, [&json!(0.25), &json!(0.75), &json!(0.0)]);
    let owner = client.get("/cluster/ownership?key=order:7").await;
    let expected = cluster.owner_for_key("order:7").owner.unwrap();
    assert_eq!((&owner["owner"], &owner["members"]), (&json!(expected.node_id()), &json!(2)));
}

#[tokio::test]
async fn the_second_tier_is_described() {
    let cache = HydraCache::local().tier(InMemoryTier::new()).build();
    let client = client(cache.clone());
    cache.put("key", 1_u32, hydracache::CacheOptions::new()).await.unwrap();
    assert_eq!(cache.get::<u32>("other").await.unwrap(), None);
    let tier = client.get("/tier").await;
    assert_eq!(
        (&tier["state"], &tier["misses"], &tier["opened_breaker"]),
        (&json!("connected"), &json!(1), &json!(0))
    );
    assert!(tier["round_trip_ms"]["p99"].as_f64().unwrap() > 0.0, "{tier}");
    assert_eq!(client.get("").await["tier"], json!(true));
}
