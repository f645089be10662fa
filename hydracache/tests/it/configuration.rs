//! `HydraCacheConfig`: settings that replace those in the code.

use std::time::Duration;

use hydracache::settings::HydraCacheConfig;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime, RuntimeBuilder};
use serde_json::{Value, json};

#[hydracache::cached(name = "config.rate", ttl = "10s", stale_on_error = "1m")]
fn rate(id: u32) -> Result<u32, String> {
    if id == 0 { Err("no rate".to_owned()) } else { Ok(id) }
}

#[hydracache::cached(name = "config.plain")]
fn plain(id: u32) -> u32 {
    id
}

#[hydracache::cached(name = "config.computed", ttl = |_| std::time::Duration::from_secs(1))]
fn computed(id: u32) -> u32 {
    id
}

#[hydracache::cached(name = "config.moved", ttl = move |_| std::time::Duration::from_secs(1))]
fn moved(id: u32) -> u32 {
    id
}

#[hydracache::cached(name = "config.twin_a")]
fn twin(id: u32) -> u32 {
    id
}

#[hydracache::cached(name = "config.twin.a")]
fn other_twin(id: u32) -> u32 {
    id
}

fn configured(config: Value) -> RuntimeBuilder {
    let config: HydraCacheConfig = serde_json::from_value(config).unwrap();
    Runtime::builder().named("side", HydraCache::local().name("side").standalone().build()).config(config)
}

fn of_function(name: &str, settings: Value) -> Value {
    json!({"functions": {name: settings}})
}

/// The problems of a configuration.
#[track_caller]
fn assert_refused(config: Value, expected: &str) {
    let error = configured(config).build().unwrap_err().to_string();
    assert!(error.contains(expected), "`{expected}` is missing in: {error}");
}

#[test]
fn a_time_to_live_for_a_closure_is_reported_as_ignored() {
    for name in ["config.computed", "config.moved"] {
        let clock = ManualClock::new();
        let cache = HydraCache::local().clock(clock.clone()).build();
        let runtime = configured(of_function(name, json!({"ttl": "1h"}))).cache(cache).build().unwrap();
        let expected = format!("is ignored, because `{name}`");
        let problems = runtime.problems();
        assert!(problems.iter().any(|problem| problem.contains(&expected)), "{problems:?}");
        runtime.sync_scope(|| {
            assert_eq!((computed(1), moved(1)), (1, 1));
            clock.advance(Duration::from_secs(2));
            assert_eq!((computed::peek(1), moved::peek(1)), (None, None));
        });
    }
}

#[test]
fn a_time_to_live_replaces_that_of_the_attribute() {
    let clock = ManualClock::new();
    let cache = HydraCache::local().clock(clock.clone()).build();
    let runtime = configured(of_function("config.rate", json!({"ttl": "1h"}))).cache(cache).build().unwrap();
    runtime.sync_scope(|| {
        rate(1).unwrap();
        clock.advance(Duration::from_mins(59));
        rate(1).unwrap();
        assert_eq!((rate::stats().hits, rate::stats().loads), (1, 1));
        clock.advance(Duration::from_mins(2));
        rate(1).unwrap();
        assert_eq!(rate::stats().loads, 2);
    });
}

#[test]
fn functions_caches_and_everything_can_be_switched_off() {
    for (config, loads) in [
        (json!({}), [1, 1]),
        (of_function("config.plain", json!({"enabled": false})), [2, 1]),
        (json!({"caches": {"default": {"enabled": false}}}), [2, 2]),
        (json!({"enabled": false}), [2, 2]),
    ] {
        let runtime = configured(config.clone()).build().unwrap();
        let direct = runtime.default_cache().clone();
        runtime.sync_scope(|| {
            for _ in 0..2 {
                assert_eq!((plain(7), rate(7)), (7, Ok(7)));
            }
            assert_eq!(
                [
                    plain::stats().misses + plain::stats().bypassed,
                    rate::stats().misses + rate::stats().bypassed
                ],
                loads,
                "{config}"
            );
        });
        assert_eq!(direct.stats().hits == 0, loads == [2, 2], "{config}");
    }
}

#[tokio::test]
async fn settings_of_caches_need_their_builder() {
    let config = json!({"caches": {"default": {"max_capacity": 5, "default_ttl": "1s"}}});
    let runtime = configured(config.clone()).cache(HydraCache::local().max_capacity(1_000)).build().unwrap();
    runtime.sync_scope(|| (0..100).for_each(|id| _ = plain(id)));
    assert!(runtime.default_cache().diagnostics().await.estimated_entries <= 5);
    let built = configured(config).cache(HydraCache::local().build()).build().unwrap_err().to_string();
    assert!(built.contains("pass its builder to the runtime, without `.build()`"), "{built}");
}

#[test]
fn wrong_settings_are_refused_with_a_cure() {
    assert_refused(
        of_function("config.rat", json!({"ttl": "1s"})),
        "there is no function `config.rat`; did you mean `config.rate`?",
    );
    assert_refused(
        of_function("config.rate", json!({"tll": "1s"})),
        "there is no setting `tll`; did you mean `ttl`?",
    );
    assert_refused(
        of_function("config.rate", json!({"ttl": 30})),
        "`30` is not a duration; write one such as `30s`",
    );
    assert_refused(
        of_function("config.plain", json!({"stale_on_error": "1m"})),
        "add `stale_on_error` to its attribute",
    );
    assert_refused(of_function("config.computed", json!({"ttl": "soon"})), "`soon` is not a duration");
    assert_refused(
        of_function("config.rate", json!({"refresh_ahead": "1m"})),
        "the configuration of `config.rate`",
    );
    assert_refused(
        json!({"caches": {"sied": {"enabled": false}}}),
        "there is no cache `sied`; did you mean `side`?",
    );
    assert_refused(json!({"enabled": "perhaps"}), "`perhaps` is neither `true` nor `false`");
    let two = json!({"enable": false, "function": {"a": {"ttl": "1s"}}});
    assert_refused(two.clone(), "did you mean `enabled`?");
    assert_refused(two, "did you mean `functions`?");
}

#[test]
fn later_settings_replace_earlier_ones() {
    let settings = |ttl: &str| -> HydraCacheConfig {
        serde_json::from_value(of_function("config.rate", json!({"ttl": ttl}))).unwrap()
    };
    let clock = ManualClock::new();
    let cache = HydraCache::local().clock(clock.clone()).build();
    let config = settings("1s").and(settings("1m"));
    let builder = Runtime::builder().cache(cache).named("side", HydraCache::local().build());
    builder.config(config).build().unwrap().sync_scope(|| {
        rate(1).unwrap();
        clock.advance(Duration::from_secs(30));
        rate(1).unwrap();
        assert_eq!(rate::stats().hits, 1);
    });
    // Both names exist, and only variables cannot tell them apart.
    assert_eq!((twin(1), other_twin(2)), (1, 2));
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn a_cache_in_a_cluster_takes_its_settings() {
    let capacity = |entries: &str| json!({"caches": {"default": {"max_capacity": entries}}});
    let joined = async |entries| {
        let cluster = hydracache::cluster::InMemoryCluster::new("shop").into();
        let member = HydraCache::member().shared_cluster(cluster).node_id("a");
        configured(capacity(entries)).cluster_cache(member).await.unwrap()
    };
    let runtime = joined("77").await.build().unwrap();
    assert_eq!(runtime.default_cache().diagnostics().await.capacity, 77);

    let invalid = joined("many").await.build().unwrap_err();
    assert!(invalid.to_string().contains("`caches.default.max_capacity`"), "{invalid}");
    let late = joined("77").await.config(serde_json::from_value(capacity("5")).unwrap()).build().unwrap_err();
    assert!(late.to_string().contains("after `config`"), "{late}");
}

#[test]
fn a_name_with_dots_needs_no_quotes() {
    let runtime =
        configured(json!({"functions": {"config": {"plain": {"enabled": false}}}})).build().unwrap();
    runtime.sync_scope(|| assert_eq!((plain(1), plain::peek(1)), (1, None)));
}

#[test]
fn a_limit_in_bytes_holds_beside_one_in_entries() {
    for (cache, settings) in [
        (HydraCache::local(), json!({"max_capacity": 100_000, "max_bytes": "1MiB"})),
        (HydraCache::local().max_bytes(1 << 20), json!({"max_capacity": 100_000})),
    ] {
        let logged = crate::support::warnings(|| {
            let runtime =
                configured(json!({"caches": {"texts": settings}})).named("texts", cache).build().unwrap();
            let (cache, keys) = (runtime.cache("texts").unwrap(), (0..1_000).map(|id| id.to_string()));
            keys.clone()
                .for_each(|key| cache.put(&key, "x".repeat(4 << 10), hydracache::CacheOptions::new()).fire());
            let kept = keys.filter(|key| cache.peek::<String>(key).unwrap().is_some()).count();
            assert!((100..256).contains(&kept), "{kept}");
        });
        assert!(
            matches!(&logged[..], [one] if one.contains("`caches.texts.max_capacity` is ignored")),
            "{logged:?}"
        );
    }
}

#[test]
fn a_stale_window_is_replaced_even_if_the_ttl_is_computed() {
    const MINUTE: Duration = Duration::from_mins(1);
    #[hydracache::cached(name = "config.constant", skip(source), ttl = MINUTE, stale_on_error = "10m")]
    fn constant(source: Option<u8>) -> Result<u8, &'static str> {
        source.ok_or("down")
    }
    #[hydracache::cached(name = "config.closure", skip(source), ttl = |_| MINUTE, stale_on_error = "10m")]
    fn closure(source: Option<u8>) -> Result<u8, &'static str> {
        source.ok_or("down")
    }
    let clock = ManualClock::new();
    let window = json!({"stale_on_error": "2h"});
    let config = json!({"functions": {"config.constant": window, "config.closure": window}});
    let runtime = configured(config).cache(HydraCache::local().clock(clock.clone())).build().unwrap();
    for (source, expected) in [(Some(1), Ok(1)), (None, Ok(1)), (None, Err("down"))] {
        assert_eq!(runtime.sync_scope(|| [constant(source), closure(source)]), [expected; 2]);
        clock.advance(70 * MINUTE);
    }
}

#[test]
fn a_setting_that_belongs_to_the_owner_of_the_entries_is_reported_as_ignored() {
    #[hydracache::cached(name = "config.many", bulk = ids, by = |id| *id, entries = plain(*ids))]
    fn many(ids: &[u32]) -> Vec<u32> {
        ids.to_vec()
    }
    let with = |name, setting| configured(of_function(name, setting)).build().unwrap();
    for setting in
        [json!({"enabled": false}), json!({"ttl": "5s"}), json!({"lag": "1s"}), json!({"independent": true})]
    {
        let problems = with("config.many", setting).problems().concat();
        assert!(problems.contains("is ignored") && problems.contains("entries of another"), "{problems}");
    }
    assert_eq!(with("config.many", json!({"enabled": true})).problems().concat(), "");
    with("config.plain", json!({"enabled": false})).sync_scope(|| {
        assert_eq!([many(&[1]), many(&[1])], [[1]; 2]);
        assert_eq!(Runtime::current().default_cache().stats().hits, 0);
    });
}

#[cfg(feature = "sharing")]
#[test]
fn the_timeout_of_a_tier_can_be_set() {
    let tier = hydracache::testing::InMemoryTier::new();
    let cache = HydraCache::local().tier(tier.same_connection()).tier_timeout(Duration::from_secs(2));
    let timeout = |value| json!({"caches": {"default": {"tier_timeout": value}}});
    let runtime = configured(timeout("3ms")).cache(cache).build().unwrap();
    tier.freeze();
    runtime.default_cache().invalidate_tag("any").wait_blocking().unwrap_err();
    let error = runtime.default_cache().tier_status().unwrap().last_error.unwrap();
    tier.resume();
    assert!(error.contains("within 3ms"), "{error}");
    assert_refused(timeout("soon"), "`soon` is not a duration");
}
