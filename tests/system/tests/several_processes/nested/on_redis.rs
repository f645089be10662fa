//! Two processes with a second tier on a real server.

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use hydracache::audit::Audit;
use hydracache::{HydraCache, Runtime, Source};
use hydracache_cluster::RedisTier;
use test_tools::servers::redis;

use super::audit::finding;
use super::lists;
use super::pages::even_row;
use super::race::Race;

/// The variable with the folder of the race. It marks the process that the test has started.
const FOLDER: &str = "HYDRACACHE_NESTED_FOLDER";

const READS: &str = "HYDRACACHE_NESTED_TIER_READS";

/// The time after which the tier promises that no process returns an old value.
const LEASE: Duration = Duration::from_secs(1);

/// A timeout that only a broken server reaches.
const TIMEOUT: Duration = Duration::from_secs(30);

fn tier(url: &str, folder: &str) -> RedisTier {
    RedisTier::connect(url).prefix(folder.replace(|one: char| !one.is_ascii_alphanumeric(), ""))
}

fn runtime(url: &str, folder: &str, audit: Audit) -> Runtime {
    let tier = tier(url, folder);
    let cache = HydraCache::local().tier(tier).tier_timeout(TIMEOUT).near_lease(LEASE).audit(audit);
    Runtime::builder().cache(cache.build()).build().unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_page_is_stale() {
    let Some(url) = redis() else { return };
    if let Ok(folder) = std::env::var(FOLDER) {
        return Race::new(&folder, READS, LEASE).take_part(runtime(&url, &folder, Audit::off()), 1, 2).await;
    }
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path().to_str().unwrap();
    let race = Race::new(folder, READS, LEASE);
    let mut other = Command::new(std::env::current_exe().unwrap());
    other.args(["--exact", "nested::on_redis::no_page_is_stale", "--nocapture"]);
    let mut other = other.env(FOLDER, folder).stdout(Stdio::null()).spawn().unwrap();
    race.clone().take_part(runtime(&url, folder, Audit::off()), 0, 2).await;
    assert!(other.wait().unwrap().success());
    race.check(Source::Tier);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_audit_checks_a_value_of_the_tier() {
    let Some(url) = redis() else { return };
    let folder = tempfile::tempdir().unwrap();
    let (folder, rows, begin) = (folder.path().to_str().unwrap(), [0, 2], Instant::now());
    let [loader, reader] = [Audit::off(), Audit::test()].map(|audit| runtime(&url, folder, audit));
    for row in rows {
        loader.scope(even_row(folder.to_owned(), row)).await;
    }
    while loader.default_cache().tier_status().unwrap().stores < 2 {
        assert!(begin.elapsed() < TIMEOUT, "the rows do not reach the tier");
        tokio::task::yield_now().await;
    }
    let message = finding(&reader, folder, rows, Source::Tier).await;
    assert!(message.contains("read from the second tier"), "{message}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lists_of_20_and_of_1000_rows_are_shared() {
    let Some(url) = redis() else { return };
    let folder = tempfile::tempdir().unwrap();
    let tier = || tier(&url, folder.path().to_str().unwrap());
    let [here, there] = [(); 2].map(|()| lists::process(HydraCache::local().tier(tier())));
    lists::check([&here, &there], 100_000, 20).await;
    lists::check([&here, &there], 200_000, 1_000).await;
}
