//! Bulk functions: each key has its own entry and load, and one call loads all missing keys.

use std::collections::{BTreeMap, HashMap};

use futures_util::{FutureExt, poll};
use hydracache::key::MAX_KEY_BYTES;
use hydracache::{Runtime, cached, cached_impl};

use crate::support::{Desk, Down, isolated, isolated_sync};

#[cached(name = "bulk.user", key = "user:{id}", tags = ["users", "user:{id}"], skip(desk))]
async fn user(desk: &Desk, id: u64) -> Result<u64, Down> {
    desk.load(&[id]).await?;
    Ok(id * 10)
}

/// Users exist only below id 100.
#[cached(name = "bulk.users", bulk = ids, entries = user(*ids), skip(desk))]
async fn users(desk: &Desk, ids: &[u64]) -> Result<HashMap<u64, u64>, Down> {
    desk.load(ids).await?;
    Ok(ids.iter().filter(|id| **id < 100).map(|id| (*id, id * 10)).collect())
}

/// Returns the rows in reverse order.
#[cached(name = "bulk.listed", bulk = ids, by = |value| value / 10, key = "{ids}", skip(desk))]
async fn listed(desk: &Desk, ids: Vec<u64>) -> Result<Vec<u64>, Down> {
    desk.load(&ids).await?;
    Ok(ids.into_iter().rev().map(|id| id * 10).collect())
}

/// Also returns neighbouring ids. For 50 it returns only a neighbour.
#[cached(name = "bulk.generous", bulk = ids, key = "{ids}", tags = ["generous:{ids}"], skip(desk))]
async fn generous(desk: &Desk, ids: &[u64]) -> BTreeMap<u64, u64> {
    desk.load(ids).await.unwrap();
    ids.iter().flat_map(|id| [*id, id + 1000]).filter(|id| *id != 50).map(|id| (id, id * 10)).collect()
}

#[cached(name = "bulk.lengths", bulk = names)]
fn lengths(names: &[String]) -> HashMap<String, usize> {
    names.iter().map(|name| (name.clone(), name.len())).collect()
}

fn map(ids: &[u64]) -> HashMap<u64, u64> {
    ids.iter().map(|id| (*id, id * 10)).collect()
}

#[tokio::test]
async fn each_missing_key_is_requested_once() {
    isolated(async {
        let desk = Desk::default();
        user(&desk, 2).await.unwrap();
        assert_eq!(users(&desk, &[1, 2, 3, 1, 3]).await.unwrap(), map(&[1, 2, 3]));
        assert_eq!(desk.asked(), [vec![2], vec![1, 3]]);
        assert_eq!(users(&desk, &[3, 2, 1]).await.unwrap(), map(&[1, 2, 3]));
        assert_eq!(user(&desk, 3).await, Ok(30));
        assert_eq!(desk.loads(), 2, "all keys are cached");
    })
    .await;
}

#[tokio::test]
async fn a_call_without_keys_loads_nothing() {
    isolated(async {
        let desk = Desk::default();
        assert_eq!(users(&desk, &[]).await.unwrap(), HashMap::new());
        assert!(listed(&desk, Vec::new()).await.unwrap().is_empty());
        assert_eq!(lengths(&[]), HashMap::new());
        assert_eq!(desk.loads(), 0);
    })
    .await;
}

#[tokio::test]
async fn a_single_call_waits_for_a_bulk_call_that_loads_its_key() {
    isolated(async {
        let desk = Desk::closed();
        let mut many = Box::pin(users(&desk, &[1, 2]));
        assert!(poll!(many.as_mut()).is_pending());
        let mut one = Box::pin(user(&desk, 2));
        assert!(poll!(one.as_mut()).is_pending());
        desk.open(1);
        assert_eq!(futures_util::join!(many, one), (Ok(map(&[1, 2])), Ok(20)));
        assert_eq!(desk.asked(), [[1, 2]]);
    })
    .await;
}

#[tokio::test]
async fn a_bulk_call_waits_for_a_single_call_that_loads_one_of_its_keys() {
    isolated(async {
        let desk = Desk::closed();
        let mut one = Box::pin(user(&desk, 2));
        assert!(poll!(one.as_mut()).is_pending());
        let mut many = Box::pin(users(&desk, &[1, 2, 3]));
        assert!(poll!(many.as_mut()).is_pending());
        desk.open(2);
        assert_eq!(futures_util::join!(many, one), (Ok(map(&[1, 2, 3])), Ok(20)));
        assert_eq!(desk.asked(), [vec![2], vec![1, 3]]);
    })
    .await;
}

#[tokio::test]
async fn two_bulk_calls_share_the_loads_of_common_keys() {
    isolated(async {
        let desk = Desk::closed();
        let mut first = Box::pin(users(&desk, &[1, 2]));
        assert!(poll!(first.as_mut()).is_pending());
        let mut second = Box::pin(users(&desk, &[3, 2]));
        assert!(poll!(second.as_mut()).is_pending());
        desk.open(2);
        assert_eq!(futures_util::join!(first, second), (Ok(map(&[1, 2])), Ok(map(&[2, 3]))));
        assert_eq!(desk.asked(), [vec![1, 2], vec![3]]);
    })
    .await;
}

#[tokio::test]
async fn invalidating_one_key_during_a_bulk_load_discards_only_its_row() {
    isolated(async {
        let desk = Desk::closed();
        for by_tag in [false, true] {
            let mut many = Box::pin(users(&desk, &[1, 2, 3]));
            assert!(poll!(many.as_mut()).is_pending());
            if by_tag {
                Runtime::current().default_cache().invalidate_tag("user:2").await.unwrap();
            } else {
                user::invalidate(2).await.unwrap();
            }
            desk.open(1);
            assert_eq!(many.await.unwrap(), map(&[1, 2, 3]), "the caller gets the rows that it loaded");
            assert_eq!([1, 2, 3].map(user::peek), [Some(10), None, Some(30)]);
            user::clear().await.unwrap();
        }
    })
    .await;
}

#[tokio::test]
async fn an_error_reaches_all_waiters_and_nothing_is_stored() {
    isolated(async {
        let desk = Desk::closed();
        desk.fail(true);
        user::put(4, 40).await.unwrap();
        let mut first = Box::pin(users(&desk, &[1, 2, 4]));
        assert!(poll!(first.as_mut()).is_pending());
        let mut one = Box::pin(user(&desk, 1));
        assert!(poll!(one.as_mut()).is_pending());
        let mut second = Box::pin(users(&desk, &[2, 4]));
        assert!(poll!(second.as_mut()).is_pending());
        desk.open(1);
        assert_eq!(futures_util::join!(first, one, second), (Err(Down), Err(Down), Err(Down)));
        assert_eq!(desk.asked(), [[1, 2]]);
        assert_eq!([1, 2, 4].map(user::peek), [None, None, Some(40)]);
        desk.fail(false);
        desk.open(1);
        assert_eq!(users(&desk, &[1, 4]).await.unwrap(), map(&[1, 4]));
    })
    .await;
}

#[tokio::test]
async fn a_key_without_a_row_is_left_out_and_requested_again() {
    isolated(async {
        let desk = Desk::default();
        assert_eq!(users(&desk, &[1, 200]).await.unwrap(), map(&[1]));
        assert_eq!(user::peek(200), None);
        assert_eq!(users(&desk, &[1, 200]).await.unwrap(), map(&[1]));
        assert_eq!(desk.asked(), [vec![1, 200], vec![200]]);
    })
    .await;
}

#[tokio::test]
async fn a_waiter_loads_a_key_for_which_the_other_call_found_no_row() {
    isolated(async {
        let desk = Desk::closed();
        let mut many = Box::pin(users(&desk, &[1, 200]));
        assert!(poll!(many.as_mut()).is_pending());
        let mut one = Box::pin(user(&desk, 200));
        assert!(poll!(one.as_mut()).is_pending());
        desk.open(2);
        assert_eq!(futures_util::join!(many, one), (Ok(map(&[1])), Ok(2000)));
        assert_eq!(desk.asked(), [vec![1, 200], vec![200]]);
    })
    .await;
}

#[tokio::test]
async fn rows_of_other_keys_are_not_stored_and_returned_only_if_a_key_is_missing() {
    isolated(async {
        let desk = Desk::default();
        assert_eq!(generous(&desk, &[1, 2]).await, BTreeMap::from([(1, 10), (2, 20)]));
        // The requested key has no row, so the other one may be its answer.
        assert_eq!(generous(&desk, &[50]).await, BTreeMap::from([(1050, 10_500)]));
        assert_eq!([&1, &1001, &1002, &1050].map(generous::peek), [Some(10), None, None, None]);
        assert_eq!(desk.asked(), [vec![1, 2], vec![50], vec![50]]);
    })
    .await;
}

#[tokio::test]
async fn fill_prefetches_a_key() {
    isolated(async {
        let desk = Desk::default();
        generous::fill(&1001, 7).await.unwrap();
        assert_eq!((generous(&desk, &[1001]).await, desk.loads()), (BTreeMap::from([(1001, 7)]), 0));
    })
    .await;
}

/// Files each friendship of these users under both of its ends. So the lists of other users are incomplete.
fn select_friends(ids: &[u8]) -> HashMap<u8, Vec<u8>> {
    let mut by_user = HashMap::<u8, Vec<u8>>::new();
    for (one, other) in [(1, 2), (2, 3), (2, 4), (3, 4), (5, 6)] {
        if ids.contains(&one) || ids.contains(&other) {
            by_user.entry(one).or_default().push(other);
            by_user.entry(other).or_default().push(one);
        }
    }
    by_user
}

#[test]
fn an_incomplete_row_of_another_key_neither_fills_nor_replaces_its_entry() {
    #[cached(bulk = ids)]
    fn friends(ids: &[u8]) -> HashMap<u8, Vec<u8>> {
        select_friends(ids)
    }
    #[cached]
    fn friends_of_one(id: u8) -> Vec<u8> {
        select_friends(&[id])[&id].clone()
    }
    #[cached(bulk = ids, entries = friends_of_one(*ids))]
    fn friends_of_many(ids: &[u8]) -> HashMap<u8, Vec<u8>> {
        select_friends(ids)
    }

    isolated_sync(|| {
        for id in [1, 2, 3, 4, 1, 2] {
            let right = select_friends(&[id]).remove(&id);
            assert_eq!([friends::one(id), friends_of_many::one(id)], [right.clone(), right], "{id}");
        }
        assert_eq!(friends(&[2, 5])[&2], [1, 3, 4]);
    });
}

#[tokio::test]
async fn a_merged_query_stores_only_the_keys_of_its_callers() {
    #[cached(bulk = ids, batch)]
    async fn merged_friends(ids: &[u8]) -> HashMap<u8, Vec<u8>> {
        select_friends(ids)
    }

    isolated(async {
        let found = tokio::join!(merged_friends::one(1), merged_friends::one(5));
        assert_eq!((found, merged_friends::stats().bulk_queries), ((Some(vec![2]), Some(vec![6])), 1));
        assert_eq!([&1, &2, &5, &6].map(|id| merged_friends::peek(id).is_some()), [true, false, true, false]);
        assert_eq!(merged_friends::one(2).await, Some(vec![1, 3, 4]));
    })
    .await;
}

#[tokio::test]
async fn the_result_is_in_the_order_of_the_keys() {
    isolated(async {
        let desk = Desk::default();
        assert_eq!(listed(&desk, vec![3, 1, 2]).await.unwrap(), [30, 10, 20]);
        assert_eq!(listed(&desk, vec![4, 2, 5, 1, 2]).await.unwrap(), [40, 20, 50, 10]);
        assert_eq!(desk.asked(), [vec![3, 1, 2], vec![4, 5]]);
        assert_eq!(listed::peek(&4), Some(40));
    })
    .await;
}

#[tokio::test]
async fn a_waiter_loads_after_a_bulk_call_was_cancelled() {
    isolated(async {
        let desk = Desk::closed();
        let mut many = Box::pin(users(&desk, &[1, 2]));
        assert!(poll!(many.as_mut()).is_pending());
        let mut one = Box::pin(user(&desk, 2));
        let mut others = Box::pin(users(&desk, &[1, 3]));
        assert!(poll!(one.as_mut()).is_pending());
        assert!(poll!(others.as_mut()).is_pending());
        drop(many);
        desk.open(8);
        assert_eq!(futures_util::join!(one, others), (Ok(20), Ok(map(&[1, 3]))));
        let mut asked = desk.asked();
        asked.sort();
        assert_eq!(asked, [vec![1], vec![1, 2], vec![2], vec![3]]);
    })
    .await;
}

#[tokio::test]
async fn a_forced_refresh_loads_all_keys() {
    isolated(async {
        let desk = Desk::default();
        user::put(1, 0).await.unwrap();
        assert_eq!(users::refresh(&desk, &[1, 2]).await.unwrap(), map(&[1, 2]));
        assert_eq!((desk.asked(), user::peek(1)), (vec![vec![1, 2]], Some(10)));
        assert_eq!(users::uncached(&desk, &[1]).await.unwrap(), map(&[1]));
    })
    .await;
}

#[tokio::test]
async fn a_forced_refresh_removes_keys_without_a_value() {
    isolated(async {
        let desk = Desk::default();
        user::put(100, 1000).await.unwrap();
        assert_eq!(users(&desk, &[100]).await.unwrap(), map(&[100]));
        assert_eq!(users::refresh(&desk, &[1, 100]).await.unwrap(), map(&[1]));
        assert_eq!(user::peek(100), None, "the user was deleted");
    })
    .await;
}

#[test]
fn keys_that_cannot_be_cached_are_loaded_each_time() {
    isolated_sync(|| {
        let names = ["a".to_owned(), "x".repeat(2 * MAX_KEY_BYTES)];
        for _ in 0..2 {
            let found = lengths(&names);
            assert_eq!((found.len(), found[&names[0]], found[&names[1]]), (2, 1, 2 * MAX_KEY_BYTES));
        }
        assert_eq!(lengths::peek(&names[0]), Some(1));
        let stats = lengths::stats();
        assert_eq!((stats.loads, stats.bypassed), (1, 2));
    });
}

struct Shop(u64);

#[cached_impl(name = "bulk.shop")]
impl Shop {
    #[cached(receiver = self.0, bulk = items, skip(desk))]
    async fn prices(&self, desk: Desk, items: &[u64]) -> Result<HashMap<u64, u64>, Down> {
        desk.load(items).await?;
        Ok(items.iter().map(|item| (*item, self.0 + item)).collect())
    }
}

#[tokio::test]
async fn bulk_methods_of_different_instances_have_different_entries() {
    isolated(async {
        let (desk, one, other) = (Desk::default(), Shop(100), Shop(200));
        assert_eq!(one.prices(desk.clone(), &[1]).await.unwrap()[&1], 101);
        assert_eq!(other.prices(desk.clone(), &[1]).await.unwrap()[&1], 201);
        assert_eq!(Shop::prices_cache().peek(&one, &1), Some(101));
        assert_eq!(Shop::prices_cache().refresh(&one, desk.clone(), &[1]).await.unwrap()[&1], 101);
        assert_eq!(desk.loads(), 3);
    })
    .await;
}

#[test]
fn the_registry_names_the_function_whose_entries_are_shared() {
    assert_eq!(users::SITE.key_template().replace(' ', ""), "user(*ids)");
    assert_eq!(generous::SITE.key_template(), "{ids}");
}

/// In a single task, so that only the order of polls matters.
#[test]
fn bulk_calls_with_keys_in_opposite_order_do_not_deadlock() {
    isolated_sync(|| {
        let desk = Desk::closed();
        let mut first = Box::pin(users(&desk, &[1, 2]));
        let mut second = Box::pin(users(&desk, &[2, 1]));
        assert!(first.as_mut().now_or_never().is_none());
        assert!(second.as_mut().now_or_never().is_none());
        desk.open(1);
        assert_eq!(first.now_or_never(), Some(Ok(map(&[1, 2]))));
        assert_eq!(second.now_or_never(), Some(Ok(map(&[1, 2]))));
        assert_eq!(desk.loads(), 1);
    });
}
