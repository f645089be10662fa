//! `max_bytes` bounds the heap, whatever the values are made of, and inner rows are not copied needlessly.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

use std::alloc::System;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::{Arc, Mutex};

use futures_util::FutureExt as _;
use hydracache::value::CacheValue;
use hydracache::{CacheOptions, HydraCache, HydraCacheEntity, Runtime, cached};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

#[global_allocator]
static HEAP: cap::Cap<System> = cap::Cap::new(System, usize::MAX);

/// Each test holds it, because `HEAP` counts the allocations of the whole process.
static TURN: Mutex<()> = Mutex::new(());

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
    let _turn = TURN.lock().unwrap();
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

#[derive(HydraCacheEntity)]
#[hydracache(entity = "rate", collection = "rates")]
struct Rate(#[hydracache(id)] usize);

#[derive(HydraCacheEntity)]
#[hydracache(entity = "tariff")]
struct Tariff(#[hydracache(id)] usize, Vec<Rate>);

#[cached(only = [])]
fn tariff(id: usize) -> Arc<Tariff> {
    Arc::new(Tariff(id, (0..2_000).map(|at| Rate(id * 2_000 + at)).collect()))
}

/// The average growth of the heap for each call after the first.
fn bytes_per_call<T>(call: impl Fn(usize) -> T) -> usize {
    const CALLS: usize = 500;
    Runtime::builder().cache(HydraCache::local()).build().unwrap().sync_scope(|| {
        call(0);
        let before = HEAP.allocated();
        (1..=CALLS).for_each(|id| drop(call(id)));
        (HEAP.allocated() - before) / CALLS
    })
}

#[test]
fn the_callers_of_large_entities_share_their_tags() {
    #[cached]
    fn price(tariffs: usize, at: usize) -> usize {
        (0..tariffs).map(|id| tariff(id).1[at].0).sum()
    }
    let _turn = TURN.lock().unwrap();
    for tariffs in 1..=3 {
        let bytes = bytes_per_call(|at| price(tariffs, at));
        assert!(bytes < 1_500, "a caller of {tariffs} tariffs takes {bytes} bytes");
    }
}

#[test]
fn the_rows_of_an_untracked_field_take_no_memory() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "account")]
    struct Account(#[hydracache(id)] usize, #[hydracache(untracked)] Arc<Tariff>);
    #[cached(skip(shared), only = [])]
    fn account(id: usize, shared: &Arc<Tariff>) -> Account {
        Account(id, Arc::clone(shared))
    }
    let _turn = TURN.lock().unwrap();
    let shared = tariff::uncached(1);
    let bytes = bytes_per_call(|id| account(id, &shared));
    assert!(bytes < 1_000, "an account takes {bytes} bytes");
}

#[cfg(feature = "actuator")]
#[test]
fn tracing_reloads_to_their_writes_takes_bounded_memory() {
    #[cached(tags = ["{word}"])]
    fn meaning(word: &str) {}

    let _turn = TURN.lock().unwrap();
    let runtime = Runtime::builder().cache(HydraCache::local().max_capacity(100)).build().unwrap();
    let _cache = runtime.enter();
    // The records outlive the actuator, whose thread would disturb the other tests.
    drop(hydracache::actuator::HydraCacheActuator::discover().routes());
    let heap_after = |numbers: std::ops::Range<u32>| {
        for number in numbers {
            // Without digits, no two tags look like those of one entity.
            let word: String =
                number.to_string().bytes().map(|digit| char::from(digit - b'0' + b'a')).collect();
            meaning(&word);
            runtime.default_cache().invalidate_tag(&word).fire();
            meaning(&word);
        }
        HEAP.allocated()
    };
    let warm = heap_after(0..9_000);
    let growth = heap_after(9_000..17_192).saturating_sub(warm);
    assert!(growth < 512 << 10, "8,192 more tags and keys took {growth} bytes");
}

#[test]
fn waiters_that_have_given_up_leave_no_memory_with_a_hung_load() {
    const WAITERS: usize = 10_000;

    #[cached]
    async fn hung(id: u32) -> u32 {
        std::future::pending::<u32>().await + id
    }
    /// Returns the call that runs the load.
    fn storm(id: u32) -> impl Future {
        let begun = || {
            let mut call = Box::pin(hung(id));
            assert!(call.as_mut().now_or_never().is_none());
            call
        };
        let leader = begun();
        drop((0..WAITERS).map(|_| begun()).collect::<Vec<_>>());
        leader
    }
    let _turn = TURN.lock().unwrap();
    Runtime::isolated().sync_scope(|| {
        let _first = storm(0);
        let before = HEAP.allocated();
        let _second = storm(1);
        let kept = HEAP.allocated().saturating_sub(before);
        assert!(kept < 200 * WAITERS, "{kept} bytes are kept");
    });
}
