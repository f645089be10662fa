//! `when` and `enabled` hold for each way to the entries of their function.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

use futures_util::future::join;
use hydracache::{cache_put, cached, cached_impl};

use crate::support::Desk;

/// The prices of auctions, from 1,000 on, must not be cached.
#[cached(when = id < 1000)]
async fn price(id: u64) -> u64 {
    id
}

async fn load(desk: &Desk, ids: &[u64]) -> HashMap<u64, u64> {
    desk.load(ids).await.unwrap();
    ids.iter().map(|id| (*id, *id)).collect()
}

#[cached(bulk = ids, entries = price(*ids), skip(desk))]
async fn prices(desk: &Desk, ids: &[u64]) -> HashMap<u64, u64> {
    load(desk, ids).await
}

#[cached(bulk = ids, batch, entries = price(*ids), skip(desk))]
async fn merged_prices(desk: &Desk, ids: &[u64]) -> HashMap<u64, u64> {
    load(desk, ids).await
}

#[hydracache::test]
async fn a_bulk_function_bypasses_only_the_keys_that_the_owner_excludes() {
    let desk = Desk::default();
    for _ in 0..2 {
        assert_eq!(prices(&desk, &[1, 1001]).await.len(), 2);
        let merged = join(merged_prices::one(&desk, 2), merged_prices::one(&desk, 1002)).await;
        assert_eq!(merged, (Some(2), Some(1002)));
    }
    let mut asked = desk.asked().concat();
    asked.sort_unstable();
    assert_eq!(asked, [1, 2, 1001, 1001, 1002, 1002]);
    assert_eq!([1, 2, 1001, 1002].map(price::peek), [Some(1), Some(2), None, None]);
}

#[cache_put(price(id))]
async fn reprice(id: u64) -> u64 {
    id
}

#[hydracache::test]
async fn a_write_stores_no_excluded_value() {
    price(9).await;
    for id in [1, 1001] {
        reprice(id).await;
        price::put(id + 1, id + 1).await.unwrap();
    }
    assert_eq!([1, 2, 1001, 1002].map(price::peek), [Some(1), Some(2), None, None]);
}

#[cached(when = id != 0, key = 100 / id)]
fn share(id: u64) -> u64 {
    id
}

#[cached(bulk = ids, entries = share(*ids))]
fn shares(ids: &[u64]) -> HashMap<u64, u64> {
    ids.iter().map(|id| (*id, *id)).collect()
}

#[hydracache::test]
async fn the_key_of_an_excluded_call_is_not_computed() {
    assert_eq!(shares(&[0, 5]).len(), 2);
    assert_eq!((share(0), share::peek(5)), (0, Some(5)));
}

#[derive(Default)]
struct Shop {
    is_off: AtomicBool,
    desk: Desk,
}

#[cached_impl]
impl Shop {
    #[cached(receiver = skip, enabled = !self.is_off.load(SeqCst))]
    async fn stock(&self, id: u64) -> u64 {
        id
    }

    #[cached(bulk = ids, entries = Self::stock(*ids), receiver = skip)]
    async fn stocks(&self, ids: &[u64]) -> HashMap<u64, u64> {
        load(&self.desk, ids).await
    }
}

#[hydracache::test]
async fn a_condition_may_read_the_instance() {
    let shop = Shop::default();
    for (is_off, loads) in [(false, 1), (false, 1), (true, 2), (false, 2)] {
        shop.is_off.store(is_off, SeqCst);
        shop.stocks(&[1]).await;
        assert_eq!(shop.desk.loads(), loads);
    }
    assert_eq!(shop.stock(1).await, 1);
}

#[cached(skip(is_preview), when = !is_preview)]
async fn page(id: u64, is_preview: bool) -> u64 {
    id
}

#[hydracache::test]
async fn a_refresh_that_bypasses_the_cache_invalidates_its_key() {
    for id in [1, 2, 3] {
        page(id, false).await;
    }
    page::refresh(1, true).await;
    pages::refresh(&Desk::default(), &[2]).await;
    assert_eq!([1, 2, 3].map(page::peek), [None, None, Some(3)]);
}

#[hydracache::test]
async fn such_a_refresh_invalidates_the_function_if_its_key_must_not_be_computed() {
    price(1).await;
    for refresh in [|| _ = share::refresh(0), || _ = shares::refresh(&[0])] {
        share(5);
        refresh();
        assert_eq!((share::peek(5), price::peek(1)), (None, Some(1)));
    }
}

#[deprecated]
fn is_on() -> bool {
    true
}

#[cached(when = tokio::join!(std::future::ready(true)).0)]
async fn joining_page(id: u64) -> u64 {
    id
}

#[cached(enabled = is_on())]
#[allow(deprecated, reason = "it must cover the condition in the handle too")]
fn old_page(id: u64) -> u64 {
    id
}

#[cached(when = std::future::ready(true).await)]
async fn waiting_page(id: u64) -> u64 {
    id
}

#[cached(bulk = ids, entries = page(*ids), skip(desk))]
async fn pages(desk: &Desk, ids: &[u64]) -> HashMap<u64, u64> {
    load(desk, ids).await
}

#[hydracache::test]
async fn a_condition_that_the_bulk_call_cannot_evaluate_bypasses_the_cache() {
    let desk = Desk::default();
    page(waiting_page(joining_page(old_page(1)).await).await, false).await;
    assert_eq!(pages(&desk, &[1, 2]).await.len(), 2);
    assert_eq!((desk.asked(), page::peek(2), page::stats().bypassed), (vec![vec![1, 2]], None, 2));
}

/// The source ignores case.
#[cached(bulk = names, none = "1m")]
fn ages(names: &[String]) -> HashMap<String, u64> {
    names.iter().filter(|name| name.eq_ignore_ascii_case("ada")).map(|_| ("ADA".to_owned(), 36)).collect()
}

#[hydracache::test]
async fn a_load_that_returns_another_key_stores_no_absence() {
    for (name, queries) in [("ada", 2), ("ada", 4), ("nobody", 5), ("nobody", 5)] {
        ages(&[name.to_owned()]);
        assert_eq!(ages::stats().bulk_queries, queries, "{name}");
    }
}
