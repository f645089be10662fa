//! [`WriteList`]: the open writes in a second tier. `sharing/announcements/` has the rules.
//!
//! The tier keeps the list, so a write is repaired even if all processes have died. Each process reads it
//! each second. After a start, a freeze or an outage, it does so before it uses the tier or its copies.

use std::sync::Weak;
use std::time::Duration;

use super::SecondTier;
use crate::base::error::CacheResult;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::ids::next_id;
use crate::base::platform::Instant;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::sleep::{first_of, system_sleep};
use crate::engine::Engine;
use crate::invalidation::CacheInvalidation;
use crate::lease::ListLease;
use crate::sharing::announcements::{
    Announcements, INTERVAL, ListKeeper, Notice, invalidate_here, random_pause, read_targets, repair,
};
use crate::sharing::bus_worker::with_engine;
use crate::sharing::tier_storage::{OpenWrites, StoredWrite, TierRead};

/// For how long a list counts as current, besides the time of its calls. No lease of a write is shorter.
const MAX_AGE: Duration = Duration::from_secs(2);

pub(super) struct WriteList {
    announcements: Arc<Announcements>,
    lease: ListLease,
    /// Held by the one load that reads an outdated list.
    reading: tokio::sync::Mutex<()>,
    /// A local tier is called from several threads. This keeps a renewal from following a close.
    changing: tokio::sync::Mutex<()>,
    /// The writes whose close has failed.
    unclosed: PlainMutex<Vec<u64>>,
}

/// The list at one moment.
struct Listed {
    began: Instant,
    /// From `next_id`, before the list was read.
    since: u64,
    writes: Vec<(StoredWrite, bool)>,
}

impl WriteList {
    pub(super) fn new(engine: &Engine, lease: ListLease) -> Self {
        Self {
            announcements: Arc::clone(Announcements::of(engine).expect("the builder has prepared them")),
            lease,
            reading: tokio::sync::Mutex::default(),
            changing: tokio::sync::Mutex::default(),
            unclosed: PlainMutex::default(),
        }
    }

    /// Stores the writes that a message opens. A failure leaves them unannounced until their next renewal.
    pub(super) async fn open(&self, tier: &SecondTier, message: &CacheInvalidation) {
        let mut ids: Vec<_> = notices(message).filter_map(|(id, is_open)| is_open.then_some(id)).collect();
        let (Some(sender), false) = (&self.announcements.sender, ids.is_empty()) else { return };
        let Some(stored) = tier.client.config.tier.open_writes() else { return };
        ids.sort_unstable();
        ids.dedup();
        let _turn = if tier.client.is_local() { Some(self.changing.lock().await) } else { None };
        let writes: Vec<_> =
            ids.into_iter().filter_map(|id| Some((id, sender.stored_targets(id)?))).collect();
        if !writes.is_empty() {
            drop(
                tier.client
                    .observe(
                        tier.client.now(),
                        stored.open(&tier.client.names.writes(), &writes, sender.lease),
                    )
                    .await,
            );
        }
    }

    /// Removes the writes that a message closes. Call it after the markers of that message have changed.
    pub(super) async fn close(&self, tier: &Arc<SecondTier>, message: &CacheInvalidation) {
        let ids: Vec<_> = notices(message).filter_map(|(id, is_open)| (!is_open).then_some(id)).collect();
        if ids.is_empty() {
            return;
        }
        if tier.client.is_local() {
            let _turn = self.changing.lock().await;
            return self.remove(tier, ids).await;
        }
        // The write is final already, so its caller does not wait for this round trip.
        let own = Arc::clone(tier);
        tier.client.erase_in_background(async move { own.writes.remove(&own, ids).await });
    }

    async fn remove(&self, tier: &SecondTier, ids: Vec<u64>) {
        let Some(stored) = tier.client.config.tier.open_writes() else { return };
        if tier.client.call(stored.close(&tier.client.names.writes(), &ids)).await.is_err() {
            self.unclosed.lock().extend(ids);
        }
    }

    /// Reads the list each second, until the cache is dropped.
    pub(super) async fn watch(tier: Arc<SecondTier>, engine: Weak<Engine>) {
        system_sleep(random_pause()).await;
        while engine.strong_count() > 0 {
            let list = &tier.writes;
            let unclosed = std::mem::take(&mut *list.unclosed.lock());
            if !unclosed.is_empty() {
                list.remove(&tier, unclosed).await;
            }
            if let Ok(listed) = Self::read(&tier).await {
                with_engine(&engine, |engine| list.follow(&tier, engine, listed));
            }
            system_sleep(INTERVAL).await;
        }
    }

    /// Whether each write that had expired a moment ago is repaired, or has its repair in the queue.
    #[inline]
    pub(super) async fn is_current(&self, tier: &SecondTier, engine: &Engine) -> bool {
        self.lease.is_valid()
            || tier.client.config.tier.open_writes().is_none()
            || planted(PlantedBug::TierIsUsedBeforeItsList)
            || Box::pin(self.read_now(tier, engine)).await
    }

    async fn read_now(&self, tier: &SecondTier, engine: &Engine) -> bool {
        let turn = self.reading.try_lock();
        // On a local tier, the holder may be this very thread: a repair drops values, whose code may load.
        if turn.is_err() && !tier.client.is_local() {
            first_of(self.reading.lock(), system_sleep(tier.client.config.timeout)).await;
            return self.lease.is_valid();
        }
        Self::read(tier).await.map(|listed| self.follow(tier, engine, listed)).is_ok()
    }

    async fn read(tier: &SecondTier) -> CacheResult<Listed> {
        let (began, since) = (Instant::now(), next_id());
        let writes = match tier.client.config.tier.open_writes() {
            None => Vec::new(),
            // Its values stay usable without these files.
            Some(stored) if tier.client.is_local() => Self::read_from(tier, stored).await.unwrap_or_default(),
            Some(stored) => Self::read_from(tier, stored).await?,
        };
        Ok(Listed { began, since, writes })
    }

    /// Each of the two round trips has the whole timeout.
    async fn read_from(tier: &SecondTier, stored: &dyn OpenWrites) -> CacheResult<Vec<(StoredWrite, bool)>> {
        /// These files say nothing about the health of a local tier.
        async fn call<T>(tier: &SecondTier, call: impl Future<Output = CacheResult<T>>) -> CacheResult<T> {
            if tier.client.is_local() { call.await } else { tier.client.call(call).await }
        }
        let name = tier.client.names.writes();
        let writes = call(tier, stored.list(&name)).await?;
        if writes.is_empty() {
            return Ok(Vec::new());
        }
        let ids: Vec<_> = writes.iter().map(|(id, _)| *id).collect();
        Ok(writes.into_iter().zip(call(tier, stored.have_expired(&name, &ids)).await?).collect())
    }

    /// Repairs the writes that have expired.
    fn follow(&self, tier: &SecondTier, engine: &Engine, Listed { began, since, writes }: Listed) {
        let Announcements { sender, found, listed, .. } = &*self.announcements;
        // After a longer call, the lease of a write that has closed meanwhile may have ended.
        let is_prompt = began.elapsed() < MAX_AGE;
        let mut open = Vec::new();
        for ((id, stored), has_expired) in writes {
            let targets = read_targets(&stored);
            let is_running_here = sender.as_ref().is_some_and(|sender| sender.is_open(id));
            let is_own = self.announcements.is_own(id);
            if has_expired && !is_running_here && !planted(PlantedBug::AnnouncementNeverExpires) {
                repair(engine, id, &targets, is_prompt && !is_own);
            }
            if !is_own {
                open.push((id, targets));
            }
        }
        found.follow(since, open.iter().map(|(id, targets)| (*id, &**targets)));
        if engine.checker().is_some() {
            *listed.lock() = open.into_iter().flat_map(|(_, targets)| targets).collect();
        }
        let calls = if tier.client.is_local() {
            Duration::ZERO
        } else {
            tier.client.config.timeout.saturating_mul(2)
        };
        self.lease.renew(began, MAX_AGE.saturating_add(calls));
    }

    /// The read of a `catch_up`, which also invalidates the exact targets of the open writes.
    ///
    /// The list comes first. A write that it lacks has changed its markers, and the read reports those.
    pub(super) async fn catch_up(&self, tier: &SecondTier, engine: &Engine) -> CacheResult<TierRead> {
        let stored =
            tier.client.config.tier.open_writes().filter(|_| !planted(PlantedBug::CatchUpIgnoresOpenWrites));
        let Some(stored) = stored else { return tier.read_for_catch_up().await };
        let found = &self.announcements.found;
        let listed = tier
            .client
            .call(stored.list_and_read(&tier.client.names.writes(), &[tier.client.names.all()]))
            .await;
        let (mut writes, read) = listed.inspect_err(|_| found.become_blind())?;
        writes.retain(|(id, _)| !self.announcements.is_own(*id));
        let open: Vec<_> = writes.iter().map(|(id, stored)| (*id, read_targets(stored))).collect();
        invalidate_here(engine, &found.add(open.iter().map(|(id, targets)| (*id, &**targets))));
        Ok(read)
    }
}

/// The ids of the writes in a message, each with whether it opens or closes.
fn notices(message: &CacheInvalidation) -> impl Iterator<Item = (u64, bool)> {
    message.each().iter().filter_map(Notice::read).map(|notice| match notice {
        Notice::Open { id, .. } => (id, true),
        Notice::Close { id } => (id, false),
    })
}

impl ListKeeper for Arc<SecondTier> {
    fn is_local(&self) -> bool {
        self.client.is_local()
    }

    fn change_now(&self, message: &CacheInvalidation) -> bool {
        SecondTier::change_now(self, message)
    }

    fn has_failed(&self) -> bool {
        self.client.has_last_call_failed()
    }
}
