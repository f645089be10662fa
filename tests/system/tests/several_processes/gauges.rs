//! What `export_metrics` says while a node of a real cluster goes and returns.

use hydracache::registry::HydraCacheRegistry;
use hydracache::telemetry;
use metrics_util::debugging::{DebugValue, DebuggingRecorder};
use test_fixtures::behind_proxy;
use test_tools::wait::until;

/// Whether the next export sets the gauge to 1. `None` if it leaves the gauge as it is.
fn next_gauge(export: &telemetry::Export) -> Option<bool> {
    let recorder = DebuggingRecorder::new();
    metrics::with_local_recorder(&recorder, || export.flush());
    for (key, _, _, value) in recorder.snapshotter().snapshot().into_vec() {
        let is_meant = key.key().name() == "hydracache_cluster_node_missing"
            && key.key().labels().any(|label| label.value() == "orders-2");
        if is_meant && let DebugValue::Gauge(value) = value {
            return Some(*value > 0.0);
        }
    }
    None
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_gauge_of_a_missing_node_falls_to_zero_when_it_returns() {
    let (nodes, proxy) = behind_proxy::three(["orders-0", "orders-1", "orders-2"]).await;
    let export =
        telemetry::export_metrics(HydraCacheRegistry::new().with_cache("main", nodes[0].cache.clone()));
    let target = proxy.target();
    proxy.set_target(None);
    until("the gauge is 1", async || next_gauge(&export) == Some(true)).await;
    proxy.set_target(target);
    until("the gauge is 0", async || next_gauge(&export) == Some(false)).await;
}
