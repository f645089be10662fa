//! Checkpoints: up to where a log of invalidations, such as an outbox, has been applied to the tier.
//!
//! Each process reads the whole log for its own memory. The tier is shared, so one of them applies each part
//! there and moves the checkpoint. A new process continues from it.

use std::time::Duration;

use super::SecondTier;
use super::load_locks::{HeldLock, Wait};
use super::second_tier;
use crate::base::error::CacheResult;
use crate::base::sync::{Arc, Ordering};
use crate::engine::Engine;
use crate::sharing::bus_worker::Link;
use crate::sharing::link;
use crate::sharing::tier_storage::{Token, read_checkpoint, write_checkpoint};

/// How long a process waits for the turn of another one. Then both apply the same invalidations.
const TURN_TIMEOUT: Duration = Duration::from_secs(2);

/// A position in a log, stored in the second tier of a cache. The tier may lose it.
#[derive(Debug)]
pub struct Checkpoint {
    engine: Arc<Engine>,
    tier: Arc<SecondTier>,
    name: String,
}

/// The right to move a checkpoint. Others wait until it is dropped.
#[derive(Debug)]
pub struct Turn {
    position: Option<String>,
    token: Token,
    _lock: Option<HeldLock>,
}

/// While it exists, the cache reads nothing from its tier. Invalidations still go there.
#[derive(Debug)]
pub struct TierPause(Arc<SecondTier>);

impl Drop for TierPause {
    fn drop(&mut self) {
        self.0.follower_pauses.fetch_sub(1, Ordering::AcqRel);
    }
}

/// `None` without a second tier.
pub(crate) fn checkpoint(engine: &Arc<Engine>, name: &str) -> Option<Checkpoint> {
    let tier = Arc::clone(second_tier(engine)?);
    Some(Checkpoint { engine: Arc::clone(engine), name: tier.client.names.checkpoint(name), tier })
}

impl Checkpoint {
    /// Keeps the cache from reading its tier.
    pub fn pause(&self) -> TierPause {
        self.tier.follower_pauses.fetch_add(1, Ordering::AcqRel);
        TierPause(Arc::clone(&self.tier))
    }

    /// The stored position.
    ///
    /// # Errors
    ///
    /// If the tier does not answer.
    pub async fn position(&self) -> CacheResult<Option<String>> {
        Ok(self.read(None).await?.position)
    }

    /// Waits until no other process moves the checkpoint, for at most two seconds.
    ///
    /// # Errors
    ///
    /// If the tier does not answer.
    pub async fn take_turn(&self) -> CacheResult<Turn> {
        let lock = self.tier.load_locks.take_beside(&self.name, &mut Wait::new(&|| TURN_TIMEOUT), true).await;
        self.read(lock).await
    }

    /// Reads the checkpoint. The turn keeps `lock`, and the token of the record that `finish` may replace.
    async fn read(&self, lock: Option<HeldLock>) -> CacheResult<Turn> {
        let present = self.tier.client.read_record(&self.name).await?;
        let position = present.as_ref().and_then(|(stored, _)| read_checkpoint(stored)).map(str::to_owned);
        Ok(Turn { position, token: Token::of_present(present.as_ref()), _lock: lock })
    }

    /// Waits until the tier has accepted the invalidations of this process, and then stores the position.
    ///
    /// # Errors
    ///
    /// If it has not accepted them. A position that is not stored only costs invalidations.
    pub async fn finish(&self, turn: Turn, position: Option<&str>) -> CacheResult<()> {
        if let Some(sent) = link(&self.engine).and_then(Link::last_ticket) {
            sent.await?;
        }
        if let Some(position) = position {
            let new = Some((write_checkpoint(position), self.tier.client.config.marker_ttl()));
            drop(self.tier.client.replace(&self.name, &turn.token, new).await);
        }
        Ok(())
    }
}

impl Turn {
    /// The stored position.
    pub fn position(&self) -> Option<&str> {
        self.position.as_deref()
    }
}
