//! Refresh windows that are expressions of an attribute, such as `stale_on_error = self.config.grace`.
//!
//! Only a load evaluates them. So the policy of a look-up lacks them, and each entry keeps those of its load.

use super::Entry;
use super::load_policy::LoadPolicy;
use crate::base::sync::{AtomicU64, Ordering::Relaxed};

/// The part of a [`LoadPolicy`] that a look-up needs, in nanoseconds. A reader may see some new windows and
/// some earlier ones, but each is valid alone.
#[derive(Debug)]
pub(crate) struct Windows([AtomicU64; 4]);

impl Windows {
    pub(crate) fn of(policy: &LoadPolicy) -> Self {
        Self(spans(policy).map(AtomicU64::new))
    }

    /// `policy` with these windows.
    pub(crate) fn within(&self, policy: &LoadPolicy) -> LoadPolicy {
        let [refresh_ahead, stale_while_revalidate, stale_on_error, retry_after] =
            self.0.each_ref().map(|window| window.load(Relaxed));
        LoadPolicy { refresh_ahead, stale_while_revalidate, stale_on_error, retry_after, ..*policy }
    }
}

fn spans(policy: &LoadPolicy) -> [u64; 4] {
    [policy.refresh_ahead, policy.stale_while_revalidate, policy.stale_on_error, policy.retry_after]
}

impl Entry {
    /// The windows of this entry, if the policy of a look-up lacks them.
    #[inline]
    fn windows_for(&self, policy: &LoadPolicy) -> Option<&Windows> {
        if policy.lacks_windows { self.extras.get()?.windows.as_deref() } else { None }
    }

    /// The `refresh_ahead` of [`complete`](Self::complete), which is all that a fresh hit needs.
    #[inline]
    pub(super) fn refresh_ahead(&self, policy: &LoadPolicy) -> u64 {
        self.windows_for(policy).map_or(policy.refresh_ahead, |Windows([ahead, ..])| ahead.load(Relaxed))
    }

    /// The policy of a look-up, with the windows of this entry in place of those that it lacks.
    pub(crate) fn complete(&self, policy: &LoadPolicy) -> LoadPolicy {
        self.windows_for(policy).map_or(*policy, |windows| windows.within(policy))
    }

    /// Takes the windows of a load that has failed. No new entry comes during an outage, so a lowered window
    /// would otherwise have no effect.
    pub(super) fn update_windows(&self, policy: &LoadPolicy) {
        let Some(stored) = self.extras.get().and_then(|extras| extras.windows.as_deref()) else { return };
        for (window, new) in stored.0.iter().zip(spans(policy)) {
            window.store(new, Relaxed);
        }
    }
}
