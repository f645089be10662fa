//! Logs the start and the end of an outage that stale values hide from callers.
//!
//! The lines leave out the key and the text of the error, which may quote arguments and secrets in any form.

use super::LoadReporter;
use crate::base::error::unescaped;
use crate::engine::Claim;
use crate::event::Outage;

impl<'a> LoadReporter<'a> {
    /// The outage of the function, or else that of all direct calls of the cache.
    #[inline]
    fn outage(self) -> &'a Outage {
        &self.claim.counters_or_direct().outage
    }

    /// Call it after a failed load. Warns if callers get a stale value instead, once for each outage.
    #[cold]
    pub(crate) fn log_hidden_failure(self, cause: &str) {
        let Claim { engine, key, .. } = self.claim;
        let policy = &self.claim.options.policy;
        if policy.keep() == 0 {
            return;
        }
        let Some((entry, is_verified)) = engine.stale_fallback(key.as_ref(), policy) else { return };
        let now = engine.now();
        let is_stale = now >= entry.fresh_until();
        let is_served = is_verified || engine.config().sharing.serves_unverified_stale;
        if !is_stale || !is_served {
            return;
        }
        let begins = self.outage().record_failure(now);
        if begins {
            tracing::warn!(
                function = unescaped(self.claim.tags.namespace_name()),
                cache = engine.config().name,
                cause,
                "loads fail, and callers get stale values. This one can be served for another {}s",
                entry.end(policy.keep()).since(now).as_secs()
            );
        }
    }

    /// Call it when the source has answered, before the answer replaces the stored value.
    #[inline]
    pub(crate) fn log_recovery(self) {
        if self.outage().is_open() {
            self.log_end_of_outage();
        }
    }

    #[cold]
    fn log_end_of_outage(self) {
        let Claim { engine, key, .. } = self.claim;
        let key_had_failed =
            engine.peek_valid(key.as_ref()).is_some_and(|stale| stale.has_outlived_failure());
        if let Some(length) = self.outage().record_answer(engine.now(), key_had_failed) {
            tracing::info!(
                function = unescaped(self.claim.tags.namespace_name()),
                cache = engine.config().name,
                "the source answers again, {}s after the warning about stale values",
                length.as_secs()
            );
        }
    }
}
