//! Loaders that write what they have read.

use hydracache::{CacheOptions, cached};

use super::{World, cache, member};

#[cached]
async fn visit(id: u64) -> u64 {
    let visits = cache().get::<u64>("visits").await.unwrap().unwrap_or(0) + 1;
    cache().put("visits", visits, CacheOptions::new().tag("counters")).fire();
    100 * id + visits
}

#[hydracache::test]
async fn a_loader_that_puts_a_key_is_stored_only_if_it_was_absent() {
    assert_eq!([visit(1).await, visit(1).await], [101, 101]);
    assert_eq!([visit(2).await, visit(2).await, visit(1).await], [202, 203, 104]);
    cache().invalidate_tag("counters").fire();
    assert_eq!([visit(1).await, visit(1).await], [101, 101]);
    cache().invalidate_tag("counters").fire();
    assert_eq!([visit(3).await, visit(1).await], [301, 102]);
}

#[cached(key = "{until}", skip(world))]
fn touch(world: &World, until: u64) -> u64 {
    let seen = member(world, 1);
    if seen < until {
        world.write();
        member::invalidate(1).fire();
        cache().invalidate_tag("member:1").fire();
    }
    seen
}

#[hydracache::test]
async fn a_loader_that_invalidates_what_it_has_read_is_never_stored_and_reported() {
    let world = World::new();
    assert_eq!([1; 3].map(|once| touch(&world, once)), [0, 1, 1]);
    assert_eq!(touch::stats().not_stored, 0, "one such load is no reason for a warning");
    assert_eq!([99; 4].map(|always| touch(&world, always)), [1, 2, 3, 4]);
    assert_eq!(touch::stats().not_stored, 2);
}

#[test]
fn a_put_stores_only_after_a_load_has_shown_no_nested_call() {
    #[hydracache::cached]
    fn tax() -> u32 {
        10
    }
    #[hydracache::cached]
    fn net(_id: u32) -> u32 {
        100
    }
    #[hydracache::cached]
    fn gross(_id: u32) -> u32 {
        100 + tax()
    }
    #[hydracache::cache_put(net(id))]
    #[hydracache::cache_put(gross(id))]
    fn save(id: u32) -> u32 {
        7
    }
    crate::support::isolated_sync(|| {
        save(1);
        assert_eq!((net::peek(1), gross::peek(1)), (None, None));
        assert_eq!((net(2), gross(2), save(1)), (100, 110, 7));
        assert_eq!((net::peek(1), gross::peek(1)), (Some(7), None));
    });
}
