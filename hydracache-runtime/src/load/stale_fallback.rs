//! Stale values that a call returns when its load fails (stale-on-error) or exceeds the soft timeout.

use crate::engine::{note_stale, own_write};
use crate::entry::cached::Source;
use crate::event::{CacheEventKind, CacheEventOrigin, Count};
use crate::load::{Call, Failure, Loaded};

impl<T: Clone + Send + Sync + 'static, E> Call<T, E> {
    /// The result of the call's own load, or a stale value in place of a failure.
    #[inline]
    pub(super) fn or_stale(&self, result: Result<Loaded<T>, Failure<E>>) -> Result<Loaded<T>, Failure<E>> {
        result.or_else(|failure| self.stale_fallback().ok_or(failure))
    }

    /// The stale value, if the soft timeout has `expired` and the store holds one. The soft timeout acts
    /// once.
    pub(super) fn stale_after_soft_timeout(&mut self, expired: bool) -> Option<Loaded<T>> {
        if !expired {
            return None;
        }
        self.soft_deadline = None;
        let stale = self.stale_fallback()?;
        self.count(Count::SoftTimeout);
        Some(stale)
    }

    /// The value in the store, if it is valid and not too old for the policy of the call.
    ///
    /// It is read from the store at this moment. A call never keeps an old value itself, because that value
    /// could have been invalidated meanwhile.
    pub(super) fn stale_fallback(&self) -> Option<Loaded<T>> {
        let policy = &self.own.policy;
        if policy.keep() == 0 || self.own.engine.auditor().is_some_and(|auditor| auditor.is_dry_run()) {
            return None;
        }
        let entry = self.own.engine.stale_fallback(self.own.key.as_ref(), policy)?;
        if !self.own.cells.hold_since(entry.stamp) || own_write::outdates_entry(self.own.key.as_str(), &entry)
        {
            return None;
        }
        self.read(&entry).ok()?;
        let now = self.own.engine.now();
        // Returning a stale value counts as a use for the time to idle.
        entry.touch(|| now);
        if entry.is_fresh(|| now) {
            return Some(self.loaded(&entry, Source::Hit));
        }
        entry.note_failure(now, policy.retry_after);
        note_stale(&entry);
        self.count(Count::StaleOnError);
        let key = self.own.key.as_str();
        self.own.engine.emit(CacheEventKind::StaleServed, CacheEventOrigin::Local, key, Some(&entry));
        Some(self.loaded(&entry, Source::Stale))
    }
}
