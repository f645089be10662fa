//! The dry run, and samples.

use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::audit::Audit;
use hydracache::testing::ManualClock;
use hydracache::{CacheOptions, HydraCache, Runtime};
use test_tools::speed;

use super::{Source, outer, report, row, until_deleted, with_effects};

pub(super) const SECOND: Duration = Duration::from_secs(1);

pub(super) fn audited(audit: Audit) -> (Runtime, ManualClock) {
    let (clock, all) = (ManualClock::new(), Runtime::isolated());
    let builder = Runtime::builder().cache(HydraCache::local().clock(clock.clone()).audit(audit));
    (
        all.cache_names()
            .fold(builder, |builder, name| builder.named(name, HydraCache::local()))
            .build()
            .unwrap(),
        clock,
    )
}

#[test]
fn a_dry_run_returns_no_cached_value_and_says_what_would_have_been() {
    let ((runtime, clock), source) = (audited(Audit::dry_run()), Source::default());
    runtime.sync_scope(|| {
        let read = || (outer(&source, 1), with_effects(&source), until_deleted(&source, &[1]).len());
        assert_eq!([read(), read()], [(0, 0, 1); 2]);
        clock.advance(30 * SECOND);
        source.write();
        assert_eq!([read(), read()], [(1, 1, 0); 2]);
        assert_eq!((source.reads.load(SeqCst), report().checked, report().outdated), (12, 9, 0));
        clock.advance(SECOND);
        let of =
            |name| report().functions.into_iter().find(|function| function.name.ends_with(name)).unwrap();
        assert_eq!((report().outdated, of("row").ages), (6, [0, 0, 2, 0, 0, 0, 0]));
        assert_eq!(of("row").latest.unwrap().parts, ["value.version"]);
        assert!(of("outer").latest.is_none(), "only the innermost one is named");
    });
}

#[test]
fn an_invalidation_within_the_grace_period_clears_the_suspicion() {
    let ((runtime, clock), source) = (audited(Audit::one_in(1).grace(5 * SECOND)), Source::default());
    runtime.sync_scope(|| {
        for _ in 0..2 {
            assert_eq!([1, 2].map(|id| row(&source, id).version), [0, 0]);
            source.write();
        }
        clock.advance(4 * SECOND);
        row::invalidate(1).fire();
        clock.advance(SECOND);
        assert_eq!((report().checked, report().outdated, report().inconclusive), (2, 1, 1));
    });
}

#[hydracache::invalidates(tags = ["audited:{id}"], hide = false)]
async fn careful(source: &Source, id: u64) {
    source.write();
    futures_util::pending!();
}

/// A careful write runs for a tenth of the time between two of them, and a forgetful one comes now and then.
#[test]
fn a_dry_run_counts_the_old_answers_at_any_rate() {
    for pause in [SECOND, SECOND / 1_000] {
        let ((runtime, clock), sources) = (audited(Audit::dry_run()), <[Source; 5]>::default());
        let (mut random, mut running) = (0x2545_F491_4F6C_DD1D_u64, Vec::new());
        let (mut is_old, mut truth) = ([false; 5], 0_u64);
        runtime.sync_scope(|| {
            for step in 0..10_000 {
                random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                let (at, choice) = ((random >> 40) as usize % 5, (random >> 20) % 100);
                let (source, id) = (&sources[at], at as u64);
                if choice < 2 {
                    source.write();
                    is_old[at] = row::peek(id).is_some();
                } else if choice < 4 {
                    let mut write = Box::pin(careful(source, id));
                    assert!(write.as_mut().now_or_never().is_none());
                    running.push((step + 10, at, write));
                } else {
                    truth += u64::from(is_old[at]);
                    row(source, id);
                }
                for (_, at, write) in running.extract_if(.., |(end, ..)| *end == step) {
                    write.now_or_never().unwrap();
                    is_old[at] = false;
                }
                clock.advance(pause / 10);
            }
            clock.advance(SECOND);
            let (found, during_write) = (report().outdated, report().functions[0].during_write);
            println!("{found} found, {truth} old, {during_write} during a write");
            assert!(truth > 1_000 && during_write > 100 && found <= truth && found * 100 >= truth * 95);
        });
    }
}

#[test]
fn each_kind_of_unexpected_change_leaves_an_answer_undecided() {
    let changes: [fn(); 5] = [
        || Runtime::current().default_cache().invalidate_tag("audited:1").fire(),
        || Runtime::current().default_cache().flush().fire(),
        || row::clear().fire(),
        || row::put(1, super::Row { id: 1, version: 1 }).fire(),
        || row::expire(1).fire(),
    ];
    for change in changes {
        let ((runtime, clock), source) = (audited(Audit::dry_run()), Source::default());
        runtime.sync_scope(|| {
            let _ = (outer(&source, 1), outer(&source, 1), source.write(), outer(&source, 1), change());
            clock.advance(SECOND);
            assert_eq!((report().outdated, report().inconclusive), (0, 2));
        });
    }
}

#[test]
fn a_commit_explains_the_answers_before_its_invalidation() {
    let ((runtime, clock), source) = (audited(Audit::dry_run()), Source::default());
    runtime.sync_scope(|| {
        #[hydracache::invalidates(tags = ["audited:1"], at = commit(list), hide = false)]
        fn write(list: &hydracache::writes::CommitList) {}

        let list = hydracache::writes::CommitList::new();
        write(&list);
        let _ = (row(&source, 1), source.write(), row(&source, 1));
        clock.advance(5 * SECOND);
        list.commit().fire();
        assert_eq!((report().outdated, report().inconclusive, report().functions[0].during_write), (0, 0, 1));
    });
}

#[test]
fn a_sample_checks_its_share_and_a_few_a_second() {
    let ((runtime, clock), source) = (audited("0.1%".parse().unwrap()), Source::default());
    runtime.sync_scope(|| {
        (0..30_000).for_each(|_| _ = row(&source, 1));
        assert_eq!(report().checked, 5);
        for _ in 0..100 {
            clock.advance(SECOND);
            (0..1_000).for_each(|_| _ = row(&source, 1));
        }
        assert!((80..130).contains(&report().checked), "{:?}", report());
    });
}

#[tokio::test]
async fn a_source_that_fails_hangs_or_panics_does_not_reach_the_caller_of_a_sample() {
    let cache = HydraCache::local().audit(Audit::one_in(1)).build();
    for run in 0..4 {
        let load = async move {
            match run {
                0 => Ok(7),
                1 => Err("down"),
                2 => std::future::pending().await,
                _ => panic!("the source panics"),
            }
        };
        assert_eq!(cache.get_or_load("key", CacheOptions::new(), || load).await.unwrap(), 7);
    }
    assert_eq!((cache.stats().audit_loads, cache.audit_report().unwrap().checked), (3, 0));
    assert!(HydraCache::local().audit(Audit::off()).build().audit_report().is_none());
}

#[hydracache::cached(skip(hangs), load_timeout = "1ms")]
async fn impatient(hangs: bool) -> Result<u8, hydracache::LoadError> {
    if hangs { std::future::pending().await } else { Ok(7) }
}

#[tokio::test]
async fn a_sample_keeps_the_timeout_of_its_function() {
    let calls = async {
        impatient(false).await.unwrap();
        let began = std::time::Instant::now();
        for _ in 0..5 {
            assert_eq!(impatient(true).await.unwrap(), 7);
        }
        assert_eq!(impatient::stats().audit_loads, 5);
        assert!(began.elapsed() < speed::limit(5 * SECOND), "each sample has waited for a second");
    };
    audited(Audit::one_in(1)).0.scope(calls).await;
}

#[test]
fn one_answer_is_enough_unless_the_function_is_not_repeatable() {
    let ((runtime, clock), source) = (audited(Audit::dry_run()), Source::default());
    runtime.sync_scope(|| {
        let _ = (row(&source, 1), source.write(), row(&source, 1));
        let _ = [(); 3].map(|()| super::with_time(&source));
        clock.advance(SECOND);
        assert_eq!((report().outdated, report().inconclusive), (1, 2));
    });
}

#[hydracache::cached(skip(source, meanwhile), tags = ["audited:1"])]
fn slow_row(source: &Source, meanwhile: &dyn Fn()) -> u64 {
    meanwhile();
    source.read()
}

#[test]
fn a_write_that_begins_during_the_check_may_hide_an_old_answer() {
    let source = Source::default();
    audited(Audit::dry_run()).0.sync_scope(|| {
        slow_row(&source, &|| ());
        slow_row(&source, &|| super::write_row(&source, 1));
        assert_eq!((report().outdated, report().functions[0].undecided), (0, 1));
    });
}
