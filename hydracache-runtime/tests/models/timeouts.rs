//! Models of wait timeouts: another caller loads after the timeout, and the late result of the first load
//! does not replace newer values.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use hydracache_runtime::testing::models::in_runtime;
use hydracache_runtime::{CacheOptions, Eviction, RefreshOptions};
use shuttle::future::block_on;
use shuttle::sync::atomic::{AtomicU64, Ordering};
use shuttle::thread;

use crate::support::source::Row;
use crate::world::{Entrance, World, abandon, join};

/// The wait timeout of all calls.
const WAIT_TIMEOUT: Duration = Duration::from_secs(1);

/// How often a call may be polled: for the load of each other caller, and for its own.
const MOST_POLLS: u32 = 12;

async fn call(world: &Arc<World>) -> Row {
    let options = CacheOptions::new().adopt();
    let refresh = RefreshOptions::new().wait_timeout(WAIT_TIMEOUT);
    let read = world.slow_read();
    let load = || async { Ok::<_, Infallible>(read.await) };
    world.cache.get_or_load_with_refresh(world.key(), options, refresh, load).await.unwrap()
}

/// Completes a call. Whenever it waits, the clock advances past its wait timeout.
fn complete_with_timeouts(world: &Arc<World>) -> Row {
    let (mut call, mut context) = (pin!(call(world)), Context::from_waker(Waker::noop()));
    for _ in 0..MOST_POLLS {
        if let Poll::Ready(row) = call.as_mut().poll(&mut context) {
            return row;
        }
        world.clock.advance(WAIT_TIMEOUT);
        thread::yield_now();
    }
    panic!("the call still waits after {MOST_POLLS} polls");
}

/// A leader that is not polled, callers whose wait timeout expires, and a source that changes without an
/// invalidation.
fn stalled_leader() {
    let world = World::new(Entrance::Typed, Eviction::Clock);
    // The two callers may load side by side, and then either of their values may stay.
    let seen = Arc::new(AtomicU64::new(u64::MAX));
    let mut leader = pin!(call(&world));
    assert!(leader.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
    let callers = (0..2).map(|_| {
        let seen = Arc::clone(&seen);
        world.spawn(move |world| {
            let row = complete_with_timeouts(world);
            seen.fetch_min(row.version, Ordering::SeqCst);
        })
    });
    join(callers.chain([world.spawn(|world| _ = world.bump())]));
    assert_eq!(block_on(leader).version, 0, "the leader gets the value that it read first");
    let (seen, cached) = (seen.load(Ordering::SeqCst), world.get());
    assert!(
        cached.is_some_and(|row| row.version >= seen),
        "the cache has {cached:?}, but both callers have got version {seen} or later"
    );
    let stats = world.cache.stats();
    // A caller whose own timeout has expired may find the value of the other, which then counts as a hedge.
    assert!((1..=2).contains(&(stats.wait_timeouts + stats.hedges)), "{stats:?}");
    assert!((2..=3).contains(&stats.loads), "no caller loads twice: {stats:?}");
}

/// The first caller is cancelled, but its load continues. The second caller starts a second load and is no
/// longer polled. The third caller waits for the second load, and must get the value of the first. The clock
/// stands still, so no timeout expires.
fn first_of_two_loads() {
    let world = World::new(Entrance::Typed, Eviction::Clock);
    in_runtime(|| {
        abandon(call(&world), 1);
        world.clock.advance(WAIT_TIMEOUT);
        let mut stalled = pin!(call(&world));
        let loads = stalled.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending();
        join([world.spawn(|world| _ = block_on(call(world)))]);
        if loads {
            block_on(stalled);
        }
    });
}

hold! {
    a_leader_that_stalls_is_replaced: stalled_leader;
    the_load_that_ends_first_serves_the_waiters_of_the_other: first_of_two_loads;
}

notice! {
    a_slow_load_that_undoes_a_later_one_is_noticed: NoFence, stalled_leader;
    a_waiter_that_is_not_woken_is_noticed: SilentConcurrentLoad, first_of_two_loads;
}
