//! What has happened in a run, and what the source and the caches held at each moment.

use std::collections::BTreeMap;
use std::time::Duration;

use hydracache::clock::Clock as _;
use hydracache::nested::untracked_sync;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::World;
use super::loads::Arrival;
use crate::document::Kind;
use crate::kit::{Row, lock};

/// The picture has room for the values of this many keys.
const SHOWN_KEYS: usize = 3;

/// How far back an equal event of the same crowd is looked for.
const MERGE_WITHIN: usize = 32;

#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub(crate) struct Event {
    pub(crate) kind: Kind,
    pub(crate) lane: Lane,
    /// A word or two for the picture.
    pub(crate) label: String,
    /// What happened and why, in one sentence.
    pub(crate) why: String,
    /// Since the run began.
    pub(crate) at_ms: f64,
    /// The position of the event that began the load or wait which this one ends.
    pub(crate) since: Option<usize>,
    pub(crate) duration_ms: Option<f64>,
    /// How many callers or loads did the same.
    pub(crate) count: u32,
    /// The position of the latest step that had begun.
    pub(crate) step: usize,
    pub(crate) flow_id: Option<String>,
    pub(crate) key: Option<String>,
    pub(crate) tag: Option<String>,
    pub(crate) source: Option<String>,
    /// The source did not have this answer, neither when the read began nor when it returned.
    pub(crate) outdated: bool,
    pub(crate) holdings: Vec<Holding>,
    /// Equal events of one crowd become one.
    #[serde(skip)]
    pub(crate) crowd: Option<usize>,
}

impl Event {
    pub(crate) fn new(kind: Kind, lane: Lane, label: impl Into<String>, why: impl Into<String>) -> Self {
        Self { kind, lane, label: label.into(), why: why.into(), count: 1, ..Self::default() }
    }

    fn is_like(&self, other: &Self) -> bool {
        (self.crowd, self.kind, self.step, self.since) == (other.crowd, other.kind, other.step, other.since)
            && (&self.lane, &self.label, &self.key) == (&other.lane, &other.label, &other.key)
            && self.source == other.source
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(tag = "of", content = "name", rename_all = "kebab-case")]
pub(crate) enum Lane {
    Caller(String),
    Node(String),
    Source,
    #[default]
    Clock,
}

/// A row of the source, or a fresh value in a cache.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub(crate) struct Holding {
    lane: Lane,
    key: String,
    value: Option<String>,
    outdated: bool,
}

#[derive(Default)]
pub(crate) struct Timeline {
    pub(crate) events: Vec<Event>,
    pub(crate) step: usize,
    /// Of each read, in milliseconds.
    pub(crate) latencies: Vec<f64>,
    /// By stored key: the key as the scenario calls it, and the row that was last asked for under it.
    keys: BTreeMap<String, (String, Option<String>)>,
    pub(super) arrival: Option<Arrival>,
    shown_keys: Vec<String>,
    rows: Vec<String>,
    was_reset: bool,
    origin: Duration,
}

impl Timeline {
    pub(super) fn forget_keys(&mut self) {
        self.keys.clear();
        self.shown_keys.clear();
        self.rows.clear();
        self.was_reset = true;
    }

    /// Whether all that a cache can tell about a key is from before a reset.
    pub(crate) fn has_forgotten(&self, stored_key: &str) -> bool {
        self.was_reset && !self.keys.contains_key(stored_key)
    }

    pub(crate) fn watch(&mut self, stored_key: &str, key: &str, row: Option<&str>) {
        self.keys.insert(stored_key.to_owned(), (key.to_owned(), row.map(str::to_owned)));
        show(&mut self.shown_keys, stored_key);
        if let Some(row) = row {
            self.watch_row(row);
        }
    }

    pub(crate) fn watch_row(&mut self, row: &str) {
        show(&mut self.rows, row);
    }
}

/// The first keys keep their places: one that was left out later would look as if it had no value.
fn show(shown: &mut Vec<String>, key: &str) {
    if shown.len() < SHOWN_KEYS && !shown.iter().any(|known| known == key) {
        shown.push(key.to_owned());
    }
}

impl World {
    /// Returns the timeline so far, and begins a new one.
    pub(crate) fn take_timeline(&self) -> Timeline {
        self.record_arrival();
        std::mem::replace(
            &mut lock(&self.timeline),
            Timeline { origin: self.clock.now(), ..Timeline::default() },
        )
    }

    /// Adds an event, and returns its position.
    pub(crate) fn record(&self, mut event: Event) -> usize {
        self.record_arrival();
        let mut timeline = lock(&self.timeline);
        event.at_ms = self.clock.now().saturating_sub(timeline.origin).as_secs_f64() * 1000.0;
        event.step = timeline.step;
        let mut recent = timeline.events.iter_mut().enumerate().rev().take(MERGE_WITHIN);
        let is_together = |known: &Event| self.plan.is_real_time || known.at_ms >= event.at_ms;
        if event.crowd.is_some()
            && let Some((at, known)) = recent.find(|(_, known)| known.is_like(&event) && is_together(known))
        {
            known.count += 1;
            return at;
        }
        // Loaders record events too, and their values must not depend on what the picture looks at.
        event.holdings = untracked_sync(|| self.holdings(&timeline));
        timeline.events.push(event);
        timeline.events.len() - 1
    }

    fn holdings(&self, timeline: &Timeline) -> Vec<Holding> {
        let mut holdings = Vec::new();
        // A small source is shown from the start, and of a larger one the rows that were used.
        let initial = &self.plan.setup.rows;
        let initial =
            initial.keys().filter(|key| initial.len() <= SHOWN_KEYS && !timeline.rows.contains(key));
        for key in timeline.rows.iter().chain(initial).cloned() {
            holdings.push(Holding { lane: Lane::Source, value: self.source.row(&key), key, outdated: false });
        }
        for node in self.nodes() {
            for stored_key in &timeline.shown_keys {
                let (key, row) = &timeline.keys[stored_key];
                let Ok(Some(value)) = node.cache.peek::<Row>(stored_key) else { continue };
                let outdated = row.as_ref().is_some_and(|row| self.source.row(row) != value);
                holdings.push(Holding {
                    lane: Lane::Node(node.name.clone()),
                    key: key.clone(),
                    value,
                    outdated,
                });
            }
        }
        holdings
    }
}

/// A row as part of a sentence.
pub(crate) fn quoted(row: Option<&str>) -> String {
    format!("“{}”", row.unwrap_or("not found"))
}
