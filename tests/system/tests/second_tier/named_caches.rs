//! Caches on one tier that differ only by their names in the runtime.

use hydracache::{CacheOptions, HydraCache, Runtime};

use crate::support::{HUNG, Shared, on_both};

/// The caches of a new process. One of them is built before it gets its name.
fn tenants(shared: &Shared) -> [HydraCache; 3] {
    let cache = || shared.with_tier(HydraCache::local());
    let runtime = Runtime::builder().cache(cache()).named("north", cache()).named("south", cache().build());
    let runtime = runtime.build().unwrap();
    [runtime.cache("north").unwrap(), runtime.cache("south").unwrap(), runtime.default_cache()]
        .map(Clone::clone)
}

async fn read(cache: &HydraCache, source: u8) -> u8 {
    let value = cache.get_or_insert_with("user:7", CacheOptions::new(), move || async move { source }).await;
    cache.drain(HUNG).await.unwrap();
    value.unwrap()
}

#[test]
fn each_has_its_own_values_and_invalidations_reach_a_process_that_does_not_know_the_names() {
    on_both(async |shared| {
        let read_all = async |first: u8| {
            let [north, south, default] = tenants(&shared);
            [read(&north, first).await, read(&south, first + 1).await, read(&default, first + 2).await]
        };
        assert_eq!([read_all(1).await, read_all(4).await], [[1, 2, 3]; 2]);
        assert_eq!(tenants(&shared)[1].get::<u8>("user:7").await.unwrap(), Some(2));
        shared.process().default_cache().remove("user:7").await.unwrap();
        assert_eq!(read_all(7).await, [7, 8, 9]);
        tenants(&shared)[0].remove("user:7").await.unwrap();
        assert_eq!(read(shared.process().default_cache(), 10).await, 10);
    });
}

#[test]
fn they_do_not_mix_in_separate_processes_either() {
    on_both(async |shared| {
        for (name, source, expected) in [("north", 1, 1), ("north", 2, 1), ("south", 3, 3)] {
            let runtime =
                Runtime::builder().named(name, shared.with_tier(HydraCache::local())).build().unwrap();
            assert_eq!(read(runtime.cache(name).unwrap(), source).await, expected);
        }
    });
}

#[test]
fn a_lone_named_cache_and_a_default_cache_do_not_mix() {
    on_both(async |shared| {
        let south = || {
            let runtime = Runtime::builder().named("south", shared.with_tier(HydraCache::local()));
            runtime.build().unwrap().cache("south").unwrap().clone()
        };
        assert_eq!(read(&tenants(&shared)[2], 1).await, 1);
        assert_eq!(read(&south(), 2).await, 2);
        assert_eq!(read(shared.process().default_cache(), 3).await, 3);
    });
}
