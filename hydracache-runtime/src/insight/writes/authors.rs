//! Who invalidates: the attribute, the call or the person behind an invalidation.

use serde::Serialize;

use crate::engine::{Initiator, Scope};
use crate::functions::descriptors::invalidator::Invalidator;
use crate::functions::submitted;
use crate::observe::journal::Author;
use crate::sharing::tier_protocol::TIER;

/// The name of each place that is no attribute.
pub(super) const DIRECT_CALL: &str = "direct call";

/// Where a write of the application comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Origin {
    /// A file and a line.
    Code(&'static str, u32),
    Trigger,
    /// All other processes count as one, because their names change with each start.
    OtherProcess,
}

impl Origin {
    /// `None` for an invalidation by an operator, or by the cache itself.
    pub(super) fn of(by: Initiator<'_>, scope: Scope) -> Option<Self> {
        match by {
            Initiator::At(place) => Some(Self::Code(place.file(), place.line())),
            // A follower gives this name to the outbox rows that no process has signed.
            Initiator::Node("trigger") => Some(Self::Trigger),
            // These also flush after a lost connection.
            Initiator::Node(TIER | "cluster") if scope == Scope::Everything => None,
            Initiator::Node(_) => Some(Self::OtherProcess),
            Initiator::Person(_)
            | Initiator::Bus
            | Initiator::Caller
            | Initiator::Refresh
            | Initiator::Sweep => None,
        }
    }
}

/// A place in the source code that invalidates.
#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct AuthorReport {
    /// The name of a person who used the actuator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) by: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) function: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) file: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) line: Option<u32>,
    /// Another node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) node: Option<String>,
}

impl From<&Author> for AuthorReport {
    fn from(author: &Author) -> Self {
        match author {
            Author::Code(place) => {
                let file = place.file();
                let line = place.line();
                Self {
                    function: Some(function_at(file, line)),
                    file: Some(file),
                    line: Some(line),
                    ..Self::default()
                }
            }
            Author::Person(name) => Self { by: Some(name.to_string()), ..Self::default() },
            Author::Node(name) => Self {
                function: Some("another node".to_owned()),
                node: Some(name.to_string()),
                ..Self::default()
            },
            Author::Bus => Self { function: Some("lost messages of the bus".to_owned()), ..Self::default() },
        }
    }
}

/// The name of the annotated function at a place. In ordinary code it is "direct call".
pub(crate) fn function_at(file: &str, line: u32) -> String {
    let writer =
        submitted::invalidators().into_iter().find(|writer| (writer.file(), writer.line()) == (file, line));
    if let Some(writer) = writer {
        return name_of(writer);
    }
    match submitted::functions().iter().find(|site| (site.file(), site.line()) == (file, line)) {
        Some(site) => site.name().to_owned(),
        None => DIRECT_CALL.to_owned(),
    }
}

/// The function of an `#[invalidates]`, with as much of its module as tells it from other writes.
pub(crate) fn name_of(writer: &Invalidator) -> String {
    let module = writer.module();
    let function = writer.function();
    let mut namesakes = submitted::invalidators();
    namesakes.retain(|other| other.function() == function && other.module() != module);
    // For `app::db::users` these are `::users` and `::db::users`. The shortest that no namesake has is shown.
    let mut endings = module.rmatch_indices("::").map(|(at, _)| &module[at..]);
    let own = endings.find(|ending| !namesakes.iter().any(|other| other.module().ends_with(ending)));
    format!("{}::{function}", own.unwrap_or(module).trim_start_matches(':'))
}

pub(crate) fn scope_name(scope: Scope) -> &'static str {
    match scope {
        Scope::Key => "key",
        Scope::Tag => "tag",
        Scope::Namespace => "function",
        Scope::Prefix => "prefix",
        Scope::Everything => "cache",
    }
}
