//! A tag such as `user:ada` is not that of a row if the ids are numbers, so any row may end its "not found".

use std::collections::HashMap;
use std::time::Duration;

use hydracache::prelude::*;
use hydracache::testing::InMemoryTier;
use hydracache::{CacheEntity, Tag};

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

#[derive(Clone, serde::Serialize, serde::Deserialize, HydraCacheEntity)]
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
    for name in ["ada", "", "-", "+4930", "7up", "{name}", "a:b", "%-"] {
        for (tag, is_ended) in [("pilot:7", true), ("pilots", true), ("plane:7", false)] {
            assert_eq!(ends(tag, || required(name)), is_ended, "{name}, {tag}");
            assert_eq!(ends(tag, || optional(name)), is_ended, "{name}, {tag}");
            assert_eq!(ends(tag, || in_bulk(&[name.to_owned()])), is_ended, "{name}, {tag}");
        }
    }
    assert!(ends("pilot:ada", || required("ada")));
}

#[test]
fn another_row_spares_a_found_row_an_id_and_a_longer_tag() {
    #[cached(tags = ["pilot:email:{email}"])]
    fn by_email(email: &str) -> Option<Pilot> {
        optional::uncached(email)
    }

    assert!(!ends("pilot:7", || optional("grace")));
    assert!(!ends("pilot:7", || (required("8"), optional("-8"))));
    assert!(!ends("pilot:7", || by_email("ada@example.org")));
}

#[cached(tags = ["pilot:{id}"])]
fn viewer(id: Option<i64>) -> Option<Pilot> {
    id.filter(|id| *id == 1).map(Pilot)
}

#[test]
#[allow(clippy::ref_option_ref, reason = "the generated code borrows each argument")]
fn another_row_spares_an_id_that_is_none() {
    #[cached]
    fn greeting(id: Option<i64>) -> bool {
        viewer(id).is_some()
    }
    #[cached(tags = ["pilot:{name}"])]
    fn named(name: Option<&str>) -> Option<Pilot> {
        optional::uncached(name?)
    }

    assert!(!ends("pilot:7", || greeting(None)));
    assert!(ends("pilots", || greeting(None)));
    assert!(ends("pilot:7", || named(Some("ada"))));
}

#[test]
fn an_argument_that_is_none_does_not_hide_the_name_in_another() {
    #[allow(clippy::ref_option_ref, reason = "the handle borrows each argument")]
    #[cached(tags = ["pilot:{name}", "pilot:{email}"])]
    fn by_either(name: Option<&str>, email: Option<&str>) -> Option<Pilot> {
        optional::uncached(name.or(email)?)
    }

    assert!(ends("pilot:7", || by_either(Some("ada"), None)));
    assert!(ends("pilot:7", || by_either(None, Some("ada@example.org"))));
    assert!(!ends("pilot:7", || (by_either(Some("8"), None), by_either(None, None))));
}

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

/// Checks a lookup whose entity has this type of id. `$id` is one of them, and `$other` the tag of another.
macro_rules! assert_ids {
    ($entity:tt, $type:ty, $id:expr, $other:literal) => {{
        #[derive(Clone, HydraCacheEntity)]
        #[hydracache(entity = $entity)]
        struct Row(#[hydracache(id)] $type);

        #[cached(name = $entity, tags = [Tag::entity($entity, text)], errors = "1h")]
        fn find(text: &str) -> Result<Row, usize> {
            Err(text.len())
        }

        assert!(ends($other, || find("ada")), "a name of {}", $entity);
        assert!(!ends($other, || find(&$id.to_string())), "an id of {}", $entity);
    }};
}

#[test]
fn each_width_of_number_tells_ids_from_names() {
    assert_ids!("gate", u8, u8::MAX, "gate:1");
    assert_ids!("flight", u128, u128::MAX, "flight:1");
    assert_ids!("altitude", i128, i128::MIN, "altitude:1");
}

#[cfg(feature = "uuid")]
#[test]
fn a_uuid_tells_ids_from_names() {
    use uuid::Uuid;

    assert_ids!("booking", Uuid, Uuid::from_u128(7), "booking:00000000-0000-0000-0000-000000000000");
}

#[test]
fn a_name_may_be_an_id_if_ids_are_strings() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "airline")]
    struct Airline(#[hydracache(id)] String);
    #[cached(tags = ["airline:{code}"], errors = "1h")]
    fn airline(code: &str) -> Result<Airline, usize> {
        Err(code.len())
    }

    assert!(!ends("airline:other", || airline("ada")));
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
