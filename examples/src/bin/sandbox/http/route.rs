//! One entry of the files in `routes/`.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::views::View;
use crate::document::{Scenario, unknown};

const GROUPS: [(&str, &str); 4] = [
    ("Cache", include_str!("routes/cache.yaml")),
    ("Experiments", include_str!("routes/experiments.yaml")),
    ("Cluster", include_str!("routes/cluster.yaml")),
    ("Scenarios and reports", include_str!("routes/views.yaml")),
];

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Route {
    #[serde(skip)]
    pub(super) group: &'static str,
    /// Method and path.
    pub(super) request: String,
    pub(super) summary: String,
    /// The name by which `/demo/scenarios/run` knows it.
    pub(super) preset: Option<String>,
    /// With their defaults, which also give their types. They come from the path, the query or a JSON object.
    #[serde(default)]
    pub(super) parameters: Map<String, Value>,
    /// In its strings, `$name` stands for a parameter, and `${name}` for its text within a longer one.
    #[serde(default)]
    scenario: Map<String, Value>,
    /// Fields to add to the report, as JSON pointers into it.
    #[serde(default)]
    pub(super) answer: BTreeMap<String, String>,
    /// In place of a scenario.
    pub(super) view: Option<View>,
}

impl Route {
    pub(super) fn all() -> Result<Vec<Self>> {
        let mut all = Vec::new();
        for (group, text) in GROUPS {
            let routes: Vec<Self> =
                serde_saphyr::from_str(text).map_err(|error| anyhow!("{group}: {error}"))?;
            all.extend(routes.into_iter().map(|route| Self { group, ..route }));
        }
        for route in all.iter_mut().filter(|route| route.view.is_none()) {
            route.parameters.insert("flow_id".to_owned(), Value::Null);
            route.scenario.insert("flow_id".to_owned(), "$flow_id".into());
            route.scenario.entry("name").or_insert(route.summary.as_str().into());
        }
        Ok(all)
    }

    pub(super) fn is_post(&self) -> bool {
        self.request.starts_with("POST ")
    }

    pub(super) fn path(&self) -> &str {
        self.request.rsplit(' ').next().unwrap_or_default()
    }

    /// The arguments of a request.
    pub(super) fn read(&self, texts: impl Iterator<Item = (String, String)>, body: &[u8]) -> Result<Value> {
        if self.view.is_some_and(View::takes_document) {
            return Ok(str::from_utf8(body).context("the body must be text in UTF-8")?.into());
        }
        let mut given: Map<_, _> = match body {
            [] => Map::new(),
            _ => serde_json::from_slice(body).context("the body must be a JSON object")?,
        };
        for (name, text) in texts {
            let is_text = self.parameters.get(&name).is_none_or(|usual| usual.is_string() || usual.is_null());
            given.insert(name, text.parse().ok().filter(|_| !is_text).unwrap_or(Value::String(text)));
        }
        self.arguments(&given.into())
    }

    /// Checks arguments, and adds the defaults.
    pub(super) fn arguments(&self, given: &Value) -> Result<Value> {
        let mut all = self.parameters.clone();
        for (name, value) in given.as_object().into_iter().flatten().filter(|(_, value)| !value.is_null()) {
            let Some(usual) = all.get_mut(name) else { bail!(unknown("parameter", name, all.keys())) };
            ensure!(type_of(value) == type_of(usual), "the parameter `{name}` must be {}", type_of(usual));
            *usual = value.clone();
        }
        Ok(all.into())
    }

    pub(super) fn scenario(&self, arguments: &Value) -> Result<Scenario> {
        let text = fill(&self.scenario.clone().into(), arguments).to_string();
        // The caller has never seen this text, so its lines would not help.
        Scenario::parse(&text).map_err(|mistake| anyhow!(mistake.text))
    }

    pub(super) fn add_answer(&self, mut report: Value) -> Value {
        for (field, pointer) in &self.answer {
            report[field] = report.pointer(pointer).cloned().unwrap_or_default();
        }
        report
    }
}

fn type_of(value: &Value) -> &'static str {
    match value {
        Value::Null | Value::String(_) => "a text",
        Value::Bool(_) => "true or false",
        Value::Number(_) => "a number",
        Value::Array(_) => "a list",
        Value::Object(_) => "an object",
    }
}

/// It works on values and in one pass, so an argument never becomes syntax or another parameter.
fn fill(template: &Value, arguments: &Value) -> Value {
    match template {
        Value::Array(items) => items.iter().map(|item| fill(item, arguments)).collect(),
        Value::Object(fields) => {
            fields.iter().map(|(name, value)| (fill_text(name, arguments), fill(value, arguments))).collect()
        }
        Value::String(text) => match text.strip_prefix('$').and_then(|name| arguments.get(name)) {
            Some(argument) => argument.clone(),
            None => fill_text(text, arguments).into(),
        },
        other => other.clone(),
    }
}

fn fill_text(text: &str, arguments: &Value) -> String {
    let parts = text.split("${").map(|part| match part.split_once('}') {
        Some((name, rest)) => {
            arguments[name].as_str().map_or(arguments[name].to_string(), str::to_owned) + rest
        }
        None => part.to_owned(),
    });
    parts.collect()
}
