//! Refreshes and hedged loads have one budget for each function.

use std::cell::Cell;
use std::collections::HashMap;
use std::pin::pin;
use std::time::Duration;

use futures_util::future::join_all;
use hydracache::settings::HydraCacheConfig;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime, cached};

use crate::support::{Desk, finish_refreshes, poll_once, runtime_over, settle, with_one_blocking_thread};

const BUDGET: usize = 4;
const STALE: Duration = Duration::from_secs(61);

fn with(settings: &str, test: impl AsyncFnOnce(ManualClock)) {
    let (clock, config) = (ManualClock::new(), serde_json::from_str::<HydraCacheConfig>(settings).unwrap());
    let runtime = Runtime::builder().cache(HydraCache::local().clock(clock.clone())).config(config);
    let runtime = runtime.named("side", HydraCache::local()).build().unwrap();
    with_one_blocking_thread(runtime.scope(tokio::task::unconstrained(test(clock))));
}

async fn query(desk: &Desk, ids: &[u64]) -> HashMap<u64, u64> {
    desk.load(ids).await.unwrap();
    ids.iter().map(|id| (*id, *id)).collect()
}

#[cached(name = "extra.row", skip(desk), ttl = "1m", stale_while_revalidate = "1h")]
async fn row(desk: Desk, id: u64) -> u64 {
    query(&desk, &[id]).await[&id]
}

#[cached(name = "extra.blocking", ttl = "1m", stale_while_revalidate = "1h")]
fn blocking(id: u64) -> u64 {
    id
}

#[cached(name = "extra.rows", bulk = ids, skip(desk), ttl = "1m", stale_while_revalidate = "1h")]
async fn rows(desk: Desk, ids: Vec<u64>) -> HashMap<u64, u64> {
    query(&desk, &ids).await
}

#[cached(name = "extra.pairs", bulk = ids, batch = 2, skip(desk), ttl = "1m", stale_while_revalidate = "1h")]
async fn pairs(desk: Desk, ids: Vec<u64>) -> HashMap<u64, u64> {
    query(&desk, &ids).await
}

#[test]
fn each_function_refreshes_within_its_budget_and_queues_the_rest() {
    with("{}", async |clock| {
        let read_all = async |[one, many, merged]: &[Desk; 3]| {
            for id in 0..20 {
                row(one.clone(), id).await;
                rows(many.clone(), vec![id]).await;
                pairs(merged.clone(), vec![id]).await;
            }
            settle().await;
        };
        read_all(&Default::default()).await;
        clock.advance(STALE);
        let desks = [(); 3].map(|()| Desk::closed());
        read_all(&desks).await;
        assert_eq!(desks.each_ref().map(Desk::loads), [BUDGET; 3]);
        assert_eq!(row::stats().deferred_loads, 16);
        for _ in 0..5 {
            for desk in &desks {
                desk.open(20);
            }
            read_all(&desks).await;
        }
        assert_eq!(
            desks.each_ref().map(|desk| (desk.asked().concat().len(), desk.most_at_once())),
            [(20, BUDGET); 3]
        );
    });
}

#[test]
fn keys_that_are_always_read_first_do_not_starve_the_others() {
    with("{}", async |clock| {
        let visit = async |[one, many]: &[Desk; 2]| {
            for id in 0..20 {
                row(one.clone(), id).await;
                rows(many.clone(), vec![id]).await;
            }
            settle().await;
            clock.advance(STALE);
        };
        visit(&Default::default()).await;
        let desks = Default::default();
        visit(&desks).await;
        for desk in &desks {
            assert_eq!(desk.asked().concat(), (0..20).collect::<Vec<_>>());
        }
    });
}

/// The function returns no `Result`, so a caller would get a panic instead of the timeout.
#[test]
fn a_bulk_refresh_that_hangs_ends_without_a_panic() {
    thread_local!(static PANICS: Cell<u8> = const { Cell::new(0) });
    let usual = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        PANICS.set(PANICS.get().saturating_add(1));
        usual(panic);
    }));
    with("{}", async |clock| {
        rows(Desk::default(), vec![1]).await;
        clock.advance(STALE);
        rows(Desk::closed(), vec![1]).await;
        settle().await;
        clock.advance(Duration::from_mins(10));
        settle().await;
        assert_eq!((rows::stats().adopted_ended, PANICS.get()), (1, 0));
    });
}

#[test]
fn blocking_refreshes_take_no_more_threads_than_the_setting() {
    with(r#"{ "caches": { "default": { "max_extra_loads": 2 } } }"#, async |clock| {
        (0..20).for_each(|id| _ = blocking(id));
        clock.advance(STALE);
        let (release, held) = std::sync::mpsc::channel::<()>();
        tokio::task::spawn_blocking(move || held.recv());
        (0..20).for_each(|id| _ = blocking(id));
        drop(release);
        for _ in 0..10 {
            finish_refreshes().await;
        }
        assert_eq!((blocking::stats().deferred_loads, blocking::stats().refreshes), (18, 20));
    });
}

/// Teaches the cache that a load takes 10 ms.
async fn learn<F: Future>(clock: &ManualClock, call: impl FnOnce(Desk) -> F) {
    let desk = Desk::closed();
    futures_util::join!(call(desk.clone()), async {
        clock.advance(Duration::from_millis(10));
        desk.open(1);
    });
}

#[test]
fn the_waiters_of_many_hung_keys_hedge_in_turns() {
    with("{}", async |clock| {
        learn(&clock, |desk| row(desk, 99)).await;
        let (hung, desk) = (Desk::closed(), Desk::closed());
        let [mut leaders, mut waiters] =
            [&hung, &desk].map(|desk| join_all((0..20).map(|id| row(desk.clone(), id))));
        assert!(poll_once(&mut leaders).is_pending() && poll_once(&mut waiters).is_pending());
        clock.advance(Duration::from_secs(2));
        assert!(poll_once(&mut waiters).is_pending());
        assert!(poll_once(&mut pin!(row(desk.clone(), 19))).is_pending(), "a new caller waits too");
        assert_eq!(desk.loads(), BUDGET);
        desk.open(20);
        clock.advance(Duration::from_secs(1));
        assert!(poll_once(&mut waiters).is_ready());
    });
}

#[test]
fn the_hedge_of_a_bulk_call_is_one_load() {
    with("{}", async |clock| {
        learn(&clock, |desk| rows(desk, vec![99])).await;
        let desk = Desk::default();
        let [mut leader, mut waiter] =
            [Desk::closed(), desk.clone()].map(|desk| Box::pin(rows(desk, (0..20).collect())));
        assert!(poll_once(&mut leader).is_pending() && poll_once(&mut waiter).is_pending());
        clock.advance(Duration::from_secs(2));
        assert_eq!((waiter.await.len(), desk.loads()), (20, 1));
    });
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn stale_values_that_only_the_tier_has_are_refreshed_through_the_queue() {
    #[cached(name = "extra.soft", skip(desk), ttl = "1m", stale_on_error = "1h", soft_timeout = "1s")]
    async fn soft(desk: Desk, id: u64) -> Result<u64, String> {
        Ok(query(&desk, &[id]).await[&id])
    }
    let (tier, clock) = (InMemoryTier::new(), ManualClock::new());
    let cache =
        || HydraCache::local().clock(clock.clone()).tier(tier.clone()).tier_timeout(STALE).near_lease(STALE);
    let [first, second] = [(); 2].map(|()| runtime_over(cache().build()));
    for id in 0..10 {
        let _in_first = first.enter();
        assert_eq!(Ok(row(Desk::default(), id).await), soft(Desk::default(), id).await);
        first.default_cache().drain(STALE).await.unwrap();
        row::expire(id).await.unwrap();
        soft::expire(id).await.unwrap();
    }
    let (_in_second, desks) = (second.enter(), [(); 2].map(|()| Desk::closed()));
    for id in 0..10 {
        assert_eq!(row(desks[0].clone(), id).await, id);
        let (mut call, loads) = (pin!(soft(desks[1].clone(), id)), desks[1].loads());
        while poll_once(&mut call).is_pending() {
            clock.advance(Duration::from_secs((desks[1].loads() - loads) as u64));
            settle().await;
        }
    }
    for (desk, most) in desks.iter().zip([BUDGET, 2 * BUDGET]) {
        desk.open(10);
        while desk.loads() < 10 {
            settle().await;
        }
        assert!(desk.most_at_once() <= most);
    }
    assert_eq!([row::stats(), soft::stats()].map(|stats| stats.deferred_loads), [6, 2]);
    assert_eq!(
        [row::stats(), soft::stats()].map(|stats| stats.requests()),
        [10, 10],
        "each call counts once"
    );
}
