//! [`Announcement`]: other processes know that a write is open. `sharing/announcements/` has the rules.

use crate::base::sync::Arc;
use crate::engine::{Engine, Reach};
use crate::invalidation::CacheInvalidation;
use crate::invalidation::announced::Announced;

/// One write, with its id in each cache that announces writes. Dropping it closes the write, so drop it after
/// the invalidations.
#[derive(Debug, Default)]
pub(crate) struct Announcement(Vec<(Arc<Engine>, u64)>);

impl Announcement {
    pub(crate) fn add(&mut self, engine: &Arc<Engine>, what: &CacheInvalidation, reach: Reach) {
        if let Some(announcer) = engine.announcer() {
            announcer.add(engine, self.id_in(engine, || announcer.begin()), what, reach);
        }
    }

    /// For a target with `within`.
    pub(crate) fn add_lagging(&mut self, engine: &Arc<Engine>, what: &CacheInvalidation) {
        if let Some(announcer) = engine.announcer() {
            announcer.add_lagging(engine, self.id_in(engine, || announcer.begin()), what);
        }
    }

    fn id_in(&mut self, engine: &Arc<Engine>, begin: impl FnOnce() -> u64) -> u64 {
        match self.0.iter().rfind(|(known, _)| Arc::ptr_eq(known, engine)) {
            Some((_, id)) => *id,
            None => self.0.push_mut((Arc::clone(engine), begin())).1,
        }
    }

    /// Makes two announcements close together.
    pub(crate) fn join(&mut self, mut other: Self) {
        self.0.append(&mut other.0);
    }

    /// Sends the targets that were added since the last call.
    pub(crate) fn send(&self) {
        for (engine, id) in &self.0 {
            if let Some(announcer) = engine.announcer() {
                announcer.send(engine, Some(*id));
            }
        }
    }

    /// Makes `announced` wait for all that was sent.
    pub(crate) fn add_confirmations_to(&self, announced: &mut Announced) {
        for (engine, id) in &self.0 {
            if let Some((ticket, timeout)) = engine.announcer().and_then(|it| it.confirmation(engine, *id)) {
                announced.add(ticket, timeout);
            }
        }
    }

    /// Closes the write in one cache, at the end of the message that has its invalidations.
    pub(super) fn close_in(&mut self, cache: &Engine, message: &mut Vec<CacheInvalidation>) {
        for (engine, id) in self.0.extract_if(.., |(engine, _)| engine.id() == cache.id()) {
            message.extend(engine.announcer().and_then(|announcer| announcer.closing(&engine, id)));
        }
    }

    /// Closes the announcement in a message with one invalidation, and returns that message.
    pub(super) fn close_after(&mut self, cache: &Engine, what: CacheInvalidation) -> CacheInvalidation {
        if self.0.is_empty() {
            return what;
        }
        let mut message = vec![what];
        self.close_in(cache, &mut message);
        CacheInvalidation::Batch(message)
    }
}

impl Drop for Announcement {
    #[inline]
    fn drop(&mut self) {
        for (engine, id) in &self.0 {
            if let Some(announcer) = engine.announcer() {
                announcer.close(engine, *id);
            }
        }
    }
}
