//! Notices a server that answers reads, but accepts no messages.
//!
//! It may have failed to save a snapshot, be full, be a former primary, or be too old. Its stream is then as
//! silent as if nobody wrote, so an idle reader probes it with a write, and looks at its `INFO`.

use std::sync::atomic::Ordering;
use std::sync::{Mutex, PoisonError};

use redis::Value;
use tokio::time::timeout;

use super::{READ_TIMEOUT, Shared};
use crate::redis_server::{Link, info_field, is_refused, is_unsupported};

const TOO_OLD: &str = "the server refuses the stream id `0-*`, as Redis 6 does; `RedisBus` needs Redis 7 or \
    newer, or Valkey, so upgrade the server or use `RedisTier`";
const FULL: &str = "the server is full, and then only a script can publish; free some memory, or allow `XTRIM` \
    and `EVAL`";
const NO_REPLICAS: &str = "the server has no replica, but `min-replicas-to-write` requires one";
const FAILED_TO_SAVE: &str = "the server has failed to save its data, which stops writes by default; repair its \
    disk, or allow `PING`, which shows whether it does";

/// What the server does with writes.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Writes {
    Accepted,
    /// With the reason.
    Refused(String),
    /// This process may only read, and nothing suggests that the writers are refused.
    Unknown,
}

/// How often a server has refused a command.
#[derive(Debug, Default, Clone, Copy)]
struct Refusals {
    /// `XADD`, for any reason. A user who may only read raises this count too.
    adds: u64,
    /// Any command, for lack of memory.
    for_memory: u64,
}

/// Tells from the server's [`Refusals`] whether a full server turns a writer away.
///
/// A writer that may run a script is refused once, and then its message arrives. Any other keeps trying.
#[derive(Debug, Default)]
pub(super) struct RefusedAdds(Mutex<LastProbe>);

#[derive(Debug, Default)]
struct LastProbe {
    highest_message: u64,
    /// The counts when a message had last arrived through a full server.
    explained: Refusals,
}

impl RefusedAdds {
    /// Whether both counts are above the explained ones. They are `None` while the server is not full.
    fn are_unexplained(&self, counts: Option<Refusals>, highest_message: u64) -> bool {
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let has_new_message = highest_message > last.highest_message;
        last.highest_message = last.highest_message.max(highest_message);
        let Some(now) = counts else { return false };
        // A restart or `CONFIG RESETSTAT` lowers the counts.
        if has_new_message || now.adds < last.explained.adds || now.for_memory < last.explained.for_memory {
            last.explained = now;
        }
        now.adds > last.explained.adds && now.for_memory > last.explained.for_memory
    }
}

impl Shared {
    /// `may_write` is `false` after [`Writes::Unknown`]: each further write would be a denial in the server's
    /// log.
    pub(super) async fn probe(&self, link: &Link, may_write: bool) -> Result<Writes, String> {
        if self.is_too_old() {
            return Ok(Writes::Refused(TOO_OLD.to_owned()));
        }
        let probe = async {
            let writes = if may_write { self.try_write(link).await? } else { Writes::Unknown };
            if writes != Writes::Unknown {
                return Ok(writes);
            }
            Ok(self.refusal_in_info(link).await?.map_or(Writes::Unknown, Writes::Refused))
        };
        timeout(READ_TIMEOUT, probe).await.unwrap_or_else(|_| {
            Ok(Writes::Refused(format!("the server did not answer a write within {READ_TIMEOUT:?}")))
        })
    }

    /// Sends a write that changes nothing, and that a full server accepts. `XADD` needs a script there.
    async fn try_write(&self, link: &Link) -> Result<Writes, String> {
        let mut trim = redis::cmd("XTRIM");
        trim.arg(&self.stream).arg("MAXLEN").arg(i64::MAX);
        let ((answer, _), stats) = tokio::try_join!(link.ask(trim), info(link, &["stats"]))?;
        Ok(match answer {
            answer if is_unsupported(&answer) || is_refused(&answer, "READONLY") => Writes::Unknown,
            Value::ServerError(error) => Writes::Refused(error.to_string()),
            _ if self.is_too_full(link, &stats).await? && !runs_scripts(link).await? => {
                Writes::Refused(FULL.to_owned())
            }
            _ => Writes::Accepted,
        })
    }

    /// Why the server may refuse writes, as far as a user can tell who may not try one.
    async fn refusal_in_info(&self, link: &Link) -> Result<Option<String>, String> {
        let info = &info(link, &["stats", "replication", "persistence"]).await?;
        if self.is_too_full(link, info).await? {
            return Ok(Some(FULL.to_owned()));
        }
        // The server lists this field only if it requires replicas.
        if info_field(info, "min_slaves_good_slaves") == Some("0") {
            return Ok(Some(NO_REPLICAS.to_owned()));
        }
        let saves = ["rdb_last_bgsave_status", "aof_last_write_status"];
        if !saves.iter().any(|status| info_field(info, status) == Some("err")) {
            return Ok(None);
        }
        // A server that stops writes for this reason refuses `PING` too.
        Ok(match link.ask(redis::cmd("PING")).await?.0 {
            answer if is_unsupported(&answer) => Some(FAILED_TO_SAVE.to_owned()),
            Value::ServerError(error) => Some(error.to_string()),
            _ => None,
        })
    }

    /// Whether a writer is refused for lack of memory. A full server alone does not show that, because the
    /// writers may have the rights for a script even if this user does not.
    async fn is_too_full(&self, link: &Link, stats: &str) -> Result<bool, String> {
        let mut counts = None;
        if is_full(link, stats).await? {
            let info = info(link, &["commandstats", "errorstats"]).await?;
            // Without the count, any writer may have been refused.
            let Some(adds) = refused_adds(&info) else { return Ok(true) };
            counts = Some(Refusals { adds, for_memory: refusals_for_memory(&info).unwrap_or(adds) });
        }
        Ok(self.refused_adds.are_unexplained(counts, self.highest.load(Ordering::Relaxed)))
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

/// Whether the server stays above its `maxmemory`. `used_memory` would not do: a server that evicts exceeds
/// the limit again and again, and still accepts writes.
async fn is_full(link: &Link, stats: &str) -> Result<bool, String> {
    if info_field(stats, "current_eviction_exceeded_time").is_none_or(|millis| millis == "0") {
        return Ok(false);
    }
    // That time keeps running if the limit is removed while the server is full.
    Ok(info_field(&info(link, &["memory"]).await?, "maxmemory") != Some("0"))
}

/// How often the server has refused `XADD`. `None` if it does not say.
fn refused_adds(commands: &str) -> Option<u64> {
    // A command that was never called has no line.
    let Some(of_add) = info_field(commands, "cmdstat_xadd") else {
        return commands.contains("rejected_calls=").then_some(0);
    };
    of_add.split(',').find_map(|figure| figure.strip_prefix("rejected_calls="))?.parse().ok()
}

/// How often the server has refused any command for lack of memory. `None` if it does not say.
fn refusals_for_memory(errors: &str) -> Option<u64> {
    let Some(of_memory) = info_field(errors, "errorstat_OOM") else {
        // With too many kinds of errors, the server stops counting them.
        return (errors.contains("# Errorstats") && !errors.contains("ERRORSTATS_DISABLED")).then_some(0);
    };
    of_memory.strip_prefix("count=")?.parse().ok()
}

async fn runs_scripts(link: &Link) -> Result<bool, String> {
    let mut script = redis::cmd("EVAL");
    script.arg("return 1").arg(0);
    Ok(!is_unsupported(&link.ask(script).await?.0))
}

/// Empty if the server does not offer the command.
async fn info(link: &Link, sections: &[&str]) -> Result<String, String> {
    if !link.takes_info() {
        return Ok(String::new());
    }
    let mut info = redis::cmd("INFO");
    info.arg(sections);
    Ok(redis::from_redis_value(link.ask(info).await?.0).unwrap_or_default())
}
