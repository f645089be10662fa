//! Notices a server that answers reads, but accepts no messages.
//!
//! It may have failed to save a snapshot, be a former primary, or be too old. Its stream is then as silent as
//! if nobody wrote, so an idle reader probes it with a write.

use std::sync::atomic::Ordering;

use redis::Value;
use tokio::time::timeout;

use super::{READ_TIMEOUT, Shared};
use crate::redis_server::{Link, is_refused, is_unsupported};

const TOO_OLD: &str = "the server refuses the stream id `0-*`, as Redis 6 does; `RedisBus` needs Redis 7 or \
    newer, or Valkey, so upgrade the server or use `RedisTier`";

/// What the server does with writes.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Writes {
    Accepted,
    /// With the reason.
    Refused(String),
    /// This process may only read, which says nothing about the writers.
    Unknown,
}

impl Shared {
    /// Sends a write that changes nothing, and that a full server accepts.
    pub(super) async fn probe(&self, link: &Link) -> Result<Writes, String> {
        if self.is_too_old() {
            return Ok(Writes::Refused(TOO_OLD.to_owned()));
        }
        let mut trim = redis::cmd("XTRIM");
        trim.arg(&self.stream).arg("MAXLEN").arg(i64::MAX);
        let Ok(answered) = timeout(READ_TIMEOUT, link.ask(trim)).await else {
            return Ok(Writes::Refused(format!("the server did not answer a write within {READ_TIMEOUT:?}")));
        };
        Ok(match answered?.0 {
            answer if is_unsupported(&answer) || is_refused(&answer, "READONLY") => Writes::Unknown,
            Value::ServerError(error) => Writes::Refused(error.to_string()),
            _ => Writes::Accepted,
        })
    }

    pub(super) fn is_too_old(&self) -> bool {
        self.has_refused_id.load(Ordering::Relaxed)
    }

    /// Fails if the answer to `XADD` shows that the server is too old. The version in `INFO` would not do,
    /// because compatible servers report arbitrary ones.
    pub(super) fn check_id_support(&self, answer: &Value) -> Result<(), String> {
        let refuses_id = match answer {
            Value::ServerError(error) => error.details().unwrap_or_default().contains("Invalid stream ID"),
            _ => false,
        };
        let was_known = self.has_refused_id.swap(refuses_id, Ordering::Relaxed);
        if !refuses_id {
            return Ok(());
        }
        if !was_known {
            tracing::error!("no invalidation reaches other processes: {TOO_OLD}");
        }
        Err(TOO_OLD.to_owned())
    }
}
