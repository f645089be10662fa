//! Records since `d62a13fe`, with entities and terms. The samples have the source `a`, and the tests have
//! `b`.

use std::time::Duration;

use hydracache::HydraCache;
use hydracache_compatibility::entity_samples::with_source;
use hydracache_compatibility::row_samples;
use hydracache_compatibility::tier_samples::with_disk;

use crate::stored::samples;
use crate::tiers::{copy_without_expiry, restore};

/// For each sample: the functions that load, after another process has invalidated the tag.
async fn loaded_after(tag: &str) -> Vec<Vec<&'static str>> {
    let loaded = async |process: &dyn Fn() -> HydraCache| {
        process().invalidate_tag(tag).await.unwrap();
        with_source(&process(), 'b').await.unwrap()
    };
    let mut all = Vec::new();
    for sample in samples("redis_entities.txt") {
        all.push(loaded(&restore(&sample)).await);
    }
    for sample in samples("disk_entities") {
        let folder = tempfile::tempdir().unwrap();
        copy_without_expiry(&sample, folder.path());
        all.push(loaded(&|| with_disk(folder.path())).await);
    }
    all
}

async fn assert_ends(tag: &str, functions: &[&str]) {
    for loaded in loaded_after(tag).await {
        assert!(functions.iter().all(|name| loaded.contains(name)), "`{tag}` ends only {loaded:?}");
    }
}

/// A list that states no tag may load once: its record lacks a marker for the rows that could enter it.
#[tokio::test]
async fn they_are_hits() {
    for loaded in loaded_after("unrelated").await {
        assert!(loaded.iter().all(|name| ["pilots", "planes"].contains(name)), "{loaded:?}");
    }
}

#[tokio::test]
async fn no_tag_reaches_less_than_in_their_release() {
    assert_ends("pilot:1", &["pilot", "badge"]).await;
    assert_ends("pilot:2", &["crew", "pilots"]).await;
    assert_ends("pilot:3", &["recruit"]).await;
    assert_ends("base:1", &["pilot", "badge"]).await;
    assert_ends("base:2", &["crew", "pilots"]).await;
    assert_ends("flight:1", &["crew"]).await;
    assert_ends("pilots", &["pilot", "badge", "recruit", "crew", "pilots"]).await;
    assert_ends("plane:1", &["planes"]).await;
}

#[tokio::test]
async fn records_that_lack_the_tags_of_their_rows_are_loaded_again_once() {
    for sample in samples("redis_rows.txt") {
        let process = restore(&sample);
        let first = process();
        let loaded = row_samples::with_source(&first, 'b').await.unwrap();
        assert_eq!(loaded, ["menu", "rota", "dish", "staff"]);
        first.drain(Duration::from_secs(30)).await.unwrap();
        assert_eq!(row_samples::with_source(&process(), 'c').await.unwrap(), [""; 0]);
    }
}

#[tokio::test]
async fn records_with_the_tags_of_their_rows_hit_until_such_a_row_is_written() {
    for sample in samples("redis_inner_rows.txt") {
        for (tag, expected) in [
            ("unrelated", &[][..]),
            ("cook:2", &["rota", "staff"]),
            ("cook:1", &["menu", "rota", "dish", "staff", "cook"]),
        ] {
            let process = restore(&sample);
            process().invalidate_tag(tag).await.unwrap();
            assert_eq!(row_samples::with_source(&process(), 'b').await.unwrap(), expected, "{tag}");
        }
    }
}
