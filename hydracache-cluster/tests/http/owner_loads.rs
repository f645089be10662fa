//! Values that the owner of a key loads for others.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use hydracache_cluster::http::{
    AxumPeerFetchService, OwnerLoadDescriptor, OwnerLoadRegistry, OwnerLoadRequest, OwnerLoadValue,
    OwnerLoading, PeerFetchReadThrough, PeerFetchReadThroughStatus, PeerFetchStore,
};
use hydracache_runtime::{CacheOptions, CacheResult, ClusterGeneration, Error as CacheError, HydraCache};

use crate::{cluster, member, serve};

/// The number of requests that have arrived at the owner.
type Arrived = Arc<AtomicU32>;

/// Loaders call it, so its future must be `Send`.
async fn until(arrived: &Arrived, requests: u32) {
    let all = async {
        while arrived.load(Ordering::SeqCst) < requests {
            tokio::task::yield_now().await;
        }
    };
    test_tools::wait::within("the requests arrive", all).await;
}

/// A cache that counts the requests of others.
#[derive(Debug)]
struct Counted {
    cache: HydraCache,
    arrived: Arrived,
}

#[async_trait]
impl PeerFetchStore for Counted {
    async fn get(&self, key: &str) -> CacheResult<Option<Bytes>> {
        self.arrived.fetch_add(1, Ordering::SeqCst);
        PeerFetchStore::get(&self.cache, key).await
    }

    async fn load(&self, key: &str, loading: OwnerLoading) -> CacheResult<Option<Bytes>> {
        self.cache.load(key, loading).await
    }
}

fn counted(cache: &HydraCache, arrived: &Arrived) -> AxumPeerFetchService {
    let store = Counted { cache: cache.clone(), arrived: Arc::clone(arrived) };
    AxumPeerFetchService::new("member-a", ClusterGeneration::new(1), Arc::new(store))
}

async fn encoded(value: String, request: &OwnerLoadRequest) -> CacheResult<Option<OwnerLoadValue>> {
    let encoder = HydraCache::local().build();
    encoder.put("encoded", value, CacheOptions::new()).await?;
    let encoded = encoder.get_encoded("encoded").await?;
    Ok(encoded.map(|encoded| OwnerLoadValue::encoded(encoded, request.cache_options())))
}

static LOADS: AtomicU32 = AtomicU32::new(0);

/// A function that returns when this number of requests has arrived.
fn users(arrived: &Arrived, requests: u32) -> OwnerLoadRegistry {
    let arrived = Arc::clone(arrived);
    OwnerLoadRegistry::new().register("users.by-id", move |request| {
        let arrived = Arc::clone(&arrived);
        async move {
            let id = request.arg_u64("id").map_err(|error| CacheError::Backend(error.to_string()))?;
            LOADS.fetch_add(1, Ordering::SeqCst);
            until(&arrived, requests).await;
            encoded(format!("user-{id}"), &request).await
        }
    })
}

#[tokio::test]
async fn the_owner_loads_a_value_once_for_all_callers() {
    let owner = HydraCache::local().build();
    let arrived = Arrived::default();
    let service = counted(&owner, &arrived).with_owner_loads(users(&arrived, 20));
    let cluster = cluster(&serve(service.routes()).await, 1);
    let load = || {
        OwnerLoadDescriptor::new("users.by-id").tag("users").ttl(Duration::from_secs(60)).arg("id", 42_u64)
    };
    let caches = [(); 20].map(|()| HydraCache::local().build());
    let calls = caches.iter().map(|near| {
        let users = PeerFetchReadThrough::new(near.clone());
        let owner = cluster.owner_for_key("user:42");
        async move { users.get_or_load_encoded(owner, load()).await.unwrap() }
    });
    for outcome in futures_util::future::join_all(calls).await {
        assert!(outcome.is_hit(), "{outcome:?}");
    }
    assert_eq!(LOADS.load(Ordering::SeqCst), 1);
    for cache in caches.iter().chain([&owner]) {
        assert_eq!(cache.get::<String>("user:42").await.unwrap().as_deref(), Some("user-42"));
        cache.invalidate_tag("users").await.unwrap();
        assert_eq!(cache.get::<String>("user:42").await.unwrap(), None, "the entry has the tag");
    }
}

#[tokio::test]
async fn a_wrong_call_says_what_the_owner_knows() {
    let cluster = cluster(
        &serve(member(&HydraCache::local().build()).with_owner_loads(users(&Arrived::default(), 0)).routes())
            .await,
        1,
    );
    for (load, reason) in [
        (OwnerLoadDescriptor::new("orders"), "it has: users.by-id"),
        (OwnerLoadDescriptor::new("users.by-id").arg("name", "Ada"), "no argument `id`, but: name"),
        (OwnerLoadDescriptor::new("users.by-id").arg("id", ()), "is no `u64`"),
    ] {
        let near = PeerFetchReadThrough::new(HydraCache::local().build());
        let outcome = near.get_or_load_encoded(cluster.owner_for_key("user:42"), load).await.unwrap();
        assert_eq!(outcome.status, PeerFetchReadThroughStatus::TransportError);
        let error = outcome.error.unwrap();
        assert!(error.contains(reason), "{error}");
    }
}

/// A load reads the source, then its key is invalidated, and then another request arrives.
#[tokio::test]
async fn no_request_gets_a_value_that_was_read_before_an_earlier_invalidation() {
    let (owner, arrived, source) =
        (HydraCache::local().build(), Arrived::default(), Arc::new(AtomicU64::new(0)));
    let (asked, read) = (Arc::clone(&arrived), Arc::clone(&source));
    let loaders = OwnerLoadRegistry::new().register("number", move |request| {
        let (asked, value) = (Arc::clone(&asked), read.load(Ordering::SeqCst));
        async move {
            until(&asked, 2).await;
            encoded(value.to_string(), &request).await
        }
    });
    let cluster = cluster(&serve(counted(&owner, &arrived).with_owner_loads(loaders).routes()).await, 1);
    let ask = || {
        let (near, key) = (HydraCache::local().build(), cluster.owner_for_key("key"));
        async move {
            let numbers = PeerFetchReadThrough::new(near.clone());
            numbers.get_or_load_encoded(key, OwnerLoadDescriptor::new("number")).await.unwrap();
            near.get::<String>("key").await.unwrap()
        }
    };
    let first = tokio::spawn(ask());
    until(&arrived, 1).await;
    source.store(1, Ordering::SeqCst);
    owner.invalidate_key("key").await.unwrap();
    assert_eq!(ask().await.as_deref(), Some("1"));
    first.await.unwrap();
}
