//! Models of background loads: the commit fence applies to them, and an invalidated value is not even served
//! as a stale value.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use hydracache_runtime::testing::models::in_runtime;
use hydracache_runtime::{Eviction, RefreshOptions};
use shuttle::future::block_on;

use crate::support::source::Row;
use crate::world::{Entrance, Upset, World, join};

/// The time to live of a row.
const FRESH: Duration = Duration::from_secs(10);

/// A call that refreshes the row from one second before its expiry, and accepts it for one second afterwards.
fn call(world: &Arc<World>) -> Row {
    let second = Duration::from_secs(1);
    let refresh = RefreshOptions::new()
        .refresh_ahead(second)
        .stale_while_revalidate(second)
        .stale_on_loader_error(second);
    let read = world.slow_read();
    let load = || async { Ok::<_, Infallible>(read.await) };
    let row = world.cache.get_or_load_with_refresh(world.key(), World::tags().ttl(FRESH), refresh, load);
    block_on(row).unwrap()
}

/// Several callers and a writer use a row that is `age` old.
fn race(age: Duration, upset: Upset) -> impl Fn() + Send + Sync + 'static {
    move || {
        let world = World::new(Entrance::Typed, Eviction::Clock);
        call(&world);
        world.clock.advance(age);
        let caller = |world: &Arc<World>| in_runtime(|| world.ask(|_| call(world)));
        let tasks = [
            world.spawn(caller),
            world.spawn(move |world| {
                world.change(upset);
                world.ask(World::get);
            }),
            world.spawn(caller),
        ];
        join(tasks);
        world.ask(World::get);
        world.ask(|_| call(&world));
        let stats = world.cache.stats();
        assert!(stats.refreshes <= 2, "one refresh of the old row and one of its successor: {stats:?}");
    }
}

const BEFORE_EXPIRY: Duration = Duration::from_millis(9_500);
const AFTER_EXPIRY: Duration = Duration::from_millis(10_500);

hold! {
    a_remove_overtakes_a_refresh_ahead: race(BEFORE_EXPIRY, Upset::Remove);
    a_tag_overtakes_a_refresh_ahead: race(BEFORE_EXPIRY, Upset::Tag);
    a_remove_overtakes_what_is_stale: race(AFTER_EXPIRY, Upset::Remove);
    a_tag_overtakes_what_is_stale: race(AFTER_EXPIRY, Upset::Tag);
}

notice! {
    a_refresh_without_the_fence_is_noticed: NoFence, race(BEFORE_EXPIRY, Upset::Remove);
    what_is_stale_is_noticed_without_the_comparison_of_stamps: NoStampCheck, race(AFTER_EXPIRY, Upset::Tag);
}
