//! Buses that own a tokio runtime, which must not be dropped inside an async task. Also the case that a cache
//! cannot start the thread of its bus.

#[cfg(target_os = "linux")]
use std::env;
use std::sync::Arc;
use std::thread;

use async_trait::async_trait;
use hydracache_runtime::{
    CacheInvalidationBus, CacheInvalidationMessage, CacheInvalidationReceive, CacheInvalidationReceiver,
    CacheResult, Error, ErrorKind, HydraCache, InMemoryInvalidationBus,
};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

use crate::support::{assert_says, soon};

/// A runtime that reports whether it could be dropped.
struct ReportingRuntime {
    // Dropped before the reporter, which then knows whether this panicked.
    runtime: Runtime,
    _farewell: DropReport,
}

/// Reports whether it is dropped because of a panic.
struct DropReport(UnboundedSender<bool>);

impl Drop for DropReport {
    fn drop(&mut self) {
        // A task can still be spawned, as code that closes a connection does.
        let spawns = tokio::runtime::Handle::try_current().is_ok();
        let _ = self.0.send(spawns && !thread::panicking());
    }
}

impl ReportingRuntime {
    fn new(farewells: &UnboundedSender<bool>) -> Self {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        Self { runtime, _farewell: DropReport(farewells.clone()) }
    }
}

/// A bus that works in its own runtime.
struct BusWithRuntime {
    own: ReportingRuntime,
    inner: Arc<InMemoryInvalidationBus>,
    farewells: UnboundedSender<bool>,
}

impl std::fmt::Debug for BusWithRuntime {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Busy").finish_non_exhaustive()
    }
}

/// A subscription with its own runtime, which shuts down after each message.
struct ReceiverWithRuntime {
    inner: Box<dyn CacheInvalidationReceiver>,
    received: bool,
    _own: ReportingRuntime,
}

#[async_trait]
impl CacheInvalidationBus for BusWithRuntime {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        let inner = Arc::clone(&self.inner);
        let published = self.own.runtime.spawn(async move { inner.publish(message).await });
        published.await.map_err(|error| Error::Backend(error.to_string()))?
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        let inner = self.inner.subscribe();
        Box::new(ReceiverWithRuntime { inner, received: false, _own: ReportingRuntime::new(&self.farewells) })
    }
}

#[async_trait]
impl CacheInvalidationReceiver for ReceiverWithRuntime {
    async fn recv(&mut self) -> CacheInvalidationReceive {
        if self.received {
            return CacheInvalidationReceive::Closed;
        }
        let received = self.inner.recv().await;
        self.received = true;
        received
    }
}

#[tokio::test]
async fn a_bus_and_its_subscriptions_may_own_runtimes() {
    let (farewells, mut received) = unbounded_channel();
    let inner = Arc::new(InMemoryInvalidationBus::default());
    let bus = BusWithRuntime { own: ReportingRuntime::new(&farewells), inner, farewells };
    let cache = HydraCache::local().invalidation_bus(bus).build();
    soon(cache.remove("k")).await.unwrap();
    // It received its own message, and subscribes again.
    assert!(soon(received.recv()).await.unwrap(), "a subscription could not be dropped");
    soon(cache.remove("k")).await.unwrap();
    drop(cache);
    let mut more = 0;
    while let Some(dropped) = soon(received.recv()).await {
        assert!(dropped, "the bus or a subscription could not be dropped");
        more += 1;
    }
    assert!(more >= 2, "the bus and its last subscription");
}

/// Set in a child process in which no thread can be started.
#[cfg(target_os = "linux")]
const WITHOUT_THREADS: &str = "HYDRACACHE_TEST_WITHOUT_THREADS";

/// Otherwise the cache would drop the runtime of its bus inside an async task.
#[test]
#[cfg(target_os = "linux")]
fn building_a_cache_is_an_error_if_its_bus_thread_cannot_be_started() {
    if env::var_os(WITHOUT_THREADS).is_some() {
        let runtime = Builder::new_current_thread().build().unwrap();
        let rejected = runtime.block_on(async {
            let bus = InMemoryInvalidationBus::default();
            HydraCache::local().name("sessions").invalidation_bus(bus).try_build().map(drop)
        });
        return assert_says(rejected, ErrorKind::Backend, &["`sessions`", "no thread"]);
    }
    // A thread with a stack larger than the memory cannot be started. With one test thread, tests run on the
    // main thread.
    let this = "bus_with_a_runtime::building_a_cache_is_an_error_if_its_bus_thread_cannot_be_started";
    let mut alone = test_tools::child::this_program();
    alone.args([this, "--exact", "--nocapture", "--test-threads=1"]);
    alone.env("RUST_MIN_STACK", (1_u64 << 50).to_string()).env(WITHOUT_THREADS, "1");
    let output = alone.output().unwrap();
    let output_text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(output.status.success() && output_text.contains("1 passed"), "{output_text}");
}
