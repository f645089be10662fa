//! Runs a scenario in a new process, and collects what that process reports.

use std::env;
use std::process::Output;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use hydracache::actuator::HydraCacheActuator;
use hydracache::{HydraCache, LocalBuilder, Runtime, RuntimeBuilder};
use serde_json::{Value, json};
use tower::ServiceExt as _;

use crate::table::{ROWS, Row};

pub(crate) const SECOND: Duration = Duration::from_secs(1);

pub(crate) fn local() -> LocalBuilder {
    HydraCache::local()
}

/// A builder that accepts the planted mistakes.
pub(crate) fn builder() -> RuntimeBuilder {
    let tags = ["scores:{id}", "seller:{shop}:{id}"];
    tags.into_iter()
        .fold(Runtime::builder().named("pictures", local().standalone()), RuntimeBuilder::expect_tag)
}

pub(crate) fn built(cache: LocalBuilder) -> Runtime {
    builder().cache(cache).build().unwrap()
}

pub(crate) fn installed(cache: LocalBuilder) -> Runtime {
    builder().cache(cache).install().unwrap()
}

#[derive(Debug)]
pub(crate) struct Seen {
    pub(crate) log: String,
    pub(crate) problems: Vec<String>,
    pub(crate) health: Value,
}

impl Seen {
    pub(crate) fn of(row: &Row, cured: bool) -> Self {
        let Output { stdout, stderr, .. } = run(row, cured, true);
        let stdout = String::from_utf8(stdout).unwrap();
        let report = stdout.lines().find_map(|line| line.strip_prefix("report: ")).unwrap();
        let (problems, health) = serde_json::from_str(report).unwrap();
        Self { log: String::from_utf8(stderr).unwrap(), problems, health }
    }

    pub(crate) fn warnings(&self) -> &[Value] {
        self.health["warnings"].as_array().unwrap()
    }
}

pub(crate) fn stderr_without_log(row: &Row) -> String {
    String::from_utf8(run(row, false, false).stderr).unwrap()
}

fn run(row: &Row, cured: bool, has_log: bool) -> Output {
    let folder = tempfile::tempdir().unwrap();
    // Several rows may have the same kind and advice.
    let position = ROWS.iter().position(|other| std::ptr::eq(other, row)).unwrap();
    let output = test_tools::child::this_program()
        .args(["--exact", "process::scenario", "--nocapture"])
        .current_dir(&folder)
        .env("PROBLEM_SCENARIO", json!([position, cured, has_log]).to_string())
        .envs(row.variables.get(usize::from(cured)).and_then(|variable| variable.split_once('=')))
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{}, cured: {cured}: {}",
        row.kind,
        String::from_utf8_lossy(&output.stderr)
    );
    output
}

/// The `main` of the new process.
#[tokio::test]
async fn scenario() {
    let Ok(wanted) = env::var("PROBLEM_SCENARIO") else { return };
    let (position, cured, has_log): (usize, bool, bool) = serde_json::from_str(&wanted).unwrap();
    if has_log {
        tracing_subscriber::fmt().with_max_level(tracing::Level::WARN).with_writer(std::io::stderr).init();
    }
    let row = &ROWS[position];
    print_report(&(row.scenario)(cured).await).await;
}

pub(crate) async fn print_report(runtime: &Runtime) {
    let routes = runtime.sync_scope(|| HydraCacheActuator::discover().show_keys().routes());
    let answer = routes.oneshot(Request::get("/health").body(Body::empty()).unwrap()).await.unwrap();
    let health: Value =
        serde_json::from_slice(&to_bytes(answer.into_body(), 1 << 24).await.unwrap()).unwrap();
    println!("\nreport: {}", json!([runtime.problems(), health]));
}
