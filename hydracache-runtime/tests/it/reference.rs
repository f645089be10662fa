//! Shorthands of the manual API: errors, diagnostics, keys and tags.

use std::error::Error as _;

use futures_util::future::join;
use hydracache_runtime::{CacheKeyBuilder, CacheResult, Error, ErrorKind, HydraCache, TagSet};
use tokio::sync::oneshot;

use crate::support::{plain, tagged};

#[test]
fn the_backend_error_is_created_like_an_enum_variant() {
    let error: Error = Error::Backend("the bus is gone");
    assert_eq!((error.kind(), error.to_string().as_str()), (ErrorKind::Backend, "the bus is gone"));
    assert!(error.source().is_none());
    let fail = |text: String| -> CacheResult<u8> { Err(Error::Backend(text)) };
    assert_eq!(fail("owned text".to_owned()).unwrap_err().clone().to_string(), "owned text");
}

#[tokio::test]
async fn the_helper_methods_of_diagnostics_work() {
    let cache = HydraCache::local().build();
    let diagnostics = cache.diagnostics().await;
    assert!(diagnostics.is_empty());
    assert_eq!((diagnostics.total_requests(), diagnostics.hit_ratio()), (0, None));
    assert_eq!(diagnostics.estimated_entries, 0);

    let (sender, receiver) = oneshot::channel::<u8>();
    let leader = cache.try_get_or_insert_with("k", tagged("t"), || receiver);
    let second = async {
        let joiner = cache.get_or_load("k", tagged("t"), || async { Ok::<_, Error>(9_u8) });
        let overtake = async {
            cache.invalidate_tag("t").await.unwrap();
            sender.send(1).unwrap();
        };
        join(joiner, overtake).await.0
    };
    let (first, second) = join(leader, second).await;
    first.unwrap();
    second.unwrap();
    let diagnostics = cache.diagnostics().await;
    assert!(diagnostics.has_single_flight_activity());
    assert!(diagnostics.has_stale_load_discards());
    assert_eq!(diagnostics.total_requests(), diagnostics.stats.total_requests());
    assert_eq!(diagnostics.stats.total_requests(), diagnostics.stats.requests());
}

#[tokio::test]
async fn a_failed_load_keeps_the_loaders_error() {
    let cache = HydraCache::local().build();
    let error =
        cache.get_or_load("k", plain(), || async { Err::<u8, _>(std::fmt::Error) }).await.unwrap_err();
    assert!(error.downcast_ref::<std::fmt::Error>().is_some());
    assert!(error.downcast_ref::<std::io::Error>().is_none());
    let anyhow =
        cache.get_or_load("k", plain(), || async { Err::<u8, _>(anyhow::anyhow!("any kind")) }).await;
    assert_eq!(anyhow.unwrap_err().load_error().unwrap().to_string(), "any kind");
}

#[tokio::test]
async fn keys_and_tags_have_builders() {
    let key = CacheKeyBuilder::new().tenant(7).entity("user", 42).segment("profile").build();
    assert_eq!(key.as_str(), "tenant:7:user:42:profile");
    let text = CacheKeyBuilder::new().tenant(7).entity("user", 42).segment("profile").build_string();
    assert_eq!(key.to_string(), text);
    let cache = HydraCache::local().build();
    cache
        .put(key.as_str(), 1_u8, plain().tag_set(TagSet::new().tag("users").entity("user", 42).tenant(7)))
        .await
        .unwrap();
    cache.invalidate_tag("tenant:7").await.unwrap();
    assert!(!cache.contains_key(key).await);
}
