//! Models of leaders that are cancelled or panic: the waiters neither hang nor return without a value.

use std::convert::Infallible;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::testing::models::in_runtime;
use hydracache_runtime::{CacheOptions, HydraCache};
use shuttle::future::{block_on, yield_now};
use shuttle::thread;

use crate::world::{abandon, join};

/// Checks that loads of one key do not overlap.
#[derive(Debug, Default)]
struct Loads {
    begun: AtomicU64,
    running: AtomicU64,
}

/// One running load, until it ends in any way.
struct Running(Arc<Loads>);

impl Running {
    fn begin(loads: &Arc<Loads>) -> Self {
        loads.begun.fetch_add(1, Ordering::Relaxed);
        assert_eq!(loads.running.fetch_add(1, Ordering::Relaxed), 0, "loads of one key must not overlap");
        Self(Arc::clone(loads))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.0.running.fetch_sub(1, Ordering::Relaxed);
    }
}

/// A cache, and the loads of the key that all tasks request.
#[derive(Debug, Clone)]
struct Bench {
    cache: HydraCache,
    loads: Arc<Loads>,
}

/// One way to request the key.
type Role = fn(&Bench);

impl Bench {
    /// Requests the key. `turn` runs in the middle of a load.
    async fn call(&self, turn: fn()) -> u8 {
        let loads = Arc::clone(&self.loads);
        let load = async move {
            let running = Running::begin(&loads);
            yield_now().await;
            turn();
            yield_now().await;
            drop(running);
            Ok::<_, Infallible>(7)
        };
        self.cache.get_or_load("k", CacheOptions::new().adopt(), || load).await.unwrap()
    }

    fn begun(&self) -> u64 {
        self.loads.begun.load(Ordering::Relaxed)
    }
}

fn wait_for_value(bench: &Bench) {
    assert_eq!(block_on(bench.call(|| ())), 7);
}

/// Polls a call once or twice, and then drops it.
fn cancel_early(bench: &Bench) {
    assert!(abandon(bench.call(|| ()), 1).is_none_or(|value| value == 7));
}

fn cancel_later(bench: &Bench) {
    assert!(abandon(bench.call(|| ()), 2).is_none_or(|value| value == 7));
}

/// Makes a call next to a write intent that stores nothing. The state of the key must survive its loads.
fn write(bench: &Bench) {
    let intent = bench.cache.write_intent("k").unwrap();
    wait_for_value(bench);
    intent.cancel();
}

/// Makes a call that panics if it runs the loader.
fn panic(bench: &Bench) {
    // Without the panic hook, which would print a message for each of thousands of schedules.
    let call = || block_on(bench.call(|| resume_unwind(Box::new("a loader panicked"))));
    let called = catch_unwind(AssertUnwindSafe(call));
    assert!(called.is_err() || called.is_ok_and(|value| value == 7));
}

/// Runs several roles concurrently. Afterwards the value must be cached, after at most `most` loads.
fn hand_over(roles: &'static [Role], adopted: bool, most: u64) -> impl Fn() + Send + Sync + 'static {
    move || {
        let bench = Bench {
            cache: HydraCache::local().max_capacity(64).clock(ManualClock::new()).build(),
            loads: Arc::default(),
        };
        join(roles.iter().map(|role| {
            let bench = bench.clone();
            thread::spawn(move || if adopted { in_runtime(|| role(&bench)) } else { role(&bench) })
        }));
        wait_for_value(&bench);
        let (begun, stats) = (bench.begun(), bench.cache.stats());
        assert!((1..=most).contains(&begun), "{begun} loads");
        assert_eq!(stats.loads, begun, "{stats:?}");
        assert_eq!(stats.requests(), roles.len() as u64 + 1, "{stats:?}");
        assert!(stats.adopted <= u64::from(adopted), "{stats:?}");
    }
}

hold! {
    callers_share_one_load: hand_over(&[wait_for_value, wait_for_value, wait_for_value], false, 1);
    a_leader_that_goes_away_leaves_its_place: hand_over(&[cancel_early, wait_for_value, wait_for_value], false, 2);
    leaders_that_go_away_leave_their_places: hand_over(&[cancel_early, wait_for_value, cancel_later], false, 3);
    an_heir_that_goes_away_leaves_its_place: hand_over(&[cancel_early, wait_for_value, wait_for_value, cancel_later], false, 3);
    a_leader_that_goes_away_beside_a_write_leaves_its_place: hand_over(&[cancel_early, write, wait_for_value], false, 2);
    a_leader_that_goes_away_leaves_its_load: hand_over(&[cancel_early, wait_for_value, wait_for_value], true, 1);
    leaders_that_go_away_leave_their_loads: hand_over(&[cancel_early, wait_for_value, cancel_later], true, 1);
    a_leader_that_panics_leaves_its_place: hand_over(&[panic, wait_for_value, wait_for_value], false, 2);
    a_leader_that_panics_is_not_adopted: hand_over(&[panic, wait_for_value, cancel_early], true, 2);
}

notice! {
    an_heir_that_is_never_woken_is_noticed: HeirIsNotWoken, hand_over(&[cancel_early, wait_for_value, wait_for_value], false, 2);
    a_leader_that_misses_its_flight_is_noticed: FlightBeforeEnd, hand_over(&[wait_for_value, wait_for_value, wait_for_value], false, 1);
    a_claim_of_a_stored_key_is_noticed: ClaimAfterWrite, hand_over(&[wait_for_value, wait_for_value, wait_for_value], false, 1);
}
