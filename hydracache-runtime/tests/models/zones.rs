//! Models of the first key with a time zone: a write in UTC takes no lock, and must still reach it.

use hydracache_runtime::{CacheOptions, Eviction};
use shuttle::future::block_on;

use crate::support::source::Row;
use crate::world::{Entrance, World, join};

const IN_UTC: &str = "slots:12%3A30";
const IN_ZONE: &str = "slots:12%3A30%zone(3600)";

fn race(store: fn(&World)) -> impl Fn() + Send + Sync + 'static {
    move || {
        let world = World::new(Entrance::Typed, Eviction::Clock);
        let write = |world: &World| {
            let row = world.bump();
            world.cache.remove(IN_UTC).fire();
            world.acknowledge(row);
        };
        join([world.spawn(move |world| store(world)), world.spawn(move |world| write(world))]);
        world.ask(|world| world.cache.peek::<Row>(IN_ZONE).unwrap());
    }
}

fn load(world: &World) {
    let row = || std::future::ready(world.read());
    let _ = block_on(world.cache.get_or_insert_with(IN_ZONE, CacheOptions::new(), row));
}

fn fill(world: &World) {
    let token = world.cache.fill_token(IN_ZONE).unwrap();
    world.cache.fill(&token, world.read(), CacheOptions::new()).unwrap();
}

hold! {
    a_write_in_utc_overtakes_the_first_load_in_a_zone: race(load);
    a_write_in_utc_overtakes_the_first_fill_in_a_zone: race(fill);
}
