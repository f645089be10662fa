//! The bus of a cluster, closed to processes that were replaced.

use std::ops::RangeInclusive;

use async_trait::async_trait;

use super::session::Session;
use crate::base::error::CacheResult;
use crate::base::sync::Arc;
use crate::invalidation::CacheInvalidationMessage;
use crate::problem::{Finding, ProblemKind};
use crate::sharing::bus::{BusConnection, CacheInvalidationBus, CacheInvalidationReceiver};

/// Refuses the messages of a node whose id was taken over by a newer generation. Everybody can receive.
#[derive(Debug)]
pub(crate) struct FencedBus {
    session: Arc<Session>,
    bus: Arc<dyn CacheInvalidationBus>,
}

impl FencedBus {
    pub(crate) fn new(session: Arc<Session>, bus: Arc<dyn CacheInvalidationBus>) -> Self {
        Self { session, bus }
    }
}

#[async_trait]
impl CacheInvalidationBus for FencedBus {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        self.session.check_current()?;
        self.bus.publish(message).await
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        self.bus.subscribe()
    }

    fn needs_thread(&self) -> Option<std::thread::ThreadId> {
        self.bus.needs_thread()
    }

    fn max_batch_bytes(&self) -> Option<usize> {
        self.bus.max_batch_bytes()
    }

    fn announces_writes(&self) -> bool {
        self.bus.announces_writes()
    }

    fn check_login(&self) -> Option<crate::sharing::bus::LoginCheck> {
        self.bus.check_login()
    }

    fn setup_problems(&self) -> Vec<(ProblemKind, Finding)> {
        self.bus.setup_problems()
    }

    fn connection(&self) -> Option<Arc<dyn BusConnection>> {
        self.bus.connection()
    }

    async fn replay(
        &self,
        publisher: &str,
        generation: u64,
        sequences: RangeInclusive<u64>,
    ) -> CacheResult<Option<Vec<CacheInvalidationMessage>>> {
        self.bus.replay(publisher, generation, sequences).await
    }
}
