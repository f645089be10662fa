//! The routes that are not one scenario: they choose scenarios, or report on the sandbox.

use std::fmt::Write as _;

use anyhow::{Context as _, Result};
use serde::Deserialize;
use serde_json::{Value, json};

use super::log::{MAX_EVENTS, latency};
use super::runs::{document, text};
use super::{App, openapi, page};
use crate::catalog::{self, FILES, SUITES};
use crate::document::Scenario;
use crate::export::Tests;
use crate::kit::lock;
use crate::world::{Event, SCHEMA};

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum View {
    Parse,
    Run,
    RunAlone,
    RustTest,
    RunFile,
    RunNamed,
    Suite,
    SuiteFile,
    Replay,
    CompareProfiles,
    CompareBenchmarks,
    Reset,
    Catalog,
    Presets,
    Events,
    Summary,
    Clear,
    Flows,
    Trace,
    Prometheus,
    Ready,
    Config,
    Report,
    Export,
    Import,
    Seeds,
    Client,
}

impl View {
    /// Whether the body is a scenario, in place of parameters.
    pub(super) fn takes_document(self) -> bool {
        matches!(self, Self::Parse | Self::Run | Self::RunAlone | Self::RustTest)
    }
}

impl App {
    pub(super) async fn view(&self, view: View, arguments: &Value) -> Result<Value> {
        let (flow, path) = (&arguments["flow_id"], text(&arguments["path"]));
        Ok(match view {
            View::Parse => json!({ "document": without_nulls(json!(document(arguments)?)) }),
            View::Run => self.play(document(arguments)?).await?,
            View::RunAlone => self.play_alone(document(arguments)?).await?,
            View::RustTest => rust_test(&document(arguments)?).into(),
            View::RunFile => self.play(Scenario::parse(catalog::find(FILES, path)?)?).await?,
            View::RunNamed => {
                let scenarios = self.named(text(&arguments["scenario"]))?;
                linked(self.play_all(scenarios, flow).await?, &arguments["source_flow_id"])
            }
            View::Suite => self.suite(arguments).await?,
            View::SuiteFile => self.suite(&catalog::find(SUITES, path)?.parse()?).await?,
            View::Replay => {
                let scenarios = lock(&self.log).runs_of(text(flow))?;
                linked(self.play_all(scenarios, &Value::Null).await?, flow)
            }
            View::CompareProfiles => self.compare_profiles(arguments).await?,
            View::CompareBenchmarks => self.compare_benchmarks(arguments).await?,
            View::Reset => self.reset().await?,
            View::Catalog => catalog()?,
            View::Presets => json!({ "presets": self.presets() }),
            View::Events => lock(&self.log).find(arguments),
            View::Summary => lock(&self.log).summary(),
            View::Clear => json!({ "cleared": lock(&self.log).clear() }),
            View::Flows => json!({ "flows": lock(&self.log).flows() }),
            View::Trace => lock(&self.log).latest_trace(),
            View::Prometheus => self.prometheus()?.into(),
            View::Ready => self.readiness().await?,
            View::Config => self.config(),
            View::Report => self.report().await?,
            View::Export => self.export().await?,
            View::Import => self.import(arguments)?,
            View::Seeds => json!({ "schema": SCHEMA, "rows": self.settings.setup.rows }),
            View::Client => self.check_client(),
        })
    }

    async fn play_alone(&self, mut scenario: Scenario) -> Result<Value> {
        scenario.setup.get_or_insert_with(|| self.settings.setup.clone());
        self.play(scenario).await
    }

    async fn reset(&self) -> Result<Value> {
        lock(&self.log).clear();
        lock(&self.log).counters.clear();
        self.play(Scenario::parse("{ name: Reset, reset: true, steps: [] }")?).await
    }

    async fn readiness(&self) -> Result<Value> {
        if let Some(table) = &self.main.world.table {
            table.read("").await.context("the database does not answer")?;
        }
        Ok(json!({ "status": "UP", "profile": self.settings.profile }))
    }

    /// Without the token and the URLs of servers, which can contain passwords.
    fn config(&self) -> Value {
        let settings = &self.settings;
        json!({
            "profile": settings.profile,
            "backend": settings.setup.database,
            "nodes": settings.setup.nodes,
            "loopback": settings.bind.ip().is_loopback(),
            "auth_required": settings.token.is_some(),
            "event_log_path": settings.event_log_path,
            "event_log_capacity": MAX_EVENTS,
        })
    }

    async fn report(&self) -> Result<Value> {
        let diagnostics = self.main.world.node("main")?.cache.diagnostics().await;
        let log = lock(&self.log);
        Ok(json!({
            "profile": self.settings.profile,
            "backend": self.settings.setup.database,
            "loader_calls": log.counters.get("loader-calls").unwrap_or(&0),
            "function_calls": log.counters.get("function-calls").unwrap_or(&0),
            "event_count": log.events.len(),
            "latency": latency(log.events.iter()),
            "capabilities": self.routes.iter().map(|route| route.request.as_str()).collect::<Value>(),
            "diagnostics": diagnostics,
        }))
    }

    async fn export(&self) -> Result<Value> {
        let (readiness, report) = (self.readiness().await?, self.report().await?);
        Ok(json!({
            "info": { "name": "hydracache-sandbox", "version": env!("CARGO_PKG_VERSION") },
            "readiness": readiness,
            "config": self.config(),
            "report": report,
            "events": lock(&self.log).events,
        }))
    }

    fn import(&self, bundle: &Value) -> Result<Value> {
        let events =
            Vec::<Event>::deserialize(&bundle["events"]).context("`events` must be from /demo/export")?;
        let imported = events.len();
        events.into_iter().try_for_each(|event| lock(&self.log).add(event))?;
        Ok(json!({ "imported": imported }))
    }

    fn prometheus(&self) -> Result<String> {
        let mut text = String::new();
        for (name, count) in self.main.world.counters() {
            let name = format!("hydracache_sandbox_{}_total", name.replace('-', "_"));
            writeln!(text, "# TYPE {name} counter\n{name} {count}")?;
        }
        Ok(text)
    }

    /// Whether the OpenAPI document has each path that the client of the page calls.
    fn check_client(&self) -> Value {
        let known = openapi::document(&self.routes).paths.paths;
        let called = page::CLIENT.split(['\'', '`']).filter(|text| text.starts_with("/demo/"));
        let paths: Vec<_> = called.map(|path| path.replace('$', "")).collect();
        let missing: Vec<_> = paths.iter().filter(|path| !known.contains_key(*path)).collect();
        json!({ "passed": missing.is_empty(), "paths": paths, "missing": missing })
    }
}

fn rust_test(scenario: &Scenario) -> String {
    let mut tests = Tests::default();
    tests.add(scenario);
    tests.to_string()
}

fn linked(mut answer: Value, earlier_flow: &Value) -> Value {
    answer["source_flow_id"] = earlier_flow.clone();
    answer
}

fn catalog() -> Result<Value> {
    let files = FILES.iter().map(|(path, text)| {
        let Scenario { name, about, setup, steps, .. } = Scenario::parse(text)?;
        Ok(json!({
            "path": path,
            "name": name,
            "about": about,
            "steps": steps.len(),
            "real_time": setup.is_some_and(|setup| setup.needs_real_time()),
            "text": text,
            "run_endpoint": "/demo/scenarios/file/run",
        }))
    });
    let suites = SUITES
        .iter()
        .map(|(path, _)| json!({ "path": path, "run_endpoint": "/demo/scenarios/suite/file/run" }));
    Ok(json!({ "files": files.collect::<Result<Value>>()?, "suites": suites.collect::<Value>() }))
}

fn without_nulls(value: Value) -> Value {
    match value {
        Value::Array(items) => items.into_iter().map(without_nulls).collect(),
        Value::Object(fields) => {
            let given = fields.into_iter().filter(|(_, value)| !value.is_null());
            given.map(|(name, value)| (name, without_nulls(value))).collect()
        }
        other => other,
    }
}
