//! Runs scenarios for the routes: one, several, or two to compare.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::App;
use super::route::Route;
use crate::catalog::{self, FILES};
use crate::document::{MAX_BYTES, Scenario, unknown};
use crate::kit::lock;
use crate::run;
use crate::settings::setup_of;

const MAX_SUITE: usize = 50;

/// Work takes no time on the manual clock, so a rate would mean nothing. Its fields stay for older clients.
const NO_RATE: Value = Value::Null;

impl App {
    pub(super) async fn answer(&self, route: &Route, arguments: Value) -> Result<Value> {
        match route.view {
            Some(view) => self.view(view, &arguments).await,
            None => Ok(route.add_answer(self.play(route.scenario(&arguments)?).await?)),
        }
    }

    /// A scenario without a setup runs on the caches of the profile, and leaves its entries there.
    pub(super) async fn play(&self, mut scenario: Scenario) -> Result<Value> {
        scenario.flow_id.get_or_insert_with(|| lock(&self.log).new_flow());
        let report = if scenario.setup.is_some() {
            let _place = self.worlds.acquire().await?;
            run::alone(scenario.clone(), &self.settings.setup, &self.servers).await?
        } else {
            self.main.play(scenario.clone()).await?
        };
        lock(&self.log).add_run(scenario, &report)?;
        Ok(json!(report))
    }

    /// Plays scenarios as one flow.
    pub(super) async fn play_all(&self, scenarios: Vec<Scenario>, flow: &Value) -> Result<Value> {
        let flow = flow.as_str().map_or_else(|| lock(&self.log).new_flow(), str::to_owned);
        let mut results = Vec::new();
        for scenario in scenarios {
            results.push(self.play(Scenario { flow_id: Some(flow.clone()), ..scenario }).await?);
        }
        let mut answer = lock(&self.log).find(&json!({ "flow_id": flow }));
        answer["flow_id"] = flow.into();
        answer["passed"] = results.iter().all(|result| result["passed"] == true).into();
        answer["steps"] = results.iter().flat_map(|result| list(&result["steps"])).cloned().collect();
        answer["results"] = results.into();
        Ok(answer)
    }

    pub(super) fn presets(&self) -> Vec<&str> {
        let of_routes = self.routes.iter().filter_map(|route| route.preset.as_deref());
        let mut names: Vec<_> = ["golden-path", "self-test"].into_iter().chain(of_routes).collect();
        names.dedup();
        names
    }

    /// The scenarios of a preset or of a file. `self-test` is all presets.
    pub(super) fn named(&self, name: &str) -> Result<Vec<Scenario>> {
        let file = |name| anyhow::Ok(Scenario::parse(catalog::find(FILES, name)?)?);
        if name.contains('.') {
            return Ok(vec![file(name)?]);
        }
        ensure!(self.presets().contains(&name), unknown("scenario", name, self.presets()));
        let is_wanted = |preset: &str| name == preset || name == "self-test";
        let routes = self.routes.iter().filter(|route| route.preset.as_deref().is_some_and(is_wanted));
        let of_routes = routes.map(|route| route.scenario(&route.arguments(&Value::Null)?));
        is_wanted("golden-path").then(|| file("golden-path.yaml")).into_iter().chain(of_routes).collect()
    }

    pub(super) async fn suite(&self, suite: &Value) -> Result<Value> {
        let (entries, mut scenarios) = (list(&suite["scenarios"]), Vec::new());
        ensure!((1..=MAX_SUITE).contains(&entries.len()), "a suite has 1 to {MAX_SUITE} `scenarios`");
        for entry in entries {
            match entry.as_str() {
                Some(name) => scenarios.extend(self.named(name)?),
                None => scenarios.push(Scenario::parse(&entry.to_string())?),
            }
        }
        let mut answer = self.play_all(scenarios, &suite["flow_id"]).await?;
        answer["name"] = suite["name"].clone();
        Ok(answer)
    }

    pub(super) async fn compare_profiles(&self, arguments: &Value) -> Result<Value> {
        let (profiles, mut results) = (list(&arguments["profiles"]), Vec::new());
        ensure!((1..=8).contains(&profiles.len()), "name 1 to 8 `profiles`");
        for profile in profiles {
            let of_profile = setup_of(text(profile))?;
            let mut scenarios = self.named(text(&arguments["scenario"]))?;
            for scenario in &mut scenarios {
                scenario.setup.get_or_insert_with(|| of_profile.clone()).database = of_profile.database;
            }
            let result = self.play_all(scenarios, &Value::Null).await;
            let mut result =
                result.unwrap_or_else(|error| json!({ "skipped": true, "reason": format!("{error:#}") }));
            result["profile"] = profile.clone();
            results.push(result);
        }
        Ok(json!({ "passed": results.iter().all(|result| result["passed"] == true), "profiles": results }))
    }

    pub(super) async fn compare_benchmarks(&self, arguments: &Value) -> Result<Value> {
        let baseline = self.benchmark(&arguments["baseline"]).await?;
        let candidate = self.benchmark(&arguments["candidate"]).await?;
        let delta = |field: &str| number(&candidate[field]) - number(&baseline[field]);
        let costs = [delta("loader_call_ratio"), delta("p95_ms")];
        let verdict = match (costs.iter().any(|cost| *cost < 0.0), costs.iter().any(|cost| *cost > 0.0)) {
            (true, false) => "candidate-better",
            (false, true) => "candidate-worse",
            _ => "mixed",
        };
        Ok(json!({
            "verdict": verdict,
            "loader_call_ratio_delta": costs[0],
            "p95_delta_ms": costs[1],
            "requests_per_second_delta": NO_RATE,
            "baseline": baseline,
            "candidate": candidate,
        }))
    }

    async fn benchmark(&self, arguments: &Value) -> Result<Value> {
        let route = self.routes.iter().find(|route| route.path() == "/demo/benchmarks/manual");
        let route = route.context("the route of the benchmark is missing")?;
        let report = self.play(route.scenario(&route.arguments(arguments)?)?).await?;
        let (latency, loads) = (&report["latency"], &report["counters"]["loader-calls"]);
        Ok(json!({
            "latency": latency,
            "p95_ms": latency["p95_ms"],
            "loader_calls": loads,
            "loader_call_ratio": number(loads) / number(&latency["count"]),
            "requests_per_second": NO_RATE,
        }))
    }
}

/// The scenario in a body: the document itself, or an object with the field `document`.
pub(super) fn document(body: &Value) -> Result<Scenario> {
    let body = text(body);
    let wrapper: Value =
        (body.len() <= 2 * MAX_BYTES).then_some(body).and_then(|body| body.parse().ok()).unwrap_or_default();
    Ok(match &wrapper["document"] {
        Value::Null => Scenario::parse(body),
        Value::String(text) => Scenario::parse(text),
        object => Scenario::parse(&object.to_string()),
    }?)
}

// `Route::arguments` has checked the types.

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or_default()
}
