//! The open writes of a cache.
//!
//! | name | is |
//! |---|---|
//! | `CACHE:w` | a hash from the id of each write to its targets, without a TTL |
//! | `CACHE:w:ID` | a key that exists while the lease of that write lasts |
//!
//! A close leaves the key of the lease. Otherwise a write that closes while the list is read would seem to
//! have expired.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use hydracache_runtime::bus_support::{OpenWrites, StoredWrite};
use hydracache_runtime::{CacheResult, Error, TierRead};
use redis::{Pipeline, Value};

use super::RedisTier;
use super::commands::is_moving;
use super::limitations::{NO_HASHES, NO_WRITES};
use super::session::Session;
use crate::redis_server::{accepted, is_full, is_refused, is_unsupported};

/// How long the commands are left out after a refusal. Each attempt is a denial in the log of the server.
const TRY_AGAIN_AFTER: Duration = Duration::from_mins(1);

/// When the server has last refused a command for hashes.
#[derive(Debug, Default)]
pub(super) struct Refusal(Mutex<Option<Instant>>);

impl Refusal {
    fn last(&self) -> std::sync::MutexGuard<'_, Option<Instant>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn is_recent(&self) -> bool {
        self.last().is_some_and(|at| at.elapsed() < TRY_AGAIN_AFTER)
    }

    /// The answer to a command for hashes. `None` if the server does not allow it.
    fn check(&self, session: &Session, answer: Value) -> CacheResult<Option<Value>> {
        if is_unsupported(&answer) || is_refused(&answer, "WRONGTYPE") {
            *self.last() = Some(Instant::now());
            session.limitations.set(NO_HASHES, true);
            return Ok(None);
        }
        // The other commands have had a whole period to be refused again.
        if self.last().take_if(|at| at.elapsed() > 2 * TRY_AGAIN_AFTER).is_some() {
            session.limitations.set(NO_HASHES, false);
        }
        accepted(answer).map(Some).map_err(Error::Backend)
    }

    /// The writes in an answer to `HGETALL`.
    fn writes_in(&self, session: &Session, answer: Value) -> CacheResult<Vec<StoredWrite>> {
        let Some(answer) = self.check(session, answer)? else { return Ok(Vec::new()) };
        let fields: std::collections::HashMap<Vec<u8>, Vec<u8>> =
            redis::from_redis_value(answer).map_err(|error| Error::Backend(error.to_string()))?;
        let id_in = |field: &[u8]| u64::from_str_radix(str::from_utf8(field).ok()?, 16).ok();
        Ok(fields.into_iter().filter_map(|(field, targets)| Some((id_in(&field)?, targets))).collect())
    }
}

fn field_of(id: u64) -> String {
    format!("{id:016x}")
}

fn lease_of(list: &str, id: u64) -> String {
    format!("{list}:{}", field_of(id))
}

#[async_trait]
impl OpenWrites for RedisTier {
    async fn open(&self, list: &str, writes: &[StoredWrite], lease: Duration) -> CacheResult<()> {
        let session = self.connector()?.session_after_attempt().await?;
        let commands = session.commands();
        let mut pipeline = Pipeline::new();
        let mut add = commands.on("HSET", list);
        // The leases come first, because a write without one has expired.
        for (id, targets) in writes {
            pipeline.add_command(commands.set_lease(&lease_of(list, *id), lease));
            add.arg(field_of(*id)).arg(targets);
        }
        let mut answers = session.link.ask_each(pipeline.add_command(add)).await.map_err(Error::Backend)?;
        let Some((added, _)) = answers.pop() else { return Ok(()) };
        if is_refused(&added, "OOM") || answers.iter().any(|(answer, _)| is_full(answer)) {
            session.limitations.set(NO_WRITES, true);
            return Ok(());
        }
        self.refusal.check(&session, added).map(drop)
    }

    async fn close(&self, list: &str, ids: &[u64]) -> CacheResult<()> {
        let session = self.session().await?;
        let mut remove = session.commands().on("HDEL", list);
        remove.arg(ids.iter().map(|id| field_of(*id)).collect::<Vec<_>>());
        let (removed, _) = session.link.ask(remove).await.map_err(Error::Backend)?;
        self.refusal.check(&session, removed).map(drop)
    }

    async fn list(&self, list: &str) -> CacheResult<Vec<StoredWrite>> {
        let session = self.session().await?;
        let (all, _) =
            session.link.ask(session.commands().on("HGETALL", list)).await.map_err(Error::Backend)?;
        self.refusal.writes_in(&session, all)
    }

    async fn have_expired(&self, list: &str, ids: &[u64]) -> CacheResult<Vec<bool>> {
        let session = self.session().await?;
        let names: Vec<_> = ids.iter().map(|id| lease_of(list, *id)).collect();
        let leases = read_leases(&session, &names).await.map_err(Error::Backend)?;
        Ok(leases.iter().map(Option::is_none).collect())
    }

    async fn list_and_read(
        &self,
        list: &str,
        markers: &[String],
    ) -> CacheResult<(Vec<StoredWrite>, TierRead)> {
        let session = self.session().await?;
        let (all, read) = session
            .read_after(session.commands().on("HGETALL", list), markers)
            .await
            .map_err(Error::Backend)?;
        Ok((self.refusal.writes_in(&session, all)?, read))
    }
}

/// While a slot moves, no node accepts a command with names of which only some have moved.
async fn read_leases(session: &Session, names: &[String]) -> Result<Vec<Option<Vec<u8>>>, String> {
    let mut answers = vec![session.link.ask(session.commands().on_all("MGET", names)).await?];
    if is_moving(&answers[0].0) {
        let mut one_by_one = Pipeline::new();
        for name in names {
            one_by_one.add_command(session.commands().on("MGET", name));
        }
        answers = session.link.ask_each(&one_by_one).await?;
    }
    let mut leases = Vec::new();
    for (answer, _) in answers {
        let some: Vec<_> = redis::from_redis_value(accepted(answer)?).map_err(|error| error.to_string())?;
        leases.extend(some);
    }
    Ok(leases)
}
