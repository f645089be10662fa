//! While a cancelled write may still commit, no process caches what it may change, and its own process
//! refuses such records.

use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::prelude::*;
use hydracache::testing::ManualClock;
use serde::{Deserialize, Serialize};

use crate::support::{Shared, load, on, on_both, until};

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "lamp", collection = "lamps")]
struct Lamp {
    #[hydracache(id)]
    id: u64,
    version: u64,
}

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "room")]
struct Room {
    #[hydracache(id)]
    id: u64,
    lamp: Lamp,
}

fn row(id: u64) -> Lamp {
    Lamp { id, version: load().unwrap() }
}

#[cached(tags = ["lamp:{id}"])]
async fn lamp(id: u64) -> Lamp {
    row(id)
}

#[cached]
async fn room() -> Room {
    Room { id: 1, lamp: row(7) }
}

#[cached(tags = |_| [Tag::entity("lamp", 7)])]
async fn by_closure() -> u64 {
    row(7).version
}

#[cached]
async fn page() -> u64 {
    lamp(7).await.version
}

#[cached]
async fn lamps() -> Vec<Lamp> {
    vec![row(1)]
}

/// Finds nothing in version 1.
#[cached]
async fn newest() -> Option<Lamp> {
    Some(row(8)).filter(|lamp| lamp.version > 1)
}

#[invalidates(tags = ["lamp:{id}"])]
async fn update(id: u64, ends: bool) {
    if !ends {
        std::future::pending::<()>().await;
    }
}

#[invalidates(tags = ["lamp:{result}"], new_row)]
async fn insert() -> u64 {
    std::future::pending().await
}

#[invalidates(tags = ["comment:{result}"], new_row)]
async fn comment() -> u64 {
    std::future::pending().await
}

async fn cancel(process: &Runtime, write: impl Future) {
    assert!(on(process, async { write.now_or_never() }).await.is_none());
}

/// Runs a call in a process that stores records during the pause, as one whose clock is far ahead does.
async fn without_pause<T>(shared: &Shared, call: impl Future<Output = T>) -> T {
    on(&process(shared, Duration::ZERO), call).await
}

fn process(shared: &Shared, pause: Duration) -> Runtime {
    shared.process_with(HydraCache::local().clock(ManualClock::new()).abandoned_write_timeout(pause))
}

async fn read_100_lamps() {
    for id in 100..200 {
        lamp(id).await;
    }
}

#[test]
fn unrelated_rows_still_come_from_the_tier() {
    on_both(async |shared| {
        shared.run(read_100_lamps()).await;
        let writer = shared.process();
        cancel(&writer, comment()).await;
        cancel(&writer, update(7, false)).await;
        on(&writer, read_100_lamps()).await;
        assert_eq!(shared.loads(), 100);
    });
}

#[test]
fn a_record_with_the_updated_row_is_refused() {
    let read = async || [lamp(7).await.version, room().await.lamp.version, by_closure().await, page().await];
    on_both(async |shared| {
        let writer = shared.process();
        cancel(&writer, update(7, false)).await;
        assert_eq!(without_pause(&shared, read()).await, [1; 4]);
        shared.set(2);
        assert_eq!(on(&writer, read()).await, [2; 4]);
    });
}

#[test]
fn a_list_and_an_absence_are_refused_after_an_insert() {
    let read = async || (lamps().await[0].version, newest().await.is_some());
    on_both(async |shared| {
        let writer = shared.process();
        cancel(&writer, insert()).await;
        assert_eq!(without_pause(&shared, read()).await, (1, false));
        shared.set(2);
        assert_eq!(on(&writer, read()).await, (2, true));
    });
}

/// The clock stands still, so only a marker can end the writer's copy.
#[test]
fn the_value_that_replaces_a_refused_record_sees_the_writes_of_others() {
    on_both(async |shared| {
        if shared.is_disk() {
            return;
        }
        let writer = shared.process();
        cancel(&writer, insert()).await;
        assert!(without_pause(&shared, newest()).await.is_none());
        shared.set(2);
        assert!(on(&writer, newest()).await.is_some());
        shared.set(3);
        shared.run(update(8, true)).await;
        until(async || writer.sync_scope(|| newest::peek().is_none())).await;
        assert_eq!(on(&writer, newest()).await.unwrap().version, 3);
    });
}

/// Longer than any test.
const PAUSE: Duration = Duration::from_hours(1);

#[cached(memory_only, tags = ["lamp:{id}"])]
async fn in_memory(id: u64) -> u64 {
    row(id).version
}

/// The versions that a process reads of all that has the lamp 7, of the list, and of the lamp 8.
async fn versions(process: &Runtime) -> [u64; 7] {
    let read = async {
        let (room, list) = (room().await.lamp.version, lamps().await[0].version);
        let [own, other] = [lamp(7).await.version, lamp(8).await.version];
        [own, room, by_closure().await, page().await, in_memory(7).await, list, other]
    };
    on(process, read).await
}

#[test]
fn other_processes_cache_nothing_that_the_write_may_change() {
    #[invalidates(lamp(7))]
    async fn by_key() {
        std::future::pending::<()>().await;
    }
    #[invalidates(all(lamp))]
    async fn by_function() {
        std::future::pending::<()>().await;
    }
    #[invalidates(tags = ["lamp:{result}"], new_row = false)]
    async fn by_result() -> u64 {
        std::future::pending().await
    }
    fn check(write: impl AsyncFn(), expected: [u64; 7]) {
        on_both(async |shared| {
            cancel(&process(&shared, PAUSE), write()).await;
            let reader = process(&shared, PAUSE);
            assert_eq!(versions(&reader).await, [1; 7]);
            shared.set(2);
            assert_eq!(versions(&reader).await, expected);
        });
    }
    check(async || update(7, false).await, [2, 2, 2, 2, 2, 2, 1]);
    check(async || by_key().await, [2, 1, 1, 2, 1, 1, 1]);
    check(async || by_function().await, [2, 1, 1, 2, 1, 1, 2]);
    check(async || _ = by_result().await, [2; 7]);
}

/// The reader has found no pause after the first write, and must notice that of the second.
#[test]
fn a_running_process_learns_of_a_pause() {
    on_both(async |shared| {
        let reader = process(&shared, PAUSE);
        shared.run(update(1, true)).await;
        on(&reader, lamp(1)).await;
        cancel(&process(&shared, PAUSE), update(7, false)).await;
        for version in [1, 2] {
            shared.set(version);
            assert_eq!(on(&reader, lamp(7)).await.version, version);
        }
    });
}

#[test]
fn the_pause_ends_with_the_timeout() {
    on_both(async |shared| {
        cancel(&process(&shared, PAUSE), update(7, false)).await;
        let reader = process(&shared, Duration::from_millis(20));
        until(async || on(&reader, async { (lamp(7).await, lamp::peek(7)) }).await.1.is_some()).await;
    });
}
