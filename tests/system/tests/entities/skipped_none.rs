//! A `None` that is not stored must not live on in what is computed from it.

use std::cell::Cell;
use std::collections::HashMap;
use std::sync::Mutex;

use hydracache::prelude::*;

use crate::on_tiers::{Pair, on_each_tier};

#[cached(skip(user), none = "skip", ttl = "5m")]
fn session(user: &Cell<Option<u64>>) -> Option<u64> {
    user.get()
}

#[cached(skip(user), ttl = "5m")]
fn may_read(user: &Cell<Option<u64>>) -> bool {
    session(user).is_some()
}

#[cached(skip(user), ttl = "5m")]
fn menu(user: &Cell<Option<u64>>) -> bool {
    may_read(user)
}

#[cached(skip(user), ttl = "5m", inherit_ttl = false)]
fn tolerant(user: &Cell<Option<u64>>) -> bool {
    session(user).is_some()
}

#[cached(bulk = ids, skip(user), none = "skip", ttl = "5m")]
fn sessions(user: &Cell<Option<u64>>, ids: &[u64]) -> HashMap<u64, u64> {
    ids.iter().filter_map(|id| Some((*id, user.get()?))).collect()
}

#[cached(skip(user), ttl = "5m")]
fn online(user: &Cell<Option<u64>>) -> usize {
    sessions(user, &[1]).len()
}

#[cached(ttl = std::time::Duration::ZERO)]
fn never_cached() -> Option<u64> {
    None
}

#[cached(ttl = "5m")]
fn of_never_cached() -> bool {
    never_cached().is_some()
}

#[hydracache::test]
async fn a_new_row_shows_at_once_at_any_depth() {
    let user = Cell::new(None);
    assert_eq!((may_read(&user), menu(&user), online(&user)), (false, false, 0));
    user.set(Some(7));
    assert_eq!((menu(&user), may_read(&user), online(&user)), (true, true, 1));
    assert_eq!((menu::peek(), online::peek()), (Some(true), Some(1)));
}

#[hydracache::test]
async fn a_stale_window_serves_neither_the_refusal_nor_the_former_answer() {
    static USER: Mutex<Option<u64>> = Mutex::new(None);
    #[cached(none = "skip", ttl = "5m")]
    async fn owner() -> Option<u64> {
        *USER.lock().unwrap()
    }
    #[cached(ttl = "5m", stale_while_revalidate = "1h")]
    async fn is_owned() -> bool {
        owner().await.is_some()
    }

    assert!(!is_owned().await);
    *USER.lock().unwrap() = Some(7);
    assert!(is_owned().await);
    *USER.lock().unwrap() = None;
    owner::invalidate().await.unwrap();
    assert!(!is_owned().await && !is_owned().await);
}

#[hydracache::test(audit = false)]
async fn a_recursion_takes_no_exponential_time() {
    #[cached(none = "skip", ttl = "5m")]
    fn fewest_coins(sum: i32) -> Option<u32> {
        match sum {
            ..0 => None,
            0 => Some(0),
            _ => [2, 3].into_iter().filter_map(|coin| Some(fewest_coins(sum - coin)? + 1)).min(),
        }
    }

    assert_eq!(fewest_coins(40), Some(14));
    assert!(fewest_coins::stats().loads < 100, "{}", fewest_coins::stats().loads);
}

/// The advice of `ttl_cut_short` would let an expired session in.
#[hydracache::test]
async fn many_of_them_are_no_problem() {
    assert!((0..100).all(|_| !may_read(&Cell::new(None))));
    let problems = Runtime::current().problems();
    assert!(problems.iter().all(|problem| !problem.contains("may_read")), "{problems:?}");
}

#[hydracache::test]
async fn a_caller_may_accept_it_and_plain_durations_still_add_up() {
    assert!(!tolerant(&Cell::new(None)) && !of_never_cached());
    assert_eq!((tolerant::peek(), of_never_cached::peek()), (Some(false), Some(false)));
}

#[hydracache::test]
async fn an_error_that_is_made_of_it_is_not_stored() {
    #[cached(skip(user), ttl = "5m", errors = "1m")]
    fn signed_in(user: &Cell<Option<u64>>) -> Result<u64, &'static str> {
        session(user).ok_or("no such session")
    }

    let user = Cell::new(None);
    assert!(signed_in(&user).is_err());
    user.set(Some(7));
    assert_eq!(signed_in(&user), Ok(7));
}

#[tokio::test]
async fn another_process_does_not_get_the_refusal_from_a_tier() {
    #[cached(skip(pair), none = "skip", ttl = "5m")]
    async fn holder(pair: &Pair) -> Option<u64> {
        pair.rows().first().copied()
    }
    #[cached(skip(pair), ttl = "5m")]
    async fn is_held(pair: &Pair) -> bool {
        holder(pair).await.is_some()
    }

    on_each_tier(async |pair| {
        assert!(!pair.call(0, is_held(pair)).await);
        pair.rows.lock().unwrap().insert(7);
        assert!(pair.call(1, is_held(pair)).await);
        let before = pair.loads();
        assert!(pair.call(0, is_held(pair)).await);
        assert_eq!(pair.loads(), before, "the answer is shared");
    })
    .await;
}
