//! Tells settings that a server refuses from a server that is down. Only the second goes away by itself.

use std::sync::Arc;

use hydracache_runtime::bus_support::{Finding, LoginCheck};
use redis::{AsyncConnectionConfig, Cmd, RedisError};
use tokio::sync::Notify;

use super::RedisServer;
use crate::background::Background;

/// How the client begins its error for any failure of `SELECT`. It drops the code, and keeps the text.
const SELECT_FAILED: &str = "Redis server refused to switch database";

/// Parts of the lasting answers to `SELECT`. Others pass, such as those of a busy or a full server.
const NO_SUCH_DATABASE: [&str; 5] =
    ["out of range", "invalid DB index", "not allowed in cluster mode", "permissions to", "unknown command"];

/// Why an attempt to connect has failed.
pub(crate) struct NotConnected {
    pub(super) problem: String,
    pub(super) refusal: Option<Refusal>,
}

/// What a server has refused, and will refuse again.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Refusal {
    /// It is wrong or missing.
    Login,
    Database,
    /// The user has no right to the command of the probe, or to its key.
    Probe,
}

impl Refusal {
    /// For an error in the first commands of a connection.
    pub(super) fn of_greeting(error: &RedisError) -> Option<Self> {
        let text = error.to_string();
        let select_says = |answer: &str| text.starts_with(SELECT_FAILED) && text.contains(answer);
        if matches!(error.code(), Some("WRONGPASS" | "NOAUTH")) || select_says("Authentication required") {
            Some(Self::Login)
        } else if NO_SUCH_DATABASE.into_iter().any(select_says) {
            Some(Self::Database)
        } else {
            None
        }
    }

    pub(super) fn of_probe(error: &RedisError) -> Option<Self> {
        if error.code() == Some("NOPERM") { Some(Self::Probe) } else { Self::of_greeting(error) }
    }

    fn finding(self, problem: &str, access: &Access) -> Finding {
        let Access { keys, type_name, .. } = access;
        match self {
            Self::Login => Finding::new(
                format_args!("Redis refuses the login: {problem}"),
                format_args!("correct the user and the password"),
            ),
            Self::Database => Finding::new(
                format_args!("Redis refuses the database: {problem}"),
                format_args!("correct or remove its number in the URL, and allow the user `SELECT`"),
            ),
            Self::Probe => Finding::new(
                format_args!("Redis refuses access to its keys: {problem}"),
                format_args!(
                    "give the user `~{keys}`, and the commands that the documentation of `{type_name}` lists"
                ),
            ),
        }
    }
}

/// What a tier or a bus needs of its server.
pub(crate) struct Access {
    /// As in [`RedisServer::open`]. A user with the right to one of them may start.
    pub(crate) probes: Vec<Cmd>,
    /// The pattern of its keys.
    pub(crate) keys: String,
    /// The type whose documentation lists the commands.
    pub(crate) type_name: &'static str,
}

impl From<String> for NotConnected {
    fn from(problem: String) -> Self {
        Self { problem, refusal: None }
    }
}

impl From<NotConnected> for String {
    fn from(failure: NotConnected) -> Self {
        failure.problem
    }
}

impl RedisServer {
    /// Starts to connect, only to see whether that can ever work.
    pub(crate) fn check_login(&self, access: Access, background: &Background) -> LoginCheck {
        let server = self.clone();
        let attempt = background.spawn(async move { server.refusal_of(&access).await });
        Box::pin(async move { attempt.await.ok()? })
    }

    async fn refusal_of(&self, access: &Access) -> Option<Finding> {
        let config = |_: &Arc<Notify>| AsyncConnectionConfig::new().set_response_timeout(None);
        let mut finding = None;
        for probe in &access.probes {
            let NotConnected { problem, refusal } = self.open(probe, config).await.err()?;
            finding = Some(refusal?.finding(&problem, access));
            if refusal != Some(Refusal::Probe) {
                break;
            }
        }
        finding
    }
}
