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
async fn a_loader_that_puts_what_it_has_read_is_stored() {
    assert_eq!([visit(1).await, visit(2).await, visit(1).await, visit(2).await], [101, 202, 101, 202]);
    cache().put("visits", 7_u64, CacheOptions::new()).fire();
    assert_eq!(visit(1).await, 108);
    cache().invalidate_tag("counters").fire();
    assert_eq!(visit(1).await, 101);
}

#[cached(key = "{until}")]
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
async fn a_loader_that_invalidates_what_it_has_read_is_stored_the_second_time() {
    let world = World::new();
    assert_eq!([1; 3].map(|once| touch(&world, once)), [0, 1, 1]);
    assert_eq!([99; 4].map(|always| touch(&world, always)), [1, 2, 2, 2]);
    member::invalidate(1).fire();
    assert_eq!(touch(&world, 99), 3);
}
