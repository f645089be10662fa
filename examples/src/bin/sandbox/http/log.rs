//! The recent events of all runs, and the scenarios that caused them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs::File;
use std::io::Write as _;
use std::path::Path;

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use crate::document::{Counters, Kind, Scenario, unknown, word};
use crate::run::{Latency, Report};
use crate::world::{Event, Lane, add};

pub(super) const MAX_EVENTS: usize = 2_000;
const MAX_RUNS: usize = 200;

/// The fields by which events are filtered and grouped.
const FIELDS: [(&str, Field); 5] = [
    ("kind", |event| Some(word(event.kind))),
    ("source", |event| event.source.clone()),
    ("flow_id", |event| event.flow_id.clone()),
    ("key", |event| event.key.clone()),
    ("tag", |event| event.tag.clone()),
];

type Field = fn(&Event) -> Option<String>;

#[derive(Default)]
pub(super) struct Log {
    pub(super) events: VecDeque<Event>,
    /// Of all runs since the last reset.
    pub(super) counters: Counters,
    runs: VecDeque<Scenario>,
    unnamed_flows: u64,
    file: Option<File>,
}

impl Log {
    pub(super) fn open(path: Option<&Path>) -> Result<Self> {
        let open = |path: &Path| {
            let folder = path.parent().map_or(Ok(()), std::fs::create_dir_all);
            let file = folder.and_then(|()| File::options().create(true).append(true).open(path));
            file.with_context(|| format!("cannot write to {}; change --event-log-path", path.display()))
        };
        Ok(Self { file: path.map(open).transpose()?, ..Self::default() })
    }

    pub(super) fn new_flow(&mut self) -> String {
        self.unnamed_flows += 1;
        format!("flow-{}", self.unnamed_flows)
    }

    pub(super) fn add_run(&mut self, scenario: Scenario, report: &Report) -> Result<()> {
        add(&mut self.counters, report.counters.clone());
        self.runs.push_back(scenario);
        self.runs.drain(..self.runs.len().saturating_sub(MAX_RUNS));
        let verdict = if report.passed { "passed" } else { "failed" };
        let end = Event::new(Kind::ScenarioRun, Lane::Clock, verdict, &report.name);
        let end = Event { at_ms: report.duration_ms, ..end };
        for event in report.timeline.iter().cloned().chain([end]) {
            self.add(Event { flow_id: report.flow_id.clone(), holdings: Vec::new(), ..event })?;
        }
        Ok(())
    }

    pub(super) fn add(&mut self, event: Event) -> Result<()> {
        if let Some(file) = &mut self.file {
            file.write_all(format!("{}\n", json!(event)).as_bytes()).context("cannot write the event log")?;
        }
        self.events.push_back(event);
        self.events.drain(..self.events.len().saturating_sub(MAX_EVENTS));
        Ok(())
    }

    pub(super) fn clear(&mut self) -> usize {
        self.runs.clear();
        std::mem::take(&mut self.events).len()
    }

    /// The latest events that have all fields of `filter`, up to its `limit`.
    pub(super) fn find(&self, filter: &Value) -> Value {
        let fits = |event: &&Event| {
            FIELDS.iter().all(|(name, field)| filter[name].is_null() || filter[name] == json!(field(event)))
        };
        let limit = filter["limit"].as_u64().and_then(|limit| limit.try_into().ok()).unwrap_or(MAX_EVENTS);
        let found: Vec<_> = self.events.iter().filter(fits).collect();
        let events = &found[found.len().saturating_sub(limit)..];
        json!({ "retained": self.events.len(), "latency": latency(events.iter().copied()), "events": events })
    }

    pub(super) fn summary(&self) -> Value {
        let groups = FIELDS.map(|(name, field)| {
            let mut counts = BTreeMap::<_, u64>::new();
            for (event, value) in self.events.iter().filter_map(|event| Some((event, field(event)?))) {
                *counts.entry(value).or_default() += u64::from(event.count);
            }
            (format!("by_{name}"), json!(counts))
        });
        groups.into_iter().collect()
    }

    pub(super) fn flows(&self) -> BTreeSet<&str> {
        self.runs.iter().filter_map(|run| run.flow_id.as_deref()).collect()
    }

    pub(super) fn runs_of(&self, flow: &str) -> Result<Vec<Scenario>> {
        anyhow::ensure!(self.flows().contains(flow), unknown("flow", flow, self.flows()));
        Ok(self.runs.iter().filter(|run| run.flow_id.as_deref() == Some(flow)).cloned().collect())
    }

    /// The latest flow in the shape of a trace.
    pub(super) fn latest_trace(&self) -> Value {
        let flow = self.events.back().and_then(|event| event.flow_id.as_ref());
        let events = self.events.iter().filter(|event| event.flow_id.as_ref() == flow);
        let spans = events.enumerate().map(|(at, event)| {
            json!({
                "span_id": at,
                "name": event.kind,
                "start_ms": event.at_ms - event.duration_ms.unwrap_or_default(),
                "end_ms": event.at_ms,
                "attributes": { "key": event.key, "tag": event.tag, "source": event.source },
            })
        });
        json!({ "trace_id": flow, "spans": spans.collect::<Value>() })
    }
}

pub(super) fn latency<'a>(events: impl Iterator<Item = &'a Event>) -> Latency {
    Latency::of(events.filter_map(|event| event.duration_ms).collect())
}
