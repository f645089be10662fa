//! Sends invalidations to other caches, and applies theirs.

use std::borrow::Cow;

use super::{Engine, Initiator, Intent, UnconfirmedWrite};
use crate::base::error::CacheResult;
use crate::invalidation::receipt::WriteReceipt;
use crate::invalidation::{CacheInvalidation, Ticket};
use crate::key::{Writer, check_key, stored};

impl Engine {
    /// Adds the publication of `what` to the result of an invalidation that was applied here. Without a bus,
    /// or after an error, nothing is published.
    ///
    /// Call it after the invalidation was applied. The message gets its number here, and messages are
    /// published in this order.
    pub(crate) fn announced<T>(
        &self,
        local: CacheResult<T>,
        what: impl FnOnce() -> CacheInvalidation,
    ) -> WriteReceipt<T> {
        let published = if local.is_ok() { self.announce(what) } else { None };
        WriteReceipt::announced(local, published)
    }

    fn announce(&self, what: impl FnOnce() -> CacheInvalidation) -> Option<Ticket> {
        self.remote()?.publish(self, what())
    }

    /// Invalidates a namespace here and in the other caches. `namespace` is escaped, as in keys.
    pub(crate) fn clear(&self, namespace: &str, by: Initiator<'_>) -> WriteReceipt {
        let _unqueued = self.begin_invalidation();
        self.invalidate_namespace(namespace, by);
        self.announced(Ok(()), || CacheInvalidation::Namespace(namespace.to_owned()))
    }

    /// Closes an intent whose write may or may not have happened. Removes the key here and in the other
    /// caches.
    pub(crate) fn give_up(&self, intent: &Intent) -> WriteReceipt {
        let _unqueued = self.begin_invalidation();
        self.close_intent(intent, None);
        self.announced(Ok(()), || CacheInvalidation::Key(intent.key.as_str().to_owned()))
    }

    /// As [`give_up`](Self::give_up), for a write that may still happen.
    pub(crate) fn give_up_unconfirmed(&self, intent: &Intent, unconfirmed: UnconfirmedWrite) -> WriteReceipt {
        self.mark_unconfirmed(&CacheInvalidation::Key(intent.key.as_str().to_owned()), unconfirmed);
        self.give_up(intent)
    }

    /// Applies an invalidation here and publishes it.
    pub(crate) fn request(&self, what: CacheInvalidation, by: Initiator<'_>) -> WriteReceipt {
        let _unqueued = self.begin_invalidation();
        let applied = self.carry_out(&what, by);
        self.announced(applied, || what)
    }

    /// Applies an invalidation that came from the bus. Does not publish it again.
    pub(crate) fn apply(&self, what: &CacheInvalidation, publisher: &str) {
        if let Err(error) = self.apply_from(what, publisher) {
            // A key or tag over the limit cannot exist in this cache either.
            tracing::debug!(%error, "ignored an invalidation from the bus whose key or tag is too long");
        }
    }

    /// Applies an invalidation of another process that did not come from the bus, for example from a database
    /// outbox. Does not publish it, except to a second tier: what is read there next must not be older.
    pub(crate) fn apply_from(&self, what: &CacheInvalidation, publisher: &str) -> CacheResult<()> {
        let _unqueued = self.begin_invalidation();
        self.apply_to_memory(what, publisher)?;
        if self.holds_copies() {
            // The queue keeps it, whether or not somebody waits.
            drop(self.announce(|| what.clone()));
        }
        Ok(())
    }

    /// The same for an invalidation that the second tier already has, or does not need.
    pub(crate) fn apply_to_memory(&self, what: &CacheInvalidation, publisher: &str) -> CacheResult<()> {
        self.carry_out(what, Initiator::Node(publisher))
    }

    pub(crate) fn carry_out(&self, what: &CacheInvalidation, by: Initiator<'_>) -> CacheResult<()> {
        match what {
            CacheInvalidation::Key(key) => _ = self.remove(self.key(&checked(key)?), by),
            CacheInvalidation::Expire(key) => _ = self.expire(self.key(&checked(key)?), by),
            CacheInvalidation::Tag(tag) => self.invalidate_tag(tag, by)?,
            CacheInvalidation::Namespace(namespace) => self.invalidate_namespace(namespace, by),
            CacheInvalidation::Prefix(prefix) => _ = self.invalidate_prefix(prefix, by),
            CacheInvalidation::Flush => self.flush(by),
            CacheInvalidation::Position => {}
            CacheInvalidation::Batch(all) => {
                // Applies all of them, and returns the first error.
                let mut applied = Ok(());
                let _as_one = super::AsOne::new(all.iter().map(|what| (&self.invalidating, what)));
                for one in all {
                    applied = applied.and(self.carry_out(one, by));
                }
                return applied;
            }
        }
        Ok(())
    }
}

/// The stored form of the key of an invalidation, or an error if it is too long.
fn checked(key: &str) -> CacheResult<Cow<'_, str>> {
    check_key(key, Writer::Cache).map(|()| stored::of(key))
}
