//! Clocks whose alarms fire too early: the waiter sets a new alarm and does not wait forever.

use std::io;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::Waker;
use std::time::{Duration, Instant};

use futures_util::future::pending;
use futures_util::poll;
use hydracache_runtime::{Alarm, CacheResult, Clock, ErrorKind, Eviction, HydraCache, RefreshOptions};

use crate::support::{plain, ready, seconds, soon};

over_all_stores! {
    soak:
    a_load_timeout_works_if_its_alarm_fires_early,
    a_wait_timeout_works_if_its_alarm_fires_early,
    a_load_timeout_works_with_a_coarse_clock,
}

/// A manual clock that fires its alarms on request, whatever time it is. Each alarm fires once.
#[derive(Debug, Clone, Default)]
struct Hasty(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    now: Duration,
    last_id: u64,
    alarms: Vec<(u64, Waker)>,
}

impl Hasty {
    fn advance(&self, by: Duration) {
        self.0.lock().unwrap().now += by;
    }

    /// Fires all alarms and returns their number.
    fn ring(&self) -> usize {
        let alarms = std::mem::take(&mut self.0.lock().unwrap().alarms);
        let rung = alarms.len();
        for (_, waker) in alarms {
            waker.wake();
        }
        rung
    }
}

impl Clock for Hasty {
    fn now(&self) -> Duration {
        self.0.lock().unwrap().now
    }

    fn wake_at(&self, _: Duration, waker: Waker) -> Alarm {
        let mut state = self.0.lock().unwrap();
        state.last_id += 1;
        let last_id = state.last_id;
        state.alarms.push((last_id, waker));
        let clock = self.clone();
        Alarm::new(move || clock.0.lock().unwrap().alarms.retain(|(number, _)| *number != last_id))
    }
}

fn under(clock: impl Clock, eviction: Eviction) -> HydraCache {
    HydraCache::local().eviction(eviction).clock(clock).build()
}

/// A load that never completes.
async fn endless(cache: &HydraCache, limits: RefreshOptions) -> CacheResult<u32> {
    cache.get_or_load_with_refresh("k", plain(), limits, pending::<io::Result<u32>>).await
}

async fn a_load_timeout_works_if_its_alarm_fires_early(eviction: Eviction) {
    let clock = Hasty::default();
    let cache = under(clock.clone(), eviction);
    let mut call = pin!(endless(&cache, RefreshOptions::new().load_timeout(seconds(2))));
    for _ in 0..3 {
        assert!(poll!(call.as_mut()).is_pending());
        assert_eq!(clock.ring(), 1, "the load must set a new alarm");
    }
    assert!(poll!(call.as_mut()).is_pending());
    clock.advance(seconds(2));
    assert_eq!(clock.ring(), 1);
    assert_eq!(ready(call).unwrap_err().kind(), ErrorKind::LoadTimeout);
    assert_eq!(clock.ring(), 0, "there must be no alarm left");
}

async fn a_wait_timeout_works_if_its_alarm_fires_early(eviction: Eviction) {
    let clock = Hasty::default();
    let cache = under(clock.clone(), eviction);
    let mut leader = pin!(endless(&cache, RefreshOptions::new()));
    assert!(poll!(leader.as_mut()).is_pending());
    assert_eq!(clock.ring(), 0, "a load without a timeout needs no alarm");
    let load = || async { Ok::<_, io::Error>(7_u32) };
    let limits = RefreshOptions::new().wait_timeout(seconds(2));
    let mut waiter = pin!(cache.get_or_load_with_refresh("k", plain(), limits, load));
    for _ in 0..3 {
        assert!(poll!(waiter.as_mut()).is_pending());
        assert_eq!(clock.ring(), 1, "the waiter must set a new alarm");
    }
    assert!(poll!(waiter.as_mut()).is_pending());
    clock.advance(seconds(2));
    assert_eq!(clock.ring(), 1);
    assert_eq!(ready(waiter).unwrap(), 7, "the waiter loaded the value itself");
}

/// A clock that advances in steps. Its alarms use the operating system's clock.
#[derive(Debug)]
struct Ticking(Instant);

const STEP: Duration = Duration::from_millis(50);

impl Clock for Ticking {
    fn now(&self) -> Duration {
        let steps = self.0.elapsed().as_nanos() / STEP.as_nanos();
        STEP * u32::try_from(steps).unwrap()
    }
}

async fn a_load_timeout_works_with_a_coarse_clock(eviction: Eviction) {
    let cache = under(Ticking(Instant::now()), eviction);
    // After this time the clock still shows the previous step.
    let limits = RefreshOptions::new().load_timeout(STEP + Duration::from_millis(1));
    // In its own task, so that it is polled only when it is woken.
    let call = tokio::spawn(async move { endless(&cache, limits).await });
    assert_eq!(soon(call).await.unwrap().unwrap_err().kind(), ErrorKind::LoadTimeout);
}
