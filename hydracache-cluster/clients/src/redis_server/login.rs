//! Tells a refused login from a server that is down. Only the second goes away by itself.

use std::sync::Arc;

use hydracache_runtime::bus_support::LoginCheck;
use redis::{AsyncConnectionConfig, Cmd, RedisError};
use tokio::sync::Notify;

use super::RedisServer;
use crate::background::Background;

/// Why an attempt to connect has failed.
pub(crate) struct NotConnected {
    pub(super) problem: String,
    /// A server has answered that the login is wrong or missing.
    pub(super) is_login_refused: bool,
}

impl NotConnected {
    /// `problem` describes `error`.
    pub(super) fn after(error: &RedisError, problem: String) -> Self {
        Self { problem, is_login_refused: refuses_login(error) }
    }
}

/// Whether a server has answered that the login is wrong or missing.
pub(super) fn refuses_login(error: &RedisError) -> bool {
    matches!(error.code(), Some("WRONGPASS" | "NOAUTH"))
}

impl From<String> for NotConnected {
    fn from(problem: String) -> Self {
        Self { problem, is_login_refused: false }
    }
}

impl From<NotConnected> for String {
    fn from(failure: NotConnected) -> Self {
        failure.problem
    }
}

impl RedisServer {
    /// Starts one attempt to connect, only to see whether the login is refused. `probe` is as in
    /// [`open`](Self::open).
    pub(crate) fn check_login(&self, probe: Cmd, background: &Background) -> LoginCheck {
        let server = self.clone();
        let attempt = background.spawn(async move {
            let config = |_: &Arc<Notify>| AsyncConnectionConfig::new().set_response_timeout(None);
            server.open(&probe, config).await.err()
        });
        Box::pin(async move {
            let NotConnected { problem, is_login_refused } = attempt.await.ok()??;
            is_login_refused.then(|| format!("Redis refuses the login: {problem}"))
        })
    }
}
