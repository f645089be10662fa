//! The cost of an actuator that is in use: hits of two caches, one of which is watched.

use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::Request;
use hydracache::Runtime;
use hydracache::actuator::HydraCacheActuator;
use hydracache::registry::HydraCacheRegistry;
use tokio::runtime::Builder;
use tower::ServiceExt;

use crate::contestant::Contestant;
use crate::contestants::ours;
use crate::rounds::{Effort, named, nanos_per_operation};
use crate::table::Section;
use crate::workload::SMALL_SET;

/// What a monitoring system reads each second, and what the page reads. The last route also simulates other
/// cache sizes.
const REQUESTS: [&str; 4] = ["/metrics", "/functions", "/health", "/caches/watched/diagnostics"];

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A hit while the actuator is in use");
    section.note(format!(
        "The routes {} of one cache are read each second.",
        REQUESTS.map(|route| format!("`{route}`")).join(", ")
    ));
    ours::install();
    let cache = Runtime::current().cache("watched").expect("it was installed").clone();
    let routes = HydraCacheActuator::new(HydraCacheRegistry::new().with_cache("watched", cache)).routes();
    let (ended, end) = channel::<()>();
    // The routes have time limits.
    let runtime = Builder::new_current_thread().enable_time().build().expect("threads can still be started");
    let reader = thread::spawn(move || {
        while end.recv_timeout(Duration::from_secs(1)) == Err(RecvTimeoutError::Timeout) {
            runtime.block_on(read_all(&routes));
        }
    });
    let contestants: Vec<Contestant> = ours::WATCHED.iter().map(|spec| spec.make(SMALL_SET)).collect();
    // Long enough for several reads.
    let effort = Effort { rounds: effort.rounds * 20, ..effort };
    let figures = nanos_per_operation(&contestants, effort);
    drop(ended);
    reader.join().expect("the reader does not panic");
    section.times(&figures, named(&figures, ours::WATCHED[0].name));
    section
}

async fn read_all(routes: &Router) {
    for route in REQUESTS {
        let request = Request::get(route).body(Body::empty()).expect("the address is valid");
        let answer = routes.clone().oneshot(request).await.expect("a route always answers");
        assert!(answer.status().is_success(), "{route}: {}", answer.status());
        to_bytes(answer.into_body(), usize::MAX).await.expect("the answer is complete");
    }
}
