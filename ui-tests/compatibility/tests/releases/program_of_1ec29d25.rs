//! What `1ec29d25` added: options, computed tags, keys of more types, batches and settings.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;
use std::{env, fs};

use hydracache::prelude::*;
use hydracache::testing::ManualClock;
use hydracache::{HydraCacheConfig, RuntimeBuilder, Serialized, choose_source};

use crate::stored::samples;

fn builder() -> RuntimeBuilder {
    Runtime::builder().provide::<Path>(Path::new("").into())
}

#[cached(
    skip(answer),
    ttl = "1m",
    stale_on_error = "1h",
    stale_if = |status| *status == 503,
    expected_error = |status| *status == 404
)]
async fn account(answer: Result<u64, u16>) -> Result<u64, u16> {
    answer
}

#[tokio::test]
async fn errors_that_are_answers() {
    let clock = ManualClock::new();
    let calls = async {
        assert_eq!(account(Ok(1)).await, Ok(1));
        clock.advance(Duration::from_secs(61));
        assert_eq!(account(Err(503)).await, Ok(1));
        clock.advance(Duration::from_secs(2));
        assert_eq!(account(Err(404)).await, Err(404));
        assert_eq!(account::stats().expected_errors, 1);
    };
    builder().cache(HydraCache::local().clock(clock.clone())).build().unwrap().scope(calls).await;
}

#[cached(name = "stock.source", lag = "2s")]
async fn source() -> String {
    choose_source("primary", "replica").to_owned()
}

#[hydracache::test(audit = false)]
async fn a_new_process_reads_the_primary() {
    assert_eq!(source().await, "primary");
}

#[cached(
    bulk = ids,
    batch = 500,
    skip(queries),
    tags = ["square:{ids}"],
    ttl = "1m",
    none = "30s",
    stale_on_error = "1h",
    wait_timeout = "10s"
)]
async fn squares(queries: &AtomicU64, ids: &[u64]) -> Result<BTreeMap<u64, u64>, String> {
    queries.fetch_add(1, SeqCst);
    Ok(ids.iter().filter(|id| **id > 0).map(|id| (*id, id * id)).collect())
}

#[invalidates(for id in ids { squares(id) }, tags = ids.iter().map(|id| format!("cube:{id}")).collect::<Vec<_>>())]
async fn change(ids: &[u64]) {}

#[hydracache::test(audit = false)]
async fn batches_and_loops_of_targets() {
    let queries = AtomicU64::new(0);
    let one = |id| squares::one(&queries, id);
    assert_eq!(tokio::join!(one(0), one(2), one(3)), (Ok(None), Ok(Some(4)), Ok(Some(9))));
    assert_eq!((squares::stats().bulk_queries, squares::stats().bulk_keys), (1, 3));
    change(&[2]).await;
    assert_eq!((squares::peek(&2), squares::peek(&3)), (None, Some(9)));
    Runtime::current().catch_up().await.unwrap();
}

#[derive(serde::Serialize)]
struct Filter {
    in_stock: bool,
}

#[cached(key = (price, file, age, sizes, Serialized(filter)))]
fn search(price: f64, file: &Path, age: Duration, sizes: &BTreeSet<u8>, filter: &Filter) -> bool {
    filter.in_stock
}

#[hydracache::test(audit(after_writes = false))]
async fn keys_of_more_types() {
    let find = |in_stock| search(0.5, Path::new("a"), Duration::ZERO, &[1].into(), &Filter { in_stock });
    assert_eq!([find(true), find(false), find(true)], [true, false, true]);
    assert_eq!(search::stats().hits, 1);
}

/// Runs itself in another process, which has the variables.
#[tokio::test]
async fn settings() {
    const CHILD: &str = "HAS_SAMPLE_SETTINGS";
    if env::var_os(CHILD).is_some() {
        let runtime = builder().config(HydraCacheConfig::from_environment()).build().unwrap();
        assert_eq!(runtime.scope(source()).await, "primary");
        assert_eq!(runtime.default_cache().tier_status().unwrap().size.unwrap().max_bytes, 2 << 20);
        return;
    }
    for sample in samples("tiers.env") {
        let (folder, variables) = (tempfile::tempdir().unwrap(), fs::read_to_string(sample).unwrap());
        let mut test = Command::new(env::current_exe().unwrap());
        test.args(["--exact", "program_of_1ec29d25::settings"]).env(CHILD, "1").current_dir(&folder);
        let output = test.envs(variables.lines().filter_map(|line| line.split_once('='))).output().unwrap();
        let output = String::from_utf8_lossy(&output.stdout);
        assert!(output.contains("1 passed"), "{variables}\n{output}");
    }
}
