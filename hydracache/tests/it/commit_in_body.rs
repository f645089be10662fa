//! A write with `at = commit(tx)` commits in its body, before its result says what to invalidate.

use std::error::Error;
use std::rc::Rc;
use std::sync::Barrier;
use std::time::Duration;

use futures_util::FutureExt;
use hydracache::prelude::*;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::writes::CommitList;

use crate::support::{Down, isolated_sync, poll_once, runtime_over};

#[cached(tags = ["berth:{id}"])]
fn berth(id: u64) -> u64 {
    id
}

#[cached(tags = ["berth:*"])]
fn berths() -> u64 {
    1
}

fn fill() {
    _ = (berth(7), berths());
}

fn cached() -> [bool; 2] {
    [berth::peek(7).is_some(), berths::peek().is_some()]
}

fn cached_after<T>(write: impl FnOnce(CommitList) -> T) -> [bool; 2] {
    isolated_sync(|| {
        fill();
        write(CommitList::new());
        cached()
    })
}

fn commit(tx: &CommitList) {
    tx.commit().fire();
}

#[invalidates(tags = ["berth:{result}"], new_row, at = commit(tx))]
fn insert(tx: CommitList, end: fn(&CommitList), outcome: Result<u64, Down>) -> Result<u64, Down> {
    end(&tx);
    outcome
}

#[test]
fn the_targets_of_the_result_are_invalidated_after_a_commit_but_not_after_a_rollback() {
    assert_eq!(cached_after(|tx| insert(tx, commit, Ok(7))), [false; 2]);
    assert_eq!(cached_after(|tx| insert(tx, commit, Err(Down))), [true, false]);
    assert_eq!(cached_after(|tx| insert(tx, CommitList::roll_back, Ok(7))), [true; 2]);
    assert_eq!(cached_after(|tx| insert(tx, |_| (), Ok(7))), [true; 2]);
}

#[test]
fn a_condition_decides_after_the_commit() {
    #[invalidates(berth(7), when = |has_changed| *has_changed, at = commit(tx))]
    async fn update(tx: CommitList, has_changed: impl Future<Output = bool>) -> bool {
        commit(&tx);
        has_changed.await
    }

    assert_eq!(cached_after(|tx| update(tx, async { true }).now_or_never()), [false, true]);
    assert_eq!(cached_after(|tx| update(tx, async { false }).now_or_never()), [true; 2]);
    assert_eq!(cached_after(|tx| update(tx, std::future::pending()).now_or_never()), [false, true]);
}

#[test]
fn with_a_condition_an_error_invalidates_only_after_a_commit() {
    #[invalidates(berth(7), when = |has_changed| *has_changed, at = commit(tx))]
    fn fails(tx: &CommitList, end: fn(&CommitList)) -> Result<bool, Down> {
        end(tx);
        Err(Down)
    }

    assert_eq!(cached_after(|tx| fails(&tx, commit)), [false, true]);
    assert_eq!(cached_after(|tx| (fails(&tx, |_| ()), commit(&tx))), [true; 2]);
    assert_eq!(cached_after(|tx| (fails(&tx, CommitList::begin_commit), commit(&tx))), [false, true]);
}

#[test]
fn a_commit_in_doubt_pauses_the_caching_of_those_targets() {
    let in_doubt = |tx| {
        insert(tx, |tx| tx.commit_in_doubt().fire(), Ok(7)).unwrap();
        fill();
    };
    assert_eq!(cached_after(in_doubt), [false; 2]);
}

#[test]
fn a_list_may_serve_several_transactions() {
    let committed_earlier = |tx| {
        commit(&tx);
        insert(tx, |_| (), Ok(7))
    };
    assert_eq!(cached_after(committed_earlier), [true; 2]);

    let retry = |tx: &CommitList| {
        tx.roll_back();
        commit(tx);
        tx.roll_back();
    };
    assert_eq!(cached_after(|tx| insert(tx, retry, Ok(7))), [false; 2]);

    let last_batch_is_left_open = |tx: CommitList| {
        insert(tx.clone(), commit, Ok(7)).unwrap();
        fill();
        commit(&tx);
    };
    assert_eq!(cached_after(last_batch_is_left_open), [false; 2]);
}

#[invalidates(berth(7), at = commit(tx))]
fn update(tx: &CommitList, body: fn(&CommitList)) {
    body(tx);
}

#[test]
fn a_target_from_an_argument_counts_for_each_transaction_of_the_body() {
    let retry = |tx: &CommitList| {
        tx.roll_back();
        assert_eq!(cached(), [false, true], "the next attempt may commit at any moment");
        commit(tx);
    };
    assert_eq!(cached_after(|tx| update(&tx, retry)), [false, true]);
    assert_eq!(cached_after(|tx| update(&tx, CommitList::roll_back)), [true; 2]);

    isolated_sync(|| {
        let tx = CommitList::new();
        update(&tx, commit);
        fill();
        assert_eq!(cached(), [true; 2], "the list may never be used again");
        commit(&tx);
        assert_eq!(cached(), [false, true], "the body may have left a last batch open");
    });
}

#[test]
fn the_targets_stay_hidden_if_the_body_has_rolled_back_and_may_have_begun_again() {
    fn check(write: impl Fn(&CommitList), hidden: [bool; 2]) {
        for (end, expected) in [(commit as fn(&CommitList), hidden), (CommitList::roll_back, [true; 2])] {
            isolated_sync(|| {
                let tx = CommitList::new();
                fill();
                write(&tx);
                assert_eq!(cached(), hidden);
                end(&tx);
                assert_eq!(cached(), expected);
            });
        }
    }
    check(|tx| update(tx, CommitList::roll_back), [false, true]);
    check(|tx| _ = insert(tx.clone(), CommitList::roll_back, Ok(7)), [false; 2]);
}

#[test]
fn a_commit_on_another_thread_never_misses_the_targets() {
    #[invalidates(tags = ["berth:{result}"], new_row, at = commit(tx))]
    fn racing(tx: &CommitList, start: &Barrier) -> u64 {
        start.wait();
        7
    }

    let start = Barrier::new(2);
    let race = |tx| {
        std::thread::scope(|scope| {
            scope.spawn(|| {
                start.wait();
                commit(&tx);
            });
            racing(&tx, &start);
        });
    };
    for _ in 0..200 {
        assert_eq!(cached_after(race), [false; 2]);
    }
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn the_write_waits_for_other_processes_and_stays_send() {
    #[invalidates(tags = ["berth:{result}"], new_row, at = commit(tx))]
    async fn owns(tx: CommitList) -> Result<u64, Box<dyn Error>> {
        tx.commit().await?;
        Ok(7)
    }
    #[invalidates(berth(**result), new_row, at = commit(tx))]
    async fn borrows(tx: &CommitList) -> Box<u64> {
        commit(tx);
        Box::new(7)
    }

    let patience = Duration::from_secs(60);
    let tier = InMemoryTier::new();
    let process = || runtime_over(HydraCache::local().tier(tier.clone()).tier_timeout(patience).build());
    let is_shared = || process().sync_scope(|| berth::find(7).is_some());
    let tx = CommitList::new();
    for write in [owns(CommitList::new()).map(drop).boxed(), borrows(&tx).map(drop).boxed()] {
        let writer = process();
        writer.sync_scope(fill);
        writer.default_cache().drain(patience).await.unwrap();
        assert!(is_shared());
        writer.scope(write).await;
        assert!(!is_shared());
    }
}

#[test]
fn a_value_that_is_not_send_leaves_the_future_send() {
    #[invalidates(berth(**result), new_row, at = commit(tx))]
    async fn shared(tx: CommitList) -> Rc<u64> {
        commit(&tx);
        Rc::new(7)
    }

    assert!(!cached_after(|tx| shared(tx).map(drop).boxed().now_or_never().unwrap())[0]);
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn an_async_write_never_blocks_while_other_processes_are_slow() {
    #[invalidates(berth(*result), new_row, at = commit(tx))]
    async fn borrows(tx: &CommitList) -> u64 {
        commit(tx);
        7
    }
    #[invalidates(tags = ["berth:{result}"], new_row, at = commit(tx))]
    async fn opaque(tx: &CommitList) -> impl std::fmt::Display + use<> {
        commit(tx);
        7
    }
    #[invalidates(tags = ["berth:{result}"], new_row, at = commit(tx))]
    #[invalidates(tags = ["search_results"], when = |result| *result > 7, at = commit(tx))]
    async fn stacked(tx: &CommitList) -> u64 {
        commit(tx);
        7
    }

    let tier = InMemoryTier::new();
    let cache =
        HydraCache::local().tier(tier.same_connection()).tier_timeout(Duration::from_secs(60)).build();
    let runtime = runtime_over(cache);
    let tx = CommitList::new();
    tier.freeze();
    let mut waiting = Box::pin(runtime.scope(borrows(&tx)));
    assert!(poll_once(&mut waiting).is_pending());
    assert!(runtime.scope(stacked(&tx)).now_or_never().is_none());
    assert!(runtime.scope(opaque(&tx)).now_or_never().is_some());
    assert_eq!(runtime.default_cache().stats().unconfirmed_writes, 0);
}
