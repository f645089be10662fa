//! Blocking code with a real Redis and in a cluster.

mod executors;
mod exit;

use std::time::Duration;

use hydracache::tier::Marker;
use hydracache::{HydraCache, LocalBuilder};
use hydracache_cluster::RedisTier;

/// A timeout that only a broken server reaches.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A prefix that no other test has.
fn unique() -> String {
    format!("test{:x}", u128::from_le_bytes(*Marker::random().as_bytes()))
}

fn on_redis(url: &str, prefix: &str) -> LocalBuilder {
    HydraCache::local().tier(RedisTier::connect(url).prefix(prefix)).tier_timeout(TIMEOUT)
}
