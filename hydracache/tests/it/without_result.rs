//! A write whose tag uses `result` ends without one. It invalidates what every result would have.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::time::Duration;

use futures_util::FutureExt;
use hydracache::connection::InTransaction;
use hydracache::prelude::*;
use hydracache::testing::ManualClock;
use hydracache::writes::CommitList;

use crate::support::{Down, isolated_sync, runtime_over};

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "rower", collection = "rowers")]
struct Rower {
    #[hydracache(id)]
    id: u64,
}

#[cached]
fn rowers() -> Vec<Rower> {
    vec![Rower { id: 1 }]
}

#[cached(tags = ["rower:*"])]
fn count() -> u64 {
    1
}

#[cached(only = [])]
fn by_name(name: &str) -> Option<Rower> {
    (name == "ada").then_some(Rower { id: 1 })
}

#[cached(only = ["rowers_of:{boat}"])]
fn crew(boat: u64) -> Vec<Rower> {
    vec![Rower { id: boat }]
}

fn fill() {
    _ = (rowers(), count(), by_name("grace"), by_name("ada"), crew(1));
}

/// Whether the list, the count and the `None` are cached. The row and the narrowed list always must be.
#[track_caller]
fn cached() -> [bool; 3] {
    assert!(by_name::peek("ada").is_some() && crew::peek(1).is_some());
    [rowers::peek().is_some(), count::peek().is_some(), by_name::peek("grace").is_some()]
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum End {
    Error,
    Panic,
    Cancellation,
}

const ENDS: [End; 3] = [End::Error, End::Panic, End::Cancellation];

async fn insert(end: End) -> Result<Rower, Down> {
    match end {
        End::Error => Err(Down),
        End::Panic => panic!("after the statement"),
        End::Cancellation => std::future::pending().await,
    }
}

fn run(write: impl Future) {
    _ = catch_unwind(AssertUnwindSafe(|| write.now_or_never()));
}

#[invalidates(tags = ["rower:{result.id}"], new_row)]
async fn usual(end: End) -> Result<Rower, Down> {
    insert(end).await
}

#[invalidates(for row in result.iter() { tags = ["rower:{row.id}"] }, new_row)]
async fn optional(end: End) -> Result<Option<Rower>, Down> {
    insert(end).await.map(Some)
}

#[invalidates(tags = ["rower:{result.id}"], new_row)]
#[invalidates(crew(2))]
async fn stacked(end: End) -> Result<Rower, Down> {
    insert(end).await
}

#[test]
fn lists_counts_and_absences_are_invalidated_now_and_after_the_timeout() {
    let writes: [fn(End); 3] = [|end| run(usual(end)), |end| run(optional(end)), |end| run(stacked(end))];
    for write in writes {
        for end in ENDS {
            let clock = ManualClock::new();
            let runtime = runtime_over(HydraCache::local().clock(clock.clone()).build());
            let _runtime = runtime.enter();
            fill();
            write(end);
            assert_eq!(cached(), [false; 3], "{end:?}");
            fill();
            assert_eq!(cached(), [end != End::Cancellation; 3], "only a cancellation pauses caching");
            clock.advance(Duration::from_secs(10));
            runtime.default_cache().sweep();
            assert_eq!(cached(), [false; 3], "the statement may have committed after the {end:?}");
            fill();
            assert_eq!(cached(), [true; 3]);
        }
    }
}

#[test]
fn with_after_ok_an_error_means_that_nothing_was_written() {
    #[invalidates(tags = ["rower:{result.id}"], new_row, at = "after_ok")]
    async fn after_ok(end: End) -> Result<Rower, Down> {
        insert(end).await
    }

    for end in ENDS {
        isolated_sync(|| {
            fill();
            run(after_ok(end));
            assert_eq!(cached(), [end == End::Error; 3], "{end:?}");
        });
    }
}

#[test]
fn a_result_without_a_row_invalidates_nothing() {
    #[invalidates(for row in result.iter() { tags = ["rower:{row.id}"] }, new_row)]
    fn insert_or_ignore(id: Option<u64>) -> Option<Rower> {
        id.map(|id| Rower { id })
    }

    isolated_sync(|| {
        fill();
        insert_or_ignore(None);
        assert_eq!(cached(), [true; 3]);
        insert_or_ignore(Some(2));
        assert_eq!(cached(), [false; 3]);
    });
}

#[test]
fn a_constant_tag_in_a_loop_needs_no_result() {
    #[invalidates(for row in result { tags = ["rower:{row.id}", "rowers_of:1"] }, new_row)]
    fn insert_crew() -> Result<Vec<Rower>, Down> {
        Err(Down)
    }

    isolated_sync(|| {
        fill();
        assert!(insert_crew().is_err() && crew::peek(1).is_none());
    });
}

#[test]
fn in_a_transaction_the_commit_invalidates() {
    #[invalidates(tags = ["rower:{result.id}"], new_row, at = commit(tx))]
    async fn in_transaction(tx: &CommitList, end: End) -> Result<Rower, Down> {
        insert(end).await
    }

    for end in ENDS {
        isolated_sync(|| {
            fill();
            let tx = CommitList::new();
            run(in_transaction(&tx, end));
            assert_eq!(cached(), [false; 3], "hidden after the {end:?}");
            tx.roll_back();
            assert_eq!(cached(), [true; 3], "{end:?}");
            run(in_transaction(&tx, end));
            tx.commit().fire();
            assert_eq!(cached(), [false; 3], "{end:?}");
        });
    }
}

#[hydracache::test]
async fn a_refused_insert_in_an_open_transaction_fails_no_test() {
    struct OpenConnection(u32);
    impl InTransaction for OpenConnection {
        fn is_in_transaction(&mut self) -> bool {
            true
        }
    }
    #[invalidates(tags = ["rower:{result.id}"], new_row)]
    fn refused(conn: &mut OpenConnection) -> Result<Rower, Down> {
        conn.0 += 1;
        Err(Down)
    }

    assert!(refused(&mut OpenConnection(0)).is_err());
    fill();
    assert_eq!(cached(), [true; 3]);
}

#[test]
fn the_cache_may_come_from_the_result_from_a_row_or_from_behind_a_lock() {
    #[invalidates(tags = ["rower:{result.0}"], cache = &result.1, new_row)]
    fn of_result(cache: HydraCache) -> (u64, HydraCache) {
        (2, cache)
    }
    #[invalidates(for (id, of_row) in result { tags = ["rower:{id}"] }, cache = of_row, new_row)]
    fn of_rows(cache: HydraCache) -> Vec<(u64, HydraCache)> {
        vec![(2, cache)]
    }
    #[invalidates(tags = ["rowers_of:2", "rower:{result.id}"], cache = &*cache.try_lock().unwrap(), new_row)]
    fn locked(cache: &Mutex<HydraCache>) -> Result<Rower, Down> {
        Err(Down)
    }

    let writes: [fn(HydraCache); 3] =
        [|cache| _ = of_result(cache), |cache| _ = of_rows(cache), |cache| _ = locked(&Mutex::new(cache))];
    for write in writes {
        isolated_sync(|| {
            fill();
            write(Runtime::current().default_cache().clone());
            assert_eq!(cached(), [false; 3]);
        });
    }
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn a_tag_that_begins_with_an_id_has_no_marker_for_its_start() {
    use hydracache::tier::Tier as _;

    #[cached(skip(row), tags = ["{customer}:parcels", "s3:parcels"])]
    async fn parcels(customer: u32, row: u8) -> u8 {
        row
    }
    #[invalidates(tags = ["100:{result}"], new_row = false)]
    async fn fail() -> Result<u8, &'static str> {
        Err("no such parcel")
    }
    let tier = hydracache::testing::InMemoryTier::new();
    let start = || HydraCache::local().tier(tier.clone()).tier_timeout(Duration::from_mins(1));
    let [here, there] = [(); 2].map(|()| crate::support::runtime_over(start().build()));
    assert_eq!(here.scope(async { [parcels(100, 1).await, parcels(100, 2).await] }).await, [1, 1]);
    let starts = ["100", "s3"].map(|segment| format!("default:t:%start:{segment}:"));
    let markers = tier.read(None, &starts).await.unwrap().markers;
    assert_eq!([markers[0].is_some(), markers[1].is_some()], [false, true]);

    there.scope(fail()).await.unwrap_err();
    there.default_cache().invalidate_key("after the other one").await.unwrap();
    assert_eq!(here.scope(parcels(100, 3)).await, 3);
}
