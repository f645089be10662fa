//! Stale values that a call returns when its load fails (stale-on-error) or exceeds the soft timeout.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;

use crate::engine::Claim;
use crate::engine::flights::Cancellation;
use crate::engine::track_stale;
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::event::{CacheEventKind, CacheEventOrigin, Count};
use crate::load::{Answer, Call, Failure, Loaded, admit};
use crate::sync::Arc;
use crate::sync::Handle;

impl<T: Clone + Send + Sync + 'static, E> Call<T, E> {
    /// Waits for the call's own load. Returns a stale value instead if the load fails or exceeds the soft
    /// timeout. After a soft timeout the caller drops `load`, which continues in the background.
    pub(super) async fn run_with_fallback(
        &mut self,
        mut load: Pin<&mut impl Future<Output = Answer<T, E>>>,
    ) -> Answer<T, E> {
        // Without a tokio runtime the load could not continue, so the soft timeout does not apply.
        let soft_deadline = self.soft_deadline.filter(|_| Handle::try_current().is_ok());
        let mut timer = soft_deadline.map(|deadline| self.own.engine.sleep_until(deadline));
        poll_fn(|context| {
            if let Poll::Ready(answer) = load.as_mut().poll(context) {
                return Poll::Ready(self.or_stale(answer));
            }
            let expired = timer.take_if(|timer| Pin::new(timer).poll(context).is_ready()).is_some();
            let Some(stale) = self.stale_after_soft_timeout(expired) else { return Poll::Pending };
            // The caller has a value and does not give up, so others wait for the load as long as usual.
            self.own.detach(&Cancellation::new(false));
            Poll::Ready(Ok(stale))
        })
        .await
    }

    /// The answer, or a stale value in place of a failure that allows one.
    #[inline]
    pub(super) fn or_stale(&self, answer: Answer<T, E>) -> Answer<T, E> {
        answer.or_else(|failure| self.stale_after(&failure).ok_or(failure))
    }

    /// The stale value, if the failure allows one.
    pub(super) fn stale_after(&self, failure: &Failure<E>) -> Option<Loaded<T>> {
        match failure {
            Failure::Loader(error) if !self.request.error_cloner.allows_stale(error) => None,
            _ => self.stale_fallback(),
        }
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
        let (entry, policy) = (self.stale_entry()?, &self.own.policy);
        let now = self.own.engine.now();
        // Returning a stale value counts as a use for the time to idle.
        entry.touch(|| now);
        if entry.is_fresh(|| now) {
            return Some(self.loaded(&entry, Source::Hit));
        }
        entry.record_failure(now, policy.retry_after);
        track_stale(&entry);
        self.count(Count::StaleOnError);
        let key = self.own.key.as_str();
        self.own.engine.emit(CacheEventKind::StaleServed, CacheEventOrigin::Local, key, Some(&entry));
        Some(self.loaded(&entry, Source::Stale))
    }

    /// The entry that [`stale_fallback`](Self::stale_fallback) would return.
    pub(super) fn stale_entry(&self) -> Option<Arc<Entry>> {
        let Claim { engine, key, policy, tag_versions, .. } = &*self.own;
        let entry = (policy.keep() > 0).then(|| engine.stale_fallback(key.as_ref(), policy))??;
        let may_take =
            tag_versions.hold_since(entry.stamp) && admit::may_take(engine, key.as_str(), &entry, false);
        (may_take && self.read(&entry).is_ok()).then_some(entry)
    }
}
