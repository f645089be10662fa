//! Today's code applies the stored settings files and variables. Each test runs again in a child process for
//! each sample, because that process can have its own variables.

use std::path::Path;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;
use std::{env, fs};

use hydracache::settings::HydraCacheConfig;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime, RuntimeBuilder, cached, choose_source, invalidates};

use crate::stored::samples;

const CHILD: &str = "HAS_SAMPLE_SETTINGS";

/// Runs a test of this module with the variables of each `.env` sample, or with each `.toml` sample as its
/// file.
fn run_with_samples(test: &str, names: &[&str]) {
    for sample in names.iter().flat_map(|name| samples(name)) {
        let variables = if sample.extension().unwrap() == "toml" {
            format!("HYDRACACHE_CONFIG={}", sample.display())
        } else {
            fs::read_to_string(sample).unwrap()
        };
        // A sample may create a disk tier in the current directory.
        let directory = tempfile::tempdir().unwrap();
        let mut child = test_tools::child::this_program();
        child.args(["--exact", &format!("settings::{test}")]).env(CHILD, "1").current_dir(&directory);
        child.envs(variables.lines().filter_map(|line| line.split_once('=')));
        let output = String::from_utf8(child.output().unwrap().stdout).unwrap();
        assert!(output.contains("1 passed"), "{variables}\n{output}");
    }
}

fn from_environment(builder: RuntimeBuilder) -> Runtime {
    builder
        .provide::<Path>(Path::new("").into())
        .config(HydraCacheConfig::from_environment())
        .build()
        .unwrap()
}

#[cached(name = "prices.get", ttl = "1h", refresh_ahead = "10%", stale_on_error = "1h")]
async fn price(id: u64) -> Result<u64, String> {
    Ok(id)
}

#[cached(name = "stock.get")]
fn stock(id: u64) -> u64 {
    id
}

#[tokio::test]
async fn of_caches_and_functions() {
    if env::var_os(CHILD).is_none() {
        return run_with_samples("of_caches_and_functions", &["settings.toml", "settings.env"]);
    }
    let clock = ManualClock::new();
    let caches = Runtime::builder()
        .cache(HydraCache::local().clock(clock.clone()))
        .named("sessions", HydraCache::local());
    let calls = async {
        assert_eq!((stock(1), stock::peek(1)), (1, None));
        assert_eq!((price(1).await, price::peek(1)), (Ok(1), Some(1)));
        clock.advance(Duration::from_secs(40));
        assert_eq!(price::peek(1), None);
    };
    from_environment(caches).scope(calls).await;
}

#[cached(name = "shelf.count", ttl = "1m", skip(source))]
fn count(source: &AtomicU64) -> u64 {
    source.load(SeqCst)
}

#[cached(name = "shelf.label", ttl = "1h", skip(source), audit = false)]
fn label(source: &AtomicU64) -> u64 {
    count(source)
}

#[invalidates(count())]
fn restock(source: &AtomicU64) -> u64 {
    source.fetch_add(1, SeqCst);
    count(source)
}

#[tokio::test]
async fn of_the_audit_and_nested_calls() {
    if env::var_os(CHILD).is_none() {
        return run_with_samples("of_the_audit_and_nested_calls", &["audit.toml", "audit.env"]);
    }
    let source = AtomicU64::new(1);
    let calls = async {
        assert!(Runtime::current().default_cache().audit_report().unwrap().dry_run);
        assert_eq!((label(&source), restock(&source)), (1, 2));
        assert_eq!(label::peek(), Some(1));
    };
    from_environment(Runtime::builder()).scope(calls).await;
}

#[cached(name = "stock.source", lag = "2s")]
async fn stock_source() -> String {
    choose_source("primary", "replica").to_owned()
}

#[tokio::test]
async fn of_the_disk_tier_and_replicas() {
    if env::var_os(CHILD).is_none() {
        return run_with_samples("of_the_disk_tier_and_replicas", &["tiers.env"]);
    }
    let runtime = from_environment(Runtime::builder());
    assert_eq!(runtime.scope(stock_source()).await, "primary");
    assert_eq!(runtime.default_cache().tier_status().unwrap().size.unwrap().max_bytes, 2 << 20);
}
