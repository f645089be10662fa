//! Replicas on a `RedisBus`, and what tests do to their stream.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use hydracache_cluster::RedisBus;
use hydracache_runtime::insight::Insight;
use hydracache_runtime::{
    CacheInvalidationFrame, CacheInvalidationMessage, CacheOptions, HydraCache, HydraCacheRegistry,
    LocalBuilder,
};
use test_tools::wait::until;

use crate::process::PATIENT;
use crate::proxy::Proxy;
use crate::server::Server;

pub(crate) const STREAM: &str = "hydracache:invalidations";

/// A bus that does not flush because the machine is busy.
pub(crate) fn bus(url: &str) -> RedisBus {
    RedisBus::connect(url).unwrap().max_lag(Duration::from_secs(600))
}

pub(crate) fn patient(bus: RedisBus) -> LocalBuilder {
    HydraCache::local().invalidation_bus(bus).tier_timeout(PATIENT)
}

pub(crate) fn replica(url: &str) -> HydraCache {
    patient(bus(url)).build()
}

pub(crate) async fn store(cache: &HydraCache, key: &str) {
    cache.get_or_insert_with(key, CacheOptions::new(), || async { 0 }).await.unwrap();
}

/// Waits until the reader has applied all messages so far, and follows the writer without a flush.
pub(crate) async fn settle(writer: &HydraCache, reader: &HydraCache) {
    until("an invalidation arrives without a flush", async || {
        let flushes = reader.stats().flushes;
        store(reader, "fence").await;
        let is_confirmed = writer.invalidate_key("fence").await.is_ok();
        until("the fence is invalidated", async || !reader.contains_key("fence").await).await;
        // A flush is counted after it takes effect, but this counter before.
        let stats = reader.stats();
        is_confirmed && stats.flushes == flushes && stats.distributed_invalidation_flushes <= flushes
    })
    .await;
}

/// Appends messages, each under the name of its field. A message without a stamp has `m`.
pub(crate) fn append(server: &Server, entries: impl IntoIterator<Item = (String, CacheInvalidationMessage)>) {
    let mut all = redis::pipe();
    for (field, message) in entries {
        let frame = CacheInvalidationFrame::new(STREAM, message).encode().unwrap();
        all.cmd("XADD").arg(STREAM).arg("0-*").arg(field).arg(&frame[..]);
    }
    all.exec(&mut redis::Client::open(server.url()).unwrap().get_connection().unwrap()).unwrap();
}

/// The number of the last message.
pub(crate) fn last_number(server: &Server) -> u64 {
    let newest = server.command(&["XREVRANGE", STREAM, "+", "-", "COUNT", "1"]);
    newest.lines().find_map(|line| line.strip_prefix("0-")).unwrap().parse().unwrap()
}

/// What operators see of a replica.
pub(crate) struct Monitor(Arc<Insight>);

impl Monitor {
    pub(crate) fn of(cache: &HydraCache) -> Self {
        Self(Insight::start(&HydraCacheRegistry::new().with_cache("main", cache.clone())))
    }

    pub(crate) fn health(&self) -> String {
        format!("{:?}", self.0.health())
    }

    pub(crate) async fn until_health_says(&self, parts: &[&str]) {
        until(&format!("the health report says {parts:?}"), async || {
            let health = self.health();
            parts.iter().all(|part| health.contains(part))
        })
        .await;
    }

    /// Fails unless the value is a whole number.
    pub(crate) fn metric(&self, name: &str) -> u64 {
        let all = self.0.measurements();
        let family = all.iter().find(|family| family.name == name).unwrap();
        family.samples[0].value.to_string().parse().unwrap()
    }
}

/// A proxy that can keep messages from a subscription. All other commands still pass.
pub(crate) struct Valve {
    pub(crate) proxy: Proxy,
    is_closed: Arc<AtomicBool>,
    empty_reads: Arc<AtomicU32>,
}

impl Valve {
    pub(crate) fn to(server: &Server) -> Self {
        let valve =
            Self { proxy: Proxy::to(&server.url()), is_closed: Arc::default(), empty_reads: Arc::default() };
        let is_closed = Arc::clone(&valve.is_closed);
        let empty_reads = Arc::clone(&valve.empty_reads);
        valve.proxy.replace(move |command| {
            if command != "XREAD" || !is_closed.load(Ordering::SeqCst) {
                return None;
            }
            empty_reads.fetch_add(1, Ordering::SeqCst);
            Some(["XREAD", "BLOCK", "10", "STREAMS", "nothing", "$"].map(str::to_owned).into())
        });
        valve
    }

    pub(crate) async fn close(&self) {
        self.is_closed.store(true, Ordering::SeqCst);
        self.until_next_read().await;
    }

    pub(crate) async fn until_next_read(&self) {
        let before = self.empty_reads.load(Ordering::SeqCst);
        until("the subscription reads", async || self.empty_reads.load(Ordering::SeqCst) > before).await;
    }

    pub(crate) fn open(&self) {
        self.is_closed.store(false, Ordering::SeqCst);
    }
}
