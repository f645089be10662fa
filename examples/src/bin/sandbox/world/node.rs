//! One instance of an application, with its cache.

use std::sync::{Arc, mpsc};

use anyhow::Result;
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::Request;
use hydracache::actuator::HydraCacheActuator;
use hydracache::registry::HydraCacheRegistry;
use hydracache::{HydraCache, Runtime};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use tokio::runtime::Handle;
use tower::ServiceExt as _;

use super::{Loader, double, read_row};
use crate::document::Via;

/// Of reads with `via: typed`.
pub(crate) const NAMESPACE: &str = "typed";

pub(crate) struct Node {
    pub(crate) name: String,
    pub(crate) cache: HydraCache,
    pub(crate) functions: Runtime,
    pub(crate) loader: Arc<Loader>,
    pub(crate) actuator: Router,
}

impl Node {
    pub(super) fn new(cache: HydraCache, loader: Arc<Loader>) -> Result<Self> {
        let functions = Runtime::builder().cache(cache.clone()).provide(Arc::clone(&loader)).build()?;
        functions.serve_peers();
        // The keys are those of the scenarios, and the sandbox has its own token.
        let actuator =
            HydraCacheActuator::new(HydraCacheRegistry::from(functions.clone())).show_keys().routes();
        Ok(Self { name: loader.node.clone(), cache, functions, loader, actuator })
    }

    /// The key under which the cache stores what a scenario calls `key`.
    pub(crate) fn stored_key(&self, key: &str, via: Via) -> String {
        self.functions.sync_scope(|| match via {
            Via::Typed => format!("{NAMESPACE}:{key}"),
            Via::Function => read_row::key(key).as_str().to_owned(),
            Via::Double => double::key(key.parse().unwrap_or_default()).as_str().to_owned(),
            _ => key.to_owned(),
        })
    }

    /// Why the last read of a key missed, as the actuator explains it.
    ///
    /// It blocks, so that the scenario stands still meanwhile and each run has the same order.
    pub(crate) fn reason_of_miss(&self, stored_key: &str, outside: &Handle) -> Option<String> {
        let key = utf8_percent_encode(stored_key, NON_ALPHANUMERIC);
        let path = format!("/caches/{}/explain?key={key}", self.cache.name());
        let response = self.actuator.clone().oneshot(Request::get(path).body(Body::empty()).ok()?);
        let (sender, body) = mpsc::channel();
        outside.spawn(async move {
            let Ok(response) = response.await;
            sender.send(to_bytes(response.into_body(), usize::MAX).await)
        });
        let explanation: Value = serde_json::from_slice(&body.recv().ok()?.ok()?).ok()?;
        explanation["last_miss"]["reason"].as_str().or(explanation["reason"].as_str()).map(str::to_owned)
    }
}
