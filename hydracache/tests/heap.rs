//! `max_bytes` bounds the heap, whatever the values are made of. The program has one test, because it counts
//! the allocations of the whole process.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

use std::alloc::System;
use std::collections::{BTreeMap, HashMap, HashSet};

use futures_util::FutureExt as _;
use hydracache::value::CacheValue;
use hydracache::{CacheOptions, HydraCache};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

#[global_allocator]
static HEAP: cap::Cap<System> = cap::Cap::new(System, usize::MAX);

const MAX_BYTES: usize = 2 << 20;

#[derive(Clone, Default, Serialize, Deserialize)]
struct Row {
    texts: [Option<String>; 12],
    #[serde(default, skip_serializing_if = "Option::is_none")]
    note: Option<String>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Flat {
    #[serde(flatten)]
    row: Row,
    #[serde(flatten)]
    rest: HashMap<String, Value>,
}

fn check<T: CacheValue>(kind: &str, new: impl Fn() -> T) {
    check_with_tags(kind, 0, new);
}

fn check_with_tags<T: CacheValue>(kind: &str, tags: u32, new: impl Fn() -> T) {
    let cache = HydraCache::local().max_bytes(MAX_BYTES as u64).build();
    let before = HEAP.allocated();
    for key in 0.. {
        let (value, options) = (new(), CacheOptions::new().tags((0..tags).map(|tag| format!("{tag}:{key}"))));
        cache
            .get_or_insert_with(key.to_string(), options, || async { value })
            .now_or_never()
            .unwrap()
            .unwrap();
        if cache.stats().evictions > 100 {
            break;
        }
    }
    let percent = (HEAP.allocated() - before) * 100 / MAX_BYTES;
    println!("{kind}: {percent} %");
    assert!((25..=200).contains(&percent), "{kind}: the heap has {percent} % of `max_bytes`");
}

#[test]
fn the_heap_is_near_max_bytes() {
    let words = |count: u32| (0..count).map(|n| format!("w{n}"));
    check("objects", || (0..20).map(|n| json!({"id": n, "name": "widget", "ok": true})).collect::<Value>());
    check("numbers in JSON", || json!({"rows": vec![[1; 20]; 10]}));
    check("a list of JSON", || vec![json!(1); 200]);
    check("a wide object", || words(100).map(|word| (word, Value::Null)).collect::<Value>());
    check("empty options", || vec![Row::default(); 20]);
    check("lists of options", || vec![vec![None::<String>; 20]; 10]);
    check("boxes", || vec![Box::new(Row::default()); 20]);
    check("flatten", || Flat { rest: words(30).map(|word| (word, json!(1))).collect(), ..Flat::default() });
    check("strings", || words(100).collect::<Vec<_>>());
    check("empty strings", || vec![String::new(); 200]);
    check("small numbers", || vec![0_u64; 500]);
    check("spare capacity", || String::with_capacity(16_000) + &"a".repeat(1000));
    check_with_tags("tags", 10, || 1);
    check("bytes", || vec![0_u8; 5000]);
    check("a hash map", || words(60).zip(words(60)).collect::<HashMap<_, _>>());
    check("a hash set", || (0..300_u64).collect::<HashSet<_>>());
    check("a tree map", || (0..100_u64).zip(words(100)).collect::<BTreeMap<_, _>>());
    check("small tree maps", || vec![BTreeMap::from([(1_u64, 1_u64)]); 20]);
}
