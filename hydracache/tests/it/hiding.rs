//! A running write hides its targets. `tests/running_writes` checks that with threads.

use std::future::pending;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::bus::CacheInvalidation;
#[cfg(feature = "sharing")]
use hydracache::bus::InMemoryInvalidationBus;
use hydracache::prelude::*;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::testing::ManualClock;
use hydracache::writes::CommitList;
use tokio::sync::Semaphore;

use crate::support::{Down, deliver, isolated, isolated_sync, poll_once, runtime_over};

/// `row` is what the source has at the moment.
#[cached(skip(row), tags = ["pier:{id}"])]
fn pier(id: u64, row: u64) -> u64 {
    row
}

#[cached(skip(row), cache = "side")]
fn chart(id: u64, row: u64) -> u64 {
    pier(id, row)
}

#[cached(skip(row), tags = ["pier:*"])]
fn piers(row: u64) -> u64 {
    row
}

#[cached(skip(row), tags = ["crane"])]
fn crane(row: u64) -> u64 {
    row
}

/// What reads return while the source has `row`: two piers, the chart of the first, the list, and the crane.
fn read_all(row: u64) -> [u64; 5] {
    [pier(1, row), pier(2, row), chart(1, row), piers(row), crane(row)]
}

/// Fills the thread-local cache too.
fn fill() {
    (0..20).for_each(|_| assert_eq!(read_all(0), [0; 5]));
}

/// What reads return in the middle of a write that has committed the row 1.
fn read_during(write: impl Future) -> [u64; 5] {
    isolated_sync(|| {
        fill();
        let mut write = pin!(write);
        assert!(poll_once(&mut write).is_pending());
        read_all(1)
    })
}

macro_rules! running {
    ($($attribute:tt)*) => {{
        #[$($attribute)*]
        async fn write() -> u64 {
            pending().await
        }
        read_during(write())
    }};
}

#[test]
fn each_kind_of_target_is_hidden_with_all_that_is_made_of_it() {
    assert_eq!(running!(invalidates(pier(1))), [1, 0, 1, 0, 0]);
    assert_eq!(running!(cache_put(pier(1) = 1)), [1, 0, 1, 0, 0]);
    assert_eq!(running!(invalidates(all(pier))), [1, 1, 1, 0, 0]);
    assert_eq!(running!(invalidates(tags = ["pier:1"])), [1, 0, 1, 1, 0]);
}

#[test]
fn hide_false_hides_nothing() {
    assert_eq!(running!(invalidates(pier(1), all(crane), tags = ["pier:2"], hide = false)), [0; 5]);
    assert_eq!(running!(cache_put(pier(1) = 1, hide = false)), [0; 5]);
}

#[invalidates(tags = ["pier:{result}"], new_row)]
async fn insert(end: impl Future<Output = Result<u64, Down>>) -> Result<u64, Down> {
    end.await
}

#[invalidates(tags = ["pier:{result}"], new_row = false)]
async fn edit(end: impl Future<Output = Result<u64, Down>>) -> Result<u64, Down> {
    end.await
}

#[invalidates(pier(*result), new_row = false, at = "after_ok")]
async fn edit_entry(end: impl Future<Output = Result<u64, Down>>) -> Result<u64, Down> {
    end.await
}

#[test]
fn a_target_from_the_result_hides_what_new_row_says() {
    assert_eq!(read_during(insert(pending())), [0, 0, 0, 1, 0]);
    assert_eq!(read_during(edit(pending())), [1, 1, 1, 1, 0]);
    assert_eq!(read_during(edit_entry(pending())), [1, 1, 1, 0, 0]);
}

#[test]
fn it_invalidates_the_same_without_a_result_and_only_its_row_with_one() {
    fn read_after(write: impl Future) -> [u64; 5] {
        isolated_sync(|| {
            fill();
            write.now_or_never();
            read_all(1)
        })
    }
    assert_eq!(read_after(insert(async { Err(Down) })), [0, 0, 0, 1, 0]);
    assert_eq!(read_after(edit(async { Err(Down) })), [1, 1, 1, 1, 0]);
    assert_eq!(read_after(edit(pending())), [1, 1, 1, 1, 0]);
    assert_eq!(read_after(edit(async { Ok(2) })), [0, 1, 0, 1, 0]);
    assert_eq!(read_after(edit_entry(async { Err(Down) })), [0; 5]);
    assert_eq!(read_after(edit_entry(pending())), [1, 1, 1, 0, 0]);
}

#[test]
fn a_cancelled_edit_pauses_all_that_it_could_name_until_the_timeout() {
    let clock = ManualClock::new();
    let runtime = runtime_over(HydraCache::local().clock(clock.clone()).build());
    let _runtime = runtime.enter();
    edit(pending()).now_or_never();
    assert_eq!([pier(7, 1), pier(7, 2), crane(1), crane(2)], [1, 2, 1, 1]);
    clock.advance(Duration::from_secs(10));
    runtime.default_cache().sweep();
    assert_eq!([pier(7, 3), pier(7, 4)], [3, 3]);
}

#[test]
fn the_entries_return_if_the_write_invalidates_nothing() {
    #[invalidates(tags = ["pier:1"], when = |is_visible| *is_visible)]
    fn look() -> bool {
        pier::peek(1).is_some() || chart::peek(1).is_some()
    }
    isolated_sync(|| {
        fill();
        assert!(!look());
        assert_eq!(read_all(1), [0; 5]);
    });
}

#[test]
fn a_list_of_the_user_hides_until_it_is_finished() {
    #[invalidates(crane(), hide = false, at = commit(list))]
    fn import(list: &CommitList) {}

    isolated_sync(|| {
        let (cache, list) = (Runtime::current().default_cache().clone(), CommitList::new());
        fill();
        import(&list);
        (1..100).step_by(2).for_each(|id| list.add(&cache, CacheInvalidation::Tag(format!("pier:{id}"))));
        assert_eq!([pier::peek(1), pier::peek(2), crane::peek()], [None, Some(0), Some(0)]);
        list.roll_back();
        assert_eq!(read_all(1), [0; 5]);
        list.add(&cache, CacheInvalidation::Flush);
        assert_eq!(crane::peek(), None);
        drop(list);
        assert_eq!(read_all(1), [0; 5]);
    });
}

#[test]
fn a_write_that_waits_for_its_commit_reads_its_targets_from_the_source() {
    #[invalidates(tags = ["pier:1"], hide = false, at = commit(list))]
    fn save(list: &CommitList) -> [u64; 5] {
        read_all(1)
    }
    isolated_sync(|| {
        fill();
        assert_eq!(save(&CommitList::new()), [1, 0, 1, 1, 0]);
        assert_eq!(read_all(2), [0; 5], "and stores nothing");
    });
}

#[test]
fn a_cache_that_is_first_used_during_the_write_hides_too() {
    #[cached(skip(cache, row), cache = cache, tags = ["pier:1"])]
    fn own(cache: &HydraCache, row: u64) -> u64 {
        row
    }
    #[invalidates(tags = ["pier:1"], when = |()| false)]
    async fn write(gate: &Semaphore) {
        gate.acquire().await.unwrap().forget();
    }
    isolated_sync(|| {
        let (cache, gate) = (HydraCache::local().build(), Semaphore::new(0));
        let mut write = pin!(write(&gate));
        assert!(poll_once(&mut write).is_pending());
        assert_eq!([own(&cache, 1), own(&cache, 2)], [1, 2]);
        gate.add_permits(1);
        assert!(poll_once(&mut write).is_ready());
        assert_eq!(own(&cache, 3), 2);
    });
}

#[test]
fn so_does_one_whose_entry_comes_from_the_result() {
    #[cached(skip(cache, row), cache = cache)]
    fn own(cache: &HydraCache, id: u64, row: u64) -> u64 {
        row
    }
    #[invalidates(own(cache, *result), new_row = false)]
    async fn write(cache: &HydraCache, gate: &Semaphore) -> Result<u64, Down> {
        gate.acquire().await.unwrap().forget();
        Err(Down)
    }
    isolated_sync(|| {
        let (cache, gate) = (HydraCache::local().build(), Semaphore::new(0));
        let mut failing = pin!(write(&cache, &gate));
        assert!(poll_once(&mut failing).is_pending());
        assert_eq!([own(&cache, 1, 1), own(&cache, 1, 2)], [1, 2]);
        gate.add_permits(1);
        assert!(poll_once(&mut failing).is_ready());
        assert_eq!([own(&cache, 1, 3), own(&cache, 1, 4)], [3, 3]);

        let after_cancellation = HydraCache::local().build();
        write(&after_cancellation, &gate).now_or_never();
        assert_eq!([own(&after_cancellation, 1, 5), own(&after_cancellation, 1, 6)], [5, 6]);
    });
}

#[test]
fn a_write_hides_and_invalidates_in_each_of_many_caches_with_and_without_tags() {
    #[cached(skip(cache, row), cache = cache, tags = ["pier:1"])]
    fn tagged(cache: &HydraCache, row: u64) -> u64 {
        row
    }
    #[cached(skip(cache, row), cache = cache)]
    fn untagged(cache: &HydraCache, id: u64, row: u64) -> u64 {
        row
    }
    #[invalidates(untagged(cache, *result), tags = ["pier:1"], new_row = false)]
    async fn write(cache: &HydraCache, gate: &Semaphore) -> Result<u64, Down> {
        gate.acquire().await.unwrap().forget();
        Err(Down)
    }
    isolated_sync(|| {
        let caches: Vec<_> = (0..40).map(|_| HydraCache::local().build()).collect();
        let (with_tags, without) = caches.split_at(20);
        let assert_reads = |row, expected| {
            for (one, other) in with_tags.iter().zip(without) {
                assert_eq!([tagged(one, row), untagged(other, 1, row)], [expected; 2]);
            }
        };
        assert_reads(0, 0);
        let gate = Semaphore::new(0);
        let mut write = pin!(write(&without[0], &gate));
        assert!(poll_once(&mut write).is_pending());
        assert_reads(1, 1);
        gate.add_permits(1);
        assert!(poll_once(&mut write).is_ready());
        assert_reads(2, 2);
        assert_reads(3, 2);
    });
}

#[test]
fn a_list_hides_a_target_that_it_already_has_without_hiding() {
    #[invalidates(crane(), hide = false, at = commit(list))]
    fn import(list: &CommitList) {}
    #[invalidates(crane(), at = commit(list))]
    fn save(list: &CommitList) {}

    isolated_sync(|| {
        let list = CommitList::new();
        fill();
        import(&list);
        save(&list);
        assert_eq!((crane::peek(), list.len()), (None, 1));
    });
}

#[invalidates(tags = ["pier:1"])]
async fn endless() {
    pending::<()>().await;
}

#[tokio::test]
async fn late_callers_share_the_next_load() {
    #[cached(skip(row, gate), tags = ["pier:1"], hedge = false)]
    async fn slow(row: &AtomicU64, gate: &Semaphore) -> u64 {
        let read = row.load(SeqCst);
        gate.acquire().await.unwrap().forget();
        read
    }
    isolated(async {
        let (row, gate) = (AtomicU64::new(0), Semaphore::new(0));
        let (mut write, mut early) = (pin!(endless()), pin!(slow(&row, &gate)));
        assert!(poll_once(&mut write).is_pending() && poll_once(&mut early).is_pending());
        row.store(1, SeqCst);
        let mut late = pin!(futures_util::future::join_all((0..10).map(|_| slow(&row, &gate))));
        assert!(poll_once(&mut late).is_pending());
        gate.add_permits(100);
        assert_eq!((early.await, late.await, slow::stats().loads), (0, vec![1; 10], 2));
    })
    .await;
}

#[test]
fn a_recursion_is_one_read() {
    #[cached(skip(row), tags = ["pier:1"])]
    fn paths(steps: u64, row: u64) -> u64 {
        if steps < 2 { row } else { paths(steps - 1, row) + paths(steps - 2, row) }
    }
    isolated_sync(|| {
        let mut write = pin!(endless());
        assert!(poll_once(&mut write).is_pending());
        assert_eq!((paths(20, 1), paths::stats().loads), (10_946, 21));
        assert_eq!((paths(20, 2), paths::stats().loads), (2 * 10_946, 42));
    });
}

#[tokio::test]
async fn only_a_fallback_returns_a_hidden_value() {
    #[cached(skip(row), tags = ["pier:1"], ttl = "1h", stale_on_error = "1h")]
    async fn on_error(row: Result<u64, Down>) -> Result<u64, Down> {
        row
    }
    #[cached(skip(row), tags = ["pier:1"], ttl = "1h", stale_while_revalidate = "1h")]
    async fn revalidating(row: Result<u64, Down>) -> Result<u64, Down> {
        row
    }
    isolated(async {
        assert_eq!([on_error(Ok(0)).await, revalidating(Ok(0)).await], [Ok(0), Ok(0)]);
        let mut write = pin!(endless());
        assert!(poll_once(&mut write).is_pending());
        assert_eq!([on_error(Ok(1)).await, revalidating(Ok(1)).await], [Ok(1), Ok(1)]);
        assert_eq!([on_error(Err(Down)).await, revalidating(Err(Down)).await], [Ok(1), Err(Down)]);
    })
    .await;
}

#[cfg(feature = "sharing")]
#[test]
fn the_second_tier_does_not_show_a_hidden_value() {
    let tier = InMemoryTier::new();
    let [other, own] = [(); 2].map(|()| runtime_over(HydraCache::local().tier(tier.clone()).build()));
    other.sync_scope(|| [pier(1, 0), pier(2, 0)]);
    other.default_cache().drain_blocking(Duration::from_mins(1)).unwrap();
    own.sync_scope(|| {
        let mut write = pin!(endless());
        assert!(poll_once(&mut write).is_pending());
        assert_eq!([pier::find(1), pier::find(2)], [None, Some(0)]);
        assert_eq!(pier(1, 1), 1);
    });
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn other_processes_pause_caching_after_an_abandoned_write() {
    #[invalidates(crane(), tags = ["pier:1"])]
    async fn abandoned() {
        pending::<()>().await;
    }
    let (bus, clock) = (Arc::new(InMemoryInvalidationBus::default()), ManualClock::new());
    let on_bus = || HydraCache::local().clock(clock.clone()).shared_invalidation_bus(bus.clone()).build();
    let [writer, other] = [on_bus(), on_bus()].map(runtime_over);
    // The first fence may share its batch with messages that are applied after it.
    let settle = async || {
        deliver(&writer, &other).await;
        deliver(&writer, &other).await;
    };
    other.sync_scope(fill);
    writer.sync_scope(|| abandoned().now_or_never());
    settle().await;
    assert_eq!(other.sync_scope(|| [read_all(1), read_all(2)]), [[1, 0, 1, 1, 1], [2, 0, 2, 2, 2]]);
    clock.advance(Duration::from_secs(10));
    // The writer invalidates once more when its pause ends.
    writer.default_cache().sweep();
    settle().await;
    other.default_cache().sweep();
    assert_eq!(other.sync_scope(|| [pier(1, 3), pier(1, 4), crane(3), crane(4)]), [3; 4]);
}

#[test]
fn nothing_stays_stale_behind_a_tag_or_a_key_that_is_too_long() {
    #[cached(skip(row), tags = ["pier:{name}"])]
    fn named(name: &str, row: u64) -> u64 {
        row
    }
    #[cached(skip(row), tags = |_| ["x".repeat(5_000)])]
    fn tagged_by_value(row: u64) -> u64 {
        row
    }
    #[cached(skip(row))]
    fn page(length: usize, row: u64) -> u64 {
        if length == 0 { tagged_by_value(row) } else { named(&"x".repeat(length), row) }
    }
    #[invalidates(tags = ["pier:{name}"])]
    fn save(name: &str) {}

    isolated_sync(|| {
        let pages = |row| [4_000, 5_000, 1_100_000, 0].map(|length| page(length, row));
        assert_eq!([pages(1), pages(2)], [[1; 4], [1, 2, 2, 2]]);
        fill();
        save(&"x".repeat(5_000));
        assert_eq!(read_all(1), [0, 0, 0, 1, 0]);
    });
}
