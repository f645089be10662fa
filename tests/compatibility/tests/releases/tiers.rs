//! Today's code uses what releases since `1ec29d25` left in Redis and on the disk. The samples have the
//! source `a`, and the tests have the source `b`.

use std::collections::HashMap;
use std::fs;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use hydracache::testing::ManualClock;
use hydracache::{CacheOptions, HydraCache, cached, choose_source};
use hydracache_cluster::RedisTier;
use hydracache_compatibility::samples::{profile, read_records};
use hydracache_compatibility::shared_samples::{toggle_server_id, with_tier};
use hydracache_compatibility::tier_samples::{
    PINS, Untagged, follow_and_read, invalidate_cell, markers, open_outbox, read_numbers, read_rows,
    read_tables, runtime, with_disk,
};
use hydracache_compatibility::unique_name;
use redis::Commands as _;
use xxhash_rust::xxh3::xxh3_64;

use crate::stored::samples;

fn url() -> String {
    std::env::var("HYDRACACHE_TEST_REDIS").expect("`cargo xtask servers` starts Redis")
}

fn server() -> redis::Connection {
    redis::Client::open(url()).unwrap().get_connection().unwrap()
}

/// Puts the records into Redis. Each call of the result is the cache of a new process there.
pub(crate) fn restore(sample: &Path) -> impl Fn() -> HydraCache + use<> {
    let (mut server, prefix) = (server(), unique_name());
    for (name, bytes) in read_records(sample).unwrap() {
        let stored = toggle_server_id(&mut server, bytes).unwrap();
        () = server.set_ex(format!("{{{prefix}}}:{name}"), stored, 600).unwrap();
    }
    move || with_tier(&url(), &prefix)
}

fn by_name(sample: &Path) -> HashMap<String, Vec<u8>> {
    read_records(sample).unwrap().into_iter().collect()
}

#[tokio::test]
async fn encoded_values_of_loads() {
    for sample in samples("loaded_values.txt") {
        let cache = HydraCache::local().build();
        for (key, bytes) in by_name(&sample) {
            cache.put_encoded(&key, bytes, CacheOptions::new()).await.unwrap();
        }
        assert_eq!(cache.get("postcard").await.unwrap(), Some(profile(1)));
        assert_eq!(cache.get("message_pack").await.unwrap(), Some(Untagged::Letter('a')));
    }
}

#[tokio::test]
async fn redis_records_of_functions() {
    for sample in samples("redis_functions.txt") {
        let process = restore(&sample);
        assert_eq!(read_rows(&process(), 'b').await.unwrap(), "aaaa");
        process().invalidate_tag("row:1").await.unwrap();
        assert_eq!(read_rows(&process(), 'b').await.unwrap(), "baba");
    }
}

#[tokio::test]
async fn redis_records_with_many_tags() {
    for sample in samples("redis_many_tags.txt") {
        let process = restore(&sample);
        assert_eq!(read_tables(&process(), 'b').await.unwrap(), "aa");
        process().invalidate_tag("b:500").await.unwrap();
        assert_eq!(read_tables(&process(), 'b').await.unwrap(), "bb");
    }
}

/// Up to 0.1.34, these records have the keys of a `memory_only` function in plain text, and then their
/// digests.
#[tokio::test]
async fn a_secret_key_invalidates_the_records_that_were_made_of_it() {
    for sample in samples("redis_many_tags.txt") {
        for is_read_first in [false, true] {
            let process = restore(&sample);
            let reader = process();
            if is_read_first {
                assert_eq!(read_tables(&reader, 'b').await.unwrap(), "aa");
            }
            invalidate_cell(&process(), 7).await.unwrap();
            reader.catch_up().await.unwrap();
            assert_eq!(read_tables(&reader, 'b').await.unwrap(), "bb");
        }
    }
}

#[tokio::test]
async fn the_redis_record_of_a_put() {
    for sample in samples("redis_put.txt") {
        let process = restore(&sample);
        assert_eq!(read_rows(&process(), 'b').await.unwrap(), "bbbp");
    }
}

#[tokio::test]
async fn the_checkpoint_of_an_outbox() {
    for sample in samples("checkpoint_redis.txt") {
        let outbox = tempfile::NamedTempFile::new().unwrap();
        fs::copy(sample.with_file_name("checkpoint_outbox.sqlite"), &outbox).unwrap();
        let pool = open_outbox(outbox.path()).await.unwrap();
        // A follower that cannot read the checkpoint empties the tier, and both values would be new.
        assert_eq!(follow_and_read(&pool, &restore(&sample)(), 2).await.unwrap(), [2, 1]);
    }
}

/// A marker has two bytes for its kind, and then six with the Unix time in milliseconds.
#[tokio::test]
async fn new_markers_have_their_kind_and_time_where_old_processes_look() {
    let number = |bytes: &[u8]| bytes.iter().fold(0, |number, byte| number << 8 | u128::from(*byte));
    let new = HashMap::from(markers(&url()).await.unwrap().map(|(name, bytes)| (name.to_owned(), bytes)));
    for old in samples("redis_markers.txt").iter().map(|sample| by_name(sample)) {
        for kind in ["created", "changed"] {
            assert_eq!((new[kind].len(), &new[kind][..2]), (old[kind].len(), &old[kind][..2]));
            for markers in [&old, &new] {
                assert!(number(&markers[kind][2..8]).abs_diff(number(&markers["time"])) < 600_000, "{kind}");
            }
        }
    }
}

#[cached(name = "frozen.lagging", tags = ["lagging:{id}"], lag = "10s")]
async fn lagging(id: u32) -> String {
    choose_source("primary", "replica").to_owned()
}

#[tokio::test]
async fn the_time_in_an_old_marker_chooses_the_source() {
    for sample in samples("redis_markers.txt") {
        let (long_ago, prefix, clock) =
            (by_name(&sample)["changed"].clone(), unique_name(), ManualClock::new());
        // Ahead of the present, so that it is still within the lag on a slow machine.
        let soon = (UNIX_EPOCH.elapsed().unwrap() + Duration::from_mins(10)).as_millis().to_be_bytes();
        let recent = [&long_ago[..2], &soon[10..], &long_ago[8..]].concat();
        for (id, marker) in [(1, long_ago), (2, recent)] {
            () = server().set_ex(format!("{{{prefix}}}:default:t:lagging:{id}"), marker, 600).unwrap();
        }
        let cache = HydraCache::local().tier(RedisTier::connect(url()).prefix(prefix)).clock(clock.clone());
        let calls = async {
            // A new process uses the primary for one lag.
            lagging(0).await;
            clock.advance(Duration::from_secs(20));
            assert_eq!([lagging(1).await, lagging(2).await], ["replica", "primary"]);
        };
        runtime(&cache.tier_timeout(Duration::from_secs(30)).build()).unwrap().scope(calls).await;
    }
}

#[tokio::test]
async fn the_folder_of_the_disk_tier() {
    for sample in samples("disk_functions") {
        let folder = tempfile::tempdir().unwrap();
        copy_without_expiry(&sample, folder.path());
        assert_eq!(read_rows(&with_disk(folder.path()), 'b').await.unwrap(), "abaa");
        with_disk(folder.path()).invalidate_tag("row:1").await.unwrap();
        assert_eq!(read_rows(&with_disk(folder.path()), 'c').await.unwrap(), "cbca");
    }
}

#[tokio::test]
async fn the_pins_of_the_disk_tier_and_the_outline_of_a_value() {
    for sample in samples("disk_pins") {
        let [whole, without_pins] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        copy_without_expiry(&sample, whole.path());
        assert_eq!(read_numbers(&with_disk(whole.path()), 'b').await.unwrap(), 'a');
        with_disk(whole.path()).invalidate_tag("a:1").await.unwrap();
        assert_eq!(read_numbers(&with_disk(whole.path()), 'b').await.unwrap(), 'b');

        copy_without_expiry(&sample, without_pins.path());
        fs::remove_file(without_pins.path().join(PINS)).unwrap();
        assert_eq!(read_numbers(&with_disk(without_pins.path()), 'b').await.unwrap(), 'b');
    }
}

/// Otherwise the test would fail ten years after the sample was written.
pub(crate) fn copy_without_expiry(from: &Path, to: &Path) {
    if from.is_dir() {
        fs::create_dir_all(to).unwrap();
        for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
            copy_without_expiry(&entry.path(), &to.join(entry.file_name()));
        }
        return;
    }
    let mut bytes = fs::read(from).unwrap();
    // The header of a value: four letters, a checksum of the rest, the time of the write, and the expiry.
    if bytes.starts_with(b"HCv1") {
        bytes[20..28].fill(0xFF);
        let checksum = xxh3_64(&bytes[12..]);
        bytes[4..12].copy_from_slice(&checksum.to_le_bytes());
    }
    fs::write(to, bytes).unwrap();
}
