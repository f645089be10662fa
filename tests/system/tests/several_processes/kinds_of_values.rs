//! Each kind of value is loaded once and comes back equal: from memory, `max_bytes`, Redis and a cluster.

#![allow(clippy::option_option, clippy::unnecessary_wraps, reason = "these are kinds of values too")]

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::net::IpAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, SystemTime};

use hydracache::cluster::ClusterControlPlane as _;
use hydracache::{HydraCache, KeySegment, Runtime, cached};
use rust_decimal::Decimal;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use serde_json::{Value, json};
use test_fixtures::nodes::{Node, three};
use test_tools::wait::until;

use crate::cluster::runtimes;

macro_rules! types {
    ($($item:item)*) => {$(#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)] $item)*};
}

types! {
    struct Row { id: u64, name: String, note: Option<String> }
    struct Unit;
    struct Meters(f64);
    enum Plain { Empty, Pair(u8, i8), Named { at: char } }
    #[serde(untagged)] enum Untagged { Number(u64), Address(IpAddr), Row(Row) }
    #[serde(tag = "kind")] enum Tagged { Host { address: IpAddr, plain: Plain }, Row(Row), Empty }
    #[serde(tag = "kind", content = "data")] enum Adjacent { List(Vec<i32>), Empty }
    struct Sparse { #[serde(default, skip_serializing_if = "Option::is_none")] note: Option<u8>, id: u8 }
    struct Flat { title: String, #[serde(flatten)] row: Row }
    struct Open { id: u8, #[serde(flatten)] rest: HashMap<String, Value> }
    #[serde(rename_all = "camelCase", deny_unknown_fields)] struct Renamed { first_name: String }
    struct Invoice { total: Decimal, lines: Vec<Value>, big: i128, paid: HashSet<u32> }
    struct Tree { children: Vec<Tree> }
    struct Account { name: String, #[serde(skip)] suspended: bool }
}

fn row() -> Row {
    Row { id: u64::MAX, name: "Zoë".into(), note: None }
}

fn address() -> IpAddr {
    [10, 0, 0, 1].into()
}

fn is_equal<T: PartialEq>(one: &T, other: &T) -> bool {
    one == other
}

/// For types without a useful `PartialEq`.
fn prints_equal<T: std::fmt::Debug>(one: &T, other: &T) -> bool {
    format!("{one:?}") == format!("{other:?}")
}

/// The loads for each argument. Each test has its own.
static LOADS: [AtomicUsize; 4] = [const { AtomicUsize::new(0) }; 4];

macro_rules! kinds {
    ($($is_same:ident { $($name:ident $label:literal: $type:ty = $value:expr;)* })*) => {
        $($(
            #[cached(name = $label, loader)]
            fn $name(test: usize) -> $type {
                LOADS[test].fetch_add(1, Ordering::SeqCst);
                $value
            }
        )*)*

        /// Checks each kind in each runtime. `stored` is called after each call.
        fn each_is_loaded_once(test: usize, runtimes: &[Runtime], stored: impl Fn(&Runtime)) {
            let mut kinds = 0;
            $($(
                let expected: $type = $value;
                for runtime in runtimes.iter().chain(runtimes) {
                    let value = runtime.sync_scope(|| $name(test));
                    assert!($is_same(&value, &expected), "{}: {value:?}", $label);
                    stored(runtime);
                }
                kinds += 1;
                assert_eq!(LOADS[test].load(Ordering::SeqCst), kinds, "loads after {}", $label);
            )*)*
            assert!(kinds >= 30);
        }
    };
}

kinds! {
    is_equal {
        extremes "extremes": (u128, i128, i64, f32) = (u128::MAX, i128::MIN, i64::MIN, 0.1);
        text "text": String = "a\0\"ü\u{1f600}".into();
        bytes "bytes": Vec<u8> = (0..=255).cycle().take(10_000).collect();
        plain_row "plain_row": Row = row();
        unit "unit": (Unit, Meters) = (Unit, Meters(0.1 + 0.2));
        variants "variants": Vec<Plain> = vec![Plain::Empty, Plain::Pair(1, -1), Plain::Named { at: '}' }];
        nested_option "nested_option": Vec<Option<Option<u8>>> = vec![Some(None), None, Some(Some(0))];
        hash_set "hash_set": HashSet<String> = (0..50).map(|n| n.to_string()).collect();
        tuple_keys "tuple_keys": HashMap<(u8, u8), BTreeSet<u8>> = (0..50).map(|n| ((n, n), [n].into())).collect();
        times "times": (Duration, SystemTime) = (Duration::new(1, 2), SystemTime::UNIX_EPOCH);
        network "network": IpAddr = address();
        tree "tree": Tree = (0..50).fold(Tree { children: vec![] }, |tree, _| Tree { children: vec![tree] });
        json_object "json_object": Value = json!({"a": [1, -2, 0.1, null, true, {"b": u64::MAX}], "": {}});
        json_null "json_null": Value = Value::Null;
        json_deep "json_deep": Value = (0..120).fold(json!(1), |inner, _| json!([inner]));
        json_by_number "json_by_number": BTreeMap<u32, Value> = [(1, json!("one")), (2, json!([]))].into();
        json_option "json_option": Option<Value> = Some(json!({"a": 1}));
        decimal "decimal": Decimal = Decimal::new(1999, 2);
        untagged "untagged": Vec<Untagged> = vec![Untagged::Number(3), Untagged::Address(address()), Untagged::Row(row())];
        tagged "tagged": Tagged = Tagged::Host { address: address(), plain: Plain::Pair(1, 2) };
        tagged_list "tagged_list": Vec<Tagged> = vec![Tagged::Row(row()), Tagged::Empty];
        adjacent "adjacent": Vec<Adjacent> = vec![Adjacent::List(vec![1]), Adjacent::Empty];
        sparse_empty "sparse_empty": Vec<Sparse> = vec![Sparse { note: None, id: 0 }, Sparse { note: None, id: 1 }];
        sparse_full "sparse_full": Sparse = Sparse { note: Some(1), id: 2 };
        flat "flat": Flat = Flat { title: "t".into(), row: row() };
        open "open": Open = Open { id: 1, rest: (0..20).map(|n| (format!("k{n}"), json!(n))).collect() };
        renamed "renamed": Renamed = Renamed { first_name: "Ada".into() };
        invoice "invoice": Invoice = Invoice { total: Decimal::new(150, 2), lines: vec![json!({})], big: -1, paid: (0..30).collect() };
        skipped_default "skipped_default": Account = Account { name: "a".into(), suspended: false };
    }
    prints_equal {
        not_a_number "not_a_number": Vec<f64> = vec![f64::NAN, -0.0, f64::INFINITY];
        json_and_infinity "json_and_infinity": (Value, f64) = (json!(1), f64::NEG_INFINITY);
        raw_json "raw_json": Box<RawValue> = RawValue::from_string("{\"a\":  1.00}".into()).unwrap();
    }
}

fn runtime(cache: HydraCache) -> Runtime {
    Runtime::builder().cache(cache).build().unwrap()
}

#[test]
fn in_memory() {
    each_is_loaded_once(0, &[runtime(HydraCache::local().build())], |_| {});
}

#[test]
fn with_max_bytes() {
    each_is_loaded_once(1, &[runtime(HydraCache::local().max_bytes(64 << 20).build())], |_| {});
}

#[test]
fn through_redis() {
    let Some(url) = test_tools::servers::redis() else { return };
    let (prefix, timeout) =
        (format!("kinds-{:?}", hydracache::tier::Marker::random()), Duration::from_secs(60));
    let tier = || hydracache_cluster::RedisTier::connect(url.as_str()).prefix(&prefix);
    let process = || runtime(HydraCache::local().tier(tier()).tier_timeout(timeout).build());
    each_is_loaded_once(2, &[process(), process()], |runtime| {
        runtime.default_cache().drain_blocking(timeout).unwrap();
    });
}

/// Waits until each node knows that all nodes run functions for others.
pub(crate) async fn serving(nodes: &[Node; 3]) -> [Runtime; 3] {
    let runtimes = runtimes(nodes.each_ref().map(|node| &node.cache)).await;
    let knows_all = |node: &Node| {
        let members = node.cluster.membership().nodes();
        ["a", "b", "c"].into_iter().all(|id| members.get(id).is_some_and(|node| !node.loaders().is_empty()))
    };
    until("all loaders are known", async || nodes.iter().all(knows_all)).await;
    runtimes
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn in_a_cluster() {
    let nodes = three().await;
    let runtimes = serving(&nodes).await;
    let mut loads = 0;
    for runtime in &runtimes {
        for id in 0..10 {
            assert_eq!(
                runtime.scope(greeting("hello", Host([10, 0, 0, id].into()))).await,
                format!("hello 10.0.0.{id}")
            );
        }
        loads += runtime.sync_scope(greeting::stats).loads;
    }
    assert_eq!(loads, 10, "arguments travel as values do");
    tokio::task::spawn_blocking(move || each_is_loaded_once(3, &runtimes, |_| {})).await.unwrap();
}

/// postcard writes it as a text, and reads it as an enum.
#[derive(Clone, Serialize, Deserialize, KeySegment)]
#[serde(into = "String")]
struct Host(IpAddr);

impl From<Host> for String {
    fn from(host: Host) -> Self {
        host.0.to_string()
    }
}

#[cached(name = "kinds.greeting", loader, hedge = false)]
async fn greeting(word: &str, host: Host) -> String {
    format!("{word} {}", host.0)
}

#[cached(name = "kinds.account", loader)]
async fn account(id: u64) -> Account {
    Account { name: id.to_string(), suspended: true }
}

impl KeySegment for Account {
    fn write_segment(&self, out: &mut hydracache::key::SegmentWriter<'_>) {
        (&self.name, self.suspended).write_segment(out);
    }
}

#[cached(name = "kinds.may_post", loader)]
async fn may_post(account: Account) -> bool {
    !account.suspended
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn values_and_arguments_that_change_on_their_way_are_not_taken_from_the_owner() {
    let nodes = three().await;
    let (mut values, mut arguments) = (0, 0);
    for runtime in &serving(&nodes).await {
        for id in 0..30 {
            let account = runtime.scope(account(id)).await;
            assert!(account.suspended && !runtime.scope(may_post(account)).await);
        }
        values += runtime.sync_scope(account::stats).not_shared;
        arguments += runtime.sync_scope(may_post::stats).not_shared;
    }
    assert!(values > 0 && arguments > 0, "{values} values and {arguments} arguments were refused");
}
