//! Rolling deployments: nodes with different versions of a function invalidate each other's entries.

use std::future::ready;
use std::sync::Arc;

#[cfg(feature = "sharing")]
use hydracache_runtime::CacheInvalidationBus;
use hydracache_runtime::codegen::{self, ErrorProbe, probes::*};
use hydracache_runtime::{CacheInvalidation, CommitList, Eviction, HydraCache, Runtime};

#[cfg(feature = "sharing")]
use crate::bus_support::two;
use crate::functions::{ODD, USERS, USERS_1, call, look};
use crate::support::{cache, plain};

#[cfg(feature = "sharing")]
over_every_bus! {
    an_invalidation_reaches_the_entries_of_other_versions_in_other_caches,
}

over_all_stores! {
    soak:
    #[cfg(feature = "sharing")]
    an_invalidation_reaches_the_entries_of_other_versions_in_the_same_cache,
    a_load_of_another_version_that_began_earlier_is_not_stored,
}

type Invalidate = fn(&HydraCache);

/// Invalidations of a version that this process does not contain, as a newer deployment sends them.
const INVALIDATIONS: [(&str, Invalidate); 7] = [
    ("invalidate", |cache| cache.remove("it.users@9:7").fire()),
    ("expire", |cache| cache.expire_key("it.users@9:7").fire()),
    ("cache_put", |cache| cache.write_intent("it.users@9:7").unwrap().put(1_u8, plain()).fire()),
    ("a failed write", |cache| drop(cache.write_intent("it.users@9:7"))),
    ("commit", |cache| {
        let list = CommitList::new();
        list.add(cache, CacheInvalidation::Key("it.users@9:7".into()));
        list.commit().fire();
    }),
    ("prefix", |cache| cache.invalidate_prefix("it.users@9:7").fire()),
    ("clear", |cache| cache.invalidate_namespace("it.users@9").fire()),
];

fn runtime(cache: &HydraCache) -> Runtime {
    Runtime::builder().cache(cache.clone()).build().unwrap()
}

/// Caches a value of both versions for the ids 7 and 8, and of other functions and keys.
#[cfg(feature = "sharing")]
async fn fill(cache: &HydraCache) {
    let error_cloner = ErrorProbe::<String>::new().error_cloner();
    let all = async {
        for site in [&USERS, &USERS_1, &ODD] {
            for id in ["7", "8"] {
                call(site, id, error_cloner, ready(Ok(1))).await.unwrap();
            }
        }
    };
    runtime(cache).scope(all).await;
    for key in ["it.users:7", "it.users@x:7", "it.users"] {
        crate::bus_support::store(cache, key, 1_u32, plain());
    }
}

/// Checks that exactly the values of both versions for the id 7 are gone, or for all ids after a `clear`.
fn assert_invalidated(cache: &HydraCache, name: &str) {
    runtime(cache).sync_scope(|| {
        for site in [&USERS, &USERS_1] {
            assert_eq!(look(site, "7"), None, "{site} after {name}");
            assert_eq!(look(site, "8").is_none(), name == "clear", "{site} after {name}");
        }
        assert_eq!((look(&ODD, "7"), look(&ODD, "8")), (Some(1), Some(1)), "after {name}");
    });
    for key in ["it.users:7", "it.users@x:7", "it.users"] {
        assert_eq!(cache.peek::<u32>(key).unwrap(), Some(1), "`{key}` after {name}");
    }
}

#[cfg(feature = "sharing")]
async fn an_invalidation_reaches_the_entries_of_other_versions_in_other_caches(
    bus: Arc<impl CacheInvalidationBus>,
) {
    let (a, mut b) = two(&bus);
    for (name, invalidate) in INVALIDATIONS {
        fill(&b.cache).await;
        invalidate(&a.cache);
        b.caught_up_with(&a).await;
        assert_invalidated(&b.cache, name);
    }
}

#[cfg(feature = "sharing")]
async fn an_invalidation_reaches_the_entries_of_other_versions_in_the_same_cache(eviction: Eviction) {
    let cache = cache(eviction);
    for (name, invalidate) in INVALIDATIONS {
        fill(&cache).await;
        invalidate(&cache);
        assert_invalidated(&cache, name);
    }
    fill(&cache).await;
    let before = cache.stats();
    runtime(&cache).sync_scope(|| codegen::clear(&USERS_1, None)).await.unwrap();
    assert_invalidated(&cache, "clear");
    assert_eq!(
        cache.stats().namespace_invalidations,
        before.namespace_invalidations + 1,
        "one call counts once"
    );
}

async fn a_load_of_another_version_that_began_earlier_is_not_stored(eviction: Eviction) {
    for (name, invalidate) in INVALIDATIONS {
        let cache = cache(eviction);
        let error_cloner = ErrorProbe::<String>::new().error_cloner();
        let during = cache.clone();
        let load = async move {
            invalidate(&during);
            Ok(1)
        };
        assert_eq!(runtime(&cache).scope(call(&USERS, "7", error_cloner, load)).await, Ok(1));
        assert_eq!(runtime(&cache).sync_scope(|| look(&USERS, "7")), None, "after {name}");
    }
}
