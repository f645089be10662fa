//! Targets with `within`, in a forum whose votes are exact on the page of a post, and lag in the ranking.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::prelude::*;
use hydracache::testing::ManualClock;
use hydracache::writes::CommitList;
use hydracache::{LocalBuilder, audit::Audit};
use hydracache_runtime::{Clock as _, PlantedBug, plant};
use test_tools::random::Random;

use crate::wire::Wire;
use crate::{HUNG, SECOND, alone, holds_within};

const PERIOD: Duration = Duration::from_secs(10);

/// The number of writes so far.
#[derive(Default)]
struct Forum(AtomicU64);

impl Forum {
    fn write(&self) -> u64 {
        self.0.fetch_add(1, SeqCst) + 1
    }
}

#[cached(skip(forum), tags = ["post:{id}"])]
fn page(forum: &Forum, id: u64) -> u64 {
    forum.0.load(SeqCst)
}

#[cached(skip(forum), tags = ["post:*"])]
fn ranking(forum: &Forum) -> u64 {
    forum.0.load(SeqCst)
}

#[cached(skip(forum), tags = ["rules"])]
fn rules(forum: &Forum) -> u64 {
    forum.0.load(SeqCst)
}

#[invalidates(page(id))]
#[invalidates(tags = ["post:{id}"], within = "10s")]
fn vote(forum: &Forum, id: u64) -> u64 {
    forum.write()
}

#[invalidates(tags = ["post:{id}", "rules"])]
fn remove(forum: &Forum, id: u64) -> u64 {
    forum.write()
}

/// Returns the first promise that is broken. The second cache only reads.
async fn history(seed: u64, patience: Duration) -> Result<(), String> {
    let (mut random, forum, wire) = (Random::new(seed), Forum::default(), Wire::default());
    let [here, there] = [(); 2].map(|()| Runtime::builder().cache(wire.port().cache()).build().unwrap());
    // For each write: its number, and from when the ranking must show it.
    let mut writes = Vec::new();
    let mut exact_writes = 0;
    for _ in 0..400 {
        let (id, now) = (random.range(0, 5), wire.clock.now());
        match random.range(0, 100) {
            0..50 => {
                let number = here.sync_scope(|| vote(&forum, id));
                writes.push((number, now + PERIOD));
                assert_eq!(here.sync_scope(|| page(&forum, id)), number, "the page is exact");
            }
            50 => {
                writes.push((here.sync_scope(|| remove(&forum, id)), now));
                exact_writes += 1;
            }
            51 => {
                here.default_cache().drain(HUNG).await.unwrap();
                writes.push((forum.0.load(SeqCst), now));
                exact_writes += 1;
            }
            _ => {
                wire.settle().await;
                wire.clock.advance(Duration::from_millis(random.range(1, 1500)));
                here.default_cache().sweep();
                holds_within(patience, async || wire.oldest_renewal() <= 2 * SECOND).await;
            }
        }
        let now = wire.clock.now();
        let least = writes.iter().filter(|(_, due)| *due <= now).map(|(number, _)| *number).max();
        let is_new = |runtime: &Runtime| Some(runtime.sync_scope(|| ranking(&forum))) >= least;
        if !is_new(&here) || !holds_within(patience, async || is_new(&there)).await {
            return Err(format!("at {now:?}, the ranking is older than {least:?}"));
        }
    }
    let periods = wire.clock.now().as_secs() / PERIOD.as_secs();
    let loads = here.sync_scope(ranking::stats).loads;
    (loads <= 1 + periods + exact_writes).then_some(()).ok_or(format!("{loads} loads in {periods} periods"))
}

#[test]
fn a_ranking_lags_by_at_most_its_period_and_is_loaded_once_in_each() {
    for seed in 0..2 {
        assert_eq!(alone(async || history(seed, HUNG).await), Ok(()), "seed {seed}");
    }
    for bug in [PlantedBug::LaterWritePostpones, PlantedBug::DrainLeavesPending] {
        let is_detected = |seed| {
            alone(async || {
                let _bug = plant(bug);
                history(seed, 2 * SECOND).await.is_err_and(|broken| broken.contains("older"))
            })
        };
        assert!((0..20).any(is_detected), "{bug:?}");
    }
}

/// Runs a test with a cached ranking. It gets a function that lets time pass, and one that says whether the
/// ranking has all writes.
fn with_ranking(cache: LocalBuilder, test: impl FnOnce(&Forum, &dyn Fn(Duration), &dyn Fn() -> bool)) {
    alone(async || {
        let (forum, clock) = (Forum::default(), ManualClock::new());
        let runtime = Runtime::builder().cache(cache.clock(clock.clone())).build().unwrap();
        let pass = |time| {
            clock.advance(time);
            runtime.default_cache().sweep();
        };
        runtime.sync_scope(|| {
            ranking(&forum);
            test(&forum, &pass, &|| ranking(&forum) == forum.0.load(SeqCst));
        });
    });
}

#[test]
fn targets_leave_at_the_multiples_of_their_period_also_without_repeats() {
    for timeout in [Duration::ZERO, PERIOD] {
        with_ranking(HydraCache::local().abandoned_write_timeout(timeout), |forum, pass, is_current| {
            pass(7 * SECOND);
            vote(forum, 1);
            pass(2 * SECOND);
            assert!(!is_current());
            pass(SECOND);
            assert!(is_current());
        });
    }
}

#[invalidates(tags = ["post:1"], within = period)]
fn vote_within(forum: &Forum, period: Duration) -> u64 {
    forum.write();
    ranking(forum)
}

#[test]
fn the_period_may_be_an_expression_and_zero_means_at_once() {
    with_ranking(HydraCache::local(), |forum, pass, is_current| {
        vote_within(forum, Duration::ZERO);
        assert!(is_current());
        assert_eq!(vote_within(forum, SECOND), 2, "a read inside the write bypasses the cache");
        assert!(!is_current());
        pass(SECOND);
        assert!(is_current());
    });
}

#[invalidates(tags = ["post:1"], within = "10s")]
async fn hangs() {
    std::future::pending::<()>().await;
}

#[test]
fn a_write_hides_and_pauses_nothing_and_is_repeated_if_it_is_in_doubt() {
    with_ranking(HydraCache::local(), |forum, pass, is_current| {
        pass(5 * SECOND);
        let mut write = Box::pin(hangs());
        assert_eq!(write.as_mut().now_or_never(), None);
        assert!(is_current());
        drop(write);
        assert!(is_current() && ranking::stats().loads == 1);
        pass(5 * SECOND);
        assert!(is_current() && is_current() && ranking::stats().loads == 2);
        // The commit lands at the last moment.
        pass(5 * SECOND);
        forum.write();
        pass(5 * SECOND);
        assert!(is_current());
    });
}

#[invalidates(tags = ["post:1"], within = "10s", at = commit(list))]
fn vote_in(list: &CommitList) {}

#[test]
fn in_a_transaction_targets_become_pending_at_the_commit() {
    with_ranking(HydraCache::local(), |forum, pass, is_current| {
        let list = CommitList::new();
        vote_in(&list);
        list.roll_back();
        vote_in(&list);
        pass(PERIOD);
        assert!(is_current() && ranking::stats().loads == 1);
        forum.write();
        list.commit().fire();
        assert!(!is_current());
        pass(PERIOD);
        assert!(is_current());
    });
}

#[test]
fn beyond_ten_thousand_pending_targets_all_are_sent_early() {
    with_ranking(HydraCache::local(), |forum, _, is_current| {
        (0..1_000).for_each(|id| _ = vote(forum, id));
        assert!(!is_current());
        assert!((1_000..=10_100).any(|id| vote(forum, id) > 0 && is_current()));
    });
}

#[test]
fn the_audit_excuses_only_what_a_pending_target_reaches() {
    let is_reported =
        |read: &dyn Fn() -> u64| std::panic::catch_unwind(std::panic::AssertUnwindSafe(read)).is_err();
    with_ranking(HydraCache::local().audit(Audit::test()), |forum, pass, is_current| {
        rules(forum);
        vote(forum, 1);
        assert!(!is_current(), "the ranking lags, and the audit is silent");
        assert!(is_reported(&|| rules(forum)));
        pass(PERIOD);
        assert!(is_current());
        forum.write();
        assert!(is_reported(&|| ranking(forum)), "nothing is pending any more");
    });
}
