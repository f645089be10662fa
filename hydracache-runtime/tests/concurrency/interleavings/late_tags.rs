//! Late tags: tags that depend on the loaded value.

use std::pin::pin;

use futures_util::poll;
use hydracache_runtime::HydraCache;

use crate::support::function::{Function, declared_tag, late_tag};
use crate::support::source::Source;
use crate::support::{EVICTIONS, roomy};

/// Loads key 1. `meanwhile` runs after the load has read the source and before it returns. Returns whether
/// the row was stored.
async fn is_stored(cache: &HydraCache, meanwhile: impl AsyncFnOnce(&HydraCache)) -> bool {
    let (function, source) = (Function::new(cache.clone()), Source::new(1));
    let (gate, load) = source.gated();
    let mut call = pin!(function.call(1, || load));
    assert!(poll!(call.as_mut()).is_pending());
    meanwhile(cache).await;
    gate.open();
    assert_eq!(call.await, source.row(), "the caller gets the row that it loaded");
    function.get(1).is_some()
}

/// Invalidates unused tags.
fn invalidate_unused_tags(cache: &HydraCache, count: u64) {
    for n in 0..count {
        cache.invalidate_tag(format!("stranger:{n}")).fire();
    }
}

#[tokio::test]
async fn without_invalidations_the_row_is_stored() {
    for eviction in EVICTIONS {
        assert!(is_stored(&roomy(eviction), async |_| ()).await, "{eviction:?}");
    }
}

#[tokio::test]
async fn an_invalidation_of_an_unused_tag_during_the_load_is_remembered() {
    for eviction in EVICTIONS {
        let invalidate = async |cache: &HydraCache| cache.invalidate_tag(late_tag(1)).await.unwrap();
        assert!(!is_stored(&roomy(eviction), invalidate).await, "{eviction:?}");
    }
}

#[tokio::test]
async fn an_invalidation_of_an_unused_tag_is_remembered_despite_many_others() {
    for eviction in EVICTIONS {
        let invalidate = async |cache: &HydraCache| {
            cache.invalidate_tag(late_tag(1)).await.unwrap();
            invalidate_unused_tags(cache, 100_000);
        };
        assert!(!is_stored(&roomy(eviction), invalidate).await, "{eviction:?}");
    }
}

#[tokio::test]
async fn invalidations_of_other_unused_tags_do_not_reject_the_row() {
    for eviction in EVICTIONS {
        let invalidate = async |cache: &HydraCache| {
            invalidate_unused_tags(cache, 30_000);
            cache.sweep();
        };
        assert!(is_stored(&roomy(eviction), invalidate).await, "{eviction:?}");
    }
}

#[tokio::test]
async fn invalidations_before_the_load_do_not_matter() {
    for eviction in EVICTIONS {
        let cache = roomy(eviction);
        cache.invalidate_tag(late_tag(1)).await.unwrap();
        invalidate_unused_tags(&cache, 100_000);
        assert!(is_stored(&cache, async |_| ()).await, "{eviction:?}");
    }
}

#[tokio::test]
async fn an_invalidation_of_a_used_tag_during_the_load_rejects_the_row() {
    for eviction in EVICTIONS {
        let cache = roomy(eviction);
        let options = hydracache_runtime::CacheOptions::new().tag(late_tag(1));
        cache.put("other", 1_u8, options).await.unwrap();
        let invalidate = async |cache: &HydraCache| cache.invalidate_tag(late_tag(1)).await.unwrap();
        assert!(!is_stored(&cache, invalidate).await, "{eviction:?}");
        assert_eq!(cache.get::<u8>("other").await.unwrap(), None);
    }
}

#[tokio::test]
async fn an_invalidation_is_remembered_after_the_last_entry_of_its_tag_was_removed() {
    for eviction in EVICTIONS {
        let cache = roomy(eviction);
        let options = hydracache_runtime::CacheOptions::new().tag(late_tag(1));
        cache.put("other", 1_u8, options).await.unwrap();
        let invalidate = async |cache: &HydraCache| {
            cache.invalidate_tag(late_tag(1)).await.unwrap();
            // Removes the only entry with the tag. The invalidation must not be forgotten.
            cache.remove("other").await.unwrap();
            cache.sweep();
            assert_eq!(cache.diagnostics().await.tags, 0, "no entry has the tag");
        };
        assert!(!is_stored(&cache, invalidate).await, "{eviction:?}");
    }
}

#[tokio::test]
async fn both_tags_invalidate_the_stored_row() {
    for eviction in EVICTIONS {
        for tag in [declared_tag(1), late_tag(1)] {
            let cache = roomy(eviction);
            assert!(is_stored(&cache, async |_| ()).await);
            cache.invalidate_tag(&tag).await.unwrap();
            assert_eq!(Function::new(cache).get(1), None, "{tag}");
        }
    }
}

#[tokio::test]
async fn the_late_tag_invalidates_a_row_stored_by_put() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        function.put(source.row()).await.unwrap();
        assert!(function.get(1).is_some());
        function.cache.invalidate_tag(late_tag(1)).await.unwrap();
        assert_eq!(function.get(1), None, "{eviction:?}");
    }
}
