//! Clusters within one process, in whole programs with the manual API.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use hydracache::cluster::{
    ClusterCandidate, ClusterControlPlane, ClusterDiscovery, ClusterGeneration, ClusterPeerFetch,
    ClusterPeerFetchRequest, InMemoryCluster, InMemoryClusterDiscovery, InMemoryPeerFetch,
};
use hydracache::event::CacheEventOrigin;
use hydracache::{CacheOptions, CacheResult, HydraCache};

#[tokio::test]
async fn a_member_and_a_client_join_through_any_control_plane() -> CacheResult<()> {
    let control_plane: Arc<dyn ClusterControlPlane> = Arc::new(InMemoryCluster::new("shop"));
    let member = HydraCache::member().control_plane(control_plane.clone()).node_id("store-1").start().await?;
    let client = HydraCache::client().control_plane(control_plane).node_id("web-1").connect().await?;
    assert_eq!(member.cluster_diagnostics().unwrap().member_count, 1);
    assert_eq!(client.cluster_diagnostics().unwrap().client_count, 1);
    Ok(())
}

#[tokio::test]
async fn any_discovery_learns_of_a_new_client() -> CacheResult<()> {
    let discovery: Arc<dyn ClusterDiscovery> = Arc::new(InMemoryClusterDiscovery::new());
    let cluster = Arc::new(InMemoryCluster::new("shop"));
    let client = HydraCache::client().shared_cluster(cluster).discovery(discovery).node_id("web-1");
    let client = client.connect().await?;
    assert_eq!(client.cluster_diagnostics().unwrap().client_count, 1);
    assert!(client.cluster_discovery_diagnostics().unwrap().has_candidates());
    Ok(())
}

#[tokio::test]
async fn a_member_invalidates_the_near_cache_of_a_client() -> CacheResult<()> {
    let cluster = Arc::new(InMemoryCluster::new("shop"));
    let discovery = Arc::new(InMemoryClusterDiscovery::new());
    let member = HydraCache::member()
        .cluster("shop")
        .shared_cluster(cluster.clone())
        .shared_discovery(discovery.clone())
        .node_id("store-1")
        .generation(ClusterGeneration::new(1))
        .bind("127.0.0.1:7100")
        .diagnostics_endpoint("http://127.0.0.1:3100")
        .start()
        .await?;
    let client = HydraCache::client()
        .cluster("shop")
        .shared_cluster(cluster)
        .shared_discovery(discovery.clone())
        .node_id("web-1")
        .generation(ClusterGeneration::new(1))
        .bootstrap("127.0.0.1:7100")
        .near_cache_capacity(500)
        .default_ttl(Duration::from_secs(30))
        .connect()
        .await?;

    client.put("price:9", 250_u32, CacheOptions::new().tag("prices")).await?;
    let mut events = client.subscribe_tag("prices");
    member.invalidate_tag("prices").await?;
    let event = events.recv().await.expect("the cache exists");
    assert_eq!(event.origin(), CacheEventOrigin::DistributedBus);
    assert!(!client.contains_key("price:9").await);

    let diagnostics = client.cluster_diagnostics().unwrap();
    assert_eq!((diagnostics.member_count, diagnostics.client_count), (1, 1));
    assert_eq!((diagnostics.participant_count(), diagnostics.bootstrap_count()), (2, 1));
    assert!(diagnostics.is_client_role() && diagnostics.has_bootstrap());
    assert!(
        diagnostics.has_members() && diagnostics.has_clients() && diagnostics.has_multiple_participants()
    );
    assert!(diagnostics.lifecycle.is_running() && diagnostics.is_operational());
    assert_eq!(client.cluster_discovery_diagnostics().unwrap().candidate_count(), 2);
    assert_eq!(discovery.candidates().len(), 2);

    assert!(client.leave_cluster().await?.is_some());
    let diagnostics = client.cluster_diagnostics().unwrap();
    assert_eq!(diagnostics.client_count, 0);
    assert!(diagnostics.lifecycle.is_stopped() && !diagnostics.is_operational());
    Ok(())
}

#[test]
fn a_cluster_names_the_owner_of_a_key_and_counts_the_question() -> CacheResult<()> {
    let cluster = InMemoryCluster::new("shop");
    for node in ["store-1", "store-2"] {
        cluster.join_member(ClusterCandidate::member(node))?;
    }
    let owner = cluster.owner_for_key("price:9");
    assert!(owner.has_owner());
    assert_eq!((owner.member_count, owner.resolver), (2, "rendezvous"));
    let ownership = cluster.ownership_diagnostics();
    assert_eq!((ownership.resolver, ownership.resolutions, ownership.owner_found()), ("rendezvous", 1, 1));
    Ok(())
}

#[tokio::test]
async fn peers_return_what_they_have() -> CacheResult<()> {
    let peers = InMemoryPeerFetch::new();
    peers.put("store-1", "price:9", Bytes::from_static(b"encoded"));
    assert!(peers.fetch(ClusterPeerFetchRequest::new("store-1", "price:9")).await?.is_hit());
    assert!(!peers.fetch(ClusterPeerFetchRequest::new("store-2", "price:9")).await?.is_hit());
    Ok(())
}
