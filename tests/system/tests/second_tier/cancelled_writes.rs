//! While a cancelled write may still commit, its process refuses only the records that it may change.

use futures_util::FutureExt as _;
use hydracache::prelude::*;
use serde::{Deserialize, Serialize};

use crate::support::{load, on, on_both, until};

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
        assert_eq!(shared.run(read()).await, [1; 4]);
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
        assert_eq!(shared.run(read()).await, (1, false));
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
        assert!(shared.run(newest()).await.is_none());
        shared.set(2);
        assert!(on(&writer, newest()).await.is_some());
        shared.set(3);
        shared.run(update(8, true)).await;
        until(async || writer.sync_scope(|| newest::peek().is_none())).await;
        assert_eq!(on(&writer, newest()).await.unwrap().version, 3);
    });
}
