//! A deploy changes a type and keeps its name. The reader gets the value that was written, or none.

use std::fmt::Debug;
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache_runtime::testing::InMemoryTier;
use hydracache_runtime::{CacheOptions, CacheValue, HydraCache};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64_with_seed;

const TIMEOUT: Duration = Duration::from_secs(60);

/// One release of the type `User`. Values are compared by their `Debug`.
struct Release {
    /// Loads the value of a seed, unless the cache has one. Returns what it got and what it would have
    /// loaded.
    get_or_load: fn(&HydraCache, u64) -> (String, String),
    get: fn(&HydraCache) -> Option<String>,
}

fn get_or_load<T: CacheValue + Debug>(cache: &HydraCache, value: T) -> (String, String) {
    let (own, runtime) =
        (format!("{value:?}"), tokio::runtime::Builder::new_current_thread().build().unwrap());
    let got = runtime.block_on(cache.get_or_insert_with("user", CacheOptions::new(), || async { value }));
    (format!("{:?}", got.unwrap()), own)
}

/// Small numbers, because they are valid in most types.
fn draw(seed: u64, what: &str, below: u8) -> u8 {
    xxh3_64_with_seed(what.as_bytes(), seed).to_le_bytes()[0] % below
}

/// Types in different blocks of one function have the same name.
macro_rules! release {
    ([$($role:ident),*], $($(#[$option:meta])* $field:ident: $type:ty),*) => {{
        #[derive(Debug, Clone, Copy, Serialize, Deserialize)]
        enum Role { $($role),* }
        #[derive(Debug, Clone, Serialize, Deserialize)]
        struct User { roles: Vec<Role>, $($(#[$option])* $field: $type),* }
        Release {
            get_or_load: |cache, seed| {
                let all = [$(Role::$role),*];
                let role = |what| all[usize::from(draw(seed, what, 60)) % all.len()];
                let roles = ["a", "b"].into_iter().take(draw(seed, "roles", 3).into()).map(role).collect();
                get_or_load(cache, User { roles, $($field: draw(seed, stringify!($field), 4).into()),* })
            },
            get: |cache| cache.get::<User>("user").now_or_never().unwrap().unwrap().map(|user| format!("{user:?}")),
        }
    }};
}

fn releases() -> Vec<Release> {
    vec![
        release!([Admin, Viewer], paid: u64, owed: u64),
        release!([Owner, Admin, Viewer], paid: u64, owed: u64),
        release!([Viewer, Admin], paid: u64, owed: u64),
        release!([Admin, Viewer], owed: u64, paid: u64),
        release!([Admin, Viewer], paid: i64, owed: u64),
        release!([Admin, Viewer], paid: u64, refunded: u64),
        release!([Admin, Viewer], paid: f32, owed: u8),
        release!([Admin, Viewer], paid: Option<u8>),
        release!([Admin, Viewer], paid: char, owed: u64),
        release!([Admin, Viewer], paid: u64, owed: u64, #[serde(default)] credit: u64),
        release!([Admin, Viewer], paid: u64, owed: u64, #[serde(default, skip_serializing_if = "is_zero")] credit: u64),
        release!([Admin, Viewer], paid: u64, #[serde(default, skip_serializing_if = "is_zero")] owed: u64),
    ]
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(number: &u64) -> bool {
    *number == 0
}

#[test]
fn no_release_reads_another_value_than_was_written() {
    let (releases, mut read_by_others) = (releases(), 0);
    for seed in 0..100 {
        for (written_by, writer) in releases.iter().enumerate() {
            let cache = HydraCache::local().build();
            let (written, _) = (writer.get_or_load)(&cache, seed);
            let bytes = cache.get_encoded("user").now_or_never().unwrap().unwrap().unwrap();
            for (read_by, reader) in releases.iter().enumerate() {
                cache.put_encoded("user", bytes.clone(), CacheOptions::new()).wait_blocking().unwrap();
                let read = (reader.get)(&cache);
                assert!(read.is_some() || read_by != written_by, "seed {seed}: {written} was not read");
                assert!(
                    read.as_ref().is_none_or(|read| *read == written),
                    "seed {seed}: {written} became {read:?}"
                );
                read_by_others += u32::from(read.is_some() && read_by != written_by);
            }
        }
    }
    assert!(read_by_others > 0, "the releases have the same name, so a value that fits both is shared");
}

#[test]
fn a_record_of_another_shape_is_replaced_after_one_load() {
    let (releases, tier) = (releases(), InMemoryTier::new());
    let start = |release: &Release| {
        let cache = HydraCache::local().tier(tier.clone()).tier_timeout(TIMEOUT).build();
        for _ in 0..3 {
            let (got, own) = (release.get_or_load)(&cache, 1);
            assert_eq!(got, own);
        }
        cache.drain_blocking(TIMEOUT).unwrap();
        (cache.stats().loads, cache.stats().decode_failures)
    };
    assert_eq!(start(&releases[0]), (1, 0));
    for release in &releases[3..10] {
        assert_eq!([start(release), start(release)], [(1, 1), (0, 0)]);
    }
}
