//! Caches as nodes of a cluster: who belongs to it, who owns a key, and whose invalidations count.

use std::sync::Arc;

use async_trait::async_trait;
use hydracache_runtime::{
    CacheEventKind, CacheEventOrigin, CacheEventRecvError, CacheResult, ClusterCandidate, ClusterChange,
    ClusterControlPlane, ClusterDiscovery, ClusterGeneration, ClusterLifecycle, ErrorKind, HydraCache,
    InMemoryCluster, InMemoryClusterDiscovery, InMemoryInvalidationBus,
};

use crate::support::{WRAPPED, assert_says, soon, tagged};

fn cluster() -> Arc<InMemoryCluster> {
    Arc::new(InMemoryCluster::new("orders"))
}

async fn member(cluster: &Arc<InMemoryCluster>, id: &str) -> HydraCache {
    HydraCache::member().shared_cluster(Arc::clone(cluster)).node_id(id).start().await.unwrap()
}

/// A member in a given generation.
async fn started(cluster: &Arc<InMemoryCluster>, id: &str, generation: u64) -> CacheResult<HydraCache> {
    let member = HydraCache::member().shared_cluster(Arc::clone(cluster)).node_id(id);
    member.generation(ClusterGeneration::new(generation)).start().await
}

#[tokio::test]
async fn an_invalidation_reaches_all_other_nodes() {
    let cluster = cluster();
    let (a, b) = (member(&cluster, "a").await, member(&cluster, "b").await);
    let c = HydraCache::client().shared_cluster(cluster).node_id("c").connect().await.unwrap();
    for cache in [&a, &b, &c] {
        crate::bus_support::store(cache, "user:42", 42_u64, tagged("users"));
    }
    let (mut at_b, mut at_c) = (b.subscribe_mutations(), c.subscribe_mutations());
    a.invalidate_tag("users").await.unwrap();
    for events in [&mut at_b, &mut at_c] {
        let event = soon(events.recv()).await.unwrap();
        assert_eq!(
            (event.kind(), event.origin()),
            (CacheEventKind::TagInvalidated, CacheEventOrigin::DistributedBus)
        );
    }
    for cache in [&a, &b, &c] {
        assert_eq!(cache.get::<u64>("user:42").await.unwrap(), None);
    }
}

#[tokio::test]
async fn a_replaced_process_can_neither_join_nor_leave_nor_invalidate_elsewhere() {
    let cluster = cluster();
    let other = member(&cluster, "other").await;
    let old = started(&cluster, "a", 10).await.unwrap();
    let new = started(&cluster, "a", 11).await.unwrap();
    assert_eq!(old.cluster_diagnostics().unwrap().lifecycle, ClusterLifecycle::Replaced);
    assert!(!old.cluster_diagnostics().unwrap().is_operational());

    assert_says(started(&cluster, "a", 10).await, ErrorKind::NodeReplaced, &["`a`", "generation 11"]);
    assert_eq!(old.leave_cluster().await.unwrap(), None);
    assert!(new.cluster_diagnostics().unwrap().lifecycle.is_running());

    for cache in [&old, &other] {
        crate::bus_support::store(cache, "user:42", 42_u64, tagged("users"));
    }
    let refused = soon(async { old.invalidate_tag("users").await }).await;
    assert_says(refused, ErrorKind::NotConfirmed, &["generation 10", "replaced"]);
    assert!(!old.contains_key("user:42").await, "it is invalidated in its own process");
    // A later message of another publisher has arrived, and the refused one has not.
    let mut events = other.subscribe_mutations();
    new.invalidate_tag("orders").await.unwrap();
    assert_eq!(soon(events.recv()).await.unwrap().tag(), Some("orders"));
    assert!(other.contains_key("user:42").await);
}

#[tokio::test]
async fn a_cache_that_has_left_still_gets_invalidations() {
    let cluster = cluster();
    let (a, b) = (member(&cluster, "a").await, member(&cluster, "b").await);
    crate::bus_support::store(&b, "user:42", 42_u64, tagged("users"));
    let left = b.leave_cluster().await.unwrap().expect("it was a member");
    assert_eq!(left.node_id(), "b");
    assert!(b.cluster_diagnostics().unwrap().lifecycle.is_stopped());
    assert_eq!(b.leave_cluster().await.unwrap(), None, "it has left before");
    assert!(b.contains_key("user:42").await);

    let mut events = b.subscribe_mutations();
    a.invalidate_tag("users").await.unwrap();
    soon(events.recv()).await.unwrap();
    assert!(!b.contains_key("user:42").await);
}

#[tokio::test]
async fn subscribers_see_the_changes_in_order_and_learn_what_they_missed() {
    let cluster = cluster();
    let a = member(&cluster, "a").await;
    let mut changes = a.subscribe_cluster_membership().unwrap();
    let b = member(&cluster, "b").await;
    b.leave_cluster().await.unwrap();
    for expected in [(2, ClusterChange::Joined), (3, ClusterChange::Left)] {
        let event = soon(changes.recv()).await.unwrap();
        assert_eq!((event.epoch, event.change), expected);
        assert_eq!(event.node.node_id(), "b");
    }
    for n in 0..300 {
        cluster.join_member(ClusterCandidate::client(format!("client-{n}"))).unwrap();
    }
    assert_eq!(changes.recv().await, Err(CacheEventRecvError::Lagged(300 - 256)));
    assert_eq!(changes.recv().await.unwrap().node.node_id(), "client-44");
    assert_eq!(cluster.membership().nodes().clients().count(), 300);

    let mut rest = cluster.membership().subscribe();
    drop((a, b, cluster));
    assert_eq!(soon(rest.recv()).await, Err(CacheEventRecvError::Closed));
}

#[tokio::test]
async fn a_waiting_subscriber_is_woken() {
    let cluster = cluster();
    let mut changes = cluster.membership().subscribe();
    let waiting = tokio::spawn(async move { changes.recv().await.unwrap().node.node_id().to_owned() });
    tokio::task::yield_now().await;
    cluster.join_member(ClusterCandidate::member("a")).unwrap();
    assert_eq!(soon(waiting).await.unwrap(), "a");
}

#[tokio::test]
async fn members_own_keys_and_look_ups_are_counted() {
    let cluster = cluster();
    assert!(!cluster.owner_for_key("user:42").has_owner());
    let (a, _b) = (member(&cluster, "a").await, member(&cluster, "b").await);
    for n in 0..10 {
        let owner = cluster.owner_for_key(format!("user:{n}"));
        assert_eq!((owner.member_count, owner.epoch), (2, 2));
        assert!(["a", "b"].contains(&owner.owner.unwrap().node_id()));
    }
    let counted = a.cluster_ownership_diagnostics().unwrap();
    assert_eq!((counted.resolutions, counted.owner_found(), counted.without_owner), (11, 10, 1));
}

#[tokio::test]
async fn a_node_tells_the_others_how_to_reach_it() {
    let (cluster, discovery) = (cluster(), Arc::new(InMemoryClusterDiscovery::new()));
    let builder = HydraCache::member().shared_cluster(cluster.clone()).shared_discovery(discovery.clone());
    let a = builder.node_id("a").bind("10.0.0.1:7000").diagnostics_endpoint("http://10.0.0.1:3000");
    let a = a.start().await.unwrap();
    let nodes = cluster.membership().nodes();
    let known = nodes.get("a").unwrap();
    assert_eq!(
        (known.address(), known.diagnostics_endpoint()),
        (Some("10.0.0.1:7000"), Some("http://10.0.0.1:3000"))
    );
    assert_eq!(a.cluster_discovery_diagnostics().unwrap().candidate_count(), 1);
    a.leave_cluster().await.unwrap();
    assert!(!a.cluster_discovery_diagnostics().unwrap().has_candidates());
}

#[tokio::test]
async fn an_old_announcement_does_not_replace_a_newer_one() {
    let discovery = InMemoryClusterDiscovery::new();
    let candidate = |generation| ClusterCandidate::member("a").generation(ClusterGeneration::new(generation));
    for generation in [2, 1] {
        discovery.announce(candidate(generation)).await.unwrap();
    }
    discovery.withdraw("a", ClusterGeneration::new(1)).await.unwrap();
    assert_eq!(discovery.candidates(), [candidate(2)]);
    discovery.withdraw("a", ClusterGeneration::new(2)).await.unwrap();
    assert_eq!(discovery.candidates(), []);
}

/// A discovery that cannot announce anything.
#[derive(Debug)]
struct Unreachable;

#[async_trait]
impl ClusterDiscovery for Unreachable {
    async fn announce(&self, _: ClusterCandidate) -> CacheResult<()> {
        Err(hydracache_runtime::Error::Backend("no network"))
    }

    async fn withdraw(&self, _: &str, _: ClusterGeneration) -> CacheResult<()> {
        Err(hydracache_runtime::Error::Backend("no network"))
    }

    fn candidates(&self) -> Vec<ClusterCandidate> {
        Vec::new()
    }
}

#[tokio::test]
async fn a_node_that_cannot_be_announced_does_not_stay_in_the_cluster() {
    let cluster = cluster();
    let builder = HydraCache::member().shared_cluster(cluster.clone()).node_id("a");
    assert_says(builder.discovery(Arc::new(Unreachable)).start().await, ErrorKind::Backend, &["no network"]);
    assert_eq!(cluster.membership().nodes().members().count(), 0);
}

#[tokio::test]
async fn invalid_settings_are_listed_and_the_node_does_not_join() {
    let cluster = cluster();
    let nothing = HydraCache::client().start().await;
    assert_says(nothing, ErrorKind::Configuration, &["`shared_cluster`", "no `node_id`"]);
    let with_bus = HydraCache::local().invalidation_bus(InMemoryInvalidationBus::default());
    let builder = HydraCache::member().shared_cluster(cluster.clone()).cluster("payments").node_id("a");
    let wrong = builder.local(with_bus).start().await;
    assert_says(wrong, ErrorKind::Configuration, &["`payments`", "`orders`", "invalidation bus"]);
    let builder = HydraCache::member().shared_cluster(cluster.clone()).node_id("a");
    let wrong = builder.default_ttl(WRAPPED).start().await;
    assert_says(wrong, ErrorKind::Configuration, &["`default_ttl`"]);
    assert_eq!(cluster.membership().nodes().epoch(), 0);
}

#[tokio::test]
async fn a_local_cache_belongs_to_no_cluster() {
    let cache = HydraCache::local().build();
    assert_eq!(cache.cluster_diagnostics(), None);
    assert_eq!(cache.cluster_discovery_diagnostics(), None);
    assert_eq!(cache.cluster_ownership_diagnostics(), None);
    assert!(cache.subscribe_cluster_membership().is_none());
    assert_eq!(cache.leave_cluster().await.unwrap(), None);
}
