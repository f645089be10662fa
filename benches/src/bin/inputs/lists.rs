//! Values with many tags or dependencies.

use std::sync::Arc;

use hydracache::{HydraCacheEntity, cached};

use crate::calls::{by_id, write_row, write_user};
use crate::case::{Case, Side};
use crate::rows::{Row, User, install, moka, row, user};

pub(crate) const LIST: &str = "a hit of n entities, with 10 % unrelated writes";
pub(crate) const PAGE: &str = "a hit of a page made of n rows, with 10 % unrelated writes";
pub(crate) const ENTITIES: &str = "a miss with n entities";

pub(crate) const CASES: &[Case] = &[
    Case::new(LIST, [10, 1_000], "moka", list_hits),
    Case::new(PAGE, [10, 1_000], "moka", page_hits),
    Case::new(ENTITIES, [10, 10_000], "no attribute", |size| {
        install(24);
        [Side::new(30, async move |id| team(id, size).await), Side::new(30, async move |_| users(0, size))]
    }),
    Case::new("a miss with n entities that each hold another", [10, 5_000], "no attribute", |size| {
        install(24);
        [Side::new(30, async move |id| topic(id, size).await), Side::new(30, async move |_| posts(size))]
    }),
];

/// The number of lists or pages that the hits read in turn.
const LISTS: u64 = 20;

/// No value has a row with this id or a higher one.
const UNRELATED: u64 = 1_000_000;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "post", collection = "posts")]
struct Post {
    #[hydracache(id)]
    id: u64,
    author: User,
}

fn users(first: u64, count: u64) -> Arc<Vec<User>> {
    Arc::new((first..first + count).map(user).collect())
}

fn posts(count: u64) -> Arc<Vec<Post>> {
    Arc::new((0..count).map(|id| Post { id, author: user(id) }).collect())
}

#[cached(ttl = "1h", only = ["team:{id}"])]
async fn team(id: u64, size: u64) -> Arc<Vec<User>> {
    users(id % LISTS * size, size)
}

#[cached(ttl = "1h", only = ["topic:{id}"], memory_only)]
async fn topic(id: u64, size: u64) -> Arc<Vec<Post>> {
    posts(size)
}

#[cached(ttl = "1h")]
async fn page(first: u64, size: u64) -> u64 {
    let mut sum = 0;
    for id in first..first + size {
        sum += by_id(id).await.id;
    }
    sum
}

/// With each tenth hit, moka removes a key that it does not hold.
fn moka_hits() -> Side {
    let cache = moka::<u64, Arc<Row>>(10_000);
    Side::new(100, async move |call| {
        if call % 10 == 0 {
            cache.invalidate(&(UNRELATED + call)).await;
        }
        cache.get_with(call % LISTS, async { Arc::new(row(call)) }).await
    })
}

fn list_hits(size: u64) -> [Side; 2] {
    let ours = Side::new(100, async move |call| {
        if call % 10 == 0 {
            write_user(UNRELATED + call).await;
        }
        team(call % LISTS, size).await
    });
    assert_eq!(team::stats().loads, LISTS);
    [ours, moka_hits()]
}

fn page_hits(size: u64) -> [Side; 2] {
    install(100_000);
    let ours = Side::new(100, async move |call| {
        if call % 10 == 0 {
            write_row(UNRELATED + call).await;
        }
        page(call % LISTS * size, size).await
    });
    assert_eq!(page::stats().loads, LISTS);
    [ours, moka_hits()]
}
