//! Services that must recover from a write, or never notice it. `benches/storms` compares them with moka.

use std::sync::Arc;

use hydracache::prelude::*;
use hydracache_runtime::PlantedBug;
use tokio::spawn;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use crate::simulation::{edit, holds_and_notices, millis, results, sleep, timed};

const TEAMS: u64 = 1_000;
const READS_PER_SECOND: u64 = 200;

/// Two connections serve 100 queries a second, which is half of the reads.
async fn query(pool: &Semaphore) {
    let _connection = pool.acquire().await;
    sleep(20).await;
}

#[cached(skip(pool), tags = ["team:{team}"])]
async fn members(pool: Arc<Semaphore>, team: u64) {
    query(&pool).await;
}

/// It learns the former team only from its result, so it hides all teams.
#[invalidates(tags = ["team:{to}", "team:{result}"], new_row = false)]
async fn move_user(pool: Arc<Semaphore>, to: u64, delay: u64) -> u64 {
    sleep(delay).await;
    query(&pool).await;
    (to + 1) % TEAMS
}

#[derive(Clone, Copy, PartialEq)]
enum Mishap {
    SlowWrite,
    CancelledWrite,
}

/// Two users move each second, and the first move has the `mishap`. Returns the number of seconds after which
/// no read times out, and the reads of each second take less than a query on average.
async fn seconds_until_recovery(mishap: Mishap, seconds: u64) -> usize {
    let pool = Arc::new(Semaphore::new(2));
    for team in 0..TEAMS {
        members(Arc::clone(&pool), team).await;
    }
    let mut random = fastrand::Rng::with_seed(1);
    let mut reads = Vec::new();
    for tick in 0..seconds * READS_PER_SECOND {
        if tick % (READS_PER_SECOND / 2) == 0 {
            let delay = if tick == 0 && mishap == Mishap::SlowWrite { 1_000 } else { 0 };
            let limit = if tick == 0 && mishap == Mishap::CancelledWrite { 5 } else { 1_000 + delay * 60 };
            spawn(timeout(millis(limit), move_user(Arc::clone(&pool), random.u64(..TEAMS), delay)));
        }
        reads.push(spawn(timed(timeout(millis(1_000), members(Arc::clone(&pool), random.u64(..TEAMS))))));
        sleep(1_000 / READS_PER_SECOND).await;
    }
    let is_bad = |waits: &[u64]| waits.contains(&1_000) || waits.iter().sum::<u64>() >= 20 * READS_PER_SECOND;
    let waits = results(reads).await;
    waits.chunks(READS_PER_SECOND.try_into().unwrap()).rposition(is_bad).map_or(0, |second| second + 1)
}

#[test]
fn a_full_pool_recovers_from_a_slow_write_within_10_seconds() {
    let bugs = [PlantedBug::GateNeverCloses, PlantedBug::CrowdedLoadIsUsual];
    holds_and_notices(10, &bugs, async || seconds_until_recovery(Mishap::SlowWrite, 15).await);
}

#[test]
fn a_full_pool_recovers_from_a_cancelled_write_within_20_seconds() {
    let bugs = [PlantedBug::MissOvertakesQueue];
    holds_and_notices(20, &bugs, async || seconds_until_recovery(Mishap::CancelledWrite, 25).await);
}

#[cached(tags = ["user:*"])]
async fn figure(number: u64) {
    sleep(100).await;
}

#[cached]
async fn section(kind: u64) {
    for number in 0..4 {
        figure(number).await;
    }
}

#[cached]
async fn total() {
    figure(4).await;
}

/// Without a cache, it takes 500 ms.
#[cached]
async fn page(tenant: u64) {
    section(tenant % 3).await;
    total().await;
}

/// The pages that take over twice their usual time, of about 300. `is_edit_due` is asked each millisecond.
async fn late_pages(mut is_edit_due: impl FnMut(u64) -> bool) -> usize {
    page(0).await;
    let mut random = fastrand::Rng::with_seed(1);
    let mut calls = Vec::new();
    for now in 0..6_000 {
        if is_edit_due(now) {
            spawn(edit(random.u64(..1_000), 30));
        }
        if random.u64(..1_000) < 50 {
            calls.push(spawn(timeout(millis(1_000), page(random.u64(..7)))));
        }
        sleep(1).await;
    }
    results(calls).await.iter().filter(|call| call.is_err()).count()
}

#[test]
fn no_nested_page_takes_twice_its_time_beside_20_or_100_edits_a_second() {
    let bugs = [PlantedBug::DisturbedCallKeepsWaiting, PlantedBug::NoLoadIsSpoiled];
    holds_and_notices(0, &bugs, async || late_pages(|now| now % 50 == 0).await);
    holds_and_notices(0, &[], async || late_pages(|now| now % 10 == 0).await);
}

/// After a pause of the edits, a call can join a load that the next edit spoils near its end. It then waits
/// for a second load, as it does beside any invalidation.
#[test]
fn beside_edits_at_random_times_at_most_one_page_in_100_does() {
    holds_and_notices(3, &[], async || {
        let mut random = fastrand::Rng::with_seed(1);
        late_pages(|_| random.u64(..50) == 0).await
    });
}
