//! No invalidation could reach a value through a cache that is gone, so the drop invalidates it.

use hydracache::{HydraCache, cached};

use crate::support::isolated_sync;

#[cached(cache = request, skip(request), tags = ["guest:{id}"])]
fn guest(request: &HydraCache, id: u64) -> u64 {
    id
}

#[cached(skip(request))]
fn greeting(request: &HydraCache) -> u64 {
    guest(request, 7)
}

#[cached(skip(request))]
fn letter(request: &HydraCache) -> u64 {
    greeting(request)
}

#[test]
fn a_drop_invalidates_the_dependents_at_any_depth() {
    isolated_sync(|| {
        let request = HydraCache::local().build();
        letter(&request);
        assert_eq!((greeting::peek(), letter::peek()), (Some(7), Some(7)));
        drop(request);
        assert_eq!((greeting::peek(), letter::peek()), (None, None));
    });
}

#[test]
fn so_does_the_drop_of_a_cache_that_the_loader_has_built() {
    #[cached]
    fn own_request() -> u64 {
        guest(&HydraCache::local().build(), 7)
    }
    isolated_sync(|| assert_eq!((own_request(), own_request::peek()), (7, None)));
}
