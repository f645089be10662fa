//! Invalidations to and from the tier.
//!
//! They take the way of an invalidation bus: a queue keeps them in order until the tier has accepted them,
//! callers can wait for that, and if too many wait, one change of everything replaces them. See
//! `bus_worker/`.
//!
//! A local tier gets them at once, on the thread of the caller. Only its sync takes the queue, and an
//! invalidation that has failed.

use std::future::pending;
use std::panic::{AssertUnwindSafe, catch_unwind};

use async_trait::async_trait;

use super::{SecondTier, TierConfig};
use crate::engine::{Engine, Frame, Initiator};
use crate::error::{CacheResult, Error};
use crate::invalidation::{
    CacheInvalidation, CacheInvalidationBus, CacheInvalidationMessage, CacheInvalidationReceive,
    CacheInvalidationReceiver,
};
use crate::sync::{Arc, AtomicU64, PlainMutex, block_on};
use crate::tier::{Counts, Names, NearCopies};
use crate::time::clock::{SystemClock, Tick};

/// The publisher of events about invalidations in other processes.
pub(super) const TIER: &str = "second tier";

impl Engine {
    /// Connects the cache to its second tier and starts the thread that sends invalidations.
    pub(crate) fn join_tier(self: &Arc<Self>, config: TierConfig) -> Result<(), Error> {
        self.version_table();
        let names = Names::new(&self.config().name);
        let near = self.near_copies(&config);
        self.join_tier_bus(|worker| {
            let tier = Arc::new(SecondTier {
                names,
                config,
                clock: SystemClock::new(),
                breaker: PlainMutex::default(),
                last_error: PlainMutex::default(),
                counts: Counts::default(),
                unqueued: AtomicU64::new(0),
                pauses: AtomicU64::new(0),
                near: near.clone(),
                caught_up: Arc::default(),
                worker,
                unsent: Arc::clone(self.unsent()),
            });
            let _ = self.second_tier.set(Arc::clone(&tier));
            Arc::new(Publisher(tier))
        })?;
        self.second_tier.get().expect("it was just set").config.tier.start(near)
    }

    fn near_copies(self: &Arc<Self>, config: &TierConfig) -> NearCopies {
        let engine = Arc::downgrade(self);
        let report = move |marker: Option<&str>| {
            let Some(engine) = engine.upgrade() else { return };
            // Dropping a value is user code and may panic. The tier must go on.
            let reported =
                catch_unwind(AssertUnwindSafe(|| Frame::empty().enter(|| engine.on_report(marker))));
            if reported.is_err() {
                tracing::error!(
                    "a cached value panicked when it was dropped after an invalidation from the second tier"
                );
            }
        };
        NearCopies::new(Arc::clone(&self.config().clock), config.near_lease, Arc::new(report))
    }

    /// Invalidates what depends on a marker of the tier that has changed.
    fn on_report(&self, marker: Option<&str>) {
        let by = Initiator::Node(TIER);
        let Some(marker) = marker else { return self.flush(by) };
        let tier = self.second_tier.get();
        for what in tier.into_iter().flat_map(|tier| tier.names.invalidations_of(marker)) {
            if let Err(error) = self.carry_out(&what, by) {
                tracing::debug!(%error, "ignored a change in the second tier whose key or tag is too long");
            }
        }
    }
}

impl SecondTier {
    /// Changes the markers before it returns, if the tier is local. Returns whether it has.
    pub(in crate::engine) fn change_now(&self, what: &CacheInvalidation) -> bool {
        self.config.tier.is_local() && block_on(self.change(what)).is_ok()
    }

    async fn change(&self, what: &CacheInvalidation) -> CacheResult<()> {
        let markers = self.names.of_invalidation(what);
        if markers.is_empty() {
            return Ok(());
        }
        // Also while the circuit breaker is open: this is how the cache learns that the tier is back.
        self.observe(Tick::of(&self.clock), self.config.tier.change(&markers, self.config.marker_ttl())).await
    }
}

/// Changes the markers of the tier.
#[derive(Debug)]
struct Publisher(Arc<SecondTier>);

#[async_trait]
impl CacheInvalidationBus for Publisher {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        if *message.invalidation() == CacheInvalidation::Position {
            return Ok(());
        }
        self.0.change(message.invalidation()).await?;
        self.0.config.tier.sync().await
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        Box::new(Silent)
    }
}

/// Receives nothing: the tier reports changes through [`NearCopies`].
struct Silent;

#[async_trait]
impl CacheInvalidationReceiver for Silent {
    async fn recv(&mut self) -> CacheInvalidationReceive {
        pending().await
    }
}
