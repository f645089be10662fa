//! A write is not `async`, but returns a future.

use std::future::{Ready, pending, ready};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, LocalBoxFuture};
use hydracache::bus::CacheInvalidation;
#[cfg(feature = "sharing")]
use hydracache::bus::{CacheInvalidationBus, CacheInvalidationReceive, InMemoryInvalidationBus};
use hydracache::prelude::*;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::testing::ManualClock;
use hydracache::writes::CommitList;

use crate::support::{Down, isolated_sync, poll_once, runtime_over};

const PATIENCE: Duration = Duration::from_secs(60);

#[cached(tags = ["kiln:{id}"])]
fn heat(id: u64) -> u64 {
    id
}

fn is_cached(id: u64) -> bool {
    heat::peek(id).is_some()
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum End {
    Value,
    Error,
    Panic,
    Cancellation,
}

async fn update(end: End) -> Result<u64, Down> {
    match end {
        End::Value => Ok(1),
        End::Error => Err(Down),
        End::Panic => panic!("after the statement"),
        End::Cancellation => pending().await,
    }
}

/// Whether the entry stays cached if another caller loads it between the call and the end of the future.
fn survives(write: impl Future) -> bool {
    heat(1);
    _ = catch_unwind(AssertUnwindSafe(|| write.now_or_never()));
    is_cached(1)
}

type Outcome = Result<u64, Down>;
type Saving<'a> = LocalBoxFuture<'a, Outcome>;

#[invalidates(tags = ["kiln:1"])]
fn opaque(end: End) -> impl Future<Output = Outcome> + Send {
    update(end)
}

#[invalidates(heat(1))]
fn nested_opaque(end: End) -> impl Future<Output = Result<impl Copy, Down>> {
    update(end)
}

#[invalidates(all(heat))]
fn boxed(end: End) -> BoxFuture<'static, Outcome> {
    update(end).boxed()
}

#[invalidates(heat(1))]
fn aliased(_: &str, end: End) -> Saving<'_> {
    update(end).boxed_local()
}

#[cache_put(heat(1) = 9)]
fn put(end: End) -> impl Future<Output = Outcome> {
    update(end)
}

#[invalidates(heat(1))]
#[invalidates(heat(2), at = "after_ok")]
fn stacked(end: End) -> BoxFuture<'static, Outcome> {
    update(end).boxed()
}

#[test]
fn each_end_of_the_future_invalidates_as_that_of_an_async_write() {
    let writes: [fn(End) -> bool; 6] = [
        |end| survives(opaque(end)),
        |end| survives(nested_opaque(end)),
        |end| survives(boxed(end)),
        |end| survives(aliased("", end)),
        |end| survives(put(end)),
        |end| survives(stacked(end)),
    ];
    for (at, write) in writes.into_iter().enumerate() {
        for end in [End::Value, End::Error, End::Panic, End::Cancellation] {
            let clock = ManualClock::new();
            let runtime = runtime_over(HydraCache::local().clock(clock.clone()).build());
            let _runtime = runtime.enter();
            assert!(!write(end), "write {at} after the {end:?}");
            heat(1);
            assert_eq!(is_cached(1), end != End::Cancellation, "only a cancellation pauses caching");
            clock.advance(Duration::from_secs(10));
            runtime.default_cache().sweep();
            assert_eq!(is_cached(1), end == End::Value, "write {at} is in doubt after the {end:?}");
        }
    }
}

#[test]
fn the_options_hold_for_the_future() {
    #[invalidates(heat(1), at = "after_ok")]
    fn after_ok(end: End) -> impl Future<Output = Outcome> {
        update(end)
    }
    #[invalidates(heat(1), at = "after_ok", returns = "plain")]
    fn plain(end: End) -> BoxFuture<'static, Outcome> {
        update(end).boxed()
    }
    #[invalidates(heat(1), when = |_| is_real)]
    fn dry_run(is_real: bool) -> impl Future<Output = Outcome> {
        update(End::Value)
    }

    isolated_sync(|| {
        assert!(survives(after_ok(End::Error)) && !survives(after_ok(End::Value)));
        assert!(!survives(plain(End::Error)));
        assert!(survives(dry_run(false)) && !survives(dry_run(true)));
    });
}

#[test]
fn the_body_runs_and_invalidates_at_once_and_a_future_that_never_runs_does_not_pause_caching() {
    #[invalidates(heat(1))]
    fn at_once(row: &AtomicU64) -> impl Future<Output = ()> + use<> {
        row.store(2, SeqCst);
        ready(())
    }

    isolated_sync(|| {
        let row = AtomicU64::new(1);
        heat(1);
        let confirmation = at_once(&row);
        assert_eq!((row.load(SeqCst), is_cached(1)), (2, false));
        heat(1);
        assert!(!is_cached(1), "the body may have started a write that the future only waits for");
        drop(confirmation);
        assert!(!is_cached(1));
        heat(1);
        assert!(is_cached(1));
    });
}

#[test]
fn a_future_that_never_runs_is_in_doubt_because_the_body_may_have_spawned_the_write() {
    let clock = ManualClock::new();
    let runtime = runtime_over(HydraCache::local().clock(clock.clone()).build());
    let _runtime = runtime.enter();
    drop(opaque(End::Value));
    heat(1);
    clock.advance(Duration::from_secs(10));
    runtime.default_cache().sweep();
    assert!(!is_cached(1));
}

#[test]
fn a_value_is_not_served_before_its_future_has_written_it() {
    isolated_sync(|| {
        heat(1);
        let never_run = put(End::Value);
        assert_eq!(heat::peek(1), None);
        drop(never_run);
        assert_eq!(heat(1), 1);
    });
}

#[test]
fn the_future_reads_its_own_write_back() {
    #[cached(skip(row), tags = ["glaze"])]
    fn glaze(row: &AtomicU64) -> u64 {
        row.load(SeqCst)
    }
    #[invalidates(tags = ["glaze"])]
    fn change(row: &AtomicU64) -> BoxFuture<'_, u64> {
        Box::pin(async move {
            row.store(2, SeqCst);
            glaze(row)
        })
    }

    isolated_sync(|| {
        let row = AtomicU64::new(1);
        let write = change(&row);
        assert_eq!((glaze(&row), write.now_or_never()), (1, Some(2)));
    });
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn the_future_waits_for_other_processes_if_its_output_is_send() {
    #[invalidates(heat(1))]
    fn local_error(fails: bool) -> impl Future<Output = Result<u64, Rc<str>>> + Send {
        async move { if fails { Err("down".into()) } else { Ok(1) } }
    }
    #[invalidates(heat(1))]
    fn local_value() -> BoxFuture<'static, Rc<u64>> {
        Box::pin(async { Rc::new(1) })
    }

    type Write = fn() -> BoxFuture<'static, ()>;
    let writes: [(Write, bool); 7] = [
        (|| opaque(End::Value).map(drop).boxed(), true),
        (|| boxed(End::Error).map(drop).boxed(), true),
        (|| stacked(End::Value).map(drop).boxed(), true),
        (|| stacked(End::Error).map(drop).boxed(), true),
        (|| local_error(false).map(drop).boxed(), true),
        (|| local_error(true).map(drop).boxed(), false),
        (|| local_value().map(drop).boxed(), false),
    ];
    for (at, (write, waits)) in writes.into_iter().enumerate() {
        let process = |tier| runtime_over(HydraCache::local().tier(tier).tier_timeout(PATIENCE).build());
        let slow = InMemoryTier::new();
        let mut future = process(slow.same_connection()).sync_scope(write);
        slow.freeze();
        assert_eq!(poll_once(&mut future).is_pending(), waits, "write {at}");

        let tier = InMemoryTier::new();
        let (writer, other) = (process(tier.clone()), process(tier.clone()));
        let is_shared = || process(tier.clone()).sync_scope(|| heat::find(1).is_some());
        let future = writer.sync_scope(write);
        other.sync_scope(|| heat(1));
        other.default_cache().drain(PATIENCE).await.unwrap();
        assert!(is_shared());
        future.await;
        if !waits {
            writer.default_cache().drain(PATIENCE).await.unwrap();
        }
        assert!(!is_shared(), "write {at}");
    }
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn several_attributes_are_one_write_after_the_future() {
    #[invalidates(heat(1))]
    #[invalidates(heat(2))]
    fn both() -> impl Future<Output = ()> {
        ready(())
    }

    let bus = Arc::new(InMemoryInvalidationBus::default());
    let mut messages = bus.subscribe();
    let runtime = runtime_over(HydraCache::local().shared_invalidation_bus(bus).build());
    runtime.sync_scope(both).await;
    let mut sizes = Vec::new();
    while sizes.iter().sum::<usize>() < 4 {
        let CacheInvalidationReceive::Message(message) = messages.recv().await else {
            panic!("a message is lost")
        };
        match message.into_invalidation() {
            CacheInvalidation::Position => {}
            CacheInvalidation::Batch(all) => sizes.push(all.len()),
            _ => sizes.push(1),
        }
    }
    assert_eq!(sizes, [2, 2], "one message after the body, and one after the future");
}

#[test]
fn an_explicit_time_and_an_ordinary_value_compile() {
    #[invalidates(heat(1), at = "always")]
    fn has_written() -> Ready<()> {
        ready(())
    }
    #[invalidates(heat(1), at = commit(tx))]
    fn listed(tx: &CommitList) -> Ready<()> {
        ready(())
    }
    #[cache_put(heat(1) = 9)]
    fn duration() -> Duration {
        Duration::ZERO
    }
    #[invalidates(heat(2))]
    fn text() -> impl std::fmt::Display {
        "saved"
    }

    isolated_sync(|| {
        heat(1);
        drop((has_written(), listed(&CommitList::new()), duration(), text()));
        assert_eq!(heat::peek(1), Some(9));
    });
}
