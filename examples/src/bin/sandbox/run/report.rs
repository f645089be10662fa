//! What a run has found, and whether it is what the scenario expects.

use std::time::Duration;

use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::document::{Action, Assertion, Counters, Mistake, Order, OrderAssertion, Scenario, Step};
use crate::document::{counter_of, word};
use crate::world::{Event, Timeline, World, quoted};

#[derive(Serialize, ToSchema)]
pub(crate) struct Report {
    pub(crate) name: String,
    about: String,
    pub(crate) flow_id: Option<String>,
    pub(crate) passed: bool,
    /// Everything that has failed, each with its line.
    pub(crate) problems: Vec<String>,
    real_time: bool,
    pub(crate) duration_ms: f64,
    nodes: Vec<String>,
    steps: Vec<StepReport>,
    assertions: Vec<Check>,
    timeline_assertions: Vec<Check>,
    pub(crate) timeline: Vec<Event>,
    /// By how much each counter has grown.
    #[schema(value_type = Object)]
    pub(crate) counters: Counters,
    latency: Latency,
    /// With `link: peers`: members and requests between them.
    peers: Option<Value>,
}

impl Report {
    pub(super) fn new(
        world: &World,
        scenario: Scenario,
        steps: Vec<StepReport>,
        counters: Counters,
        duration: Duration,
        stuck: Option<Mistake>,
    ) -> Self {
        let Timeline { events, latencies, .. } = world.take_timeline();
        let assertions: Vec<_> =
            scenario.assertions.iter().map(|each| Check::count(each, &counters)).collect();
        let orders: Vec<_> =
            scenario.timeline_assertions.iter().map(|each| Check::order(each, &events)).collect();
        let problems: Vec<_> = if let Some(stuck) = stuck {
            vec![stuck.to_string()]
        } else {
            let checks = steps.iter().map(|step| &step.check).chain(&assertions).chain(&orders);
            checks
                .filter_map(|check| Some(format!("line {}: {}", check.line, check.problem.as_ref()?)))
                .collect()
        };
        Self {
            name: scenario.name,
            about: scenario.about,
            flow_id: scenario.flow_id,
            passed: problems.is_empty(),
            problems,
            real_time: world.plan.is_real_time,
            duration_ms: duration.as_secs_f64() * 1000.0,
            nodes: world.plan.setup.nodes.clone(),
            steps,
            assertions,
            timeline_assertions: orders,
            timeline: events,
            counters,
            latency: Latency::of(latencies),
            peers: world.peers().ok().map(|peers| peers.diagnostics()),
        }
    }
}

#[derive(Serialize, ToSchema)]
struct Check {
    name: Option<String>,
    line: u64,
    passed: bool,
    problem: Option<String>,
}

impl Check {
    fn new(name: Option<String>, line: u64, problem: Option<String>) -> Self {
        Self { name, line, passed: problem.is_none(), problem }
    }

    fn count(Assertion { line, name, metric, op, value }: &Assertion, counters: &Counters) -> Self {
        let ((sign, holds), found) = (op.operator(), counters[counter_of(metric)]);
        let expectation = format!("`{metric}` {sign} {value}");
        let problem = (!holds(&found, &i64::from(*value)))
            .then(|| format!("expected {expectation}, but it is {found}"));
        Self::new(name.clone().or(Some(expectation)), *line, problem)
    }

    fn order(assertion: &OrderAssertion, events: &[Event]) -> Self {
        let OrderAssertion { line, name, assertion: Order::KindBeforeKind, before, after } = assertion;
        let first = |kind| events.iter().position(|event| event.kind == kind).ok_or(kind);
        let expectation = format!("`{}` before `{}`", word(before), word(after));
        let problem = match (first(*before), first(*after)) {
            (Ok(before), Ok(after)) => {
                (before >= after).then(|| format!("expected {expectation}, but it came later"))
            }
            (Err(kind), _) | (_, Err(kind)) => {
                Some(format!("expected {expectation}, but there is no `{}`", word(kind)))
            }
        };
        Self::new(name.clone().or(Some(expectation)), *line, problem)
    }
}

#[derive(Serialize, ToSchema)]
pub(super) struct StepReport {
    action: Action,
    pub(super) finished: bool,
    #[serde(flatten)]
    check: Check,
    /// The first one, if there are several callers.
    #[serde(flatten)]
    answer: Answer,
}

impl StepReport {
    pub(super) fn unfinished(step: &Step) -> Self {
        let check = Check::new(step.name.clone(), step.line, Some("the step has not ended".to_owned()));
        Self { action: step.action, finished: false, check, answer: Answer::default() }
    }

    pub(super) fn finish(&mut self, step: &Step, answers: Vec<Answer>) {
        self.check =
            Check::new(step.name.clone(), step.line, answers.iter().find_map(|each| each.problem(step)));
        self.answer = answers.into_iter().next().unwrap_or_default();
        self.finished = true;
    }
}

#[derive(Default, Serialize, ToSchema)]
pub(super) struct Answer {
    pub(super) value: Option<String>,
    pub(super) source: Option<&'static str>,
    pub(super) error: Option<String>,
    /// Whether `contains` or `invalidate` has found an entry.
    pub(super) found: Option<bool>,
}

impl From<anyhow::Result<Self>> for Answer {
    fn from(outcome: anyhow::Result<Self>) -> Self {
        outcome.unwrap_or_else(|error| Self { error: Some(format!("{error:#}")), ..Self::default() })
    }
}

impl Answer {
    pub(super) fn of(value: impl ToString) -> Self {
        Self { value: Some(value.to_string()), ..Self::default() }
    }

    pub(super) fn found(found: bool) -> Self {
        Self { found: Some(found), ..Self::of(found) }
    }

    /// How it differs from what the step expects.
    pub(super) fn problem(&self, step: &Step) -> Option<String> {
        let (value, source) = (quoted(self.value.as_deref()), self.source.unwrap_or("nowhere"));
        match (&self.error, &step.expected_error) {
            (Some(error), Some(part)) if error.contains(part) => return None,
            (Some(error), _) => return Some(format!("unexpected error: {error}")),
            (None, Some(_)) => return Some(format!("expected an error, but got {value}")),
            (None, None) => {}
        }
        if step.expected_value.is_some() && step.expected_value != self.value {
            return Some(format!("expected {}, but got {value}", quoted(step.expected_value.as_deref())));
        }
        if let Some(missing) = step.expected_missing.filter(|missing| *missing != self.value.is_none()) {
            return Some(format!("expected {} value, but got {value}", if missing { "no" } else { "a" }));
        }
        let expected = step.expected_source.as_ref().filter(|expected| *expected != source)?;
        Some(format!("expected the answer from `{expected}`, but it came from `{source}`"))
    }
}

/// How long reads took, with the work of recording them.
#[derive(Default, Serialize, ToSchema)]
pub(crate) struct Latency {
    count: u32,
    min_ms: f64,
    max_ms: f64,
    average_ms: f64,
    p50_ms: f64,
    p95_ms: f64,
    p99_ms: f64,
}

impl Latency {
    pub(crate) fn of(mut times: Vec<f64>) -> Self {
        let Ok(count @ 1..) = u32::try_from(times.len()) else { return Self::default() };
        times.sort_by(f64::total_cmp);
        let percentile = |percent: usize| times[(times.len() * percent).div_ceil(100) - 1];
        Self {
            count,
            min_ms: times[0],
            max_ms: percentile(100),
            average_ms: times.iter().sum::<f64>() / f64::from(count),
            p50_ms: percentile(50),
            p95_ms: percentile(95),
            p99_ms: percentile(99),
        }
    }
}
