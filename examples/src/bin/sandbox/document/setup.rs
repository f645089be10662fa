//! The caches and the source of a scenario, and the options of its reads.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use hydracache::{CacheOptions, RefreshOptions};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

const YEAR: Duration = Duration::from_secs(365 * 24 * 3600);

const DEMO_ROWS: [(&str, &str); 4] = [
    ("user:42", "Ada"),
    ("user:7", "Linus"),
    ("product:100", "Keyboard"),
    ("order:5000", "2 keyboards for Ada"),
];

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Setup {
    /// Each node has one cache.
    pub(crate) nodes: Vec<String>,
    pub(crate) link: Link,
    pub(crate) database: Database,
    /// What the source contains at the start.
    pub(crate) rows: BTreeMap<String, String>,
    pub(crate) load_time: Span,
    /// The number of entries in each cache.
    pub(crate) capacity: u64,
    /// The nodes whose listeners receive hits, misses and loads.
    pub(crate) access_events: Vec<String>,
    pub(crate) options: Options,
}

impl Default for Setup {
    fn default() -> Self {
        Self {
            nodes: vec!["main".to_owned()],
            link: Link::None,
            database: Database::Memory,
            rows: DEMO_ROWS.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
            load_time: Span::default(),
            capacity: 10_000,
            access_events: Vec::new(),
            options: Options::default(),
        }
    }
}

impl Setup {
    /// Servers and other threads cannot follow a manual clock.
    pub(crate) fn needs_real_time(&self) -> bool {
        self.link != Link::None || self.database != Database::Memory
    }
}

/// What connects the nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Link {
    None,
    Bus,
    Redis,
    Cluster,
    Peers,
}

/// Where the source keeps its rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Database {
    Memory,
    SqliteMemory,
    SqliteFile,
    Postgres,
}

/// As the methods of `CacheOptions` and `RefreshOptions`.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Options {
    ttl: Option<Span>,
    none_ttl: Option<Span>,
    refresh_ahead: Option<Span>,
    stale_while_revalidate: Option<Span>,
    stale_on_error: Option<Span>,
    load_timeout: Option<Span>,
    soft_timeout: Option<Span>,
}

/// A method of a builder with its name, which exported tests need, and its argument.
pub(crate) type Call<T> = (&'static str, fn(T, Duration) -> T, Option<Span>);

impl Options {
    pub(crate) fn entry_calls(&self) -> [Call<CacheOptions>; 2] {
        [("ttl", CacheOptions::ttl, self.ttl), ("none_ttl", CacheOptions::none_ttl, self.none_ttl)]
    }

    pub(crate) fn refresh_calls(&self) -> [Call<RefreshOptions>; 5] {
        [
            ("refresh_ahead", RefreshOptions::refresh_ahead, self.refresh_ahead),
            ("stale_while_revalidate", RefreshOptions::stale_while_revalidate, self.stale_while_revalidate),
            ("stale_on_loader_error", RefreshOptions::stale_on_loader_error, self.stale_on_error),
            ("load_timeout", RefreshOptions::load_timeout, self.load_timeout),
            ("soft_timeout", RefreshOptions::soft_timeout, self.soft_timeout),
        ]
    }

    pub(crate) fn entry(&self, tags: &[String]) -> CacheOptions {
        self.entry_calls().into_iter().fold(CacheOptions::new().tags(tags.iter().cloned()), apply)
    }

    pub(crate) fn refresh(&self) -> Option<RefreshOptions> {
        let calls = self.refresh_calls();
        let is_used = calls.iter().any(|(.., span)| span.is_some());
        is_used.then(|| calls.into_iter().fold(RefreshOptions::new(), apply))
    }

    pub(crate) fn ttl(&self) -> Option<Duration> {
        self.ttl.map(|span| span.0)
    }

    pub(crate) fn has_timeout(&self) -> bool {
        self.load_timeout.or(self.soft_timeout).is_some()
    }

    /// No method of `HydraCache` applies both kinds of options.
    pub(super) fn mixes_none_and_refresh(&self) -> bool {
        self.none_ttl.is_some() && self.refresh().is_some()
    }
}

fn apply<T>(builder: T, (_, method, span): Call<T>) -> T {
    match span {
        Some(span) => method(builder, span.0),
        None => builder,
    }
}

/// A duration, such as `250ms` or `1h 30m`.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, ToSchema)]
#[serde(try_from = "String", into = "String")]
#[schema(value_type = String)]
pub(crate) struct Span(pub(crate) Duration);

impl TryFrom<String> for Span {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        match humantime::parse_duration(&text) {
            Ok(span) if span <= YEAR && span.subsec_nanos() % 1_000_000 == 0 => Ok(Self(span)),
            Ok(_) => Err(format!("`{text}` is out of range; use whole milliseconds, up to 365 days")),
            Err(_) => {
                Err(format!("`{text}` is no duration; write a number and a unit, as in `250ms` or `5m`"))
            }
        }
    }
}

impl From<Span> for String {
    fn from(span: Span) -> Self {
        span.to_string()
    }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        humantime::format_duration(self.0).fmt(f)
    }
}
