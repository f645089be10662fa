//! Today's code uses the folders that earlier releases wrote.
//!
//! The sample has the calls `disk_page(1)` to `disk_page(5)`, and then an invalidation of the tag of 5. Its
//! values were given no expiry afterwards.

use std::fs;
use std::path::Path;

use hydracache::{DiskTier, HydraCache, Runtime, cached};
use hydracache_compatibility::samples::{Profile, profile};

/// From 4 on, it is large enough to be compressed.
#[cached(name = "disk.profile", tags = ["profile:{id}"])]
fn disk_profile(id: usize) -> Profile {
    profile(id * 250)
}

#[cached(name = "disk.page")]
fn disk_page(id: usize) -> Vec<Profile> {
    vec![disk_profile(id)]
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let (from, to) = (entry.path(), to.join(entry.file_name()));
        if from.is_dir() { copy(&from, &to) } else { _ = fs::copy(from, to).unwrap() }
    }
}

/// The number of loads of a new process that reads the page.
fn loads(folder: &Path, id: usize) -> u64 {
    let runtime = Runtime::builder().cache(HydraCache::local().tier(DiskTier::open(folder))).build().unwrap();
    assert_eq!(runtime.sync_scope(|| disk_page(id)), [profile(id * 250)]);
    runtime.default_cache().stats().loads
}

#[test]
fn folders_of_the_disk_tier() {
    for sample in crate::stored::samples("disk") {
        let folder = tempfile::tempdir().unwrap();
        copy(&sample, folder.path());
        let cache = HydraCache::local().tier(DiskTier::open(&folder)).build();
        cache.invalidate_tag("profile:2").wait_blocking().unwrap();
        assert_eq!([1, 2, 3, 4, 5].map(|id| loads(folder.path(), id)), [0, 2, 0, 0, 2]);

        // A process of the previous release must understand our reports: a length, 16 random bytes, a name, a
        // checksum.
        let changes = fs::read(folder.path().join("hydracache-disk-1/changes")).unwrap();
        let (record, checksum) = changes[changes.len() - 47..].split_at(39);
        assert_eq!((&record[..4], &record[20..]), (&[19, 0, 0, 0][..], &b"default:t:profile:2"[..]));
        assert_eq!(checksum, xxhash_rust::xxh3::xxh3_64(record).to_le_bytes());
    }
}
