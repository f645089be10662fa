//! Values that do not survive their own encoding stay in their process, and are still cached there.

use std::collections::{HashMap, HashSet};
use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use hydracache::testing::InMemoryTier;
use hydracache::{CacheOptions, ErrorKind, HydraCache, Runtime, cached};
use serde::{Deserialize, Serialize, Serializer};

use crate::support::runtime_over;

pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct OnlyDebug {
    roles: HashSet<u32>,
    #[serde(skip)]
    suspended: bool,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct OnlyEqual(#[serde(serialize_with = "masked")] String);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Both {
    score: f64,
    #[serde(serialize_with = "masked")]
    password: String,
}

/// Two accounts are equal if their ids are.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct ById<T: Default> {
    id: u8,
    roles: HashSet<u32>,
    #[serde(skip)]
    skipped: T,
}

impl<T: Default> PartialEq for ById<T> {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id
    }
}

fn by_id<T: Default>(skipped: T) -> ById<T> {
    ById { id: 7, roles: (0..40).collect(), skipped }
}

fn masked<S: Serializer>(_: &str, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str("***")
}

fn only_debug(suspended: bool) -> OnlyDebug {
    OnlyDebug { roles: (0..40).collect(), suspended }
}

#[cached]
fn accounts(suspended: bool) -> HashMap<u8, OnlyDebug> {
    (0..10).map(|id| (id, only_debug(suspended && id == 7))).collect()
}

#[cached(tags = |_| ["tokens"])]
fn token() -> Vec<OnlyEqual> {
    vec![OnlyEqual("secret".into())]
}

#[cached(tier_only)]
fn login() -> Both {
    Both { score: f64::NAN, password: "secret".into() }
}

#[cached]
fn suspension(is_suspended: bool) -> ById<bool> {
    by_id(is_suspended)
}

#[cached(memory_only, tags = |_| ["handles"])]
fn handle() -> u8 {
    1
}

pub(crate) fn processes() -> [Runtime; 2] {
    let tier = InMemoryTier::new();
    [(); 2].map(|()| runtime_over(HydraCache::local().tier(tier.clone()).tier_timeout(TIMEOUT).build()))
}

/// Calls three times in each process. Returns their loads, and how many values they have not shared.
pub(crate) fn loads_and_refusals(is_right: fn() -> bool) -> [(u64, u64); 2] {
    processes().map(|runtime| {
        for _ in 0..3 {
            assert!(runtime.sync_scope(is_right));
            runtime.default_cache().drain_blocking(TIMEOUT).unwrap();
        }
        let stats = runtime.default_cache().stats();
        (stats.loads, stats.not_shared)
    })
}

#[test]
fn a_value_that_comes_back_changed_is_loaded_once_in_each_process() {
    assert_eq!(loads_and_refusals(|| accounts(true)[&7].suspended), [(1, 1); 2]);
    assert_eq!(loads_and_refusals(|| token()[0].0 == "secret"), [(1, 1); 2]);
    assert_eq!(loads_and_refusals(|| login().password == "secret"), [(1, 1); 2]);
}

#[test]
fn a_value_that_comes_back_equal_is_shared_whatever_the_order_of_its_sets() {
    assert_eq!(loads_and_refusals(|| accounts(false)[&7].roles.len() == 40), [(1, 0), (0, 0)]);
    assert_eq!(loads_and_refusals(|| suspension(false).roles.len() == 40), [(1, 0), (0, 0)]);
}

#[test]
fn debug_shows_a_loss_that_partial_eq_ignores() {
    #[cached(tier_only)]
    #[allow(clippy::unnecessary_wraps, reason = "the test is about this type")]
    fn in_list() -> Result<Vec<Option<ById<bool>>>, ()> {
        Ok(vec![None, Some(by_id(true))])
    }
    #[cached(bulk = ids)]
    fn in_bulk(ids: &[u8]) -> HashMap<u8, ById<bool>> {
        ids.iter().map(|id| (*id, by_id(true))).collect()
    }
    assert_eq!(loads_and_refusals(|| suspension(true).skipped), [(1, 1); 2]);
    assert_eq!(loads_and_refusals(|| in_list().unwrap()[1].as_ref().unwrap().skipped), [(1, 1); 2]);
    assert_eq!(loads_and_refusals(|| in_bulk::one(7).unwrap().skipped), [(1, 1); 2]);
}

#[tokio::test]
async fn share_anyway_lifts_only_the_comparison_by_debug() {
    #[derive(Clone, Debug, Serialize, Deserialize)]
    #[allow(dead_code, reason = "only `Debug` shows the hint")]
    struct WithHint(u8, #[serde(skip)] u8);
    impl PartialEq for WithHint {
        fn eq(&self, other: &Self) -> bool {
            self.0 == other.0
        }
    }
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Strict(u8, #[serde(skip)] u8);

    #[cached]
    fn hinted() -> Vec<WithHint> {
        vec![WithHint(1, 2)]
    }
    #[cached]
    fn pair() -> (WithHint, ById<u8>) {
        (WithHint(1, 2), by_id(3))
    }
    #[cached]
    fn strict() -> Strict {
        Strict(0, 1)
    }

    hydracache::value::share_anyway::<WithHint>();
    hydracache::value::share_anyway::<Strict>();
    assert_eq!(loads_and_refusals(|| hinted()[0].0 == 1), [(1, 0), (0, 0)]);
    assert_eq!(loads_and_refusals(|| strict().1 == 1), [(1, 1); 2]);
    assert_eq!(loads_and_refusals(|| pair().1.skipped == 3), [(1, 1); 2]);

    let runtime = runtime_over(HydraCache::local().build());
    runtime.sync_scope(pair);
    let error = runtime.default_cache().get_encoded(pair::key()).await.unwrap_err().to_string();
    assert!(error.contains("share_anyway::<(WithHint, ById<u8>)>()"), "{error}");
    hydracache::value::share_anyway::<(WithHint, ById<u8>)>();
    assert_eq!(loads_and_refusals(|| pair().1.id == 7), [(1, 0), (0, 0)]);
}

#[test]
fn a_debug_that_never_ends_or_panics_keeps_the_value_in_its_process() {
    #[derive(Clone, Debug, Default)]
    struct Parent(Arc<OnceLock<Parent>>);
    #[derive(Clone, Default)]
    struct Touchy;
    impl fmt::Debug for Touchy {
        fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
            panic!("this `Debug` panics for the test")
        }
    }

    #[cached]
    fn cyclic() -> ById<Parent> {
        let parent = Parent::default();
        parent.0.set(parent.clone()).unwrap();
        by_id(parent)
    }
    #[cached]
    fn unprintable() -> ById<Touchy> {
        by_id(Touchy)
    }
    assert_eq!(loads_and_refusals(|| cyclic().skipped.0.get().is_some()), [(1, 1); 2]);
    assert_eq!(loads_and_refusals(|| unprintable().id == 7), [(1, 1); 2]);
}

#[test]
fn a_memory_only_value_with_tags_of_its_own_is_cached_beside_a_tier() {
    assert_eq!(loads_and_refusals(|| handle() == 1), [(1, 0); 2]);
    let [here, there] = processes();
    here.sync_scope(handle);
    here.default_cache().drain_blocking(TIMEOUT).unwrap();
    assert_eq!(here.sync_scope(handle::peek), Some(1));
    there.default_cache().invalidate_tag("handles").wait_blocking().unwrap();
    assert_eq!(here.sync_scope(handle::peek), None);
}

#[tokio::test]
async fn the_error_names_the_field_and_not_its_value() {
    let runtime = runtime_over(HydraCache::local().build());
    runtime.sync_scope(|| (accounts(true), login(), suspension(true)));
    let keys = [accounts::key(true), login::key(), suspension::key(true)];
    for (key, field) in keys.into_iter().zip(["`suspended`", "`password`", "`skipped`"]) {
        let error = runtime.default_cache().get_encoded(key).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Encode);
        assert!(error.to_string().contains(field) && !error.to_string().contains("secret"), "{error}");
    }
}

#[tokio::test]
async fn a_put_is_shared_although_it_cannot_read_its_value_back() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Of<T>(T);
    let [here, there] = processes().map(|runtime| runtime.default_cache().clone());
    let (json, option) = (Of(serde_json::json!({"a": [1]})), Of(Some(None::<u8>)));
    here.put("json", json.clone(), CacheOptions::new()).await.unwrap();
    here.put("option", option.clone(), CacheOptions::new()).await.unwrap();
    here.drain(TIMEOUT).await.unwrap();
    assert_eq!(
        (there.get("json").await.unwrap(), there.get("option").await.unwrap()),
        (Some(json), Some(option))
    );
}

#[test]
fn a_busy_key_waits_for_the_lease_of_its_last_load() {
    let [here, _] = processes();
    here.sync_scope(|| (0..2000).for_each(|_| _ = (handle(), token())));
    // A call loads again only if the lease begins between its miss and its next look.
    let loads = here.default_cache().stats().loads;
    assert!(loads < 200, "{loads} loads");
}

#[test]
fn debug_raises_no_false_alarm_for_common_types_or_a_deep_value() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Event {
        at: std::time::SystemTime,
        zero: f64,
        details: serde_json::Value,
        by_user: HashMap<String, HashSet<u32>>,
    }
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Chain(Option<Box<Self>>);

    #[cached]
    fn event() -> Event {
        Event {
            at: std::time::SystemTime::now(),
            zero: -0.0,
            details: serde_json::json!({"z": [1, -1, 0.1, null], "a": ":( {"}),
            by_user: (0..20).map(|id| (format!("\"{id}}}, "), (0..id).collect())).collect(),
        }
    }
    #[cached]
    fn chain() -> Chain {
        (0..120).fold(Chain(None), |rest, _| Chain(Some(Box::new(rest))))
    }
    assert_eq!(loads_and_refusals(|| event().by_user.len() == 20), [(1, 0), (0, 0)]);
    assert_eq!(loads_and_refusals(|| chain().0.is_some()), [(1, 0), (0, 0)]);
}
