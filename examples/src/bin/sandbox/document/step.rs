//! One step of a scenario.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Options, Setup, Span};

/// An action with its arguments. The README of the sandbox says which action takes which.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Step {
    #[serde(skip)]
    pub(crate) line: u64,
    pub(crate) name: Option<String>,
    pub(crate) action: Action,
    pub(crate) caller: Option<String>,
    pub(crate) callers: Option<usize>,
    pub(crate) node: Option<String>,
    pub(crate) id: Option<u64>,
    pub(crate) key: Option<String>,
    /// Spreads the reads over this many keys: `key:0`, `key:1`, and so on.
    pub(crate) keys: Option<usize>,
    /// The row that a read loads, if it differs from the key.
    pub(crate) row: Option<String>,
    pub(crate) value: Option<String>,
    pub(crate) tag: Option<String>,
    pub(crate) tags: Option<Vec<String>>,
    /// Replaces the options of the setup.
    pub(crate) options: Option<Options>,
    pub(crate) via: Option<Via>,
    pub(crate) fault: Option<Fault>,
    pub(crate) time: Option<Span>,
    pub(crate) to: Option<Channel>,
    pub(crate) metric: Option<String>,
    pub(crate) repeat: Option<usize>,
    /// The next step begins without waiting for this one.
    pub(crate) background: Option<bool>,
    /// Repeats the step until its expectations hold.
    pub(crate) eventually: Option<bool>,
    pub(crate) expected_source: Option<String>,
    pub(crate) expected_value: Option<String>,
    pub(crate) expected_missing: Option<bool>,
    /// A part of the message.
    pub(crate) expected_error: Option<String>,
}

impl Step {
    pub(crate) fn caller(&self) -> &str {
        self.caller.as_deref().unwrap_or("Caller")
    }

    pub(crate) fn callers(&self) -> usize {
        self.callers.unwrap_or(1)
    }

    pub(crate) fn repeat(&self) -> usize {
        self.repeat.unwrap_or(1)
    }

    pub(crate) fn key(&self) -> &str {
        self.key.as_deref().unwrap_or_default()
    }

    pub(crate) fn value(&self) -> &str {
        self.value.as_deref().unwrap_or_default()
    }

    pub(crate) fn tags(&self) -> &[String] {
        self.tags.as_deref().unwrap_or_default()
    }

    pub(crate) fn time(&self) -> Duration {
        self.time.unwrap_or_default().0
    }

    pub(crate) fn via(&self) -> Via {
        self.via.unwrap_or(Via::Cache)
    }

    pub(crate) fn options(&self, setup: &Setup) -> Options {
        self.options.unwrap_or(setup.options)
    }

    /// Spells out the actions that are short for others.
    pub(super) fn expand(&mut self) {
        let Some(key) = self.id.take().map(|id| format!("user:{id}")) else { return };
        match self.action {
            Action::LoadUser => {
                self.tags = Some(vec![key.clone(), "users".to_owned()]);
                (self.action, self.key) = (Action::Read, Some(key));
            }
            Action::UpsertUser => (self.action, self.key) = (Action::Write, Some(key)),
            _ => (self.action, self.tag) = (Action::Invalidate, Some(key)),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Action {
    Read,
    Get,
    Contains,
    Put,
    Invalidate,
    Flush,
    Evict,
    Reset,
    Write,
    Begin,
    Commit,
    Rollback,
    Slow,
    Hang,
    Fail,
    Recover,
    Advance,
    Wait,
    Cut,
    Reconnect,
    Kill,
    Stop,
    Start,
    Leave,
    FindOwner,
    Listen,
    Heard,
    Count,
    LoadUser,
    UpsertUser,
    InvalidateUser,
}

/// The code that a read goes through.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Via {
    Cache,
    Hand,
    Typed,
    Function,
    Double,
    Router,
    ReadThrough,
    OwnerLoad,
}

impl Via {
    pub(crate) fn asks_peers(self) -> bool {
        matches!(self, Self::Router | Self::ReadThrough | Self::OwnerLoad)
    }
}

/// What is wrong with a request to the owner of a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Fault {
    MissingLoader,
    StaleGeneration,
    WrongOwner,
}

/// What a listener subscribes to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Channel {
    Mutations,
    Access,
    Callback,
}
