//! `cached`: its attributes with a size limit, and the same string key as all contestants.

use cached::macros::{cached, concurrent_cached};

use crate::contestant::{Contestant, ContestantSpec, Expected, block_on};
use crate::workload::{Failure, Ids, Record, key, load};

pub(crate) const HITS: &[ContestantSpec] = &[ContestantSpec {
    name: "`cached`: `concurrent_cached(max_size)`",
    make: |name, entries| hit(name, entries, user_lru),
}];

pub(crate) const MISSES: &[ContestantSpec] = &[
    ContestantSpec {
        name: "`cached`: `concurrent_cached(max_size)`, a miss",
        make: |name, _| miss(name, user_lru_miss),
    },
    ContestantSpec {
        name: "`cached`: `cached(max_size, sync_writes = \"by_key\")`, a miss",
        make: |name, _| miss(name, user_by_key_miss),
    },
];

fn hit(
    name: &'static str,
    entries: u64,
    call: impl AsyncFn(u64) -> Result<Record, Failure> + Send + Sync + 'static,
) -> Contestant {
    block_on(async {
        for id in 0..entries {
            call(id).await.expect("the loader does not fail");
        }
    });
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, call)
}

fn miss(
    name: &'static str,
    call: impl AsyncFn(u64) -> Result<Record, Failure> + Send + Sync + 'static,
) -> Contestant {
    Contestant::awaited(name, Ids::Fresh, Expected::Load, call)
}

#[concurrent_cached(max_size = 150_000, key = "String", convert = { key(id).to_string() })]
async fn user_lru(id: u64) -> Result<Record, Failure> {
    Ok(load(id))
}

#[concurrent_cached(max_size = 10_000, key = "String", convert = { key(id).to_string() })]
async fn user_lru_miss(id: u64) -> Result<Record, Failure> {
    Ok(load(id))
}

#[cached(max_size = 10_000, sync_writes = "by_key", key = "String", convert = { key(id).to_string() })]
async fn user_by_key_miss(id: u64) -> Result<Record, Failure> {
    Ok(load(id))
}
