//! Assertions on counters, and on the order of events.

use std::collections::BTreeMap;

use hydracache::CacheStats;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub(crate) type Counters = BTreeMap<String, i64>;

/// All counters by their names: those of a cache, and zero for those that the sandbox adds.
pub(crate) fn counters(stats: &CacheStats) -> Counters {
    let stats = serde_json::json!(stats);
    let fields = stats.as_object().into_iter().flatten();
    let numbers = fields.filter_map(|(name, value)| Some((name.replace('_', "-"), value.as_i64()?)));
    numbers.chain(["loader-calls", "function-calls"].map(|name| (name.to_owned(), 0))).collect()
}

/// The counter behind a metric: `cache-hits` is `hits`.
pub(crate) fn counter_of(metric: &str) -> &str {
    metric.trim_prefix("cache-")
}

/// Compares by how much a counter has grown during the run, on all nodes together.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Assertion {
    #[serde(skip)]
    pub(crate) line: u64,
    pub(crate) name: Option<String>,
    pub(crate) metric: String,
    #[serde(default)]
    pub(crate) op: Comparison,
    pub(crate) value: u32,
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Comparison {
    #[default]
    Eq,
    Ne,
    Gt,
    Gte,
    Lt,
    Lte,
}

impl Comparison {
    /// How Rust writes it, and what it does.
    pub(crate) fn operator(self) -> (&'static str, fn(&i64, &i64) -> bool) {
        match self {
            Self::Eq => ("==", i64::eq),
            Self::Ne => ("!=", i64::ne),
            Self::Gt => (">", i64::gt),
            Self::Gte => (">=", i64::ge),
            Self::Lt => ("<", i64::lt),
            Self::Lte => ("<=", i64::le),
        }
    }
}

/// Compares the first events of two kinds.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct OrderAssertion {
    #[serde(skip)]
    pub(crate) line: u64,
    pub(crate) name: Option<String>,
    #[serde(default)]
    pub(crate) assertion: Order,
    pub(crate) before: Kind,
    pub(crate) after: Kind,
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Order {
    #[default]
    KindBeforeKind,
}

/// The kind of an event on the timeline.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Kind {
    CacheHit,
    CacheMiss,
    StaleServed,
    Wait,
    Answer,
    Error,
    LoadStarted,
    CacheLoad,
    LoadDiscarded,
    LoadFailed,
    CachePut,
    InvalidationStarted,
    Invalidation,
    Eviction,
    Write,
    Transaction,
    Outage,
    Source,
    Clock,
    Node,
    Reset,
    #[default]
    ScenarioRun,
}
