//! Scenes in simulated time. Each returns a figure that has a limit.

use std::fmt::Debug;
use std::time::Duration;

use hydracache::LocalBuilder;
use hydracache::prelude::*;
use hydracache::testing::TokioClock;
use hydracache_runtime::{PlantedBug, plant};
use tokio::task::JoinHandle;
use tokio::time::Instant;

pub(crate) fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

pub(crate) async fn sleep(count: u64) {
    tokio::time::sleep(millis(count)).await;
}

/// How many milliseconds `work` takes.
pub(crate) async fn timed(work: impl Future) -> u64 {
    let began = Instant::now();
    work.await;
    began.elapsed().as_millis().try_into().unwrap()
}

pub(crate) async fn results<T>(tasks: Vec<JoinHandle<T>>) -> Vec<T> {
    futures_util::future::try_join_all(tasks).await.unwrap()
}

pub(crate) fn percentile_99(mut all: Vec<u64>) -> u64 {
    all.sort_unstable();
    all[all.len() * 99 / 100]
}

/// An edit of one user.
#[invalidates(tags = ["user:{id}"])]
pub(crate) async fn edit(id: u64, takes: u64) {
    sleep(takes).await;
}

/// It learns its id only from its result, so it hides all users. It changes none that the scenes read.
#[invalidates(tags = ["user:{result}"], new_row = false)]
pub(crate) async fn edit_by_name(takes: u64) -> u64 {
    sleep(takes).await;
    u64::MAX
}

/// Runs a scene with its own cache.
pub(crate) fn simulate<T>(scene: impl AsyncFn() -> T) -> T {
    let _turn = crate::turn();
    run(&scene)
}

/// Replaces the cache of a scene until the guard is dropped.
pub(crate) fn use_cache(cache: LocalBuilder) -> impl Sized {
    crate::runtime(cache.clock(TokioClock::new()).build()).enter()
}

/// The figure of the scene is at most `limit`, and with each of the `bugs` it is higher.
pub(crate) fn holds_and_notices<T: PartialOrd + Debug>(
    limit: T,
    bugs: &[PlantedBug],
    scene: impl AsyncFn() -> T,
) {
    let _turn = crate::turn();
    let figure = run(&scene);
    println!("{figure:?}, at most {limit:?}");
    assert!(figure <= limit, "{figure:?} is above {limit:?}");
    for bug in bugs {
        let _planted = plant(*bug);
        let figure = run(&scene);
        println!("{figure:?} with {bug:?}");
        assert!(figure > limit, "{bug:?} was not detected: {figure:?}");
    }
}

fn run<T>(scene: &impl AsyncFn() -> T) -> T {
    let tokio =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    tokio.block_on(async {
        let cache = HydraCache::local().clock(TokioClock::new()).build();
        let _scope = crate::runtime(cache.clone()).enter();
        // The thread of the sweeper follows the real time.
        tokio::spawn(async move {
            loop {
                sleep(200).await;
                cache.sweep();
            }
        });
        scene().await
    })
}
