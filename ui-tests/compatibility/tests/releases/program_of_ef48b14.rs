//! What `ef48b14` added: nested calls, the audit, the prelude, options, settings and routes.

use std::path::Path;
use std::process::Command;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;
use std::{env, fs};

use axum::body::{Body, to_bytes};
use axum::http::Request;
use hydracache::actuator::HydraCacheActuator;
use hydracache::prelude::*;
use hydracache::testing::ManualClock;
use hydracache::{
    Audit, AuditFinding, AuditReport, AuditedFunction, HydraCacheConfig, HydraCacheRegistry, ListenerHandle,
    RuntimeBuilder, tracked, tracked_sync, untracked, untracked_sync,
};
use hydracache_compatibility::samples::{profile, read_records};
use hydracache_compatibility::shared_samples::{read_page, toggle_server_id, with_tier};
use hydracache_compatibility::unique_name;
use hydracache_db::DbCache;
use hydracache_db::sqlx::sqlx::{self, SqlitePool};
use redis::Commands as _;
use tower::ServiceExt as _;

use crate::stored::samples;

#[cached(name = "shelf.count", ttl = "1m", skip(source))]
fn count(source: &AtomicU64) -> u64 {
    source.load(SeqCst)
}

#[cached(name = "shelf.label", ttl = "1h", skip(source), audit = false)]
fn label(source: &AtomicU64) -> u64 {
    count(source)
}

#[cached(ttl = "1h", skip(source), independent)]
fn lagging(source: &AtomicU64) -> u64 {
    count(source)
}

#[cached(ttl = "1h", skip(source))]
fn not_tracked(source: &AtomicU64) -> u64 {
    untracked_sync(|| count(source))
}

#[cached(ttl = "1h", skip(source), inherit_ttl)]
fn inheriting(source: &AtomicU64) -> u64 {
    tracked_sync(|| count(source))()
}

#[invalidates(count())]
fn restock(source: &AtomicU64) -> u64 {
    source.fetch_add(1, SeqCst);
    count(source)
}

#[cached(skip(runs), audit_by = |stamped| stamped.0)]
fn stamped(runs: &AtomicU64) -> (u64, u64) {
    (7, runs.fetch_add(1, SeqCst))
}

#[cached(adopt = "clone", tags = |length| ["seen:{viewer}:{length}"])]
async fn measured(viewer: u64, text: &str) -> usize {
    tracked(untracked(async { text.len() })).await
}

mod lagging_module {
    hydracache::cached_defaults!(independent);

    #[hydracache::cached(independent = false)]
    pub(super) fn exempt() -> u64 {
        1
    }
}

fn builder() -> RuntimeBuilder {
    Runtime::builder().provide::<Path>(Path::new("").into())
}

#[hydracache::test(audit = false)]
async fn nested_calls_and_a_write_that_reads_back() {
    let source = AtomicU64::new(1);
    let read = || (label(&source), lagging(&source), not_tracked(&source));
    assert_eq!(read(), (1, 1, 1));
    assert_eq!(restock(&source), 2);
    assert_eq!(read(), (2, 1, 1));
    assert_eq!(lagging_module::exempt(), 1);
}

#[tokio::test]
async fn inherited_lifetimes() {
    let (clock, source) = (ManualClock::new(), AtomicU64::new(1));
    let calls = async {
        assert_eq!((label(&source), inheriting(&source)), (1, 1));
        clock.advance(Duration::from_secs(61));
        assert_eq!((label::peek(), inheriting::peek()), (Some(1), None));
    };
    builder().cache(HydraCache::local().clock(clock.clone())).build().unwrap().scope(calls).await;
}

#[hydracache::test]
async fn tags_of_the_value_use_arguments() {
    assert_eq!((measured(5, "abc").await, measured::peek(5, "abc")), (3, Some(3)));
    Runtime::current().default_cache().invalidate_tag("seen:5:3").await.unwrap();
    assert_eq!(measured::peek(5, "abc"), None);
}

#[hydracache::test(audit)]
async fn an_audited_test() {
    let runs = AtomicU64::new(0);
    assert_eq!([stamped(&runs), stamped(&runs)], [(7, 0); 2]);
    assert!(stamped::stats().audit_loads > 0);
}

#[hydracache::test(audit(max_age = "1h", grace = "0s"))]
async fn an_audited_test_that_accepts_old_values() {
    let source = AtomicU64::new(1);
    assert_eq!((count(&source), source.swap(2, SeqCst), count(&source)), (1, 1, 1));
}

#[tokio::test]
async fn the_manual_api() {
    let cache = HydraCache::local().standalone().audit(Audit::dry_run()).build();
    for source in [1_u64, 2] {
        let options = || CacheOptions::new().independent().inherit_ttl();
        let load = move || async move { Ok::<_, std::io::Error>(source) };
        assert_eq!(cache.get_or_load_with("key", options, load).await.unwrap(), source);
    }
    let report: AuditReport = cache.audit_report().unwrap();
    assert!(report.dry_run);
    assert_eq!(HydraCacheRegistry::new().with_cache("own", cache).snapshot().await[0].name, "own");
}

/// Needs no import of an extension trait.
#[tokio::test]
async fn the_reads_of_a_driver_are_methods() {
    let pool = SqlitePool::connect("sqlite::memory:").await.unwrap();
    let db = DbCache::new(HydraCache::local().build(), "db");
    let read = db.cached::<(i64,)>().key("seven").sqlx_one(&pool, sqlx::query_as("select 7"));
    assert_eq!(read.await.unwrap(), (7,));
}

/// Runs itself in other processes, which have the variables.
#[tokio::test]
async fn settings() {
    const CHILD: &str = "HAS_SAMPLE_SETTINGS";
    if env::var_os(CHILD).is_some() {
        return settings_take_effect().await;
    }
    let files = samples("audit.toml").into_iter().map(|file| format!("HYDRACACHE_CONFIG={}", file.display()));
    for variables in files.chain(samples("audit.env").iter().map(|file| fs::read_to_string(file).unwrap())) {
        let mut test = Command::new(env::current_exe().unwrap());
        test.args(["--exact", "program_of_ef48b14::settings"]).env(CHILD, "1");
        let output = test.envs(variables.lines().filter_map(|line| line.split_once('='))).output().unwrap();
        let output = String::from_utf8_lossy(&output.stdout);
        assert!(output.contains("1 passed"), "{variables}\n{output}");
    }
}

async fn settings_take_effect() {
    let source = AtomicU64::new(1);
    let calls = async {
        assert!(Runtime::current().default_cache().audit_report().unwrap().dry_run);
        assert_eq!((label(&source), restock(&source)), (1, 2));
        assert_eq!(label::peek(), Some(1));
    };
    builder().config(HydraCacheConfig::from_environment()).build().unwrap().scope(calls).await;
}

#[tokio::test]
async fn routes() {
    let routes = builder().build().unwrap().scope(async { HydraCacheActuator::discover().routes() }).await;
    let answer = routes.oneshot(Request::get("/alerts.yaml").body(Body::empty()).unwrap()).await.unwrap();
    let rules = String::from_utf8(to_bytes(answer.into_body(), usize::MAX).await.unwrap().into()).unwrap();
    assert!(rules.contains("alert:"), "{rules}");
}

#[tokio::test]
async fn a_nested_value_in_redis_depends_on_what_it_was_made_of() {
    let url = env::var("HYDRACACHE_TEST_REDIS").expect("`cargo xtask servers` starts Redis");
    let mut server = redis::Client::open(&*url).unwrap().get_connection().unwrap();
    for sample in samples("redis_nested.txt") {
        let prefix = unique_name();
        // Without the inner value, only the record of the outer one can give the answer.
        let records = read_records(&sample).unwrap().into_iter();
        for (name, bytes) in records.filter(|(name, _)| !(name.contains(":v:") && name.ends_with(":small"))) {
            let stored = toggle_server_id(&mut server, bytes).unwrap();
            () = server.set_ex(format!("{{{prefix}}}:{name}"), stored, 600).unwrap();
        }
        let cache = with_tier(&url, &prefix);
        assert_eq!(read_page(&cache, 0).await.unwrap(), profile(1));
        cache.invalidate_tag("profiles").await.unwrap();
        assert_eq!(read_page(&with_tier(&url, &prefix), 0).await.unwrap(), profile(0));
    }
}
