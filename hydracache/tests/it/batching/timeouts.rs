//! `load_timeout` limits each query, so no caller uses up the time of another one.

use std::collections::HashMap;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::join;
use hydracache::settings::HydraCacheConfig;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, LoadError, Runtime, cached};

use super::{BAD, Failed, query};
use crate::support::{Desk, poll_once, settle};

/// The id for which the source hangs.
const SLOW: u64 = 408;

impl From<LoadError> for Failed {
    fn from(_: LoadError) -> Self {
        Self
    }
}

#[cached(name = "batching.timed", bulk = ids, batch, skip(desk), load_timeout = "10s")]
async fn timed(desk: &Desk, ids: &[u64]) -> Result<HashMap<u64, u64>, Failed> {
    if ids.contains(&SLOW) {
        std::future::pending::<()>().await;
    }
    query(desk, ids).await
}

pub(super) struct Time(ManualClock);

impl Time {
    /// Lets all calls run until they wait, before and after the time passes.
    pub(super) async fn pass(&self, seconds: u64) {
        settle().await;
        self.0.advance(Duration::from_secs(seconds));
        settle().await;
    }
}

pub(super) async fn with_settings(settings: &str, test: impl AsyncFnOnce(Time)) {
    let (clock, config) = (ManualClock::new(), serde_json::from_str::<HydraCacheConfig>(settings).unwrap());
    let runtime = Runtime::builder().cache(HydraCache::local().clock(clock.clone())).config(config);
    runtime.named("side", HydraCache::local()).build().unwrap().scope(test(Time(clock))).await;
}

#[tokio::test]
async fn a_slow_key_times_out_only_its_own_caller() {
    for ids in [[SLOW, 1, 2], [1, SLOW, 2]] {
        with_settings("{}", async |time| {
            let desk = Desk::default();
            let (found, ()) = join!(join_all(ids.map(|id| timed::one(&desk, id))), async {
                time.pass(9).await;
                assert_eq!(desk.loads(), 0, "no other query starts beside the merged one");
                time.pass(1).await;
                assert_eq!((desk.loads(), timed::stats().load_timeouts), (2, 0));
                time.pass(10).await;
            });
            assert_eq!(found, ids.map(|id| if id == SLOW { Err(Failed) } else { Ok(Some(id * 10)) }));
            assert_eq!((timed::stats().load_timeouts, timed::stats().wait_timeouts), (1, 0));
        })
        .await;
    }
}

#[tokio::test]
async fn a_slow_key_holds_up_nobody_for_good_while_caching_is_switched_off() {
    with_settings(
        r#"{ "enabled": false, "functions": { "batching.timed": { "batch_when_off": true } } }"#,
        async |time| {
            let desk = Desk::default();
            let (mut fast, mut slow) = (Box::pin(timed::one(&desk, 1)), Box::pin(timed::one(&desk, SLOW)));
            for _ in 0..4 {
                assert!(poll_once(&mut fast).is_pending() && poll_once(&mut slow).is_pending());
            }
            time.pass(10).await;
            assert_eq!(poll_once(&mut fast), Ok(Some(10)).into());
        },
    )
    .await;
}

#[tokio::test]
async fn the_query_after_a_failed_one_has_the_whole_timeout() {
    with_settings("{}", async |time| {
        let desk = Desk::closed();
        let (found, ()) = join!(join_all([1, BAD, 2].map(|id| timed::one(&desk, id))), async {
            for queries in [1, 3] {
                time.pass(9).await;
                desk.open(queries);
            }
        });
        assert_eq!(found, [Ok(Some(10)), Err(Failed), Ok(Some(20))]);
        assert_eq!(timed::stats().load_timeouts, 0);
    })
    .await;
}

#[tokio::test]
async fn the_query_after_a_dropped_runner_has_the_whole_timeout() {
    with_settings("{}", async |time| {
        let desk = Desk::closed();
        let runner = async {
            tokio::select! {
                _ = timed::one(&desk, 1) => unreachable!("the source is closed"),
                () = time.pass(9) => {}
            }
            time.pass(9).await;
            desk.open(1);
        };
        assert_eq!(join!(runner, timed::one(&desk, 2)).1, Ok(Some(20)));
        assert_eq!(desk.asked(), [vec![1, 2], vec![2]]);
    })
    .await;
}

#[tokio::test]
async fn the_timeout_of_a_lone_miss_starts_with_its_query() {
    with_settings("{}", async |time| {
        let desk = Desk::closed();
        let mut call = Box::pin(timed::one(&desk, 1));
        for seconds in [60, 9, 1] {
            assert!(poll_once(&mut call).is_pending());
            time.pass(seconds).await;
        }
        assert_eq!(poll_once(&mut call), Err(Failed).into());
    })
    .await;
}

#[tokio::test]
async fn a_member_stays_until_the_merged_query_has_reported_its_timeout() {
    with_settings("{}", async |time| {
        let desk = Desk::default();
        let (mut runner, mut member) = (Box::pin(timed::one(&desk, SLOW)), Box::pin(timed::one(&desk, 1)));
        for _ in 0..4 {
            assert!(poll_once(&mut runner).is_pending() && poll_once(&mut member).is_pending());
        }
        time.pass(10).await;
        // Its own wait timeout is the same ten seconds.
        assert!(poll_once(&mut member).is_pending() && poll_once(&mut runner).is_pending());
        assert_eq!((member.await, timed::stats().wait_timeouts), (Ok(Some(10)), 0));
    })
    .await;
}
