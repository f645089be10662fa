//! Reads on a connection of the caller, which may be in a transaction.

use std::panic::Location;

use hydracache_runtime::CacheValue;
use hydracache_runtime::bus_support::Finding;
use hydracache_runtime::db_support::{
    ProblemKind, bypass, cached, fill_since, is_same_cache, load_error, masked, problems_of, report,
};

use super::policy::KeyKind;
use super::read::{CacheRead, Fill, Fills, ForEntry};
use crate::boxed::BoxError;
use crate::error::Result;

/// Whether a connection is inside a transaction.
pub(crate) enum TransactionState<'c> {
    None,
    /// In a transaction whose end this crate does not see.
    Untracked,
    /// In a [`DbTransaction`](crate::DbTransaction), with the values to cache after its commit.
    #[cfg_attr(
        not(any(feature = "sqlx", feature = "sea-orm")),
        allow(dead_code, reason = "transactions of Diesel are not tracked")
    )]
    Tracked(&'c mut Fills),
}

#[cfg(any(feature = "sqlx", feature = "diesel-async"))]
impl TransactionState<'_> {
    /// The state of a connection that belongs to the caller.
    pub(crate) fn of_connection(in_transaction: bool) -> Self {
        if in_transaction { Self::Untracked } else { Self::None }
    }
}

impl<V: CacheValue> CacheRead<V> {
    /// Returns the cached value, or runs `load` on the caller's connection. The load is cancelled with the
    /// caller.
    ///
    /// Inside a transaction the read bypasses the cache, because it may see rows that are never committed.
    /// With `cached_in_transaction` it returns cached values, but stores a loaded one only if the transaction
    /// is tracked: nobody reports the end of another transaction, and its snapshot may be older than an
    /// invalidation that has already returned.
    pub(crate) async fn load_on_connection<E, F, Fut>(
        mut self,
        transaction: TransactionState<'_>,
        load: F,
    ) -> Result<V>
    where
        E: Into<BoxError>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = std::result::Result<V, E>>,
    {
        let is_outside = matches!(transaction, TransactionState::None);
        if is_outside || self.cached_in_transaction {
            self.bypass_if_ambiguous();
        }
        let is_ordinary = is_outside && !self.is_bypassed;
        if is_ordinary || self.cached_in_transaction {
            self.mark_key();
        }
        if is_ordinary {
            if let Some(value) = self.hit() {
                return Ok(value);
            }
            let loaded = match self.begin(true) {
                Ok(started) => started.or_load_in_place(load).await,
                Err(error) => Err(error),
            };
            return self.finish(loaded);
        }
        if self.cached_in_transaction
            && let Some(value) = cached(&self.view, &self.key, self.accepts).await
        {
            return Ok(value);
        }
        let fills = match transaction {
            TransactionState::Tracked(fills) if is_same_cache(&fills.cache, self.view.cache()) => Some(fills),
            _ => None,
        };
        let since = fills.as_ref().map(|fills| fills.since);
        let for_entry = self.for_entry();
        let nested = bypass(&self.view, &self.key, since, &self.request(&for_entry, true));
        let value = match load().await {
            Ok(value) => value,
            Err(error) => {
                let error = load_error(&self.key, error.into());
                return self.finish(Err(error));
            }
        };
        if let Some(nested) = nested {
            nested.finish(for_entry.value_hook.as_ref(), &value);
        }
        if self.cached_in_transaction
            && let Some(fills) = fills
        {
            fills.list.push(self.fill_after_commit(value.clone(), for_entry));
        }
        Ok(value)
    }

    /// Whether the key is only the name of a collection, and so lacks any bound value.
    pub(crate) fn lacks_key(&self) -> bool {
        self.key_kind == KeyKind::OfCollection
    }

    /// The read of a query that may have bound values, at this place. Without a key, it bypasses the cache.
    pub(crate) fn with_bound_values(mut self, at: &Location<'_>) -> Self {
        if self.lacks_key() {
            let finding = Finding::new(
                format_args!(
                    "the query of the collection `{}` at {at} may have bound values, but has no key",
                    self.key
                ),
                format_args!("give it a `key`, which contains these values if there are any"),
            );
            self.bypass(&at.to_string(), &finding);
        }
        self
    }

    /// A read that hides which of several databases it runs on could get the rows of another one.
    fn bypass_if_ambiguous(&mut self) {
        if self.origin.is_some_and(|origin| self.db.is_ambiguous(origin)) {
            let finding = Finding::new(
                format_args!(
                    "a `DbCache` reads several databases or roles, and a connection does not show its own"
                ),
                format_args!(
                    "give each database its own `DbCache`, or use `with_replicas` if all have the same data"
                ),
            );
            self.bypass("a `DbCache` with several databases", &finding);
        }
    }

    fn bypass(&mut self, subject: &str, finding: &Finding) {
        report!(problems_of(self.view.cache()), ProblemKind::Bypassed, subject, finding = finding);
        self.is_bypassed = true;
        self.cached_in_transaction = false;
    }

    /// Returns the cached value, or runs `load`, which takes its connection from a pool.
    #[cfg_attr(
        not(any(feature = "sqlx", feature = "sea-orm")),
        allow(dead_code, reason = "Diesel has a pool only with further features")
    )]
    pub(crate) async fn load_on_pool<E, Fut>(mut self, load: Fut) -> Result<V>
    where
        E: Into<BoxError>,
        Fut: Future<Output = std::result::Result<V, E>> + Send + 'static,
    {
        self.bypass_if_ambiguous();
        if self.is_bypassed {
            // Boxed, so that the future of a hit stays small.
            return Box::pin(self.load_on_connection(TransactionState::None, || load)).await;
        }
        self.load_owned(|_| load).await
    }

    /// Prepares to store a value that was read in a tracked transaction.
    fn fill_after_commit(self, value: V, for_entry: ForEntry) -> Fill {
        Box::new(move |read_stamp| {
            let request = self.request(&for_entry, true);
            if let Err(error) = fill_since(&self.view, &self.key, read_stamp, value, &request) {
                tracing::debug!(error = %masked(&error), "a value that was read in a transaction is not cached");
            }
        })
    }
}
