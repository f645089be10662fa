//! Records of `a0119037` do not say with which attributes, or in which named cache, they were made.
//!
//! That release wrote the sample with `read_all(folder, 'a')`. The path of this module is part of it.

use std::path::Path;

use hydracache::prelude::*;
use hydracache::settings::HydraCacheConfig;
use hydracache_compatibility::tier_samples::with_disk;

#[derive(Debug, Clone, serde::Serialize, serde::Deserialize, HydraCacheEntity)]
#[hydracache(entity = "guest")]
struct Guest(#[hydracache(id)] u8, char);

#[cached(name = "earlier.guest", version = 1, skip(source))]
fn guest(source: char) -> Guest {
    Guest(1, source)
}

#[cached(name = "earlier.generic", version = 1, skip(source))]
fn generic<T: 'static>(id: u8, source: char) -> char {
    source
}

#[cached(name = "earlier.page", version = 1, skip(source))]
fn page(source: char) -> char {
    generic::<Guest>(1, source)
}

async fn read(runtime: hydracache::RuntimeBuilder, source: char) -> String {
    let runtime = runtime.build().unwrap();
    let manual = runtime.default_cache().get_or_insert_with(
        "manual",
        CacheOptions::new(),
        move || async move { source },
    );
    let manual = manual.await.unwrap();
    runtime
        .sync_scope(|| [guest(source).1, page(source), generic::<Guest>(1, source), manual].iter().collect())
}

async fn read_all(folder: &Path, source: char) -> String {
    read(Runtime::builder().cache(with_disk(folder)), source).await
}

fn sample() -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    crate::tiers::copy_without_expiry(&crate::stored::samples("disk_without_terms")[0], folder.path());
    folder
}

#[tokio::test]
async fn they_are_hits_until_a_marker_changes_that_they_lack() {
    let folder = sample();
    assert_eq!(read_all(folder.path(), 'b').await, "aaaa");
    with_disk(folder.path()).invalidate_tag("guest:1").await.unwrap();
    assert_eq!(read_all(folder.path(), 'b').await, "baaa");
    with_disk(folder.path()).remove("earlier.generic@1:moved%3A%3AGuest:1").await.unwrap();
    assert_eq!(read_all(folder.path(), 'c').await, "bcca");
}

#[tokio::test]
async fn only_those_that_could_be_of_another_cache_are_lost() {
    let (folder, elsewhere) = (sample(), tempfile::tempdir().unwrap());
    for (other, expected) in [(&elsewhere, "aaaa"), (&folder, "aaab")] {
        let runtime = Runtime::builder().cache(with_disk(folder.path()));
        assert_eq!(read(runtime.named("other", with_disk(other.path())), 'b').await, expected);
    }
}

#[tokio::test]
async fn the_setting_version_ends_them() {
    let (folder, config) = (sample(), HydraCacheConfig::from_toml("functions.'earlier.generic'.version = 2"));
    assert_eq!(read(Runtime::builder().cache(with_disk(folder.path())).config(config), 'b').await, "abba");
}
