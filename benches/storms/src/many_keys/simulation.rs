//! Runs one cell in simulated time.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::time::{Instant, sleep, sleep_until};

use super::cell::{Cell, Start};
use crate::callers::{End, Visit, ended, visit};
use crate::forms::{Service, TTL};
use crate::source::Requests;

const CALLS_A_SECOND: u32 = 80;
const KEYS: u32 = 3_000;

/// This share of the calls asks for a key that nobody asks for again.
const LONG_TAIL: f64 = 0.05;

/// Calls are counted from the start of the weather until this long after its end.
pub(crate) const AFTERWARDS: Duration = Duration::from_secs(120);

/// Longer than a load without a caller may run.
const WIND_DOWN: Duration = Duration::from_secs(90);

#[derive(Debug, Default)]
pub(crate) struct Outcome {
    pub(crate) calls: usize,
    pub(crate) stale: usize,
    /// Errors, and callers that have given up.
    pub(crate) failed: usize,
    /// Those of them whose key has been loaded before.
    pub(crate) failed_with_stale_value: usize,
    pub(crate) longest_wait: Duration,
    /// From the end of the weather to the last call that has failed.
    pub(crate) recovery: Duration,
    pub(crate) requests: Requests,
    pub(crate) tasks_left: usize,
    /// Whether the cache lists `piled_up_loads` after the last call has begun.
    pub(crate) reports_pile_up: bool,
}

impl Outcome {
    fn add(&mut self, visit: &Visit, start: Start, recovered: Instant) {
        self.calls += 1;
        self.longest_wait = self.longest_wait.max(visit.waited);
        if let End::Value(age) = visit.end {
            self.stale += usize::from(age > TTL);
        } else {
            self.failed += 1;
            self.failed_with_stale_value += usize::from(visit.key < KEYS && start != Start::Cold);
            self.recovery = self.recovery.max(visit.called - recovered);
        }
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { calls, stale, failed, longest_wait, recovery, requests, .. } = self;
        write!(f, "{failed} of {calls} failed, {stale} stale, {} requests, ", requests.count())?;
        write!(f, "{} at once, wait {longest_wait:.1?}, recovery {recovery:.0?}", requests.at_once())
    }
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
pub(crate) async fn simulate(cell: Cell) -> Outcome {
    let conditions = cell.conditions();
    let service = Service::new(cell.form, conditions);
    let _scope = service.runtime.enter();
    let mut keys = keys();
    if cell.situation.start != Start::Cold {
        warm_up(&service, cell, &mut keys).await;
    }

    let began = service.source.begin_weather();
    let mut callers = Vec::new();
    for (number, key) in (0..calls_in(conditions.lasts + AFTERWARDS)).zip(keys) {
        sleep_until(began + Duration::from_secs(number.into()) / CALLS_A_SECOND).await;
        callers.push(tokio::spawn(visit(Arc::clone(&service), 0, key, cell.situation.patience)));
    }
    // A problem stays listed for longer than `AFTERWARDS`.
    let reports_pile_up = service.runtime.problems().iter().any(|problem| problem.contains("pile up"));
    sleep(WIND_DOWN).await;

    let mut outcome = Outcome {
        requests: service.source.requests().clone(),
        tasks_left: Handle::current().metrics().num_alive_tasks(),
        reports_pile_up,
        ..Outcome::default()
    };
    for visit in ended(callers).await {
        outcome.add(&visit, cell.situation.start, began + conditions.lasts);
    }
    outcome
}

fn calls_in(time: Duration) -> u32 {
    u32::try_from(time.as_secs()).expect("a cell lasts minutes") * CALLS_A_SECOND
}

/// The key of each call. They are the same in each cell.
fn keys() -> impl Iterator<Item = u32> {
    let mut total = 0.0;
    let mut sums = Vec::new();
    for rank in 1..=KEYS {
        total += 1.0 / f64::from(rank);
        sums.push(total);
    }
    let mut random = fastrand::Rng::with_seed(1);
    (KEYS..).map(move |new_key| {
        let point = random.f64() * total;
        let known_key = u32::try_from(sums.partition_point(|sum| *sum < point)).expect("there are few keys");
        if random.f64() < LONG_TAIL { new_key } else { known_key }
    })
}

/// Fills the cache as in a service that has run for a while: each key has been loaded once, and the popular
/// ones at random times of the last `ttl`.
async fn warm_up(service: &Arc<Service>, cell: Cell, keys: &mut impl Iterator<Item = u32>) {
    // The other forms have no use for an expired value.
    if cell.form.serves_stale() {
        for key in 0..KEYS {
            service.call(0, key).await;
        }
        sleep(TTL).await;
    }
    let mut random = fastrand::Rng::with_seed(2);
    let popular: BTreeMap<_, _> =
        (0..calls_in(TTL)).zip(keys).map(|(_, key)| (key, TTL.mul_f64(random.f64()))).collect();
    for (key, delay) in popular {
        let call = visit(Arc::clone(service), 0, key, cell.situation.patience);
        tokio::spawn(async move {
            sleep(delay).await;
            call.await
        });
    }
    sleep(if cell.situation.start == Start::Expired { 3 * TTL } else { TTL }).await;
}
