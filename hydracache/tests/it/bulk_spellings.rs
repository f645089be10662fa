//! A source may answer a key in another spelling. The caller gets that row, and its price is reported.

use std::collections::HashMap;

use hydracache::prelude::*;
use hydracache::settings::HydraCacheConfig;

use crate::support::{isolated, isolated_sync, runtime_over};

/// Compares as MySQL does: without case and trailing spaces.
fn select(codes: &[String]) -> Vec<String> {
    let is_asked = |row: &str| codes.iter().any(|code| code.to_lowercase() == row.trim_end().to_lowercase());
    ["en", "Fr", "de  ", "Íslenska"].into_iter().filter(|row| is_asked(row)).map(str::to_owned).collect()
}

fn owned(codes: &[&str]) -> Vec<String> {
    codes.iter().map(|code| (*code).to_owned()).collect()
}

#[cached(bulk = codes, by = |row| row.clone())]
fn languages(codes: &[String]) -> Vec<String> {
    select(codes)
}

#[track_caller]
fn assert_reported(function: &str, asked: &str, returned: &str) {
    let problems = Runtime::current().problems().join("\n");
    let spellings = format!("`{asked}`, and has returned `{returned}`");
    assert!(problems.contains(function) && problems.contains(&spellings), "{problems}");
}

#[test]
fn both_spellings_are_shown_and_the_fix_caches_the_row() {
    #[cached(bulk = codes, by = |row| row.trim_end().to_lowercase())]
    fn normalised(codes: &[String]) -> Vec<String> {
        select(codes)
    }

    for (asked, returned) in [("fr", "Fr"), ("de", "de  "), ("íslenska", "Íslenska")] {
        isolated_sync(|| {
            let codes = owned(&["en", "xx", asked]);
            assert_eq!(normalised(&codes), ["en", returned]);
            assert_eq!(Runtime::current().problems(), [""; 0]);
            assert_eq!([languages(&codes), languages(&codes)], [["en", returned]; 2]);
            assert_reported("languages", asked, returned);
        });
    }
}

#[test]
fn a_part_of_a_composite_key_counts_only_if_the_other_parts_agree() {
    #[cached(bulk = keys, skip(shop))]
    fn labels(shop: u8, keys: &[(u8, String)]) -> HashMap<(u8, String), u8> {
        keys.iter().map(|(_, code)| ((shop, code.to_uppercase()), 0)).collect()
    }

    isolated_sync(|| {
        labels(b'A', &[(b'a', "fr".to_owned())]);
        assert_eq!(Runtime::current().problems(), [""; 0]);
        labels(1, &[(1, "fr".to_owned())]);
        assert_reported("labels", "fr", "FR");
    });
}

#[test]
fn a_function_with_several_rows_for_a_key_returns_them() {
    #[cached(bulk = codes, by = |row| row.clone())]
    fn twice(codes: &[String]) -> Vec<String> {
        [select(codes), select(codes)].concat()
    }

    isolated_sync(|| {
        assert_eq!(twice(&owned(&["en", "fr"])), ["en", "Fr", "en", "Fr"]);
    });
}

#[test]
fn it_is_reported_with_caching_off() {
    let config: HydraCacheConfig = serde_json::from_str(r#"{ "enabled": false }"#).unwrap();
    let runtime = Runtime::builder().named("side", HydraCache::local()).config(config).build().unwrap();
    runtime.sync_scope(|| {
        assert_eq!(languages(&owned(&["fr"])), ["Fr"]);
        assert_reported("languages", "fr", "Fr");
    });
}

#[tokio::test]
async fn it_is_reported_if_another_call_runs_the_query() {
    #[cached(bulk = codes, by = |row| row.clone(), batch = 10)]
    async fn merged(codes: &[String]) -> Vec<String> {
        select(codes)
    }

    isolated(async {
        let [first, second] = [owned(&["en"]), owned(&["fr"])];
        assert_eq!(tokio::join!(merged(&first), merged(&second)), (first.clone(), owned(&["Fr"])));
        assert_reported("merged", "fr", "Fr");
    })
    .await;
}

#[test]
fn a_body_that_prefetches_is_not_reported() {
    #[cached(bulk = ids)]
    fn with_neighbours(ids: &[u32]) -> HashMap<u32, u32> {
        ids.iter().map(|id| (id + 32, 0)).collect()
    }
    #[cached(bulk = cells)]
    fn with_next_cell(cells: &[[u32; 2]]) -> HashMap<[u32; 2], u32> {
        cells.iter().map(|[x, y]| ([x + 32, *y], 0)).collect()
    }
    #[cached(bulk = _codes)]
    fn all_languages(_codes: &[String]) -> HashMap<String, u32> {
        owned(&["en", "fr", "FR"]).into_iter().map(|code| (code, 0)).collect()
    }

    runtime_over(HydraCache::local().build()).sync_scope(|| {
        with_neighbours(&[u32::from(b'A')]);
        with_next_cell(&[[u32::from(b'A'), 1]]);
        all_languages(&owned(&["fr", "xx"]));
        assert_eq!(Runtime::current().problems(), [""; 0]);
    });
}

#[tokio::test]
async fn a_source_that_tells_spellings_apart_is_not_reported() {
    #[cached(bulk = codes, by = |row| row.clone(), batch = 10)]
    async fn exact(codes: &[String]) -> Vec<String> {
        codes.iter().filter(|code| code.starts_with(char::is_uppercase)).cloned().collect()
    }

    isolated(async {
        let [first, second, third] = [owned(&["Fr"]), owned(&["fr", "de"]), owned(&["De"])];
        tokio::join!(exact(&first), exact(&second), exact(&third));
        exact(&owned(&["it", "It"])).await;
        // The second caller has asked alone, because only the source knows whether `Fr` answers `fr`.
        assert_eq!((exact::stats().bulk_queries, Runtime::current().problems()), (3, Vec::new()));
    })
    .await;
}

#[cached(bulk = codes, by = |row| row.clone(), none = "cache", batch = 10)]
async fn remembered(codes: &[String]) -> Vec<String> {
    tokio::task::yield_now().await;
    select(codes)
}

#[tokio::test]
async fn a_key_is_not_absent_because_another_spelling_has_got_its_row() {
    let [both, lower, upper] = [owned(&["fr", "Fr"]), owned(&["fr"]), owned(&["Fr"])];
    // In one call, with a second call that waits for its load.
    isolated(async {
        assert_eq!(tokio::join!(remembered(&both), remembered(&lower)), (upper.clone(), upper.clone()));
        assert_eq!(remembered(&lower).await, upper);
    })
    .await;
    // In a merged query, as its runner and as a member.
    for (first, second) in [(&lower, &upper), (&upper, &lower)] {
        let found = isolated(async { tokio::join!(remembered(first), remembered(second)) }).await;
        assert_eq!(found, (upper.clone(), upper.clone()));
    }
}

#[test]
fn a_call_returns_what_its_body_returns_whatever_the_difference_is() {
    #[cached(bulk = names, none = "cache")]
    fn banned(names: &[String]) -> HashMap<String, u8> {
        let is_asked =
            |row: &String| names.iter().any(|name| name.replace('é', "e") == row.replace('é', "e"));
        owned(&["bob", "rené"]).into_iter().filter(is_asked).map(|row| (row, 1)).collect()
    }
    isolated_sync(|| {
        for names in [&["bob"][..], &["bob", "rene"], &["rene", "eve"], &["rene"], &["eve"]].map(owned) {
            assert_eq!(banned(&names), banned::uncached(&names));
        }
    });
}

#[test]
fn one_never_returns_a_prefetched_row() {
    #[cached(bulk = ids)]
    fn only_neighbours(ids: &[u32]) -> HashMap<u32, u32> {
        ids.iter().map(|id| (id + 1, id + 1)).collect()
    }
    isolated_sync(|| {
        assert_eq!(only_neighbours::one(1), None);
        assert_eq!(languages::one("fr".to_owned()).as_deref(), Some("Fr"));
    });
}
