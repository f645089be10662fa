//! Leases of a cluster: without one, nothing is answered from the cache.

use std::io;
use std::time::Duration;

use hydracache_runtime::{CacheOptions, Eviction, HydraCache, RefreshOptions};

use crate::support::function::Function;
use crate::support::lease::{
    lease_begins_during_a_read, lease_begins_while_a_call_arrives, leased, load_of_a_node_without_a_lease,
};
use crate::support::source::{Row, Source};
use crate::support::{EVICTIONS, within};

async fn put(cache: &HydraCache, value: u8) {
    cache.put("k", value, CacheOptions::new()).await.unwrap();
}

#[tokio::test]
async fn a_cache_without_a_lease_returns_nothing_and_keeps_its_entries() {
    for eviction in EVICTIONS {
        let (cache, lease) = leased(eviction).await;
        put(&cache, 1).await;
        lease.set(false);
        assert_eq!(cache.get::<u8>("k").await.unwrap(), None);
        assert_eq!(cache.get_arc::<u8>("k").await.unwrap(), None);
        assert_eq!(cache.peek::<u8>("k").unwrap(), None);
        assert!(cache.fetch::<u8>("k").await.unwrap().is_none());
        assert_eq!(cache.get_encoded("k").await.unwrap(), None);
        assert!(!cache.contains_key("k").await);
        lease.set(true);
        assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(1));
    }
}

#[tokio::test]
async fn each_call_without_a_lease_loads_and_the_last_value_is_stored() {
    let (cache, lease) = leased(Eviction::Clock).await;
    put(&cache, 1).await;
    lease.set(false);
    for value in [2_u8, 3] {
        let load = || async move { Ok::<_, io::Error>(value) };
        assert_eq!(cache.get_or_load("k", CacheOptions::new(), load).await.unwrap(), value);
    }
    lease.set(true);
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(3));
}

#[tokio::test]
async fn hits_of_annotated_functions_need_the_lease_however_often_they_are_read() {
    let (cache, lease) = leased(Eviction::Clock).await;
    let (function, source) = (Function::new(cache), Source::new(1));
    let row = function.call(1, || source.load()).await;
    for _ in 0..1_000 {
        assert_eq!(function.get(1), Some(row));
    }
    lease.set(false);
    assert_eq!(function.get(1), None);
    source.bump();
    assert_eq!(function.call(1, || source.load()).await, Row { key: 1, version: 1 });
}

#[tokio::test]
async fn a_failed_load_without_a_lease_does_not_fall_back_on_a_stale_value() {
    let (cache, lease) = leased(Eviction::Clock).await;
    let refresh = RefreshOptions::new().stale_on_loader_error(Duration::from_secs(60));
    let read = async || {
        let options = CacheOptions::new().ttl(Duration::from_secs(60));
        let load = || async { Err::<u8, _>(io::Error::other("no source")) };
        cache.get_or_load_with_refresh("k", options, refresh, load).await
    };
    put(&cache, 1).await;
    cache.expire_key("k").await.unwrap();
    assert_eq!(read().await.unwrap(), 1, "with a lease it may return the stale value");
    lease.set(false);
    assert!(read().await.is_err());
}

#[tokio::test]
async fn a_read_never_returns_what_was_invalidated_before_its_lease_began() {
    for eviction in EVICTIONS {
        assert!(!within("a read", lease_begins_during_a_read(eviction)).await);
        assert!(!within("a load", load_of_a_node_without_a_lease(eviction)).await);
        assert!(!within("an arriving call", lease_begins_while_a_call_arrives(eviction)).await);
    }
}
