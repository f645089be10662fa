//! Hits with arguments that are neither numbers nor short strings.

#![allow(unused_variables, reason = "the arguments are only keys")]

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hash;

use hydracache::{IgnoreCase, KeySegment, Serialized, cached};
use serde::Serialize;
use uuid::Uuid;

use crate::case::{Case, Side};
use crate::rows::{Row, row};

pub(crate) const ANY_CASE: &str = "a hit with `IgnoreCase` of n bytes";
pub(crate) const UUIDS: &str = "a hit with n `Uuid`s";
pub(crate) const SERIALIZED: &str = "a hit with `Serialized` of a struct with n strings";
pub(crate) const MAP: &str = "a hit with a map of n strings";
pub(crate) const URL: &str = "a hit with a URL of n bytes";

const PEER: &str = "quick_cache";

pub(crate) const CASES: &[Case] = &[
    Case::new(ANY_CASE, [21, 420], PEER, |bytes| hits(|id| text(id).repeat(count(bytes) / 21), by_any_case)),
    Case::new(UUIDS, [3, 100], PEER, |ids| hits(|id| (id..id + ids).map(uuid).collect::<Vec<_>>(), by_uuids)),
    Case::new(SERIALIZED, [1, 100], PEER, |words| hits(|id| filter(id, words), by_serialized)),
    Case::new(MAP, [3, 100], PEER, |pairs| hits(|id| map(id, pairs), by_map)),
    Case::new(URL, [100, 600], PEER, |bytes| hits(|id| url(id, bytes), by_text)),
    Case::new("a hit with a struct with n strings", [5, 100], PEER, |words| {
        hits(|id| filter(id, words), by_struct)
    }),
    Case::new("a hit with a set of n integers", [3, 100], PEER, |ids| {
        hits(|id| (id..id + ids).collect(), by_set)
    }),
    Case::new("a hit with n pairs of floats", [3, 100], PEER, |points| {
        hits(|id| Route((id..id + points).map(point).collect()), by_route)
    }),
];

const KEYS: u64 = 1_000;

#[derive(Clone, Hash, PartialEq, Eq, KeySegment, Serialize)]
struct Filter {
    shop: u32,
    text: String,
    page: u32,
    words: Vec<String>,
}

/// quick_cache compares its points by their bits.
#[derive(Clone, KeySegment)]
struct Route(Vec<(f64, f64)>);

impl Route {
    fn bits(&self) -> impl Iterator<Item = (u64, u64)> {
        self.0.iter().map(|(x, y)| (x.to_bits(), y.to_bits()))
    }
}

impl Hash for Route {
    fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
        self.bits().for_each(|point| point.hash(hasher));
    }
}

impl PartialEq for Route {
    fn eq(&self, other: &Self) -> bool {
        self.bits().eq(other.bits())
    }
}

impl Eq for Route {}

fn count(size: u64) -> usize {
    usize::try_from(size).expect("sizes are small")
}

/// It has 21 bytes.
fn text(id: u64) -> String {
    format!("Customer-{id:06}@x.org")
}

fn uuid(id: u64) -> Uuid {
    Uuid::from_u128(u128::from(id + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835))
}

fn filter(id: u64, words: u64) -> Filter {
    Filter { shop: 7, text: text(id), page: 1, words: (0..words).map(text).collect() }
}

fn map(id: u64, pairs: u64) -> BTreeMap<String, String> {
    (id..id + pairs).map(|id| (text(id), text(id))).collect()
}

/// A fifth of its bytes must be escaped in a key.
fn url(id: u64, bytes: u64) -> String {
    format!("https://x.org/{id:05}?{}", "q=a%20b:c&".repeat(count(bytes) / 10 - 2))
}

fn point(id: u64) -> (f64, f64) {
    let step = crate::number::as_f64(id) / 7_919.0;
    (52.0 + step, 13.0 - step)
}

#[cached(ttl = "1h", key = IgnoreCase(name))]
#[allow(clippy::ptr_arg, reason = "all cases pass their key type")]
async fn by_any_case(name: &String) -> Row {
    row(1)
}

#[cached(ttl = "1h")]
#[allow(clippy::ptr_arg, reason = "all cases pass their key type")]
async fn by_uuids(ids: &Vec<Uuid>) -> Row {
    row(1)
}

#[cached(ttl = "1h", key = Serialized(filter))]
async fn by_serialized(filter: &Filter) -> Row {
    row(1)
}

#[cached(ttl = "1h")]
async fn by_map(query: &BTreeMap<String, String>) -> Row {
    row(1)
}

#[cached(ttl = "1h")]
#[allow(clippy::ptr_arg, reason = "all cases pass their key type")]
async fn by_text(text: &String) -> Row {
    row(1)
}

#[cached(ttl = "1h")]
async fn by_struct(filter: &Filter) -> Row {
    row(1)
}

#[cached(ttl = "1h")]
async fn by_set(ids: &BTreeSet<u64>) -> Row {
    row(1)
}

#[cached(ttl = "1h")]
async fn by_route(route: &Route) -> Row {
    row(1)
}

/// Hits of [`KEYS`] keys in turn. quick_cache borrows the argument as its key.
fn hits<K: Hash + Eq + Clone + 'static>(
    make: impl Fn(u64) -> K,
    call: impl AsyncFn(&'static K) -> Row + 'static,
) -> [Side; 2] {
    let keys: &[K] = (0..KEYS).map(make).collect::<Vec<_>>().leak();
    let key = |number| &keys[count(number % KEYS)];
    let peer = quick_cache::sync::Cache::new(10_000);
    for key in keys {
        peer.insert(key.clone(), row(1));
    }
    [
        Side::new(3 * KEYS, async move |number| call(key(number)).await),
        Side::new(3 * KEYS, async move |number| peer.get(key(number)).expect("all keys fit")),
    ]
}
