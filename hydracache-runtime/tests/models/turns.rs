//! Models of the default wait timeout: one waiter loads, and the others take an outcome that is recent
//! enough.

use std::future::{Future, pending};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Waker};
use std::time::Duration;

use hydracache_runtime::Eviction;
use shuttle::future::block_on;
use shuttle::thread;

use crate::support::source::Row;
use crate::world::{Entrance, Upset, World, join};

const DEFAULT_WAIT_TIMEOUT: Duration = Duration::from_secs(30);

type Call = Pin<Box<dyn Future<Output = Row> + Send>>;

/// A call that has begun or joined a load.
fn begun(world: &Arc<World>, load: impl Future<Output = Row> + Send + 'static) -> Call {
    let world = Arc::clone(world);
    let mut call: Call = Box::pin(async move { world.call(load).await });
    assert!(call.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
    call
}

/// A load from before an invalidation ends while three calls are past their timeout for one that hangs. The
/// clock then stands still, so a call that is not woken waits for ever.
fn outdated_load_beside_a_hung_one() {
    let world = World::new(Entrance::Typed, Eviction::Clock);
    let outdated = begun(&world, world.slow_read());
    world.change(Upset::Remove);
    let _hung = begun(&world, pending());
    let waiters = [(); 3].map(|()| begun(&world, world.slow_read()));
    world.clock.advance(DEFAULT_WAIT_TIMEOUT);

    let waiters = waiters
        .map(|call| thread::spawn(|| assert_eq!(block_on(call).version, 1, "the invalidation had returned")));
    join(waiters.into_iter().chain([thread::spawn(|| _ = block_on(outdated))]));
    assert_eq!(world.cache.stats().loads, 3, "only one waiter loads");
}

/// The value of a turn may be invalidated before it is stored, or before the other waiters have seen it.
fn invalidation_during_a_turn() {
    let world = World::new(Entrance::Typed, Eviction::Clock);
    let _hung = begun(&world, pending());
    let waiters = [(); 3].map(|()| begun(&world, world.slow_read()));
    world.clock.advance(DEFAULT_WAIT_TIMEOUT);

    let waiters = waiters.map(|call| thread::spawn(|| _ = block_on(call)));
    join(waiters.into_iter().chain([world.spawn(|world| world.change(Upset::Remove))]));
    world.ask(World::get);
}

hold! {
    one_waiter_loads_for_the_others: outdated_load_beside_a_hung_one;
    an_invalidation_leaves_no_waiter_behind: invalidation_during_a_turn;
}

notice! {
    a_waiter_that_takes_an_earlier_load_is_noticed: WaiterFollowsEarlierLoad, outdated_load_beside_a_hung_one;
    a_waiter_that_misses_the_end_of_a_turn_is_noticed: SilentEndOfTurn, invalidation_during_a_turn;
}
