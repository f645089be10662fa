//! What a stored value was made of.

use std::collections::HashMap;
use std::path::Path;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use hydracache::{HydraCache, cached};

use crate::support::{load, on, on_both, until};

#[cached]
fn step(number: u64) -> u64 {
    if number == 0 { load().unwrap() } else { step(number - 1) }
}

#[test]
#[ignore = "only in the soak"]
fn a_chain_of_1000_values_is_stored_and_ends_with_its_first() {
    check_chain(1_000);
}

/// It has more dependencies than the 256 that a recursion keeps in memory.
#[test]
fn a_chain_of_320_values_is_stored_and_ends_with_its_first() {
    check_chain(320);
}

fn check_chain(length: u64) {
    on_both(async |shared| {
        for version in [1, 2] {
            shared.set(version);
            assert_eq!(shared.run(async { step(length) }).await, version);
            assert_eq!(shared.run(async { (step(length + 1), step::stats().loads) }).await, (version, 1));
            shared.run(async { step::invalidate(0).await }).await.unwrap();
            assert_eq!(shared.run(async { [300, length, length + 1].map(step::find) }).await, [None; 3]);
        }
    });
}

#[cached(tags = ["cell:{id}"])]
async fn cell(id: u64) -> u64 {
    load().unwrap()
}

#[cached(bulk = ids)]
async fn rows(ids: &[u64]) -> HashMap<u64, u64> {
    let mut rows = HashMap::new();
    for id in ids {
        rows.insert(*id, cell(*id).await);
    }
    rows
}

#[test]
fn the_keys_of_a_bulk_load_with_400_nested_calls_are_stored() {
    on_both(async |shared| {
        shared.run(rows(&(0..400).collect::<Vec<_>>())).await;
        assert_eq!(shared.run(async { rows::find(&399).await }).await, Some(1));
        shared.run(async { cell::invalidate(399).await }).await.unwrap();
        assert_eq!(shared.run(async { rows::find(&399).await }).await, None);
    });
}

#[cached(bulk = ids)]
async fn slow_rows(ids: &[u64]) -> HashMap<u64, u64> {
    until(async || load().is_ok()).await;
    ids.iter().map(|id| (*id, 1)).collect()
}

#[test]
fn a_slow_bulk_load_renews_one_load_lock() {
    on_both(async |shared| {
        shared.set(0);
        let (ids, writes) = ((0..200).collect::<Vec<_>>(), || shared.control.writes.load(SeqCst));
        let process = shared.process_with(HydraCache::local());
        let slow = async {
            until(async || shared.loads() > 0).await;
            let locked = writes();
            // The duration of the load.
            tokio::time::sleep(Duration::from_millis(1_500)).await;
            assert!((1..20).contains(&(writes() - locked)), "{} writes", writes() - locked);
            shared.set(1);
        };
        assert_eq!(tokio::join!(on(&process, slow_rows(&ids)), slow).0.len(), 200);
    });
}

#[cached(memory_only)]
fn account(token: &str) -> u64 {
    load().unwrap()
}

const TOKEN: &str = "made-up-token-4711";

#[cached]
fn profile(depth: u8) -> u64 {
    if depth == 0 { account(TOKEN) } else { profile(depth - 1) }
}

fn has_token(path: &Path) -> bool {
    match std::fs::read_dir(path) {
        Ok(mut entries) => entries.any(|entry| has_token(&entry.unwrap().path())),
        Err(_) => std::fs::read(path).unwrap().windows(TOKEN.len()).any(|bytes| bytes == TOKEN.as_bytes()),
    }
}

#[test]
fn the_arguments_of_a_memory_only_function_do_not_reach_the_disk() {
    on_both(async |shared| {
        let (first, second) = (shared.process(), shared.process());
        on(&first, async { profile(0) }).await;
        assert_eq!(on(&second, async { profile(1) }).await, 1);
        assert_eq!((shared.run(async { profile::find(1) }).await, shared.loads()), (Some(1), 1));
        shared.set(2);
        on(&second, async { account::invalidate(TOKEN).await }).await.unwrap();
        assert_eq!(shared.run(async { [0, 1].map(profile::find) }).await, [None; 2]);
        assert_eq!(on(&second, async { profile(1) }).await, 2);
        until(async || on(&first, async { account(TOKEN) }).await == 2).await;
        assert!(!shared.is_disk() || !has_token(Path::new(&shared.place[0])));
    });
}
