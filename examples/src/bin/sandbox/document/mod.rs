//! A scenario as people write it.

mod assertion;
mod lines;
mod parse;
mod rules;
mod setup;
mod step;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub(crate) use assertion::{Assertion, Counters, Kind, Order, OrderAssertion, counter_of, counters};
pub(crate) use parse::{MAX_BYTES, Mistake, unknown};
pub(crate) use setup::{Call, Database, Link, Options, Setup, Span};
pub(crate) use step::{Action, Channel, Fault, Step, Via};

/// Steps, and what must be true after them.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Scenario {
    /// The document as it was written.
    #[serde(skip)]
    pub(crate) text: String,
    pub(crate) name: String,
    /// A paragraph of explanation.
    #[serde(default, alias = "description")]
    pub(crate) about: String,
    /// The name of the run in the event log.
    pub(crate) flow_id: Option<String>,
    /// Empties the caches and restores the rows before the first step.
    #[serde(default)]
    pub(crate) reset: bool,
    /// Caches and a source of its own. Without it, the scenario uses those of the profile.
    pub(crate) setup: Option<Setup>,
    pub(crate) steps: Vec<Step>,
    #[serde(default)]
    pub(crate) assertions: Vec<Assertion>,
    #[serde(default)]
    pub(crate) timeline_assertions: Vec<OrderAssertion>,
}

/// How documents spell a variant of an enumeration.
pub(crate) fn word(variant: impl Serialize) -> String {
    serde_json::json!(variant).as_str().unwrap_or_default().to_owned()
}
