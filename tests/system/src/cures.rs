//! Reads the advice of the page.

use std::collections::HashMap;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use hydracache::Runtime;
use hydracache::actuator::HydraCacheActuator;
use serde_json::Value;
use tower::ServiceExt as _;

/// The cure for each kind of warning.
pub type Cures = HashMap<String, String>;

/// What the page of this runtime advises.
pub async fn cures(runtime: &Runtime) -> Cures {
    cures_after(runtime, async {}).await
}

/// The fixes that the page shows after `work`. Rules about rates count only the calls since the start of the
/// actuator.
pub async fn cures_after(runtime: &Runtime, work: impl Future<Output = ()>) -> Cures {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let warnings = warnings_after(runtime, work).await;
    warnings.iter().map(|one| (text(&one["kind"]), text(&one["cure"]))).collect()
}

/// The whole warnings of `/health`.
pub async fn warnings_after(runtime: &Runtime, work: impl Future<Output = ()>) -> Vec<Value> {
    let routes = runtime.sync_scope(|| HydraCacheActuator::discover().show_keys().routes());
    work.await;
    let answer = routes.oneshot(Request::get("/health").body(Body::empty()).unwrap()).await.unwrap();
    let body = to_bytes(answer.into_body(), 1 << 24).await.unwrap();
    let health: Value = serde_json::from_slice(&body).unwrap();
    health["warnings"].as_array().unwrap().clone()
}

/// Fails unless the first workload has the warning with this advice, and the second has none of its kind.
#[track_caller]
pub fn assert_cured(kind: &str, advised: &str, [before, after]: [&Cures; 2]) {
    assert!(before.get(kind).is_some_and(|cure| cure.contains(advised)), "{before:?}");
    assert!(!after.contains_key(kind), "{after:?}");
}
