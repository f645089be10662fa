//! Keys from `Serialize`, with `Serialized`.

use std::collections::{BTreeMap, BinaryHeap, HashMap, HashSet};

use hydracache::key::CacheKeyBuilder;
use hydracache::{CacheOptions, HydraCache, Serialized, Tag, cached, invalidates};
use indexmap::IndexMap;
use serde::{Serialize, Serializer};
use serde_json::json;

use crate::key_types::{assert_told_apart, key};
use crate::support::isolated_sync;

#[derive(Serialize)]
struct Id(u8);

#[derive(Serialize)]
enum Order {
    Newest,
    By(&'static str),
    Between(u8, u8),
    #[serde(rename = "Newest(),")]
    Page {
        size: u8,
    },
}

#[derive(Serialize)]
#[serde(untagged)]
enum Any {
    Nothing,
    Small(u8),
    Large(u64),
    Float(f64),
    Letter(char),
    Text(&'static str),
    Bytes(&'static std::ffi::CStr),
    Id(Id),
    Order(Order),
    Maybe(Option<Box<Any>>),
    List(Vec<Any>),
}

#[test]
fn what_serde_tells_apart_has_its_own_entry() {
    let values = [
        Any::Nothing,
        Any::Small(1),
        Any::Large(1),
        Any::Float(1.0),
        Any::Float(f64::NAN),
        Any::Letter('1'),
        Any::Text("1"),
        Any::Text("1u8"),
        Any::Bytes(c"1"),
        Any::Id(Id(1)),
        Any::Order(Order::Newest),
        Any::Order(Order::By("")),
        Any::Order(Order::Between(1, 2)),
        Any::Order(Order::Page { size: 1 }),
        Any::Maybe(None),
        Any::Maybe(Some(Box::new(Any::Maybe(None)))),
        Any::List(vec![]),
        Any::List(vec![Any::Nothing]),
        Any::List(vec![Any::Text("a\",\"b")]),
        Any::List(vec![Any::Text("a"), Any::Text("b")]),
        Any::List(vec![Any::Text("b"), Any::Text("a")]),
    ];
    assert_told_apart(&values.map(Serialized));
    let trees =
        [json!(null), json!({}), json!([]), json!({"a": 1}), json!({"a": "1"}), json!({"a": {"a": 1}})];
    assert_told_apart(&trees.map(Serialized));
}

#[test]
fn the_text_looks_like_rust() {
    let value = (Order::Between(1, 2), Some(-1.5), BTreeMap::from([("a:", [Id(7)].as_slice())]));
    assert_eq!(key(Serialized(value)), r#"(Order.Between(1u8,2u8),Some[-1.5f64],{"a%3A"=[Id(7u8)]})"#);
}

#[derive(Serialize)]
struct Filter {
    ids: HashSet<u64>,
    heap: BinaryHeap<u64>,
    rest: HashMap<String, HashSet<u64>>,
}

/// One filter, in an order that depends on `first`.
fn filter(first: u64) -> Filter {
    let ids = || (first..first + 12).map(|id| id % 12);
    let rest = ids().map(|id| (id.to_string(), ids().collect())).collect();
    Filter { ids: ids().collect(), heap: ids().collect(), rest }
}

#[cached(key = (shop, Serialized(filter.ids.iter().min()), Serialized(&filter.rest["0"])))]
fn by_parts(shop: u64, filter: &Filter) -> u64 {
    shop + filter.ids.len() as u64
}

#[invalidates(by_parts(1, filter))]
fn restock(filter: &Filter) {}

#[test]
fn the_order_of_hashed_maps_and_sets_does_not_count() {
    assert_eq!((0..12).map(|first| key(Serialized(filter(first)))).collect::<HashSet<_>>().len(), 1);
    isolated_sync(|| {
        assert!((0..12).all(|first| by_parts(1, &filter(first)) == 13));
        assert_eq!(by_parts::stats().loads, 1);
        restock(&filter(5));
        assert_eq!(by_parts::peek(1, &filter(0)), None);
    });
}

type Sort = IndexMap<&'static str, bool>;

fn sort(columns: [&'static str; 3]) -> Sort {
    columns.map(|column| (column, true)).into()
}

const ORDERS: [[&str; 3]; 3] = [["age", "id", "name"], ["name", "age", "id"], ["id", "name", "age"]];

#[derive(Serialize)]
struct Flattened<M> {
    page: u8,
    #[serde(flatten)]
    rest: M,
}

#[test]
fn each_order_of_an_ordered_map_has_its_own_entry() {
    assert_told_apart(&ORDERS.map(sort).map(Serialized));
    assert_told_apart(&ORDERS.map(|order| Serialized(HashMap::from([(1, vec![sort(order)])]))));
    assert_told_apart(&ORDERS.map(|order| Serialized(Flattened { page: 1, rest: sort(order) })));
    assert_eq!(key(Serialized(sort(ORDERS[0]))), r#"{"age"=true,"id"=true,"name"=true}"#);
    assert_eq!(key(Serialized(BTreeMap::from([(9_u8, true), (10, true)]))), "{10u8=true,9u8=true}");
}

#[cached(key = (padding, Serialized(sort)), tags = [Tag::entity("sorted", Serialized(sort))])]
fn order_by(padding: &str, sort: &Sort) -> Vec<&'static str> {
    sort.keys().copied().collect()
}

#[invalidates(order_by(padding, sort))]
fn by_key(padding: &str, sort: &Sort) {}

#[invalidates(tags = [Tag::entity("sorted", Serialized(sort))])]
fn by_tag(_: &str, sort: &Sort) {}

#[test]
fn an_invalidation_reaches_each_order() {
    let all = ORDERS.map(sort);
    // The second key is too long to be stored as it is.
    for padding in [String::new(), "x".repeat(2_000)] {
        isolated_sync(|| {
            for (write, written) in
                [by_key, by_tag].iter().flat_map(|write| all.iter().map(move |one| (write, one)))
            {
                assert_eq!(all.each_ref().map(|sort| order_by(&padding, sort)), ORDERS);
                assert!(all.iter().all(|sort| order_by::peek(&padding, sort).is_some()));
                write(&padding, written);
                assert!(all.iter().all(|sort| order_by::peek(&padding, sort).is_none()));
            }
        });
    }
}

#[test]
fn an_invalidation_reaches_each_order_of_a_flattened_hash_map() {
    type Query = Flattened<HashMap<String, u8>>;
    #[cached(key = Serialized(query))]
    fn search(query: &Query) {}

    let query = || Flattened { page: 1, rest: (0..6).map(|id| (id.to_string(), id)).collect() };
    let equal: Vec<Query> = (0..12).map(|_| query()).collect();
    isolated_sync(|| {
        equal.iter().for_each(search);
        assert!(equal.iter().all(|query| search::peek(query).is_some()));
        search::invalidate(&query()).fire();
        assert!(equal.iter().all(|query| search::peek(query).is_none()));
    });
}

#[test]
fn the_entries_of_a_hash_map_have_no_order_behind_serialize_with() {
    fn doubled<S: serde::Serializer>(map: &HashMap<u8, u8>, to: S) -> Result<S::Ok, S::Error> {
        to.collect_map(map.iter().map(|(key, value)| (key, 2 * value)))
    }
    #[derive(Serialize)]
    struct Query(#[serde(serialize_with = "doubled")] HashMap<u8, u8>);

    let keys = [(); 12].map(|()| key(Serialized(Query((0..6).map(|id| (id, id)).collect()))));
    assert!(keys.iter().all(|key| *key == keys[0]), "{keys:?}");
}

#[tokio::test]
async fn the_manual_api_keeps_the_order_too() {
    let cache = HydraCache::local().build();
    let keys = ORDERS.map(|order| CacheKeyBuilder::new().entity("query", Serialized(sort(order))).build());
    for written in &keys {
        for (place, key) in keys.iter().enumerate() {
            let load = cache.get_or_insert_with(key, CacheOptions::new(), move || async move { place });
            assert_eq!(load.await.unwrap(), place);
            assert!(cache.contains_key(key).await);
        }
        cache.invalidate_key(written).await.unwrap();
        for key in &keys {
            assert!(!cache.contains_key(key).await);
        }
    }
}

struct Broken(u64);

impl Serialize for Broken {
    fn serialize<S: Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
        Err(serde::ser::Error::custom("it is broken"))
    }
}

#[cached(key = Serialized(&broken))]
fn number_of(broken: Broken) -> u64 {
    broken.0
}

#[test]
fn values_that_cannot_be_serialized_share_a_tag_but_no_entry() {
    isolated_sync(|| assert!((0..50).all(|number| number_of(Broken(number)) == number)));
    assert_eq!(Tag::entity("of", Serialized(Broken(1))), Tag::entity("of", Serialized(Broken(1))));
}
