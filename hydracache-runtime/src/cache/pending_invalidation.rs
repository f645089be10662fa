//! An invalidation that is prepared before a write and applied after it, or at a commit.

use std::panic::Location;

use smallvec::SmallVec;

use crate::audit::OpenWrite;
use crate::audit::process;
use crate::base::error::CacheResult;
use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::engine::{Engine, Initiator, UnconfirmedWrite, invalidate_all};
use crate::invalidation::CacheInvalidation;
use crate::invalidation::receipt::WriteReceipt;

/// A prepared invalidation. It owns its key, so the arguments of the function may be moved in the meantime.
///
/// If the preparation failed, for example because the cache is unknown, `apply` returns that error.
#[derive(Debug, Clone)]
#[must_use = "nothing is invalidated until `apply` is called"]
pub struct PendingInvalidation(CacheResult<Vec<(Arc<Engine>, CacheInvalidation)>>);

impl PendingInvalidation {
    pub(crate) fn new(invalidation: CacheResult<(Arc<Engine>, CacheInvalidation)>) -> Self {
        Self(invalidation.map(|invalidation| vec![invalidation]))
    }

    /// The same invalidation in several caches.
    pub(crate) fn in_all<'a>(caches: impl Iterator<Item = &'a HydraCache>, what: &CacheInvalidation) -> Self {
        Self(Ok(caches.map(|cache| (Arc::clone(&cache.engine), what.clone())).collect()))
    }

    /// Adds invalidations in each of its caches.
    pub(crate) fn and<I: IntoIterator<Item = CacheInvalidation>>(
        mut self,
        more: impl Fn(&Engine) -> I,
    ) -> Self {
        if let Ok(all) = &mut self.0 {
            for at in 0..all.len() {
                let engine = Arc::clone(&all[at].0);
                all.extend(more(&engine).into_iter().map(|what| (Arc::clone(&engine), what)));
            }
        }
        self
    }

    /// Marks the write as unconfirmed. Call it before [`apply`](Self::apply).
    pub(crate) fn mark_unconfirmed(&self, unconfirmed: UnconfirmedWrite) {
        for (engine, what) in self.0.iter().flatten() {
            engine.mark_unconfirmed(what, unconfirmed);
        }
    }

    /// What is invalidated, in any of the caches.
    pub(crate) fn each(&self) -> impl Iterator<Item = &CacheInvalidation> {
        self.0.iter().flatten().map(|(_, what)| what)
    }

    /// Tells the audit of the write at `place`.
    #[inline]
    pub(crate) fn open(all: &[Self], place: &'static Location<'static>) -> OpenWrite {
        process::record_write(place);
        OpenWrite::begin(Some(place), Self::parts(all))
    }

    fn parts(all: &[Self]) -> impl Iterator<Item = (&Arc<Engine>, &CacheInvalidation)> + Clone {
        all.iter().flat_map(|pending| pending.0.iter().flatten()).map(|(engine, what)| (engine, what))
    }

    /// The caches and what to invalidate in each.
    pub(crate) fn into_parts(self) -> CacheResult<Vec<(Arc<Engine>, CacheInvalidation)>> {
        self.0
    }

    /// Invalidates now, here and in the other caches on the bus. `place` is the attribute that asks for it.
    pub(crate) fn apply(all: &[Self], place: &'static Location<'static>) -> WriteReceipt {
        let prepared = all.iter().try_for_each(|pending| pending.0.as_ref().map(drop).map_err(Clone::clone));
        let targets = Self::parts(all).map(|(engine, what)| (&**engine, what, Initiator::At(place)));
        WriteReceipt::new(prepared).and(invalidate_all(&targets.collect::<SmallVec<[_; 4]>>()))
    }
}
