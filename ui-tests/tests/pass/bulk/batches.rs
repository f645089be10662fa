//! `batch`, `one` and refresh windows on each kind of bulk function.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use hydracache::{cached, cached_impl};

type Rows = HashMap<u64, u64>;

fn rows(ids: &[u64]) -> Rows {
    ids.iter().map(|id| (*id, *id)).collect()
}

#[cached(bulk = names, batch = 50, by = |name| name.clone(), ttl = "1m", refresh_ahead = "10%", none = "5s")]
async fn listed(prefix: &str, limit: usize, names: Vec<String>) -> Vec<String> {
    names.into_iter().filter(|name| name.starts_with(prefix)).take(limit).collect()
}

#[cached(bulk = ids, batch, memory_only, ttl = "1m", stale_while_revalidate = "1m")]
async fn generic<T: Default + Clone + Send + Sync + 'static>(ids: &[u64]) -> BTreeMap<u64, T> {
    ids.iter().map(|id| (*id, T::default())).collect()
}

#[cached(bulk = ids, batch, handle = none)]
async fn without_handle(ids: &[u64]) -> HashMap<u64, u64> {
    rows(ids)
}

#[cached(bulk = ids)]
fn ids(ids: &[u64]) -> HashMap<u64, u64> {
    rows(ids)
}

#[derive(Clone)]
struct Table;

#[async_trait::async_trait]
trait Boxed {
    async fn boxed(&self, ids: &[u64]) -> HashMap<u64, u64>;
}

#[cached_impl(receiver = skip, ttl = "1m")]
#[async_trait::async_trait]
impl Boxed for Table {
    #[cached(bulk = ids, batch, refresh_ahead = "10s")]
    async fn boxed(&self, ids: &[u64]) -> HashMap<u64, u64> {
        rows(ids)
    }
}

#[cached_impl(receiver = skip, ttl = "1m")]
impl Table {
    #[cached(bulk = ids, batch, refresh_ahead = "10s")]
    async fn shared(self: &Arc<Self>, ids: &[u64]) -> HashMap<u64, u64> {
        rows(ids)
    }
}

fn sent<F: Future + Send>(call: F) -> F {
    call
}

#[tokio::test]
async fn each_returns_its_value() {
    assert_eq!(sent(listed::one("a", 9, "ada".to_owned())).await.as_deref(), Some("ada"));
    assert_eq!(sent(listed::one("a", 9, "bob".to_owned())).await, None);
    assert_eq!(sent(generic::one::<u8>(1)).await, Some(0));
    assert_eq!(sent(without_handle(&[1])).await, rows(&[1]));
    assert_eq!(ids::one(1), Some(1));
    assert_eq!(sent(Table::boxed_cache().one(&Table, 1)).await, Some(1));
    assert_eq!(sent(Table::shared_cache().one(&Arc::new(Table), 1)).await, Some(1));
}

macro_rules! level {
    ($name:ident, $inner:ident) => {
        #[cached(bulk = ids, batch)]
        async fn $name(ids: &[u8]) -> std::collections::HashMap<u8, u8> {
            $inner(ids).await
        }
    };
}

async fn source(ids: &[u8]) -> std::collections::HashMap<u8, u8> {
    ids.iter().map(|id| (*id, *id)).collect()
}

level!(first_level, source);
level!(second_level, first_level);
level!(third_level, second_level);
level!(fourth_level, third_level);

#[tokio::test]
async fn four_levels_are_proven_send_within_the_default_recursion_limit() {
    assert_eq!(tokio::spawn(fourth_level::one(7)).await.unwrap(), Some(7));
}

#[cached(bulk = ids, batch)]
async fn is_not_send(tenant: String, ids: &[u8]) -> std::collections::HashMap<u8, usize> {
    let local = std::rc::Rc::new(tenant);
    tokio::task::yield_now().await;
    ids.iter().map(|id| (*id, local.len())).collect()
}

struct Shelf;

#[hydracache::cached_impl(receiver = skip)]
impl Shelf {
    #[cached(bulk = ids, batch)]
    async fn shared(ids: Vec<u8>) -> std::collections::HashMap<u8, u8> {
        source(&ids).await
    }
}

#[tokio::test]
async fn a_query_that_owns_its_arguments_need_not_be_send() {
    let found = tokio::join!(is_not_send::one("ab".into(), 1), is_not_send::one("ab".into(), 2));
    assert_eq!(found, (Some(2), Some(2)));
    assert_eq!(Shelf::shared(vec![3]).await[&3], 3);
}
