//! Single calls at a closed gate.

use std::collections::HashMap;

use futures_util::future::join_all;
use hydracache::connection::InTransaction;
use hydracache::prelude::*;
use hydracache_runtime::PlantedBug;
use tokio::spawn;
use tokio::time::timeout;

use crate::simulation::{edit, edit_by_name, holds_and_notices, millis, simulate, sleep, timed};

/// When the gate has a free place again, in milliseconds after [`close_gate`].
const OPENS_AFTER: u64 = 800;

/// When the write of [`close_gate`] ends.
const WRITE_ENDS_AFTER: u64 = 200;

/// Loads user 0 in 10 ms. Then begins a write that hides all users, and fills the gate with slow loads.
async fn close_gate<F: Future<Output: Send> + Send + 'static>(read: impl Fn(u64, u64) -> F) {
    read(0, 10).await;
    spawn(edit_by_name(100 + WRITE_ENDS_AFTER));
    sleep(1).await;
    for id in 100..104 {
        spawn(read(id, 99 + OPENS_AFTER));
    }
    // A late load closes the gate, and the next one takes its place.
    read(104, 50).await;
    spawn(read(105, 49 + OPENS_AFTER));
    sleep(49).await;
}

#[cached(skip(takes), tags = ["user:{id}"])]
async fn user(id: u64, takes: u64) {
    sleep(takes).await;
}

#[test]
fn a_waiting_call_gets_its_hit_when_the_write_has_ended() {
    simulate(async || {
        close_gate(user).await;
        let before = user::stats();
        let waited = timed(user(0, 10)).await;
        assert!((WRITE_ENDS_AFTER..=WRITE_ENDS_AFTER * 5 / 4).contains(&waited), "{waited}");
        let after = user::stats();
        assert_eq!((after.gate_waits, after.joins, after.requests()), (1, 1, before.requests() + 1));
        assert_eq!(after.loads, before.loads);
    });
}

#[test]
fn a_write_that_begins_during_the_wait_does_not_prolong_it() {
    let scene = async || {
        close_gate(user).await;
        let call = spawn(timed(user(0, 10)));
        sleep(100).await;
        spawn(edit(0, 5_000));
        call.await.unwrap()
    };
    holds_and_notices(WRITE_ENDS_AFTER * 5 / 4, &[PlantedBug::LaterWriteHidesFromWaiter], scene);
}

#[test]
fn callers_of_one_key_share_the_load_that_gets_a_place() {
    simulate(async || {
        close_gate(user).await;
        let before = user::stats().loads;
        assert_eq!(join_all((0..20).map(|_| timed(user(1, 10)))).await, [OPENS_AFTER + 10; 20]);
        assert_eq!(user::stats().loads, before + 1);
    });
}

#[test]
fn cancelled_waiters_keep_no_place() {
    simulate(async || {
        close_gate(user).await;
        let gave_up = join_all((1..50).map(|id| timeout(millis(100), user(id, 10)))).await;
        assert!(gave_up.iter().all(Result::is_err));
        assert_eq!(timed(user(50, 10)).await, OPENS_AFTER - 100 + 10);
    });
}

#[invalidates(tags = ["order:1"])]
async fn order() {
    user(1, 10).await;
}

#[test]
fn a_call_inside_a_write_and_a_refresh_do_not_wait() {
    simulate(async || {
        close_gate(user).await;
        assert_eq!((timed(order()).await, timed(user::refresh(2, 10)).await), (10, 10));
    });
}

struct Connection;

impl InTransaction for Connection {
    fn is_in_transaction(&mut self) -> bool {
        false
    }
}

#[cached(skip(connection, takes), tags = ["user:{id}"])]
async fn on_connection(connection: &mut Connection, id: u64, takes: u64) {
    assert!(!connection.is_in_transaction());
    sleep(takes).await;
}

#[test]
fn a_call_with_its_own_connection_does_not_wait() {
    simulate(async || {
        let read = |id, takes| async move { on_connection(&mut Connection, id, takes).await };
        close_gate(read).await;
        assert_eq!(timed(read(1, 10)).await, 10);
    });
}

#[cached(skip(takes), tags = ["user:{id}"], wait_timeout = "150ms")]
async fn impatient(id: u64, takes: u64) {
    sleep(takes).await;
}

#[test]
fn a_call_loads_at_its_wait_timeout() {
    simulate(async || {
        close_gate(impatient).await;
        assert_eq!((timed(impatient(1, 10)).await, impatient::stats().wait_timeouts), (160, 1));
    });
}

#[cached(skip(takes), tags = ["user:{id}"], ttl = "1m", stale_on_error = "1h", soft_timeout = "70ms")]
async fn soft(id: u64, takes: u64) -> Result<u64, u16> {
    sleep(takes).await;
    Ok(takes)
}

#[test]
fn a_call_gets_its_stale_value_at_its_soft_timeout() {
    simulate(async || {
        close_gate(soft).await;
        let waited = timed(async { assert_eq!(soft(0, 11).await, Ok(10)) }).await;
        assert_eq!((waited, soft::stats().gate_waits), (70, 1));
    });
}

#[cached(skip(takes), bulk = ids, tags = ["user:{ids}"])]
async fn users(ids: &[u64], takes: u64) -> HashMap<u64, u64> {
    sleep(takes).await;
    ids.iter().map(|id| (*id, takes)).collect()
}

#[test]
fn a_bulk_call_needs_one_place_for_all_its_keys() {
    simulate(async || {
        close_gate(|id, takes| async move { users(&[id], takes).await }).await;
        let before = users::stats().bulk_queries;
        let ids: Vec<_> = (1..=50).collect();
        assert_eq!(timed(users(&ids, 10)).await, OPENS_AFTER + 10);
        assert_eq!(users::stats().bulk_queries, before + 1);
    });
}

#[test]
fn a_hidden_key_of_a_bulk_call_does_not_wait_behind_a_key_that_another_call_loads() {
    simulate(async || {
        users(&[0], 100).await;
        spawn(edit(2, 10_000));
        spawn(async { users(&[1], 900).await });
        spawn(async { users(&[2], 900).await });
        sleep(1).await;
        // It gives up the load of key 2 after 25 ms, and loads that key while it waits for key 1.
        assert_eq!(timed(users(&[1, 2], 100)).await, 899);
    });
}

#[cached(bulk = ids, batch, tags = ["user:{ids}"])]
async fn merged(ids: &[u64]) -> HashMap<u64, u64> {
    sleep(if ids == [0] { 10 } else { 50 }).await;
    ids.iter().map(|id| (*id, 0)).collect()
}

#[test]
fn a_late_batch_does_not_make_the_next_ones_smaller() {
    simulate(async || {
        merged(&[0]).await;
        spawn(edit_by_name(10_000));
        let call = async |id: u64| {
            sleep(1 + id / 4).await;
            timed(merged(&[id])).await
        };
        let longest = join_all((1..1_000).map(call)).await.into_iter().max().unwrap();
        assert_eq!((merged::stats().gate_waits, longest <= 100), (0, true), "{longest} ms");
    });
}
