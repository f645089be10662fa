//! Any row may end a "not found", whatever its tag is, unless the function promises otherwise with `only`.

use std::collections::HashMap;
use std::time::Duration;

use hydracache::prelude::*;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;

use crate::support::{isolated_sync, runtime_over};

/// Whether invalidating the tag makes the call load again.
fn ends<T>(tag: &str, call: impl Fn() -> T) -> bool {
    isolated_sync(|| {
        let cache = Runtime::current().default_cache().clone();
        call();
        let before = cache.stats().misses;
        cache.invalidate_tag(tag).fire();
        call();
        cache.stats().misses > before
    })
}

#[derive(Debug, Clone, serde::Serialize, serde::Deserialize, HydraCacheEntity)]
#[hydracache(entity = "pilot", collection = "pilots")]
struct Pilot(#[hydracache(id)] i64);

#[cached(tags = ["pilot:{name}"], errors = "1h")]
fn required(name: &str) -> Result<Pilot, usize> {
    Err(name.len())
}

#[cached(tags = ["pilot:{name}"])]
fn optional(name: &str) -> Option<Pilot> {
    (name == "grace").then_some(Pilot(1))
}

#[cached(tags = ["pilot:{names}"], bulk = names, none = "cache")]
fn in_bulk(names: &[String]) -> HashMap<String, Pilot> {
    names.iter().filter_map(|name| Some((name.clone(), optional::uncached(name)?))).collect()
}

#[test]
fn any_row_ends_a_name_that_was_not_found() {
    for name in ["ada", "8", "", "a:b", "%-"] {
        for (tag, is_ended) in [("pilot:7", true), ("pilots", true), ("plane:7", false)] {
            assert_eq!(ends(tag, || required(name)), is_ended, "{name}, {tag}");
            assert_eq!(ends(tag, || optional(name)), is_ended, "{name}, {tag}");
            assert_eq!(ends(tag, || in_bulk(&[name.to_owned()])), is_ended, "{name}, {tag}");
        }
    }
    assert!(ends("pilot:ada", || required("ada")));
}

#[test]
fn another_row_spares_a_row_that_was_found_by_a_unique_column() {
    #[cached(only = [])]
    fn by_email(email: &str) -> Option<Pilot> {
        optional::uncached(email)
    }

    assert!(ends("pilot:7", || optional("grace")));
    assert!(!ends("pilot:7", || by_email("grace")) && ends("pilot:1", || by_email("grace")));
    assert!(ends("pilot:7", || by_email("ada")));
}

#[cached(only = ["pilot:{id}"])]
fn viewer(id: Option<i64>) -> Option<Pilot> {
    id.filter(|id| *id == 1).map(Pilot)
}

#[test]
#[allow(clippy::ref_option_ref, reason = "the generated code borrows each argument")]
fn another_row_spares_a_guest() {
    #[cached]
    fn greeting(id: Option<i64>) -> bool {
        viewer(id).is_some()
    }

    assert!(!ends("pilot:7", || greeting(None)));
    assert!(ends("pilots", || greeting(None)));
}

#[cfg(feature = "sharing")]
#[test]
fn find_takes_a_shared_none_and_the_right_rows_end_it() {
    let patience = Duration::from_secs(60);
    let tier = InMemoryTier::new();
    let process = || runtime_over(HydraCache::local().tier(tier.clone()).tier_timeout(patience).build());
    let first = process();
    first.sync_scope(|| (viewer(Some(8)), optional("ada")));
    first.default_cache().drain_blocking(patience).unwrap();

    let second = process();
    let found = || [viewer::find(Some(8)).is_some(), optional::find("ada").is_some()];
    second.sync_scope(|| {
        assert_eq!(found(), [true, true]);
        second.default_cache().invalidate_tag("pilot:7").wait_blocking().unwrap();
        assert_eq!(found(), [true, false]);
        second.default_cache().invalidate_tag("pilot:8").wait_blocking().unwrap();
        assert_eq!(found(), [false, false]);
    });
}

#[test]
fn without_a_derive_the_collection_still_ends_a_name() {
    #[derive(Clone)]
    struct Steward;
    impl CacheEntity for Steward {
        type Id = u64;
        const ENTITY: &'static str = "steward";
        const COLLECTION: Option<&'static str> = Some("stewards");

        fn cache_id(&self) -> Option<&u64> {
            None
        }
    }
    #[cached(tags = ["steward:{name}"], errors = "1h")]
    fn steward(name: &str) -> Result<Steward, usize> {
        Err(name.len())
    }

    assert!(ends("stewards", || steward("ada")));
}
